"""Holds everything known about one node: the texts of its configurations, and the facts from the probes.

It comes from the node itself or from a file with its saved facts."""

from __future__ import annotations

import json
import marshal
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import cache, lru_cache
from importlib import import_module
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar, cast

from hadoctor.facts import Facts, Missing, Unknown, interfaces, serialize
from hadoctor.facts import node as node_facts
from hadoctor.facts.interfaces import Hosts, Interfaces
from hadoctor.facts.kinds import AuthkeyFile, CollectionTime, DefaultsFile, SbdFile, ServiceFiles
from hadoctor.facts.node.files import Authkey
from hadoctor.facts.serialize import LoadError, UnknownValueError
from hadoctor.facts.subject import NODE, Input, Subject, Template
from hadoctor.facts.wire import dump_unknown, load_unknown
from hadoctor.model.corosync import Corosync, CorosyncFile
from hadoctor.source import Source, decode_for_display
from hadoctor.syntax.corosync import parse
from hadoctor.target import DEFAULT_TARGETS, Targets
from hadoctor.util.compat import list_folder
from hadoctor.util.formats import FACTS
from hadoctor.util.secrets import Masks, mask_secrets, mentions_secret

_T = TypeVar("_T")

if TYPE_CHECKING:
    from hadoctor.model.pacemaker.pacemaker import Pacemaker

# The names of the texts in a snapshot. They are the names that these files have next to a corosync.conf.
CONF = "corosync.conf"
HOSTS = "hosts"
ADDRESSES = "ip-addr.json"
DEFAULTS_FILE = "default/corosync"
SBD = "sbd"
SERVICES = "service.d/"
CIB = "cib.xml"


class NodeText(NamedTuple):
    """A text from the node. `origin` is its path there, or the command that printed it."""

    origin: str
    data: bytes


class NodeSnapshot(NamedTuple):
    """A node at one moment. The keys of `texts` are the names above; Unknown says why a text is missing.
    SBD is only included if the node has such a file."""

    name: str
    collected_at: float
    """The time in seconds since the epoch."""
    texts: Mapping[str, NodeText | Unknown]
    facts: Mapping[type, Any]
    """The results of the probes, by kind; Unknown says why a fact is missing."""
    file_content: bytes = b""
    """The content of the file of saved facts that it was loaded from, if any. Only this content shows which
    fields an older release did not save, as they get their defaults when they are loaded."""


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


def mask_messages(node: NodeSnapshot, masks: Masks | None = None) -> NodeSnapshot:
    """Returns the node without secrets in the messages that its facts quote. An agent may repeat a password
    from the CIB, or the command that failed. `masks` defaults to those of the node's own CIB."""
    masked = without_passwords(dict(node.facts), masks or cib_masks([node]))
    # An unchanged fact stays the same object, as nodes that share it also share the results of the rules.
    changed = {kind: fact for kind, fact in masked.items() if fact != node.facts[kind]}
    return node._replace(facts={**node.facts, **changed})


def without_passwords(facts: _T, masks: Masks) -> _T:
    """Returns facts of any kind with the secrets in their messages masked."""

    def masked(value: Any, field: str = "") -> Any:
        if isinstance(value, str) and field == "reason":
            return decode_for_display(
                mask_secrets(masks.passwords(value).encode("utf-8", "replace"))
            )
        if type(value) is str:
            # A single word is a name or a path. It is not masked, as it could match a simple password by
            # coincidence.
            return masks.passwords(value) if masks.in_messages and " " in value else value
        if isinstance(value, Unknown) or not value:
            return value
        if hasattr(value, "_make"):
            return value._make(map(masked, value, value._fields))
        if type(value) is dict:
            return {key: masked(item) for key, item in value.items()}
        return type(value)(map(masked, value)) if type(value) in (tuple, list) else value

    return cast("_T", masked(facts))


def cib_masks(nodes: Iterable[NodeSnapshot]) -> Masks:
    """Returns the `configuration_masks` for the CIBs of these nodes."""
    cibs = (node.texts.get(CIB) for node in nodes)
    return _shared_masks(frozenset(cib.data for cib in cibs if isinstance(cib, NodeText)))


