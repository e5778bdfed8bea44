"""Defines the small facts that come with an input: the files next to it, and how and when it was read. The
parsed configurations are facts too, but are defined in `hadoctor.model`."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator, Sequence
from enum import Enum
from functools import cached_property
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.defect import ForOlderRelease
from hadoctor.facts import Facts
from hadoctor.finding import Blocks, Finding, Severity, Unchecked
from hadoctor.model.clusters import Cluster, group_by_cluster
from hadoctor.model.corosync import Corosync
from hadoctor.model.refusal import ConfigRefusal, RefusalTopic
from hadoctor.source import Source, Span
from hadoctor.syntax.element import Element
from hadoctor.syntax.tree import Document
from hadoctor.target import Targets

if TYPE_CHECKING:
    from hadoctor.model.pacemaker.fencing import Sbd
    from hadoctor.model.pcs.cib import OldForm
    from hadoctor.model.pcs.load import UndoneCommand


class AlteredConf(NamedTuple):
    """Why corosync cannot read a file as it is. hadoctor has then restored the intended text, and the other
    facts describe that text."""

    cause: str
    """`bytes` (damaged characters), `lines` (other lines around the configuration) or `template`."""
    finding: Finding


class CibNames(NamedTuple):
    """The names of the nodes in the cluster's CIB, by node ID. Only read for an upgrade."""

    by_id: dict[int | None, str]


class CollectionTime(NamedTuple):
    """When the facts of a node were collected, in seconds since the epoch."""

    seconds: float


class ServiceFiles(NamedTuple):
    """The files in service.d next to a corosync.conf: the plugin folder of corosync 1.x."""

    files: tuple[Document, ...]


class AuthkeyFile(NamedTuple):
    """The file `authkey` next to a corosync.conf. Its content is secret and not kept."""

    source: Source
    """An empty source with the file's name."""
    size: int
    """The size of the file in bytes."""
    is_encrypted: bool = False
    """Whether it starts like an encrypted file (age, sops, ansible-vault, git-crypt, PGP)."""
    in_git: bool | None = False
    """Whether it is in a Git working tree and not ignored there; None if uncertain."""


class SecretsFile(NamedTuple):
    """The file of a Pacemaker configuration, which may contain secrets."""

    in_git: bool | None
    """Whether it is in a Git working tree and not ignored there; None if uncertain."""


class DefaultsFile(NamedTuple):
    """The settings of the old init script: /etc/default/corosync or /etc/sysconfig/corosync."""

    source: Source


class UidgidFile(NamedTuple):
    """A file in uidgid.d. The daemon reads every regular file there, including backups."""

    document: Document


class SbdFile:
    """The SBD settings: /etc/sysconfig/sbd or /etc/default/sbd."""

    ABSENT = "needs the node's SBD settings, as 'sbd' next to the configuration"

    def __init__(self, sbd: Sbd) -> None:
        self.sbd = sbd


class SbdInUse(NamedTuple):
    """Present if the CIB that belongs to a corosync.conf shows that the cluster runs SBD. Rules about a
    corosync.conf ask for this fact, as loading the model of Pacemaker would slow every check."""

    timeout_name: str
    """The name of the property for the cluster's watchdog timeout; empty if it sets no fixed time."""


class AsCorosync3(NamedTuple):
    """The facts of a file that was written for corosync 2, as the assumed release of corosync 3 would read
    it."""

    facts: Facts


