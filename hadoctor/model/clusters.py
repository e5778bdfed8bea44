"""Groups corosync.conf files by cluster.

To stay fast with many files, it finds equal values by dictionary look-ups, and never compares every
pair of files."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Sequence
from functools import cache, cached_property
from typing import TYPE_CHECKING, NamedTuple

from hadoctor.model import address
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import DEFAULT_PORT, LINKS_MAX, Link, NodelistNode
from hadoctor.model.option import Kind
from hadoctor.source import Span
from hadoctor.syntax.tree import Section

if TYPE_CHECKING:
    from netaddr import IPNetwork

BROADCAST = address.IpLiteral(4, 0xFFFFFFFF)
"""The address that udp sends to with `broadcast: yes`."""
EXAMPLE_CLUSTER_NAMES = ("debian", "hacluster", "cluster", "mycluster", "my_cluster", "ha_cluster")
"""The cluster names of Debian's package, of the crm shell and of the usual guides."""
_EXAMPLE_NODE_NAME = r"(?i)(?:ha-?)?(?:node|n|host|server|vm|pcmk|pve)[-_]?(?:\d+|[a-c])"
"""Matches the node names of guides, such as node1, n2, ha-host-a and pve1."""


class Cluster:
    """The files that belong to one cluster, in the order of the input."""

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
        """Returns all pairs of a node name and one of its addresses."""
        return frozenset(
            (node.label, entry.text)
            for file in self.files
            for node in file.nodes
            for entry in node.addresses.values()
        )


def group_by_cluster(files: Iterable[Corosync], hosts: Sequence[str] = ()) -> tuple[Cluster, ...]:
    """Returns the clusters of these files. Files of one cluster have the same cluster_name, and a common
    address or the same nodes.

    Many clusters keep the cluster name or node names of a guide, so such names alone do not join files whose
    IP addresses differ. `hosts` has the host name for each file if the files come from hosts that are
    examined together. Then such names do join files, as a different address more likely means an outdated
    file."""
    all_files = tuple(files)
    # A union-find forest over the indexes of the files: files with the same root are one cluster.
    parents = list(range(len(all_files)))
    # A file without a nodelist has only its cluster name as a grouping key, and a file without IP addresses
    # may have only its `_membership_key`. A complete file does not always yield these two keys, as they would
    # join unrelated clusters. So that an incomplete file still finds a cluster, each such key is assigned in
    # advance to one file with a nodelist.
    file_by_key: dict[Hashable, int] = {
        key: number
        for number, file in enumerate(all_files)
        if file.nodes
        for key in (file.text("totem.cluster_name"), _membership_key(file))
    }
    nodelist_keys = _nodelist_keys(all_files, hosts)
    for number, file in enumerate(all_files):
        for key in (*_grouping_keys(file, bool(hosts)), *nodelist_keys.get(number, ())):
            other_root, root = (
                _find_root(parents, file_by_key.setdefault(key, number)),
                _find_root(parents, number),
            )
            parents[max(other_root, root)] = min(other_root, root)
    files_by_root: dict[int, list[Corosync]] = {}
    for number, file in enumerate(all_files):
        files_by_root.setdefault(_find_root(parents, number), []).append(file)
    return tuple(Cluster(group) for group in files_by_root.values())


def _nodelist_keys(files: Sequence[Corosync], hosts: Sequence[str]) -> dict[int, list[Hashable]]:
    """Returns an extra grouping key, by file index, for the files of different hosts with the same
    nodelist.

    Such hosts are one cluster, whatever their files call it. But a host name that occurs twice indicates
    two clusters in separate networks, such as a copy for tests."""
    if not hosts:
        return {}
    files_by_nodelist: dict[Hashable, list[int]] = {}
    for number, file in enumerate(files):
        if len(file.nodes) > 1:
            files_by_nodelist.setdefault(
                frozenset(map(_label_and_addresses, file.nodes)), []
            ).append(number)
    return {
        number: [nodes]
        for nodes, numbers in files_by_nodelist.items()
        if len({hosts[number] for number in numbers if hosts[number]}) == len(numbers)
        for number in numbers
    }


