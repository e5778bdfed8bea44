"""Several corosync.conf files together: which ones belong to the same cluster, and which clusters
conflict.

Files are never compared in pairs: values that must be equal are the keys of a dictionary.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Sequence
from functools import cache, cached_property
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.model import address
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import DEFAULT_PORT, LINKS_MAX, Link, Node
from hadoctor.model.option import Kind
from hadoctor.source import Span
from hadoctor.syntax.tree import Section

if TYPE_CHECKING:
    from netaddr import IPNetwork

BROADCAST = address.Literal(4, 0xFFFFFFFF)
"""The address that udp sends to with `broadcast: yes`."""
COMMON_NAMES = ("debian", "hacluster", "cluster", "mycluster", "my_cluster", "ha_cluster")
"""The cluster names of Debian's package, of the crm shell and of the usual guides."""
_COMMON_NODE = r"(?i)(?:ha-?)?(?:node|n|host|server|vm|pcmk|pve)[-_]?(?:\d+|[a-c])"


class Cluster:
    """The files that belong to one cluster, in the order of the run."""

    def __init__(self, files: Iterable[Corosync]) -> None:
        self.files = tuple(files)

    @property
    def name(self) -> str | None:
        entry = self.files[0].entry("totem.cluster_name")
        return (entry.span.text or None) if entry else None

    @property
    def label(self) -> str:
        return f"cluster '{self.name}'" if self.name else f"the cluster of {self.paths[0]}"

    @property
    def paths(self) -> tuple[str, ...]:
        return tuple(file.source.name for file in self.files)

    @cached_property
    def hosts(self) -> frozenset[tuple[str, str]]:
        """All pairs of a node name and one of its addresses."""
        return frozenset(
            (node.label, entry.text)
            for file in self.files
            for node in file.nodes
            for entry in node.addresses.values()
        )


def clusters(files: Iterable[Corosync], hosts: Sequence[str] = ()) -> tuple[Cluster, ...]:
    """Groups files by cluster: the same cluster_name, and a common address or the same nodes.

    Many clusters keep the names of an example, so such names are not enough if the IP addresses
    differ. `hosts`: the host name for each file, if they come from hosts that are examined
    together, so that one of them is more likely out of date.
    """
    all_files = tuple(files)
    head = list(range(len(all_files)))
    # A file that has fewer keys joins one that has more: by its name if it has no nodelist, and by
    # its nodes if it has no IP addresses.
    seen: dict[Hashable, int] = {
        key: number
        for number, file in enumerate(all_files)
        if file.nodes
        for key in (file.text("totem.cluster_name"), _members(file))
    }
    lists = _shared_nodelists(all_files, hosts)
    for number, file in enumerate(all_files):
        for key in (*_identity(file, bool(hosts)), *lists.get(number, ())):
            one, two = _top(head, seen.setdefault(key, number)), _top(head, number)
            head[max(one, two)] = min(one, two)
    groups: dict[int, list[Corosync]] = {}
    for number, file in enumerate(all_files):
        groups.setdefault(_top(head, number), []).append(file)
    return tuple(Cluster(group) for group in groups.values())


def _shared_nodelists(files: Sequence[Corosync], hosts: Sequence[str]) -> dict[int, list[Hashable]]:
    """Different hosts of one nodelist are one cluster, whatever their files call it. A host that
    comes twice shows two clusters in separate networks, such as a copy for tests."""
    alike: dict[Hashable, list[int]] = {}
    for number, file in enumerate(files if hosts else ()):
        if len(file.nodes) > 1:
            alike.setdefault(frozenset(map(_whole, file.nodes)), []).append(number)
    return {
        number: [nodes]
        for nodes, numbers in alike.items()
        if len({hosts[number] for number in numbers if hosts[number]}) == len(numbers)
        for number in numbers
    }


def _top(head: list[int], number: int) -> int:
    while head[number] != number:
        head[number] = head[head[number]]
        number = head[number]
    return number


