"""Says whether a CIB is still the one for which a commit was planned. It also runs on the nodes, under
Python 3.6."""

from __future__ import annotations

import re
import xml.etree.ElementTree as ET
from collections.abc import Iterator, Sequence
from fnmatch import translate
from hashlib import sha256

from hadoctor.util.formats import TEMPORARY_ROLE, TEMPORARY_STOP

_MODES = ("standby", "maintenance")


def fingerprint(cib: bytes, records: Sequence[str], patch: str) -> str:
    """Returns a digest of the configuration, and of the state on which a prediction mainly depends.

    `records` are patterns for the names that agents write. Their values only count inside an element that
    the patch deletes, as it would overwrite them. A temporary stop does not count."""
    root = ET.fromstring(cib)
    parts = [*_configuration(root, records, patch), *_situation(root)]
    return sha256(repr(parts).encode("utf-8", "replace")).hexdigest()


def _configuration(root: ET.Element, records: Sequence[str], patch: str) -> Iterator[object]:
    paths = (
        change.get("path", "") for change in ET.fromstring(patch).findall("*[@operation='delete']")
    )
    deleted = {
        element
        for path in paths
        for top in root.findall("." + path[len("/cib") :])
        for element in top.iter()
    }
    is_record = re.compile("|".join(map(translate, records)) or "(?!)").match
    for configuration in root.findall("configuration"):
        ignored = set(temporary_stops(configuration))
        for prefix, nvset in _sets_with_records(configuration):
            if nvset not in deleted:
                pairs = {pair for pair in nvset if is_record(prefix + pair.get("name", ""))}
                # An agent creates the set with its first record.
                ignored.update(pairs if len(pairs) < len(nvset) else [nvset])
        yield from _content(configuration, ignored)


def temporary_stops(root: ET.Element) -> Iterator[ET.Element]:
    """Yields the set of each temporary stop, or only its pair if an operator's command has added others."""
    for nvset in root.iter("meta_attributes"):
        if nvset.get("id", "").startswith(TEMPORARY_STOP):
            pairs = [pair for pair in nvset if pair.get("value") == TEMPORARY_ROLE]
            yield from pairs if len(pairs) < len(nvset) else [nvset]


def _sets_with_records(configuration: ET.Element) -> Iterator[tuple[str, ET.Element]]:
    """Yields each set in which an agent may write, after what its names begin with in a pattern."""
    for path in ("crm_config/cluster_property_set", "nodes/node/instance_attributes"):
        yield from (("", nvset) for nvset in configuration.findall(path))
    yield from (("/", nvset) for nvset in configuration.findall("nodes/node/utilization"))
    for primitive in configuration.iter("primitive"):
        prefix = primitive.get("id", "") + "/"
        yield from ((prefix, nvset) for nvset in primitive.findall("utilization"))


def _content(element: ET.Element, ignored: set[ET.Element]) -> Iterator[object]:
    children = [child for child in element if child not in ignored]
    yield element.tag, sorted(element.attrib.items()), len(children)
    for child in children:
        yield from _content(child, ignored)


def _situation(root: ET.Element) -> Iterator[object]:
    """Yields the quorum, the members, the tickets, and each temporary mode and failed resource."""
    yield root.get("have-quorum") in ("1", "true")
    for state in sorted(root.findall("status/node_state"), key=lambda item: item.get("id", "")):
        pairs = state.findall("transient_attributes/instance_attributes/nvpair")
        attributes = {pair.get("name", ""): pair.get("value") for pair in pairs}
        failed = sorted(name for name in attributes if name.startswith("fail-count-"))
        # The connection to a remote node may be among the resources that are stopped first.
        membership = None if state.get("remote_node") else state.get("join")
        if membership or failed or any(map(attributes.get, _MODES)):
            yield state.get("id"), membership, [attributes.get(name) for name in _MODES], failed
    for ticket in root.findall("status/tickets/ticket_state"):
        yield ticket.get("id"), ticket.get("granted"), ticket.get("standby")
