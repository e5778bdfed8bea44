"""Turns the snapshot of a node into the subjects that the rules check: its configurations, and the node
itself."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import lru_cache
from typing import TYPE_CHECKING, Any

from hadoctor.collect.inputs.snapshot import (
    ADDRESSES,
    CIB,
    CONF,
    DEFAULTS_FILE,
    HOSTS,
    SBD,
    SERVICES,
    NodeSnapshot,
    NodeText,
)
from hadoctor.collect.inputs.snapshot_secrets import mask_messages
from hadoctor.facts import Facts, Missing, Unknown, interfaces
from hadoctor.facts.hosts_file import Hosts
from hadoctor.facts.input_facts import (
    AuthkeyFile,
    CollectionTime,
    DefaultsFile,
    SbdFile,
    ServiceFiles,
)
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.migrations import migrated
from hadoctor.facts.node.files import Authkey
from hadoctor.facts.subject import NODE, Input, Subject
from hadoctor.facts.templates import Template
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.target import Targets

if TYPE_CHECKING:
    from hadoctor.model.pacemaker.pacemaker import Pacemaker


Readers = Mapping[str, Callable[[Source, Targets], Subject | Input]]
"""Functions that replace the usual parsers, by the name of the text. Pasted configurations need them, as they
may be in another notation, incomplete, or have blanked values."""


def node_subjects(
    node: NodeSnapshot, targets: Targets, saved_facts_path: str = "", readers: Readers | None = None
) -> Iterator[Subject | Input]:
    """Yields the node's corosync.conf, its CIB, and the node itself. `saved_facts_path`
    becomes a part of all paths."""
    node = mask_messages(node)
    for subject in _subjects(
        node, targets, f"{saved_facts_path}:" if saved_facts_path else "", readers or {}
    ):
        if isinstance(subject, Subject):
            subject = subject._replace(
                saved_facts_path=saved_facts_path, targets=subject.targets or targets
            )
            subject = subject._replace(facts=subject.facts.without(*_absent_files(node)))
        yield subject


def find_node_subject(subjects: Iterable[Subject | Input]) -> Subject:
    """Returns the subject for the node itself, given all that `node_subjects` yields for one node."""
    return [subject for subject in subjects if isinstance(subject, Subject)][-1]


def _absent_files(node: NodeSnapshot) -> Iterator[type]:
    """Yields the kinds of files that this node certainly does not have."""
    if SBD not in node.texts:
        yield SbdFile
    defaults = node.texts.get(DEFAULTS_FILE)
    if isinstance(defaults, Unknown) and defaults.kind is Missing.NO_FILE:
        yield DefaultsFile


def _subjects(
    node: NodeSnapshot, targets: Targets, prefix: str, readers: Readers
) -> Iterator[Subject | Input]:
    # The node's own subject comes last, so that it also gets the facts of both configurations.
    conf = _configuration(node, CONF, targets, prefix, readers)
    corosync = conf.facts.get(Corosync) if isinstance(conf, Subject) else None
    known: dict[type, Any] = {
        **migrated(node.facts, corosync),
        CollectionTime: CollectionTime(node.collected_at),
        NodeSnapshot: node,
    }
    known.update(_companion_facts(node, targets, prefix))
    if isinstance(conf, Subject):
        yield conf._replace(facts=conf.facts.merged(Facts(known)))
        known.setdefault(Corosync, corosync)
        known.setdefault(CorosyncFile, conf.facts.get(CorosyncFile))
    elif conf is not None:
        yield conf
    # If a configuration is missing, the node's rules are told why.
    elif isinstance(why := node.texts.get(CONF), Unknown):
        known.update({Corosync: why, CorosyncFile: why})
    cib = _configuration(node, CIB, targets, prefix, readers)
    if isinstance(cib, Subject):
        from hadoctor.facts.pacemaker_file import PacemakerFile
        from hadoctor.model.pacemaker.pacemaker import Pacemaker

        yield cib._replace(facts=cib.facts.merged(Facts(known)))
        template = cib.facts.get(Template)
        if isinstance(template, Template) and template.literal_subject:
            # The rules about the node need the resources and constraints, even if some values are blanked.
            cib = template.literal_subject
        known.setdefault(Pacemaker, cib.facts.get(Pacemaker))
        known.setdefault(PacemakerFile, cib.facts.get(PacemakerFile))
    elif cib is not None and CIB in readers:
        yield cib
    elif isinstance(why := node.texts.get(CIB), Unknown):
        from hadoctor.facts.pacemaker_file import PacemakerFile
        from hadoctor.model.pacemaker.pacemaker import Pacemaker

        known.update({Pacemaker: why, PacemakerFile: why})
    yield Subject(Input(prefix + node.name, "node"), Facts(known), scope=NODE)


def _configuration(
    node: NodeSnapshot, name: str, targets: Targets, prefix: str, readers: Readers
) -> Subject | Input | None:
    text = node.texts.get(name)
    if not isinstance(text, NodeText):
        return None
    source = Source(prefix + text.origin, text.data)
    if name != CIB:
        if read := readers.get(name):
            return read(source, targets)
        from hadoctor.collect.inputs import corosync

        return corosync.corosync_subject(source, targets.corosync)
    if read := readers.get(name):
        subject = read(Source(*text), targets)
    else:
        subject = _read_cib(text.origin, text.data, targets)
    if isinstance(subject, Input):
        return subject._replace(path=source.name)
    if subject.source and subject.source.file is not subject.source:
        # Pasted commands become a derived text, which leads back to their lines.
        source = subject.source.renamed(source.name)
    return subject._replace(input=subject.input._replace(path=source.name), source=source)


def pacemaker_of(cib: NodeText, targets: Targets) -> Pacemaker | None:
    """Returns the Pacemaker configuration in a CIB; None if it cannot be read."""
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    cib_subject = _read_cib(cib.origin, cib.data, targets)
    pacemaker = cib_subject.facts.get(Pacemaker) if isinstance(cib_subject, Subject) else None
    return pacemaker if isinstance(pacemaker, Pacemaker) else None


@lru_cache(maxsize=4)
def _read_cib(origin: str, data: bytes, targets: Targets) -> Subject | Input:
    """Reads a CIB, with a cache because all nodes of a cluster have the same one. So that they can share the
    result, its source is not named after the file of saved facts; the engine adds that name to findings."""
    from hadoctor.collect.inputs import pacemaker

    return pacemaker.pacemaker_subject(Source(origin, data), "cib", targets)


def _companion_facts(node: NodeSnapshot, targets: Targets, prefix: str) -> dict[type, Any]:
    """Returns the facts of the files that belong to the node's corosync.conf, by type."""
    known: dict[type, Any] = {}

    def source(name: str) -> Source | Unknown:
        text = node.texts.get(name, Unknown("not among the facts", Missing.NOT_GIVEN))
        return text if isinstance(text, Unknown) else Source(prefix + text.origin, text.data)

    hosts, addresses, defaults = source(HOSTS), source(ADDRESSES), source(DEFAULTS_FILE)
    if SBD in node.texts:
        from hadoctor.model.pacemaker.sbd_config import read_sbd_config

        settings = source(SBD)
        known[SbdFile] = (
            settings if isinstance(settings, Unknown) else SbdFile(read_sbd_config(settings))
        )
    known[Hosts] = hosts if isinstance(hosts, Unknown) else Hosts(hosts)
    known[Interfaces] = (
        addresses if isinstance(addresses, Unknown) else interfaces.read_interfaces(addresses)
    )
    if isinstance(defaults, Source):
        known[DefaultsFile] = DefaultsFile(defaults)
    files = [
        parse(Source(prefix + text.origin, text.data), targets.corosync)
        for name, text in sorted(node.texts.items())
        if name.startswith(SERVICES) and isinstance(text, NodeText)
    ]
    known[ServiceFiles] = ServiceFiles(tuple(files))
    key = node.facts.get(Authkey)
    if isinstance(key, Unknown):
        known[AuthkeyFile] = key
    elif isinstance(key, Authkey):
        # A probe only tells whether /etc is a Git working tree, not whether the key is ignored there.
        in_git = None if key.etc_in_git else False
        known[AuthkeyFile] = AuthkeyFile(
            Source(prefix + key.file.path, b""), key.file.size, in_git=in_git
        )
    return known