def _identity(file: Corosync, from_nodes: bool) -> Iterator[Hashable]:
    """Files with a common key belong to one cluster."""
    name = file.text("totem.cluster_name") or ""
    if not file.nodes:
        if name:
            yield name
        for group in groups(file) if not name else ():
            yield name, group.what, group.ports
        return
    common = name in COMMON_NAMES or all(
        re.fullmatch(_COMMON_NODE, _node(node)) for node in file.nodes
    )
    if from_nodes or not common or not any(node_addresses(file)):
        yield _members(file)
    for node in file.nodes:
        for entry in node.addresses.values():
            parsed = address.parse(entry.text)
            if isinstance(parsed, address.Literal):
                if not (parsed.loopback or parsed.unspecified):
                    yield name, parsed
            elif name:
                yield name, entry.text


def _members(file: Corosync) -> Hashable:
    name = file.text("totem.cluster_name") or ""
    # Without a cluster name, node names are not enough: many clusters have a node1.
    return name, frozenset(map(_node if name else _whole, file.nodes))


def _node(node: Node) -> str:
    return (node.name or node.addresses.get(0) or next(iter(node.keys.values()))).text


def _whole(node: Node) -> tuple[str, tuple[str, ...]]:
    return node.label, tuple(entry.text for entry in node.addresses.values())


class Claim(NamedTuple):
    """An address and ports that only one cluster of a network can use."""

    what: address.Literal
    ports: tuple[int, ...]
    at: Span
    derived: bool = False
    """Whether the address is derived from cluster_name."""

    @property
    def port(self) -> int:
        return self.ports[0]


class Clash(NamedTuple):
    """A claim that an earlier cluster, the `owner`, has made as `other`."""

    mine: Claim
    cluster: Cluster
    other: Claim
    owner: Cluster


def groups(file: Corosync) -> Iterator[Claim]:
    """The multicast addresses that udp sends to. A ring uses its port and the one below."""
    if file.transport != "udp" or file.target.since("3.1.11"):
        return
    shared = next((link.broadcast for link in file.links if link.broadcast), None)
    name = file.entry("totem.cluster_name")
    for link in file.links[:LINKS_MAX]:
        ports = (link.port, link.port - 1)
        if link.port <= 0:
            continue
        if shared:
            yield Claim(BROADCAST, ports, shared.span)
        elif link.mcastaddr:
            parsed = address.parse(link.mcastaddr.text)
            if isinstance(parsed, address.Literal) and parsed.multicast:
                yield Claim(parsed, ports, link.mcastaddr.span)
        elif name and "mcastaddr" not in link.keys:
            found = derived(name.text, link.number, _family(file))
            if found:
                yield Claim(found, ports, name.span, derived=True)


def derived(name: str, link: int, family: int) -> address.Literal | None:
    """The multicast address that the daemon derives from cluster_name. None for a name that is not ASCII: the
    result depends on the processor, which can have signed or unsigned characters."""
    if not name.isascii():
        return None
    number = 0
    for character in name:
        number = (number << 1) + ord(character) & 0xFFFF
    number = number + link & 0xFFFF
    if family == 6:
        return address.Literal(6, 0xFF15 << 112 | number)
    # % 255, not & 255: the daemon does the same.
    return address.Literal(4, 239 << 24 | 192 << 16 | number >> 8 << 8 | number % 255)


def _family(file: Corosync) -> int:
    """The family of the local address; if that is unknown, the one that ip_version prefers."""
    first = next((link for link in file.links if link.number == 0), None)
    bound = first and (first.local or first.keys.get("bindnetaddr"))
    parsed = address.parse(bound.text) if bound and file.target.since("3.0") else None
    return parsed.family if isinstance(parsed, address.Literal) else file.families[0]


def node_addresses(file: Corosync) -> Iterator[Claim]:
    """The addresses of the nodes, with the ports that the daemon uses there."""
    ports = {link.number: _ports(link, file) for link in file.links}
    for node in file.nodes:
        for number, entry in node.addresses.items():
            parsed = address.parse(entry.text)
            if isinstance(parsed, address.Literal) and not (parsed.loopback or parsed.unspecified):
                yield Claim(parsed, ports.get(number, ()), entry.span)


def _ports(link: Link, file: Corosync) -> tuple[int, ...]:
    port = link.port or DEFAULT_PORT + link.number
    return (port, port - 1) if file.transport == "udp" else (port,)


