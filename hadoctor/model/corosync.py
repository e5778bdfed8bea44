"""A corosync.conf as corosync reads it: the stored map and the effective settings."""

from __future__ import annotations

import re
import struct
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from itertools import groupby
from typing import NamedTuple

from hadoctor.edit import append, delete, set_value
from hadoctor.finding import Edit
from hadoctor.model import address
from hadoctor.model.cmap import Cmap, Entry, load
from hadoctor.model.links import (
    Link,
    LinkMember,
    NodelistNode,
    interface_keys,
    read_links,
    read_nodes,
)
from hadoctor.model.options import Schema, schema_for
from hadoctor.model.options.totem import CIPHERS, KNET_CIPHERS
from hadoctor.model.outline import outline
from hadoctor.model.votes import Votes, read_votes, tie_breaker_ids
from hadoctor.source import Source, Span
from hadoctor.syntax.tree import Document, Junk, Section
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


class Crypto(NamedTuple):
    """The effective cipher and hash."""

    cipher: str
    hash: str
    has_valid_names: bool
    """Whether corosync knows the words in crypto_cipher and crypto_hash; it rejects others."""

    @property
    def is_enabled(self) -> bool:
        """Returns whether the traffic is encrypted or authenticated; corosync then needs its key."""
        return self.cipher != "none" or self.hash != "none"

    @property
    def encrypted(self) -> bool:
        return self.cipher != "none"


_HASHES = ("none", "md5", "sha1", "sha256", "sha384", "sha512")


def read_crypto(cmap: Cmap, target: Target) -> Crypto:
    """Returns the effective cipher and hash of a file."""
    return effective_crypto(
        cmap.text("totem.secauth"),
        cmap.text("totem.crypto_cipher"),
        cmap.text("totem.crypto_hash"),
        target,
    )


def effective_crypto(
    secauth: str | None, chosen_cipher: str | None, chosen_hash: str | None, target: Target
) -> Crypto:
    """Returns the cipher and hash for these settings. secauth is applied first, then crypto_cipher and
    crypto_hash. Unknown words have no effect.

    2.x encrypts unless secauth is exactly `off`. 3.0 to 3.1.10 encrypt only if it is exactly `on`. Newer
    releases encrypt if it is exactly `on` or not set."""
    if target.before("3.0"):
        cipher, hash_ = ("none", "none") if secauth == "off" else ("aes256", "sha1")
    elif target.before("3.1.11"):
        cipher, hash_ = ("aes256", "sha256") if secauth == "on" else ("none", "none")
    else:
        cipher, hash_ = ("aes256", "sha256") if secauth in (None, "on") else ("none", "none")
    extra_ciphers = (
        ("3des",) if target.before("3.0") else KNET_CIPHERS if target.since("3.1.11") else ()
    )
    ciphers = (None, "none", *CIPHERS, *extra_ciphers)
    known = chosen_cipher in ciphers and chosen_hash in (None, *_HASHES)
    if chosen_cipher is not None and chosen_cipher in ciphers:
        cipher = chosen_cipher
    if chosen_hash in _HASHES:
        hash_ = str(chosen_hash)
    return Crypto(cipher, hash_, known)


DEFAULT_TOKEN_COEFFICIENT = 650
_UINT32_MASK = 0xFFFFFFFF


class Timers(NamedTuple):
    """The effective values of the totem options with these names."""

    token: int
    token_warning: int
    """A percentage of the token timeout, not a time."""
    token_retransmit: int
    retransmits: int
    """The value of token_retransmits_before_loss_const: a count, not a time."""
    hold: int
    join: int
    consensus: int
    merge: int
    downcheck: int
    max_network_delay: int


def effective_timers(cmap: Cmap, target: Target, members: int) -> Timers:
    """Returns the effective timers. `members` is the number of addresses on link 0; more than two extend
    the token timeout."""

    def value(key: str, default: int) -> int:
        return cmap.number(f"totem.{key}") or default

    # The numbers and formulas below are corosync's defaults. For most timers, 0 also means the default.
    token = value("token", 3000 if target.since("3.1") else 1000)
    if members > 2:
        coefficient = cmap.number("totem.token_coefficient")
        per_member = DEFAULT_TOKEN_COEFFICIENT if coefficient is None else coefficient
        token = (token + (members - 2) * per_member) & _UINT32_MASK
    retransmits = value("token_retransmits_before_loss_const", 4)
    retransmit = value("token_retransmit", _to_uint32(token / (retransmits + 0.2)))
    warning = cmap.number("totem.token_warning")
    return Timers(
        token=token,
        token_warning=75 if warning is None else warning,
        token_retransmit=retransmit,
        retransmits=retransmits,
        hold=value("hold", _to_uint32(retransmit * 0.8 - 10)),
        join=value("join", 50),
        consensus=value("consensus", _to_uint32(_to_float32(1.2 * token))),
        merge=value("merge", 200),
        downcheck=value("downcheck", 1000),
        max_network_delay=value("max_network_delay", 50),
    )


