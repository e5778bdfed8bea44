"""Values that are not among the valid words of their option, and the program that rejects them.

The parser checks a few words wherever they occur, even if a later key replaces them. All others are
read from the finished map, however the key got there.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.finding import Blocks
from hadoctor.model.cmap import Entry, FaultKind
from hadoctor.model.corosync import Corosync
from hadoctor.model.logging import logfiles
from hadoctor.model.numbers import dscp, strtol
from hadoctor.model.option import Kind, Option
from hadoctor.model.stray_text import bare

PARSED = (
    "totem.ip_version",
    "totem.crypto_type",
    "totem.crypto_model",
    "totem.crypto_cipher",
    "totem.crypto_hash",
    "qb.ipc_type",
    "system.qb_ipc_type",
    "system.sched_rr",
    "system.move_to_root_cgroup",
    "system.allow_knet_handle_fallback",
)
ANY_CASE = ("logfile_priority", "syslog_priority", "syslog_level")
LINK_MODE_MAX = 63
_SWITCHES = frozenset(("yes", "no", "on", "off", "trace", "hires"))
_INTERFACE = re.compile(r"totem\.interface\.\d+\.(?=[^.]+$)")
_SUBSYSTEM = re.compile(r"(logging\.logger_subsys\.)([^.]+)\.(?=[^.]+$)")


class Word(NamedTuple):
    """An invalid word. `blocks` is None if corosync uses another word instead."""

    entry: Entry
    option: Option
    blocks: Blocks | None

    @property
    def blemished(self) -> bool:
        """Whether the word is valid without its comment, quotes or unusual characters."""
        meant = bare(self.entry.text)
        return meant != self.entry.text and takes(self.option, meant)

    @property
    def switch(self) -> bool:
        """Whether the option is a switch."""
        return _SWITCHES.issuperset(self.option.words) and not self.option.path.startswith(
            "system."
        )


def wrong_words(corosync: Corosync) -> Iterator[Word]:
    """The invalid words in totem, logging, system and qb. Other programs read the quorum section too."""
    for entry in corosync.cmap.stored:
        option = entry.option
        if option is not None and _parsed(option) and entry.value not in option.words:
            yield Word(entry, option, Blocks.LOAD)
    for path, entry in corosync.cmap.entries.items():
        if path.startswith(("totem.", "logging.", "system.")):
            option = corosync.schema.options.get(_option_path(corosync, path))
            if option is not None and _wrong(option, entry, corosync):
                refused = {"load": Blocks.LOAD, "start": Blocks.START}
                yield Word(entry, option, refused.get(option.refused_at))


def _parsed(option: Option) -> bool:
    # This includes the compression model since the release that rejects unknown ones.
    return option.path in PARSED or (
        option.path == "totem.knet_compression_model" and option.refused_at == "load"
    )


def _option_path(corosync: Corosync, path: str) -> str:
    if path.startswith("totem.interface."):
        return _INTERFACE.sub("totem.interface.", path)
    found = _SUBSYSTEM.match(path)
    if found is None:
        return path
    # Only subsystems with a section of their own are checked.
    known = f"{found[0]}subsys" in corosync.cmap.entries
    return found[1] + path[found.end() :] if known else ""


def _wrong(option: Option, entry: Entry, corosync: Corosync) -> bool:
    known = option.kind is Kind.WORD or option.path == "system.priority"
    if not known or _parsed(option) or not isinstance(entry.value, str):
        return False
    if takes(option, entry.text):
        return False
    return option.key != "knet_transport" or read_knet_transport(corosync, entry)


def _no_priority(text: str) -> bool:
    """Whether system.priority is invalid: it must be max, min or a 32-bit number; an empty text means 0."""
    number = strtol(text) if text else 0
    return text not in ("max", "min") and (number is None or not -(2**31) <= number < 2**31)


def read_knet_transport(corosync: Corosync, entry: Entry) -> bool:
    return any(link.keys.get("knet_transport") == entry for link in corosync.links)


def refusals(corosync: Corosync) -> dict[int, Blocks]:
    """The values that corosync rejects, by the offset of their line: invalid numbers and words, node
    addresses that nothing can resolve, and unusable log files."""
    found: dict[int, Blocks] = {}
    for word in wrong_words(corosync):
        if word.blocks:
            found.setdefault(word.entry.pair.start, word.blocks)
    kinds = (FaultKind.NOT_A_NUMBER, FaultKind.OUT_OF_RANGE, FaultKind.BAD_DSCP)
    for fault in corosync.cmap.faults:
        if fault.pair is not None and fault.kind in kinds:
            found[fault.pair.start] = Blocks.LOAD
    first = corosync.entry("nodelist.node.0.name") or corosync.entry("nodelist.node.0.ring0_addr")
    # Without one of these in the first node, the daemon skips the addresses of all nodes.
    if first and corosync.target.since("3.0"):
        for member in corosync.members:
            if member.address is None:
                found[member.entry.pair.start] = Blocks.LOAD
    for entry in logfiles(corosync):
        # A quote or an unusual character before the slash: no system has such a directory.
        if not entry.text.startswith("/") and bare(entry.text).startswith("/"):
            found[entry.pair.start] = Blocks.LOAD
    provider = corosync.entry("quorum.provider")
    if provider and provider.option and provider.text not in provider.option.words:
        found.setdefault(provider.pair.start, Blocks.START)
    return found


def takes(option: Option, text: str) -> bool:
    """Whether the option accepts the text as a word or number; any text if it has no restriction."""
    if option.path == "system.priority":
        return not _no_priority(text)
    if option.kind is Kind.WORD:
        return (text.lower() if option.key in ANY_CASE else text) in option.words
    if option.kind is Kind.DSCP:
        return dscp(text) is not None
    bounds = option.kind.bounds
    number = strtol(text)
    return bounds is None or (number is not None and bounds[0] <= number <= bounds[1])