def clashes(claims: Iterable[tuple[Cluster, Claim]], *, by_port: bool) -> Iterator[Clash]:
    """Claims that an earlier cluster has already made. `by_port`: only if a port is the same, too."""
    first: dict[Hashable, tuple[Cluster, Claim]] = {}
    for cluster, claim in claims:
        keys = [(claim.what, port) for port in claim.ports] if by_port else [claim.what]
        owners = [first.setdefault(key, (cluster, claim)) for key in keys]
        found = next(((c, other) for c, other in owners if c is not cluster), None)
        if found:
            yield Clash(claim, cluster, found[1], found[0])


_NOT_UNIQUE = (
    # private
    "10.0.0.0/8",
    "172.16.0.0/12",
    "192.168.0.0/16",
    "fc00::/7",
    # carrier-grade NAT
    "100.64.0.0/10",
    # link-local
    "169.254.0.0/16",
    "fe80::/10",
    # documentation
    "192.0.2.0/24",
    "198.51.100.0/24",
    "203.0.113.0/24",
    "2001:db8::/32",
    # benchmarks
    "198.18.0.0/15",
)
"""Networks that anyone may use. netaddr's own predicates cover other ranges, which also differ
between its releases."""


@cache
def _non_unique_networks() -> tuple[IPNetwork, ...]:
    from netaddr import IPNetwork

    return tuple(map(IPNetwork, _NOT_UNIQUE))


def unique(literal: address.Literal) -> bool:
    """Returns whether the address is globally unique: not private, not link-local, not reserved for
    documentation or tests."""
    from netaddr import IPAddress

    ip = IPAddress(literal.value, literal.family)
    return not any(ip in network for network in _non_unique_networks())


# Settings that differ between the files of one cluster, compared as corosync reads them.

SHARED = ("totem", "nodelist", "quorum")
"""Sections that must be equal on all nodes; logging, system, uidgid and resources may differ."""
_OWN = frozenset(
    (
        "totem.config_version",  # CLU003
        "totem.interface.bindnetaddr",
        "totem.interface.member.memberaddr",
        "totem.nodeid",
        "totem.keyfile",
    )
)
_CRYPTO = ("totem.secauth", "totem.crypto_cipher", "totem.crypto_hash")

Key = tuple[str, str]
"""The option, and the node that it belongs to, if any."""


class Answer(NamedTuple):
    """The value of a key in one file. Without an entry it is the default."""

    file: Corosync
    value: object
    entry: Entry | None
    section: Section | None = None
    """The section of the node that the key belongs to."""


class Difference(NamedTuple):
    option: str
    """Its path in the map; empty where the node itself is missing on one side."""
    node: str
    mine: Answer
    other: Answer
    """The most frequent value; of equally frequent ones the first."""
    at: Span
    other_at: Span


def differences(cluster: Cluster) -> Iterator[Difference]:
    """In the order of keys, and for each key in the order of files."""
    if len(cluster.files) < 2:
        return
    labels, places = _Labels(cluster), _Places()
    answers_by_file = [_answers(file, labels) for file in cluster.files]
    nodes = [{key[1] for key in one if key[1]} for one in answers_by_file]
    for key in dict.fromkeys(key for one in answers_by_file for key in one):
        answers = []
        sample = next(one[key] for one in answers_by_file if key in one)
        for file, one, there in zip(cluster.files, answers_by_file, nodes, strict=True):
            if key[1] and key[0] and key[1] not in there:
                continue  # the missing node is a difference of its own
            answer = one.get(key) or _default_answer(file, key, sample)
            if answer:
                here = one.get(("", key[1]))
                answers.append(answer._replace(section=here and here.section))
        counts = Counter(answer.value for answer in answers)
        if len(counts) > 1:
            most = counts.most_common(1)[0][0]
            other = next(answer for answer in answers if answer.value == most)
            for mine in answers:
                if mine.value != most and not _maybe_equal(mine, other):
                    yield Difference(*key, mine, other, places(key, mine), places(key, other))


class _Places:
    """The place of an answer in its file, or where it would be set. Finding a section needs a walk
    through the file, so the result is kept."""

    def __init__(self) -> None:
        self.known: dict[tuple[Corosync, str], Span] = {}

    def __call__(self, key: Key, answer: Answer) -> Span:
        if answer.entry and key[0]:
            return answer.entry.span
        if answer.section:
            return answer.section.head_span
        top = key[0].partition(".")[0] or "nodelist"
        if (answer.file, top) not in self.known:
            self.known[answer.file, top] = answer.file.place(top)
        return self.known[answer.file, top]