class PacemakerFile(NamedTuple):
    """The text of crm commands or a CIB, with every reason why the crm shell or the schema rejects
    it."""

    source: Source
    notation: str
    """The key of its notation in `NOTATIONS`, such as `crm`, `cib` or `pcs`."""
    refusals: tuple[ConfigRefusal, ...]
    targets: Targets
    """The releases that the text was read for."""
    accepted: bool
    """Whether the crm shell accepts the text for an empty CIB, or the schema accepts the CIB."""
    first_session_sign: Span | None = None
    """The first place which shows that crm text is a pasted session rather than a file to load."""
    is_commented_out: bool = False
    """Whether the crm shell would treat every line of the pasted session as a comment."""
    statements_with_variables: tuple[Span, ...] = ()
    """Statements of a script that contain shell variables; they are not read."""
    cib: Element | None = None
    """The `<cib>` element, if the XML has one."""
    is_batch_input: bool = False
    """Whether the session is input for `crm configure < FILE`."""
    undefined_names: tuple[Span, ...] = ()
    """Names that a fragment uses but does not define: they may exist in the cluster."""
    copy_or_template_finding: Finding | None = None
    """Why the file cannot be loaded as it is: it is a template, or a damaged copy whose intended text
    hadoctor has restored as `source`."""
    not_understood: tuple[Unchecked, ...] = ()
    """Commands or lines that a tolerant reader has skipped."""
    written_confs: tuple[tuple[Source, bool], ...] = ()
    """Each corosync.conf that the commands write, and whether it is for corosync 2."""
    old_forms: tuple[OldForm, ...] = ()
    """Syntax that the target release of pcs no longer accepts, whether that release was chosen or assumed."""
    undone_commands: tuple[UndoneCommand, ...] = ()
    """Commands whose change a later `cib-push` overwrites."""
    conf_excerpt: Source | None = None
    """The settings that commands change in an existing corosync.conf, as a partial file."""
    unchecked: tuple[Unchecked, ...] = ()
    """Commands that change something that the text does not show."""
    shell_syntax_findings: tuple[Finding, ...] = ()
    """Why a shell does not run the commands of this script as they were read."""

    def findings(self, topic: RefusalTopic) -> Iterator[Finding]:
        """Yields the rejections about a topic as findings."""
        for refusal in self.refusals:
            if refusal.topic is topic and refusal.is_valid_in_early_pcs:
                message = f"{refusal.text} (only early releases of pcs 0.9 ignore this word)"
                yield Finding(message, refusal.at, refusal.notes, severity=Severity.WARNING)
            elif refusal.topic is topic:
                yield Finding(
                    refusal.text,
                    refusal.at,
                    refusal.notes,
                    blocks=Blocks.LOAD if refusal.rejects_configuration else None,
                    data=ForOlderRelease("pacemaker") if refusal.is_valid_in_pacemaker_1 else None,
                )

    def make_is_rejected(self) -> Callable[[Span], bool]:
        """Returns a function that tells whether something at a place is already rejected, so that
        rules need not report it again."""
        starts: list[int] = []
        furthest_ends: list[int] = []
        for start, end in sorted(
            (refusal.at.start, refusal.at.end)
            for refusal in self.refusals
            if refusal.rejects_configuration
        ):
            starts.append(start)
            # An empty place counts as one character.
            furthest_ends.append(max(end, start + 1, *furthest_ends[-1:]))

        # Only the ranges that start before the end of the place can overlap it. One of them does if the
        # furthest of their ends lies after the start of the place.
        def overlaps(at: Span) -> bool:
            earlier = bisect_left(starts, max(at.end, at.start + 1))
            return earlier > 0 and furthest_ends[earlier - 1] > at.start

        return overlaps


class Fleet:
    """Two or more corosync.conf files in the order of the run, with the clusters they belong to."""

    ABSENT = "needs more than one corosync.conf"

    def __init__(self, files: Iterable[Corosync], hosts: Sequence[str] = ()) -> None:
        self.files = tuple(files)
        self._hosts = hosts
        """The host name of the node that each file comes from; empty unless all come from saved facts."""

    @cached_property
    def clusters(self) -> tuple[Cluster, ...]:
        return group_by_cluster(self.files, self._hosts)


class ConnectionFailure(Enum):
    """The stage at which the connection to a node failed, from the earliest to the latest."""

    OTHER = "other"
    NO_NAME = "no name"
    """The name of the node does not resolve."""
    OFF = "off"
    """Nothing answers at its address: it is off, cut off, or behind a firewall."""
    REFUSED = "refused"
    WRONG_HOST = "wrong host"
    """The name leads to another node."""
    HANGS = "hangs"
    UNKNOWN_HOST_KEY = "unknown host key"
    CHANGED_HOST_KEY = "changed host key"
    LOGIN = "login"
    NO_PYTHON = "no python"
    SUDO = "sudo"
    SUDO_PASSWORD = "sudo password"
    LOST = "lost"
    """The node answered at first, then the connection was lost."""
    INVALID = "invalid"
    """The node's answers violate the protocol or its limits."""


class Unreachable(NamedTuple):
    """A node of the cluster that hadoctor could not connect to, with the reason."""

    name: str
    kind: ConnectionFailure
    why: str
    hint: str = ""
    """What the user can do about it."""
