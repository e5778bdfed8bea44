"""Everything known about one node: the texts of its configurations, and the facts from the probes.

It comes from the node itself or from a file with its saved facts. Both give the same subjects.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from functools import lru_cache
from typing import TYPE_CHECKING, Any, NamedTuple

from hadoctor.facts import Facts, Missing, Unknown, interfaces
from hadoctor.facts.hosts import Hosts
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.kinds import AuthkeyFile, DefaultsFile, SbdFile, ServiceFiles, Taken
from hadoctor.facts.node.files import Authkey
from hadoctor.facts.subject import NODE, Input, Subject
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.target import Targets

if TYPE_CHECKING:
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

CONF = "corosync.conf"
HOSTS = "hosts"
ADDRESSES = "ip-addr.json"
DEFAULTS = "default/corosync"
SBD = "sbd"
SERVICES = "service.d/"
CIB = "cib.xml"
"""The names of the texts: those of the files next to a corosync.conf."""


class Text(NamedTuple):
    """A text from the node. `origin` is its path there, or the command that printed it."""

    origin: str
    data: bytes


class NodeSnapshot(NamedTuple):
    """A node at one moment. `texts` has the names above; Unknown says why a text is missing. SBD is only
    included if the node has such a file."""

    name: str
    taken: float
    """The time in seconds since the epoch."""
    texts: Mapping[str, Text | Unknown]
    facts: Mapping[type, Any]
    """The results of the probes, by kind; Unknown says why a fact is missing."""
    written: bytes = b""
    """The file that it was loaded from, which shows the fields that an older release did not save."""


Readers = Mapping[str, Callable[[Source, Targets], Subject | Input]]
"""By the name of a text: how to read it, if it is not in the form that a node stores."""


def subjects(
    node: NodeSnapshot, targets: Targets, saved: str = "", readers: Readers | None = None
) -> Iterator[Subject | Input]:
    """The node's corosync.conf, its CIB, and the node itself. `saved`: the file with its saved facts, which
    becomes a part of all paths."""
    for one in _subjects(node, targets, f"{saved}:" if saved else "", readers or {}):
        if isinstance(one, Subject):
            one = one._replace(saved=saved, targets=one.targets or targets)
            one = one._replace(facts=one.facts.without(*_not_there(node)))
        yield one


def _not_there(node: NodeSnapshot) -> Iterator[type]:
    """The kinds of files that this node certainly does not have."""
    if SBD not in node.texts:
        yield SbdFile
    defaults = node.texts.get(DEFAULTS)
    if isinstance(defaults, Unknown) and defaults.kind is Missing.NO_FILE:
        yield DefaultsFile


def _subjects(
    node: NodeSnapshot, targets: Targets, prefix: str, readers: Readers
) -> Iterator[Subject | Input]:
    known: dict[type, Any] = {**node.facts, Taken: Taken(node.taken), NodeSnapshot: node}
    known.update(_beside(node, targets, prefix))
    conf = _configuration(node, CONF, targets, prefix, readers)
    if isinstance(conf, Subject):
        yield conf._replace(facts=conf.facts.merged(Facts(known)))
        known.setdefault(Corosync, conf.facts.get(Corosync))
        known.setdefault(CorosyncFile, conf.facts.get(CorosyncFile))
    elif conf is not None:
        yield conf
    elif isinstance(why := node.texts.get(CONF), Unknown):
        known.update({Corosync: why, CorosyncFile: why})
    cib = _configuration(node, CIB, targets, prefix, readers)
    if isinstance(cib, Subject):
        from hadoctor.facts.pacemaker import PacemakerFile
        from hadoctor.model.pacemaker.pacemaker import Pacemaker

        yield cib._replace(facts=cib.facts.merged(Facts(known)))
        known.setdefault(Pacemaker, cib.facts.get(Pacemaker))
        known.setdefault(PacemakerFile, cib.facts.get(PacemakerFile))
    elif isinstance(why := node.texts.get(CIB), Unknown):
        from hadoctor.facts.pacemaker import PacemakerFile
        from hadoctor.model.pacemaker.pacemaker import Pacemaker

        known.update({Pacemaker: why, PacemakerFile: why})
    yield Subject(Input(prefix + node.name, "node"), Facts(known), language=NODE)


def _configuration(
    node: NodeSnapshot, name: str, targets: Targets, prefix: str, readers: Readers
) -> Subject | Input | None:
    text = node.texts.get(name)
    if not isinstance(text, Text):
        return None
    source = Source(prefix + text.origin, text.data)
    if name != CIB:
        from hadoctor.inputs import corosync

        return corosync.subject(source, targets.corosync)
    if read := readers.get(name):
        found = read(Source(*text), targets)
    else:
        found = _cib(text.origin, text.data, targets)
    if isinstance(found, Input):
        return found._replace(path=source.name)
    if found.source and found.source.file is not found.source:
        # Pasted commands become a derived text, which leads back to their lines.
        source = found.source.renamed(source.name)
    return found._replace(input=found.input._replace(path=source.name), source=source)


def pacemaker_of(cib: Text, targets: Targets) -> Pacemaker | None:
    """None if the CIB cannot be read."""
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

    read = _cib(cib.origin, cib.data, targets)
    found = read.facts.get(Pacemaker) if isinstance(read, Subject) else None
    return found if isinstance(found, Pacemaker) else None


@lru_cache(maxsize=4)
def _cib(origin: str, data: bytes, targets: Targets) -> Subject | Input:
    """All nodes of a cluster have the same CIB, so it is read once. Its places do not name the file that a
    node was saved in; the engine adds it."""
    from hadoctor.inputs import cib

    return cib.subject(Source(origin, data), "cib", targets)


def _beside(node: NodeSnapshot, targets: Targets, prefix: str) -> dict[type, Any]:
    known: dict[type, Any] = {}

    def source(name: str) -> Source | Unknown:
        text = node.texts.get(name, Unknown("not among the facts", Missing.NOT_GIVEN))
        return text if isinstance(text, Unknown) else Source(prefix + text.origin, text.data)

    hosts, addresses, defaults = source(HOSTS), source(ADDRESSES), source(DEFAULTS)
    if SBD in node.texts:
        from hadoctor.model.pacemaker.sbd import read

        settings = source(SBD)
        known[SbdFile] = settings if isinstance(settings, Unknown) else SbdFile(read(settings))
    known[Hosts] = hosts if isinstance(hosts, Unknown) else Hosts(hosts)
    known[Interfaces] = addresses if isinstance(addresses, Unknown) else interfaces.read(addresses)
    if isinstance(defaults, Source):
        known[DefaultsFile] = DefaultsFile(defaults)
    files = [
        parse(Source(prefix + text.origin, text.data), targets.corosync)
        for name, text in sorted(node.texts.items())
        if name.startswith(SERVICES) and isinstance(text, Text)
    ]
    known[ServiceFiles] = ServiceFiles(tuple(files))
    key = node.facts.get(Authkey)
    if isinstance(key, Unknown):
        known[AuthkeyFile] = key
    elif isinstance(key, Authkey):
        in_git = None if key.beside_git else False
        known[AuthkeyFile] = AuthkeyFile(
            Source(prefix + key.file.path, b""), key.file.size, in_git=in_git
        )
    return known