class _Labels:
    """The labels of nodes: their names. A node without a name, or with a name that no other file has, gets
    the name of the node with the same address in the first file."""

    def __init__(self, cluster: Cluster) -> None:
        self.names: dict[Corosync, set[str]] = {}
        self.of_address: dict[str, str] = {}
        for file in cluster.files:
            self.names[file] = {node.name.text for node in file.nodes if node.name}
            for node in file.nodes:
                if node.name and 0 in node.addresses:
                    self.of_address.setdefault(node.addresses[0].text, node.name.text)
        self.files = Counter(name for names in self.names.values() for name in names)

    def label(self, file: Corosync, node: Node) -> str:
        ring = node.addresses.get(0)
        known = self.of_address.get(ring.text) if ring else None
        if known is None or known in self.names[file]:
            return node.label
        return known if node.name is None or self.files[node.name.text] == 1 else node.label


def _answers(file: Corosync, labels: _Labels) -> dict[Key, Answer]:
    found: dict[Key, Answer] = {}
    for path, entry in file.cmap.entries.items():
        option = entry.option
        if option is None or option.dead or path.startswith("nodelist."):
            continue
        if option.path in _OWN or path.partition(".")[0] not in SHARED:
            continue
        if option.transports and file.transport not in option.transports.split():
            continue
        value = _value(entry)
        if path in _CRYPTO:
            value = getattr(file.crypto, "hash" if path == _CRYPTO[2] else "cipher")
        found[path, ""] = Answer(file, value, entry)
    for node in file.nodes:
        label = labels.label(file, node)
        first = next(iter(node.keys.values()))
        found["", label] = Answer(file, True, first, node.section)
        for key, entry in node.keys.items():
            if entry.option is not None:
                found[f"nodelist.node.{key}", label] = Answer(file, _value(entry), entry)
    return found


def _value(entry: Entry) -> object:
    option = entry.option
    if option and option.kind is Kind.ADDRESS:
        parsed = address.parse(entry.text)
        if isinstance(parsed, address.Literal):
            return parsed
    if option and option.kind is Kind.WORD and not option.refused_at and option.words:
        # corosync replaces an unknown word by the default.
        return entry.value if entry.value in option.words else option.default or None
    return entry.value


def _default_answer(file: Corosync, key: Key, sample: Answer) -> Answer | None:
    """The effective value where the file does not have the key; None where the file has it with an
    unreadable value, which is another finding."""
    path, _ = key
    if not path:
        return Answer(file, False, None)
    entry = sample.entry
    if entry is None or not _missing(file, entry):
        return None
    if path in _CRYPTO:
        return Answer(file, getattr(file.crypto, "hash" if path == _CRYPTO[2] else "cipher"), None)
    default = default_of(file, path, entry)
    value: object = default or None
    if isinstance(sample.value, int) and default.isdigit():
        value = int(default)
    return Answer(file, value, None)


def default_of(file: Corosync, path: str, entry: Entry) -> str:
    """The value of a key that `file` does not have. `entry` is that key in another file."""
    if path == "quorum.expected_votes":
        return str(file.votes.node_votes)
    if path == "quorum.wait_for_all":
        return str(int(file.votes.two_node))
    if entry.option and entry.option.path == "totem.interface.mcastport":
        number = path.split(".")[2]
        old = file.target.before("3.0") or not number.isdigit()
        return str(DEFAULT_PORT + (0 if old else int(number[:4])))
    return entry.option.default if entry.option else ""


def _missing(file: Corosync, entry: Entry) -> bool:
    path = f"{entry.schema_path.rpartition('.')[0]}.{entry.pair.key}"
    return path in file.cmap.entries or file.absent(path)


def _maybe_equal(mine: Answer, other: Answer) -> bool:
    """Two host names may resolve to the same address: only the node can tell. The same word that two
    releases read differently is not a difference of the files."""
    if mine.entry is None or other.entry is None or not mine.entry.option:
        return False
    if mine.file.target != other.file.target and mine.entry.text == other.entry.text:
        return True
    both = (mine.value, other.value)
    return mine.entry.option.kind is Kind.ADDRESS and any(isinstance(v, str) for v in both)
