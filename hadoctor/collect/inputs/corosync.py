"""Turns a corosync.conf, or a file in uidgid.d, into facts.

Without matching braces, only lines are judged. Such a file gives the fact `CorosyncFile` but not
`Corosync`, so rules that need the meaning of the whole file are skipped.
"""

from __future__ import annotations

from hadoctor.collect.inputs.companions import companions_beside
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.input_facts import (
    AlteredConf,
    AuthkeyFile,
    DefaultsFile,
    ServiceFiles,
    UidgidFile,
)
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.subject import Input, Subject
from hadoctor.facts.templates import Template
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.suppression_comments import corosync_suppression_comments
from hadoctor.target import COROSYNC_2, DEFAULT_COROSYNC, Target, Targets

MISSING_FILES = {
    AuthkeyFile: Unknown(
        "needs the node's key file, as 'authkey' next to corosync.conf", Missing.NOT_GIVEN
    ),
    DefaultsFile: Unknown(
        "needs the node's file 'default/corosync', next to corosync.conf or in the folder above",
        Missing.NOT_GIVEN,
    ),
}
"""The reason to give when there is no such file next to a configuration."""
_AGAINST_PCS_DEFAULTS = ("COR024", "NET008", "TOT015")
"""The rules that object to what pcs does by default: nodes without names (pcs 0.9), host names as addresses,
and a single link. They are not reported for a file that pcs writes."""


def corosync_subject(
    source: Source, target: Target, companion_folder: str | None = None
) -> Subject:
    """Returns the facts of a corosync.conf. `companion_folder` has the other files that belong to it."""
    document = parse(source, target)
    known: dict[type, object] = {**MISSING_FILES, CorosyncFile: CorosyncFile(document, target)}
    # If braces do not match, it is uncertain which section has which option. The rules that need a
    # `Corosync` are then skipped.
    if document.has_balanced_braces:
        corosync = Corosync(document, target)
        known[CorosyncFile] = known[Corosync] = corosync
    if companion_folder is not None:
        known.update(companions_beside(companion_folder, target))
    inapplicable = frozenset((UidgidFile,))
    facts = Facts(known, inapplicable)
    return Subject(
        Input(source.name, "corosync.conf"),
        facts,
        companion_folder,
        source=source,
        suppression_comments=corosync_suppression_comments(document),
    )


def written_by_pcs(source: Source, targets: Targets, *, corosync_2: bool) -> Subject:
    """Returns the subject for the corosync.conf that `pcs cluster setup` would write. The syntax of that
    command tells which corosync release the file is for."""
    target = targets.corosync
    if target.before("3") != corosync_2:
        target = COROSYNC_2 if corosync_2 else DEFAULT_COROSYNC
    conf = corosync_subject(source, target)
    return conf._replace(
        targets=targets._replace(corosync=target), ignored_rules=_AGAINST_PCS_DEFAULTS
    )


def changed_by_pcs(source: Source, targets: Targets) -> Subject:
    """Returns the subject for the settings that pcs commands change in an existing corosync.conf. It is
    checked against corosync 3, which supports everything that pcs can change."""
    # pcs writes the section of a quorum device as a whole, so QUO015 can tell that it is incomplete.
    return written_by_pcs(source, targets, corosync_2=False)._replace(
        excerpt=True, complete_for=("QUO015",), ignored_rules=()
    )


def uidgid_subject(source: Source, target: Target) -> Subject:
    """Returns the facts of a file in uidgid.d."""
    document = parse(source, target)
    companions = (AuthkeyFile, DefaultsFile, Hosts, Interfaces, ServiceFiles)
    inapplicable = frozenset((Corosync, CorosyncFile, AlteredConf, Template, *companions))
    facts = Facts({UidgidFile: UidgidFile(document)}, inapplicable)
    return Subject(
        Input(source.name, "uidgid.d"),
        facts,
        suppression_comments=corosync_suppression_comments(document),
    )
