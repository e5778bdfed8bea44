"""Defines the small facts that come with an input: the files next to it, and how and when it was read. The
parsed configurations are facts too, but are defined in `hadoctor.model`."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from hadoctor.facts import Facts
from hadoctor.finding import Finding
from hadoctor.source import Source
from hadoctor.syntax.corosync_tree import Document

if TYPE_CHECKING:
    from hadoctor.model.pacemaker.sbd_config import Sbd


class AlteredConf(NamedTuple):
    """Why corosync cannot read a file as it is. hadoctor has then restored the intended text, and the other
    facts describe that text."""

    cause: str
    """`bytes` (damaged characters), `lines` (other lines around the configuration) or `template`."""
    finding: Finding


class AlteredByDisplay(NamedTuple):
    """The data of a finding about damage that comes from showing a file, such as line numbers. The file in
    use may well be intact."""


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
    """Whether Git has it or would add it; None if uncertain."""
    mode: int = 0
    query_error: str = ""
    """If it is in a repository: why Git could not be asked about it, or why it could not be read."""

    @property
    def is_exposed(self) -> bool:
        """Returns whether its mode lets every user at the key. Git keeps no such mode."""
        is_plain_key = self.size > 0 and not self.is_encrypted
        return is_plain_key and self.in_git is False and bool(self.mode & 0o006)


class SecretsFile(NamedTuple):
    """The file of a Pacemaker configuration, which may contain secrets."""

    in_git: bool | None
    """Whether Git has it or would add it; None if uncertain."""
    query_error: str = ""
    """If it is in a repository: why Git could not be asked about it."""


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


class AsCorosync2(NamedTuple):
    """The facts of a file that was probably written for corosync 2, as that release would read it."""

    facts: Facts


class AsCorosync3(NamedTuple):
    """The facts of a file that was written for corosync 2, as the assumed release of corosync 3 would read
    it."""

    facts: Facts