def _find_root(parents: list[int], number: int) -> int:
    """Returns the root of an element in a union-find forest, and shortens the path to it."""
    while parents[number] != number:
        parents[number] = parents[parents[number]]
        number = parents[number]
    return number


def _grouping_keys(file: Corosync, examined_together: bool) -> Iterator[Hashable]:
    """Yields the grouping keys of a file. Files with a common key belong to one cluster."""
    name = file.text("totem.cluster_name") or ""
    if not file.nodes:
        if name:
            yield name
            return
        # Without a name and nodes, only the multicast group identifies the cluster.
        for group in multicast_groups(file):
            yield name, group.address, group.ports
        return
    has_example_names = name in EXAMPLE_CLUSTER_NAMES or all(
        re.fullmatch(_EXAMPLE_NODE_NAME, _node_name(node)) for node in file.nodes
    )
    if examined_together or not has_example_names or not any(node_addresses(file)):
        yield _membership_key(file)
    for node in file.nodes:
        for entry in node.addresses.values():
            parsed = address.parse(entry.text)
            if isinstance(parsed, address.IpLiteral):
                if not (parsed.loopback or parsed.unspecified):
                    yield name, parsed
            elif name:
                yield name, entry.text


def _membership_key(file: Corosync) -> Hashable:
    """Returns a grouping key from the cluster name and the nodes."""
    name = file.text("totem.cluster_name") or ""
    # Without a cluster name, node names are not enough: many clusters have a node1.
    return name, frozenset(map(_node_name if name else _label_and_addresses, file.nodes))


def _node_name(node: NodelistNode) -> str:
    """Returns the name of a node, or else its first address, or else the value of its first key."""
    return (node.name or node.addresses.get(0) or next(iter(node.keys.values()))).text


def _label_and_addresses(node: NodelistNode) -> tuple[str, tuple[str, ...]]:
    return node.label, tuple(entry.text for entry in node.addresses.values())


class AddressClaim(NamedTuple):
    """An address (`address`) and ports that only one cluster in a network can use."""

    address: address.IpLiteral
    ports: tuple[int, ...]
    at: Span
    is_derived_from_name: bool = False
    """Whether the address is derived from cluster_name."""

    @property
    def port(self) -> int:
        """Returns the configured port. With udp, `ports` also has the port below it."""
        return self.ports[0]


class AddressClash(NamedTuple):
    """Two clusters that claim the same address: each with its claim."""

    claim: AddressClaim
    cluster: Cluster
    earlier_claim: AddressClaim
    earlier_cluster: Cluster


def multicast_groups(file: Corosync) -> Iterator[AddressClaim]:
    """Yields the multicast addresses that the udp transport sends to. A ring uses its port and the port
    below."""
    # By default, the releases after 3.1.10 are built without the udp transport.
    if file.transport != "udp" or file.target.since("3.1.11"):
        return
    broadcast = next((link.broadcast for link in file.links if link.broadcast), None)
    name = file.entry("totem.cluster_name")
    for link in file.links[:LINKS_MAX]:
        ports = (link.port, link.port - 1)
        if link.port <= 0:
            continue
        if broadcast:
            yield AddressClaim(BROADCAST, ports, broadcast.span)
        elif link.mcastaddr:
            parsed = address.parse(link.mcastaddr.text)
            if isinstance(parsed, address.IpLiteral) and parsed.multicast:
                yield AddressClaim(parsed, ports, link.mcastaddr.span)
        elif name and "mcastaddr" not in link.keys:
            group = derived_mcastaddr(name.text, link.number, _local_family(file))
            if group:
                yield AddressClaim(group, ports, name.span, is_derived_from_name=True)


