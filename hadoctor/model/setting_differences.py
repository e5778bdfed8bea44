"""Finds the settings that differ between the files of one cluster, compared as corosync reads them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.model import address
from hadoctor.model.clusters import Cluster
from hadoctor.model.cmap import Entry
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import DEFAULT_PORT
from hadoctor.model.nodelist import NodelistNode
from hadoctor.model.option import Kind
from hadoctor.source import Span
from hadoctor.syntax.corosync_tree import Section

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