class PingTimers(NamedTuple):
    """The ping interval and timeout with which knet monitors a link, in milliseconds."""

    interval: int
    timeout: int


DEFAULT_PONG_COUNT = 2


def ping_timers(keys: Mapping[str, Entry], token: int) -> PingTimers:
    """Returns the effective ping timers of a link, from the keys of its interface section. A timer that is
    0 or not set is derived from the token timeout."""

    def value(key: str) -> int:
        entry = keys.get(key)
        return (entry.number if entry else None) or 0

    count = value("knet_pong_count") or DEFAULT_PONG_COUNT
    return PingTimers(
        value("knet_ping_interval") or token // (count * 2),
        value("knet_ping_timeout") or token // count,
    )


def _to_float32(number: float) -> float:
    """Rounds to single precision, as corosync does for the default consensus."""
    return float(struct.unpack("f", struct.pack("f", number))[0])


def _to_uint32(number: float) -> int:
    """Returns a float cast to int and stored as unsigned, as in C. If it is out of range, the processor
    returns 0x80000000."""
    truncated = int(number)
    if not -(2**31) <= truncated < 2**31:
        return 0x80000000
    return truncated & _UINT32_MASK


_SUBSYS = re.compile(r"logging\.logger_subsys\.([^.]+)\.subsys")
SUBSYS_MAX = 63
"""The maximum length of the name of a subsystem; corosync rejects longer names (rule COR042)."""
LOGGING_DEFAULTS = {"to_stderr": "yes", "to_syslog": "yes", "to_logfile": "no"}


def subsystems(corosync: CorosyncFile) -> Iterator[Entry]:
    """Yields the `subsys` keys that corosync reads. It ignores names with a dot."""
    for path, entry in corosync.cmap.entries.items():
        if path.startswith("logging.logger_subsys.") and _SUBSYS.fullmatch(path):
            yield entry


def logfiles(corosync: CorosyncFile) -> Iterator[Entry]:
    """Yields the log files that corosync opens when it starts: the main one, then those of the
    subsystems."""
    sections = [
        "logging",
        *(subsys.path.removesuffix(".subsys") for subsys in subsystems(corosync)),
    ]
    for section in sections:
        entry = corosync.entry(f"{section}.logfile")
        if entry is not None:
            yield entry


def logs_to(corosync: CorosyncFile, key: str) -> bool:
    """Returns whether a log destination is on: stderr, syslog or the log file. An unknown word does not
    mean off, because corosync rejects it.

    `to_file` does not count: corosync reads `to_logfile` after it, and uses the default if that is not
    set."""
    text = corosync.text(f"logging.{key}")
    return (LOGGING_DEFAULTS[key] if text is None else text) not in ("no", "off")


DEFAULT_QDEVICE_ALGORITHM = "ffsplit"
"""The default of net.algorithm."""
_OFF_WORDS = ("off", "no", "0")


def is_qdevice_switch_off(text: str) -> bool:
    """Returns whether a switch of corosync-qdevice is off."""
    return text.lower() in _OFF_WORDS


UNKNOWN_NODE_ID = 0
"""The value of `VoteCount.tie_breaker` if there is a tie but the nodelist has no node ids."""


class VoteCount(NamedTuple):
    """The votes that a partition has and needs."""

    votes: int
    """The votes of the partition, including those of the quorum device."""
    expected: int
    """The expected votes of the whole cluster."""
    needed: int
    """The votes for quorum without the help of a tie breaker."""
    tie_breaker: int | None
    """The id of the node that gives the partition quorum by being in it; None if there is no tie."""


def qnetd_node(conf: Corosync) -> tuple[NodelistNode, Entry] | None:
    """Returns the node that is also the server of the quorum device, with its name or address that shows
    it."""
    host = conf.text("quorum.device.net.host") if conf.votes.device == "net" else None
    if not host:
        return None
    server = address.parse(host)
    for node in conf.nodes:
        for entry in (*node.addresses.values(), *((node.name,) if node.name else ())):
            if entry.text.lower() == host.lower() or (
                server and address.parse(entry.text) == server
            ):
                return node, entry
    return None