@lru_cache(maxsize=4)
def _shared_masks(cibs: frozenset[bytes]) -> Masks:
    """Returns the `configuration_masks`, with a cache because all nodes of a cluster have the same CIB."""
    return configuration_masks(cibs)


def configuration_masks(configurations: Iterable[bytes]) -> Masks:
    """Returns a `Masks` that hides, in any other text, the passwords found in these CIBs, or crm or pcs
    texts."""
    with_secrets = [text for text in configurations if b"://" in text or mentions_secret(text)]
    if not with_secrets:
        return Masks(())
    from hadoctor.facts.logs.catalogue import vocabulary

    return Masks(with_secrets, map(str.encode, vocabulary()))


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
    known: dict[type, Any] = {
        **node.facts,
        CollectionTime: CollectionTime(node.collected_at),
        NodeSnapshot: node,
    }
    known.update(_companion_facts(node, targets, prefix))
    conf = _configuration(node, CONF, targets, prefix, readers)
    if isinstance(conf, Subject):
        yield conf._replace(facts=conf.facts.merged(Facts(known)))
        known.setdefault(Corosync, conf.facts.get(Corosync))
        known.setdefault(CorosyncFile, conf.facts.get(CorosyncFile))
    elif conf is not None:
        yield conf
    # If a configuration is missing, the node's rules are told why.
    elif isinstance(why := node.texts.get(CONF), Unknown):
        known.update({Corosync: why, CorosyncFile: why})
    cib = _configuration(node, CIB, targets, prefix, readers)
    if isinstance(cib, Subject):
        from hadoctor.facts.kinds import PacemakerFile
        from hadoctor.model.pacemaker.pacemaker import Pacemaker

        yield cib._replace(facts=cib.facts.merged(Facts(known)))
        template = cib.facts.get(Template)
        if isinstance(template, Template) and template.literal_subject:
            # The rules about the node need the resources and constraints, even if some values are blanked.
            cib = template.literal_subject
        known.setdefault(Pacemaker, cib.facts.get(Pacemaker))
        known.setdefault(PacemakerFile, cib.facts.get(PacemakerFile))
    elif isinstance(why := node.texts.get(CIB), Unknown):
        from hadoctor.facts.kinds import PacemakerFile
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
        from hadoctor.model.pacemaker.fencing import read_sbd_config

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


def dump_facts(node: NodeSnapshot) -> str:
    """Returns the facts as JSON text, without passwords and keys."""
    masks = cib_masks([node])
    texts: dict[str, Any] = {}
    for name, text in node.texts.items():
        if isinstance(text, Unknown):
            texts[name] = dump_unknown(text)
        else:
            texts[name] = {"origin": text.origin, "text": decode_for_display(masks.text(text.data))}
    return json.dumps(
        {
            # The format comes first, because such a file is recognised by its beginning.
            "format": FACTS.mark,
            "node": node.name,
            "taken": node.collected_at,
            "texts": texts,
            "facts": dict(
                sorted(
                    (kind.__name__, _masked(serialize.dump(fact), masks))
                    for kind, fact in node.facts.items()
                )
            ),
        },
        indent=1,
    )


def _masked(fact: Any, masks: Masks, field: str = "") -> Any:
    """Returns a serialised fact with its secrets masked. Facts quote logs and error messages, in which an
    agent may have repeated its password."""
    if isinstance(fact, dict):
        return {name: _masked(value, masks, name) for name, value in fact.items()}
    if isinstance(fact, list):
        return [_masked(item, masks) for item in fact]
    if not isinstance(fact, str):
        return fact
    data = fact.encode("utf-8", "replace")
    # `Masks.messages` also hides simple passwords, so it is not used for names and paths, which could match
    # one by coincidence.
    message = " " in fact or field in ("line", "text", "cause")
    masked = masks.messages(data) if message else masks.text(data)
    return fact if masked == data else decode_for_display(masked)


