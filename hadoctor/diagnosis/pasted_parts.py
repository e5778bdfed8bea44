"""Parses the parts of a pasted text, such as the output of each command, and assigns them to nodes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from hadoctor.collect.bundle.collected_node import command_name
from hadoctor.collect.pasted.part import LocatedPart, PastedNodeData
from hadoctor.dropped import Dropped
from hadoctor.facts.logs.records import known_host
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.host_name import looks_like_address, short_name

MAX_NODES = 32
"""The largest size of a cluster. Further hosts in a text are not diagnosed, and the report says so."""
_CIB_QUERIES = command_name("cibadmin --query"), command_name("cibadmin -Q")


class ParsedPart(NamedTuple):
    """What one part of a pasted text, such as the output of one command, says about one node."""

    source: LocatedPart
    """The text of the part, with its file and its reader."""
    extracted: PastedNodeData
    """The data that the reader has extracted from the text."""
    is_truncated: bool = False
    """Whether lines of its file were cut off or left out."""
    dropped: tuple[Dropped, ...] = ()
    """What was left out in and around the part."""
    unread: tuple[str, ...] = ()
    """The lines in and around the part that no reader knows, with their secrets masked."""

    @property
    def node(self) -> str:
        """Returns the short name or the address of the node, or an empty string if the text has neither."""
        # The node that the output itself states wins over the host in the shell prompt, unless it is only
        # an address.
        stated, prompt = self.extracted.node, known_host(self.source.part.node)
        name = prompt if prompt and looks_like_address(stated) else stated or prompt
        return short_name(name)[:64]

    @property
    def offline(self) -> set[str]:
        """Returns the nodes that this part lists as offline, if it is a cluster status. The status cannot
        come from those nodes, and does not apply to them."""
        state = self.extracted.facts.get(ClusterState)
        nodes = state.nodes if state else ()
        return {short_name(node.name) for node in nodes if not node.online} - self.online

    @property
    def online(self) -> set[str]:
        state = self.extracted.facts.get(ClusterState)
        return {short_name(node.name) for node in state.nodes if node.online} if state else set()

    @property
    def has_cib(self) -> bool:
        return any(command_name(line) in _CIB_QUERIES for line in self.extracted.outputs)


def parse_parts(parts: Sequence[LocatedPart]) -> list[ParsedPart]:
    """Returns what the parts say, with one result for each part and node. Configuration files are parsed
    later."""
    parsed = []
    for part in parts:
        answers = list(part.reader.read(part.part))
        if part.config and not answers:
            answers = [PastedNodeData()]
        parsed += [ParsedPart(part, answer) for answer in answers]
    return parsed


def parts_by_node(parts: Sequence[ParsedPart]) -> dict[str, list[ParsedPart]]:
    """Returns the parts by the name of their node.

    Parts that name no node belong to the only named node, if there is exactly one. Otherwise they are
    listed under the empty name."""
    groups: dict[str, list[ParsedPart]] = {}
    for part in parts:
        if part.node in groups or len(groups) < MAX_NODES:
            groups.setdefault(part.node, []).append(part)
    named = [name for name in groups if name]
    # A status that lists all named nodes as offline must come from another node, which stays unnamed.
    if named and any(part.offline.issuperset(named) for part in groups.get("", ())):
        return groups
    if len(named) == 1:
        return {named[0]: list(parts)}
    # Parts that are valid for all nodes do not need a node of their own.
    if named and all(map(applies_to_all_nodes, groups.get("", ()))):
        groups.pop("", None)
    return groups


def applies_to_all_nodes(part: ParsedPart) -> bool:
    """Returns whether a part is valid for all nodes: a configuration, a CIB or a cluster status."""
    return part.source.config is not None or part.has_cib or ClusterState in part.extracted.facts