def count_votes(
    conf: Corosync,
    node_votes: int = 0,
    *,
    has_device_vote: bool = False,
    members: int = 0,
    started_with: Corosync | None = None,
) -> VoteCount:
    """Returns the vote count of a partition whose nodes have `node_votes` together.

    `members` is the number of its nodes; more than two disable two_node. `started_with` is the file that the
    daemons had before they reloaded `conf`. A reload does not change the tie breaker. With
    expected_votes_tracking, it does not lower the expected votes either.
    """
    votes, initial = conf.votes, (started_with or conf).votes
    expected, device_votes = votes.expected_at_startup, 0
    if votes.device and votes.device_votes is None:
        # Without configured votes, the device gets one vote less than all nodes together.
        device_votes = votes.node_votes - 1
    elif votes.device and votes.device_votes:
        device_votes = votes.device_votes
        # A configured `expected_votes` includes the votes of the device already.
        expected += 0 if votes.expected_votes else device_votes
    if started_with:
        expected = max(
            votes.expected_votes or expected,
            initial.expected_at_startup if initial.tracks_expected_votes else 0,
        )
    present = node_votes + (device_votes if has_device_vote else 0)
    two_node = votes.two_node and not initial.auto_tie_breaker and members <= 2
    needed = 1 if two_node else max(expected, present) // 2 + 1
    tied = initial.tie_breaking and present == expected // 2
    tie_breaker = _tie_breaker_id(conf, started_with or conf) if tied else None
    return VoteCount(present, expected, needed, tie_breaker)


def _tie_breaker_id(conf: Corosync, started: Corosync) -> int:
    """Returns the node id that auto_tie_breaker_node selects. From a list of ids, that is the first one that
    belongs to a node."""
    choice = started.text("quorum.auto_tie_breaker_node") or "lowest"
    ids = [node.nodeid for node in conf.nodes if node.nodeid is not None]
    if not ids:
        return UNKNOWN_NODE_ID
    if listed := tie_breaker_ids(choice):
        known = {*ids, *(node.nodeid for node in started.nodes)}
        return next((id_ for id_ in listed if id_ in known), listed[0])
    return max(ids) if choice == "highest" else min(ids)


def remove_keys(corosync: CorosyncFile, *paths: str) -> tuple[Edit, ...]:
    """Returns the edits that remove these keys from the file. If a key is repeated, all its lines are
    removed, because an earlier line would apply otherwise."""
    pairs = {
        entry.pair.start: entry.pair
        for entry in corosync.cmap.stored_entries
        if entry.path in paths
    }
    return tuple(delete(pairs[start]) for start in sorted(pairs))


def set_key(corosync: CorosyncFile, path: str, value: str) -> tuple[Edit, ...]:
    """Returns the edits that set the value of a key: in its line, or in a new last line of its section.
    There are none if the section does not exist."""
    entry = corosync.entry(path)
    if entry is not None:
        return (set_value(entry.pair, value),)
    section, _, key = path.rpartition(".")
    sections = corosync.sections(section)
    return (append(sections[0], f"{key}: {value}"),) if sections and sections[0].closed else ()


_REPEATED_SECTIONS = ("node", "interface", "logger_subsys", "logging_daemon")
"""The sections that can occur several times. In a path of the map, their name is followed by a label for
the instance: a number or a name, as in `nodelist.node.0.name`."""
_KEY = re.compile(r"[\w/-]+(?:\.[\w/-]+){0,5}", re.ASCII)
"""Matches a path of at most six components that can be written as sections and a key."""
KeyRow = tuple[list[str], str]
"""A key as the components of its path, and its value."""


def format_conf(keys: Mapping[str, str], target: Target) -> bytes:
    """Returns a corosync.conf with these keys. It leaves out the members of an interface, and keys and
    values that a file cannot express."""
    rows = sorted(
        (key.split("."), value)
        for key, value in keys.items()
        if _KEY.fullmatch(key) and ".member." not in key and not re.search(r"[{}\n]", value)
    )
    link_key = "linknumber" if target.since("3.0") else "ringnumber"
    return "\n".join((*_format_lines(rows, link_key), "")).encode(errors="replace")


def _format_lines(rows: list[KeyRow], link_key: str) -> Iterator[str]:
    """Yields the lines for these keys: first the keys of this level, then the sections. `link_key` is the
    name of the key for the link number."""
    yield from (f"{path[0]}: {value}" for path, value in rows if len(path) == 1)
    for name, section_rows in _group_by_section(rows):
        for label, instance_rows in (
            _group_by_section(section_rows) if name in _REPEATED_SECTIONS else [("", section_rows)]
        ):
            yield f"{name} {{"
            if name == "interface":
                yield f"{link_key}: {label}"
            yield from _format_lines(instance_rows, link_key)
            yield "}"


def _group_by_section(rows: list[KeyRow]) -> Iterator[tuple[str, list[KeyRow]]]:
    """Yields the first component of the paths, each with its rows without that component."""
    for name, group in groupby((row for row in rows if len(row[0]) > 1), lambda row: row[0][0]):
        yield name, [(path[1:], value) for path, value in group]