def derived_mcastaddr(name: str, link: int, family: int) -> address.IpLiteral | None:
    """Returns the multicast address that corosync derives from cluster_name.

    Returns None for a name that is not ASCII, because the result then depends on whether `char` is signed
    on the processor."""
    if not name.isascii():
        return None
    # The cluster id is a 16-bit hash of the name, plus the link number.
    cluster_id = 0
    for character in name:
        cluster_id = (cluster_id << 1) + ord(character) & 0xFFFF
    cluster_id = cluster_id + link & 0xFFFF
    if family == 6:
        # The address is ff15::ID.
        return address.IpLiteral(6, 0xFF15 << 112 | cluster_id)
    # The address is 239.192.x.y, where x is the high byte of the id. For y, the daemon takes the id modulo
    # 255, not its low byte.
    return address.IpLiteral(4, 239 << 24 | 192 << 16 | cluster_id >> 8 << 8 | cluster_id % 255)


def _local_family(file: Corosync) -> int:
    """Returns the family of the local address; if that is unknown, the family that ip_version prefers."""
    link0 = next((link for link in file.links if link.number == 0), None)
    local_entry = link0 and (link0.local_address or link0.keys.get("bindnetaddr"))
    parsed = address.parse(local_entry.text) if local_entry and file.target.since("3.0") else None
    return parsed.family if isinstance(parsed, address.IpLiteral) else file.families[0]


def node_addresses(file: Corosync) -> Iterator[AddressClaim]:
    """Yields the addresses of the nodes, with the ports that corosync uses on them."""
    ports = {link.number: _link_ports(link, file) for link in file.links}
    for node in file.nodes:
        for number, entry in node.addresses.items():
            parsed = address.parse(entry.text)
            if isinstance(parsed, address.IpLiteral) and not (
                parsed.loopback or parsed.unspecified
            ):
                yield AddressClaim(parsed, ports.get(number, ()), entry.span)


def _link_ports(link: Link, file: Corosync) -> tuple[int, ...]:
    port = link.port or DEFAULT_PORT + link.number
    return (port, port - 1) if file.transport == "udp" else (port,)


def find_clashes(
    claims: Iterable[tuple[Cluster, AddressClaim]], *, by_port: bool
) -> Iterator[AddressClash]:
    """Yields the claims that an earlier cluster has already made. With `by_port`, a port must be the same
    too."""
    first_claims: dict[Hashable, tuple[Cluster, AddressClaim]] = {}
    for cluster, claim in claims:
        keys = [(claim.address, port) for port in claim.ports] if by_port else [claim.address]
        owners = [first_claims.setdefault(key, (cluster, claim)) for key in keys]
        conflict = next(
            ((owner, earlier_claim) for owner, earlier_claim in owners if owner is not cluster),
            None,
        )
        if conflict:
            yield AddressClash(claim, cluster, conflict[1], conflict[0])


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
"""Networks that anyone may use. They are listed here because netaddr's own tests for private addresses
cover other ranges, which also differ between its releases."""


@cache
def _non_unique_networks() -> tuple[IPNetwork, ...]:
    from netaddr import IPNetwork

    return tuple(map(IPNetwork, _NOT_UNIQUE))


def is_globally_unique(literal: address.IpLiteral) -> bool:
    """Returns whether the address is globally unique: not private, not link-local, not reserved for
    documentation or tests."""
    ip = literal.to_netaddr()
    return not any(ip in network for network in _non_unique_networks())


SHARED_SECTIONS = ("totem", "nodelist", "quorum")
"""Sections that must be equal on all nodes; logging, system, uidgid and resources may differ."""
_MAY_DIFFER = frozenset(
    (
        "totem.config_version",  # rule CLU003 compares it
        "totem.interface.bindnetaddr",
        "totem.interface.member.memberaddr",
        "totem.nodeid",
        "totem.keyfile",
    )
)
"""The keys in those sections that are not compared."""
_CRYPTO_KEYS = ("totem.secauth", "totem.crypto_cipher", "totem.crypto_hash")
"""The keys that are compared by the cipher or hash that results from them, not by their text. The last one
stands for the hash, the others for the cipher."""

SettingKey = tuple[str, str]
"""The path of an option, and the label of the node that it belongs to, if any. With an empty path, the key
refers to the presence of the node."""


class EffectiveValue(NamedTuple):
    """The value of a key in one file. If `entry` is None, the value is the default."""

    file: Corosync
    value: object
    entry: Entry | None
    section: Section | None = None
    """The section of the node that the key belongs to."""


