"""A corosync.conf as corosync reads it: the stored map and the effective settings.

A file is judged for one node. Some errors depend on which node reads the file. Outside a cluster it is
judged for the first node that its addresses could identify. What fails only on another node is an error
that names that node, without `blocks`.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property

from hadoctor.model import address
from hadoctor.model.cmap import Cmap, Entry, load
from hadoctor.model.encryption import Crypto, read_crypto
from hadoctor.model.links import Link, LinkMember, interface_keys, read_links
from hadoctor.model.nodelist import NodelistNode, read_nodes
from hadoctor.model.options import Schema, schema_for
from hadoctor.model.outline import outline
from hadoctor.model.totem_timers import Timers, effective_timers
from hadoctor.model.votes import Votes, read_votes
from hadoctor.source import Source, Span
from hadoctor.syntax.corosync_tree import Document, Junk, Section
from hadoctor.target import Target


class CorosyncFile:
    """A corosync.conf line by line: the syntax tree, and the keys that corosync stores from each line.

    This view exists for every text, even if the nesting of sections is uncertain. It is immutable; results
    are calculated once, when a rule first asks for them."""

    def __init__(self, document: Document, target: Target) -> None:
        self.document = document
        self.target = target

    @property
    def source(self) -> Source:
        return self.document.source

    @cached_property
    def schema(self) -> Schema:
        return schema_for(self.target)

    @cached_property
    def cmap(self) -> Cmap:
        return load(self.document, self.target)

    def entry(self, path: str) -> Entry | None:
        return self.cmap.entries.get(path)

    def text(self, path: str) -> str | None:
        return self.cmap.text(path)

    def number(self, path: str) -> int | None:
        return self.cmap.number(path)

    def is_certainly_unset(self, schema_path: str) -> bool:
        """Returns whether the key is certainly missing: the file does not even have it with an invalid
        value, or on a malformed line."""
        if schema_path in self.cmap.entries or schema_path in self.cmap.unstored_paths:
            return False
        return schema_path.rpartition(".")[2] not in self._junk_words

    @cached_property
    def _junk_words(self) -> frozenset[str]:
        """Returns the first words of the lines that are not valid pairs: `version = 2` probably means the
        key `version`."""
        words = set()
        pending: list[Section] = [self.document.root]
        while pending:
            for child in pending.pop().children:
                if isinstance(child, Junk):
                    words.add(child.text.replace("=", " ").partition(" ")[0])
                elif isinstance(child, Section):
                    # `ring0_addr: {{ ip }}` opens a section of that name.
                    words.add(child.name.partition(":")[0].strip())
                    pending.append(child)
        return frozenset(words)

    @cached_property
    def _sections(self) -> dict[str, list[Section]]:
        by_path: dict[str, list[Section]] = {}
        for position in outline(self.document):
            if isinstance(position.node, Section):
                by_path.setdefault(position.section_path, []).append(position.node)
        return by_path

    def sections(self, path: str) -> Sequence[Section]:
        """Returns the sections with this path, in the order of the file."""
        return self._sections.get(path, ())

    def place(self, path: str) -> Span:
        """Returns the place at which to report a missing key: the head of its section, or the beginning of
        the file."""
        sections = self.sections(path)
        return sections[0].head_span if sections else Span(self.source, 0, 0)


class Corosync(CorosyncFile):
    """The whole configuration as one release of corosync reads it. This view exists only if the braces
    match; otherwise the content of the sections is uncertain."""

    ABSENT = (
        "the braces do not match (COR001, COR013): it is uncertain which section a line belongs to"
    )
    """The reason that is shown for the rules that are skipped because a file has no `Corosync`.
    `hadoctor.facts` reads this attribute."""

    @cached_property
    def transport(self) -> str:
        """Returns `knet`, `udpu`, `udp` or (2.x) `iba`. For an unknown word, returns the transport that
        corosync uses instead."""
        word = self.text("totem.transport")
        if self.target.before("3.0"):
            return word if word in ("udpu", "iba") else "udp"
        return word if word in ("udpu", "udp") else "knet"

    @property
    def is_for_corosync_1(self) -> bool:
        """Returns whether the file has settings of corosync 1, and no nodelist, which is newer."""
        has_old_section = any(map(self.sections, ("service", "amf", "aisexec")))
        is_old = has_old_section or self.entry("compatibility") is not None
        return is_old and not self.sections("nodelist")

    @cached_property
    def crypto(self) -> Crypto:
        return read_crypto(self.cmap, self.target)

    @cached_property
    def nodes(self) -> tuple[NodelistNode, ...]:
        return read_nodes(self.cmap)

    @cached_property
    def assumed_local_node(self) -> NodelistNode | None:
        """Returns the node that is assumed to be the local one: the first node that a host can recognize as
        itself by a literal IP address.

        Returns None without a nodelist, or if the nodes have host names, which only the host can
        resolve."""
        for node in sorted(self.nodes, key=lambda node: node.position):
            if self.target.before("3.0"):
                entry = node.addresses.get(0)
                if entry and self.can_use_address(entry.text) is True:
                    return node
            elif node.has_literal_identity:
                return node
        return None

    @cached_property
    def possible_local_nodes(self) -> tuple[NodelistNode, ...]:
        """Returns the nodes that can be the local node; only the assumed one, if there is one."""
        if self.assumed_local_node:
            return (self.assumed_local_node,)
        if self.target.since("3.0"):
            return tuple(node for node in self.nodes if node.is_identifiable)
        return tuple(
            node
            for node in self.nodes
            if 0 in node.addresses and self.can_use_address(node.addresses[0].text) is not False
        )

    @cached_property
    def reads_nodelist(self) -> bool:
        """Returns whether corosync reads the nodes at all. That requires a name or a ring0_addr in the
        first node (2.x: a ring0_addr)."""
        first_node = next((node for node in self.nodes if node.position == 0), None)
        if first_node is None:
            return False
        return "ring0_addr" in first_node.keys or (
            self.target.since("3.0") and first_node.is_identifiable
        )

    @property
    def families(self) -> tuple[int, ...]:
        """Returns the address families that ip_version allows, the preferred family first."""
        word = self.text("totem.ip_version")
        if self.target.before("3.0"):
            return (6,) if word == "ipv6" else (4,)
        default = "ipv4" if self.transport == "udp" else "ipv6-4"
        by_word = {"ipv4": (4,), "ipv6": (6,), "ipv4-6": (4, 6), "ipv6-4": (6, 4)}
        return by_word.get(word or default, by_word[default])

    def can_use_address(self, text: str) -> bool | None:
        """Returns whether corosync can use an address. False if it is invalid or of a family that
        ip_version excludes; None if only the node can tell."""
        parsed = address.parse(text)
        if parsed is None:
            return False
        return parsed.family in self.families if isinstance(parsed, address.IpLiteral) else None

    @cached_property
    def links(self) -> tuple[Link, ...]:
        effective_nodes = self.nodes if self.reads_nodelist else ()
        return read_links(
            self.cmap, effective_nodes, self.possible_local_nodes, self.transport, self.target
        )

    @cached_property
    def members(self) -> tuple[LinkMember, ...]:
        """Returns every address of every node, ordered by link."""
        return tuple(member for link in self.links for member in link.members)

    @cached_property
    def interfaces(self) -> dict[int, dict[str, Entry]]:
        """Returns the keys of all interface sections by link number, even of sections without effect."""
        return interface_keys(self.cmap)

    @cached_property
    def timers(self) -> Timers:
        return effective_timers(self.cmap, self.target, self.counted_members)

    @cached_property
    def counted_members(self) -> int:
        """Returns the number of members that corosync counts on link 0. This number extends the token
        timeout."""
        link = next((link for link in self.links if link.number == 0), None)
        if link is None:
            return 0
        if self.target.before("3.0"):
            return sum(
                self.can_use_address(member.entry.text) is not False for member in link.members
            )
        doubled = 0
        if self.target.since("3.1") and self.transport in ("udp", "udpu"):
            # A node with only an address has no nodeid, so corosync generates one. 3.1 writes it into the
            # map while it iterates over the nodelist. It then meets that node again at the new key, and
            # counts it twice.
            doubled = sum(len(member.node.keys) == 1 for member in link.members)
        return len(link.members) + doubled

    @cached_property
    def votes(self) -> Votes:
        return read_votes(self.cmap, self.nodes, self.target)