def load_facts(data: bytes) -> NodeSnapshot:
    """Loads saved facts. Raises LoadError if the data is not from `dump_facts`."""
    try:
        saved = json.loads(data)
    except (ValueError, RecursionError) as error:
        raise LoadError(f"is not JSON: {error}", "the file") from error
    mark = saved.get("format") if isinstance(saved, dict) else None
    if why := FACTS.refusal(mark):
        raise LoadError(f"was {why}", "the file")
    if mark != FACTS.mark:
        raise LoadError(f"is not '{FACTS.mark}'", "'format'")
    texts = {
        name: _load_text(name, entry)
        for name, entry in _require_object(saved.get("texts", {}), "texts").items()
    }
    kinds = {kind.__name__: kind for kind in saved_kinds()}
    facts: dict[type, Any] = {}
    for name, entry in _require_object(saved.get("facts", {}), "facts").items():
        # A newer hadoctor may know more kinds.
        if name in kinds:
            facts[kinds[name]] = _load_fact(kinds[name], entry)
    collected_at = serialize.load(float, saved.get("taken", 0), "taken")
    name = serialize.load(str, saved.get("node", "?"), "node")
    return NodeSnapshot(name, collected_at, texts, facts, data)


def _load_fact(kind: type, data: Any) -> Any:
    """Loads one fact. Raises LoadError with a path that begins with the name of the fact."""
    try:
        return _load_shared(kind, marshal.dumps(data, 2))
    except UnknownValueError as error:
        return Unknown(f"probably saved by a newer hadoctor: {error}")
    except LoadError as error:
        raise error.within("facts.") from None
    except ValueError as error:  # marshal has its own limit
        raise LoadError("is nested too deeply", f"facts.{kind.__name__}") from error


@lru_cache(maxsize=128)
def _load_shared(kind: type, packed: bytes) -> Any:
    """Loads a fact with a cache, so that nodes with equal facts share one object, and with it the results
    of the rules.

    `packed` is the JSON data as a key for the cache. It is in version 2 of marshal, which is fast and gives
    equal bytes for equal data."""
    return serialize.load(kind, marshal.loads(packed))


def _load_text(name: str, entry: Any) -> NodeText | Unknown:
    if (unknown := load_unknown(entry)) is not None:
        return unknown
    if not isinstance(entry, dict) or not all(
        isinstance(entry.get(key), str) for key in ("origin", "text")
    ):
        raise LoadError("has no origin and text", f"texts.{name}")
    return NodeText(entry["origin"], entry["text"].encode("utf-8", "replace"))


def _require_object(value: Any, at: str) -> dict[str, Any]:
    if not isinstance(value, dict):
        raise LoadError("is not an object", at)
    return value


@cache
def saved_kinds() -> tuple[type, ...]:
    """Returns the types of the facts that can be saved, and of their parts: the named tuples of
    `facts.node`, except those that are derived from others. Saved facts and the examples of rules refer to
    them by name."""
    kinds = []
    for file in list_folder(node_facts.__path__[0]):
        if file.endswith(".py") and file != "__init__.py":
            module = import_module(f"{node_facts.__name__}.{file[:-3]}")
            for value in vars(module).values():
                is_record = isinstance(value, type) and issubclass(value, tuple)
                if (
                    is_record
                    and value.__module__ == module.__name__
                    and not hasattr(value, "derived")
                ):
                    kinds.append(value)
    return tuple(dict.fromkeys(kinds))


def installed_targets(node: NodeSnapshot, requested: Targets = DEFAULT_TARGETS) -> Targets:
    """Returns the releases installed on the node, except where the user has chosen one in `requested`."""
    from hadoctor.facts.node.identity import Identity

    # What is installed on the machine that reads saved facts says nothing about the node. So only the
    # releases that the user has chosen are kept.
    chosen = Targets(
        **{name: target for name, target in requested._asdict().items() if not target.assumed}
    )
    # A chosen distribution is a planned upgrade, and does not describe the node as it is now.
    chosen = chosen.until_upgrade(DEFAULT_TARGETS)
    identity = node.facts.get(Identity, Unknown("not asked"))
    if isinstance(identity, Unknown):
        return chosen
    versions = {name: getattr(identity, name) for name in ("corosync", "pacemaker", "crmsh")}
    return chosen.with_found(versions, "node")