class SettingDifference(NamedTuple):
    """A key whose value in one file (`value`) differs from the most frequent value in the cluster
    (`majority_value`)."""

    option: str
    """The path of the option in the map; empty if the node itself is missing in one of the files."""
    node: str
    """The label of the node that the key belongs to; empty for a key outside the nodelist."""
    value: EffectiveValue
    majority_value: EffectiveValue
    """The most frequent value; the first one if several are equally frequent."""
    at: Span
    """The place of `value`."""
    majority_at: Span
    """The place of `majority_value`."""


def differences(cluster: Cluster) -> Iterator[SettingDifference]:
    """Yields the differences between the files of a cluster, ordered by key and then by file."""
    if len(cluster.files) < 2:
        return
    labels, places = _NodeLabels(cluster), _PlaceFinder()
    values_by_file = [_shared_values(file, labels) for file in cluster.files]
    nodes_by_file = [{label for _, label in values if label} for values in values_by_file]
    for key in dict.fromkeys(key for values in values_by_file for key in values):
        path, node_label = key
        settings = []
        sample = next(values[key] for values in values_by_file if key in values)
        for file, file_values, file_nodes in zip(
            cluster.files, values_by_file, nodes_by_file, strict=True
        ):
            if node_label and path and node_label not in file_nodes:
                continue  # the missing node is a difference of its own
            setting = file_values.get(key) or _default_setting(file, key, sample)
            if setting:
                presence = file_values.get(("", node_label))
                settings.append(setting._replace(section=presence and presence.section))
        counts = Counter(setting.value for setting in settings)
        if len(counts) > 1:
            majority = counts.most_common(1)[0][0]
            reference = next(setting for setting in settings if setting.value == majority)
            for outlier in settings:
                if outlier.value != majority and not _may_be_equal(outlier, reference):
                    yield SettingDifference(
                        *key, outlier, reference, places(key, outlier), places(key, reference)
                    )


class _PlaceFinder:
    """Finds the place of a value in its file, or where it would be set. Finding a section needs a walk
    through the file, so the result is cached."""

    def __init__(self) -> None:
        self.section_places: dict[tuple[Corosync, str], Span] = {}
        """The place of each section, by file and section name."""

    def __call__(self, key: SettingKey, setting: EffectiveValue) -> Span:
        if setting.entry and key[0]:
            return setting.entry.span
        if setting.section:
            return setting.section.head_span
        section = key[0].partition(".")[0] or "nodelist"
        if (setting.file, section) not in self.section_places:
            self.section_places[setting.file, section] = setting.file.place(section)
        return self.section_places[setting.file, section]


class _NodeLabels:
    """Gives each node a label that is the same in all files of a cluster, usually its name. A node without
    a name, or with a name that no other file has, gets the name of the first node with the same address."""

    def __init__(self, cluster: Cluster) -> None:
        self.names_by_file: dict[Corosync, set[str]] = {}
        """The node names in each file."""
        self.names_by_address: dict[str, str] = {}
        """The first node name that any file has for each ring0_addr."""
        for file in cluster.files:
            self.names_by_file[file] = {node.name.text for node in file.nodes if node.name}
            for node in file.nodes:
                if node.name and 0 in node.addresses:
                    self.names_by_address.setdefault(node.addresses[0].text, node.name.text)
        self.file_counts = Counter(name for names in self.names_by_file.values() for name in names)
        """The number of files that have each node name."""

    def label(self, file: Corosync, node: NodelistNode) -> str:
        ring = node.addresses.get(0)
        name_by_address = self.names_by_address.get(ring.text) if ring else None
        if name_by_address is None or name_by_address in self.names_by_file[file]:
            return node.label
        return (
            name_by_address
            if node.name is None or self.file_counts[node.name.text] == 1
            else node.label
        )


def _shared_values(file: Corosync, labels: _NodeLabels) -> dict[SettingKey, EffectiveValue]:
    """Returns the values of a file that must be equal on all nodes."""
    values: dict[SettingKey, EffectiveValue] = {}
    for path, entry in file.cmap.entries.items():
        option = entry.option
        if option is None or option.why_ignored or path.startswith("nodelist."):
            continue
        if option.path in _MAY_DIFFER or path.partition(".")[0] not in SHARED_SECTIONS:
            continue
        if option.transports and file.transport not in option.transports.split():
            continue
        value = _comparable_value(entry)
        if path in _CRYPTO_KEYS:
            value = getattr(file.crypto, "hash" if path == _CRYPTO_KEYS[2] else "cipher")
        values[path, ""] = EffectiveValue(file, value, entry)
    for node in file.nodes:
        label = labels.label(file, node)
        first_entry = next(iter(node.keys.values()))
        values["", label] = EffectiveValue(file, True, first_entry, node.section)
        for key, entry in node.keys.items():
            if entry.option is not None:
                values[f"nodelist.node.{key}", label] = EffectiveValue(
                    file, _comparable_value(entry), entry
                )
    return values


def _comparable_value(entry: Entry) -> object:
    """Returns the value of an entry in a form that is equal if corosync treats it as equal."""
    option = entry.option
    if option and option.kind is Kind.ADDRESS:
        parsed = address.parse(entry.text)
        if isinstance(parsed, address.IpLiteral):
            return parsed
    if option and option.kind is Kind.WORD and not option.rejection_stage and option.words:
        # corosync does not reject an unknown word of this option, but uses the default instead.
        return entry.value if entry.value in option.words else option.default or None
    return entry.value


def _default_setting(
    file: Corosync, key: SettingKey, sample: EffectiveValue
) -> EffectiveValue | None:
    """Returns the effective value of a key that the file does not have. `sample` is the value of that key
    in another file.

    Returns None if the file has the key with an unreadable value. Other rules report that value, so it is
    not compared."""
    path, _ = key
    if not path:
        return EffectiveValue(file, False, None)
    entry = sample.entry
    if entry is None or not _has_no_bad_value(file, entry):
        return None
    if path in _CRYPTO_KEYS:
        return EffectiveValue(
            file, getattr(file.crypto, "hash" if path == _CRYPTO_KEYS[2] else "cipher"), None
        )
    default = default_value(file, path, entry)
    value: object = default or None
    if isinstance(sample.value, int) and default.isdigit():
        value = int(default)
    return EffectiveValue(file, value, None)


def default_value(file: Corosync, path: str, entry: Entry) -> str:
    """Returns the default value of a key that `file` does not have. `entry` is that key in another file."""
    if path == "quorum.expected_votes":
        return str(file.votes.node_votes)
    if path == "quorum.wait_for_all":
        return str(int(file.votes.two_node))
    if entry.option and entry.option.path == "totem.interface.mcastport":
        # The path is totem.interface.N.mcastport. Since 3.0, link N uses the default port plus N.
        number = path.split(".")[2]
        no_offset = file.target.before("3.0") or not number.isdigit()
        return str(DEFAULT_PORT + (0 if no_offset else int(number[:4])))
    return entry.option.default if entry.option else ""


def _has_no_bad_value(file: Corosync, entry: Entry) -> bool:
    """Returns False if `file` seems to have the key of `entry`, but with an unreadable value."""
    path = f"{entry.schema_path.rpartition('.')[0]}.{entry.pair.key}"
    return path in file.cmap.entries or file.is_certainly_unset(path)


def _may_be_equal(outlier: EffectiveValue, reference: EffectiveValue) -> bool:
    """Returns whether two different values may mean the same.

    That is so if one is a host name, as only the node can tell which address it resolves to. It is also so
    if the text is equal, and the values differ only because the files are checked for different
    releases."""
    if outlier.entry is None or reference.entry is None or not outlier.entry.option:
        return False
    if outlier.file.target != reference.file.target and outlier.entry.text == reference.entry.text:
        return True
    values = (outlier.value, reference.value)
    return outlier.entry.option.kind is Kind.ADDRESS and any(
        # `_comparable_value` has parsed all literal addresses, so a remaining text is a host name.
        isinstance(value, str)
        for value in values
    )
