"""Finds the values in a corosync.conf that their option does not allow, and the stage at which
corosync rejects them.

The parser checks a few words wherever they occur, even if a later key replaces them. All others are
read from the finished map, however the key got there."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.finding import Blocks
from hadoctor.model.c_numbers import parse_dscp, strtol
from hadoctor.model.cmap import Entry, FaultKind
from hadoctor.model.corosync import Corosync
from hadoctor.model.log_settings import logfiles
from hadoctor.model.option import Kind, Option
from hadoctor.model.stray_characters import clean_value


def is_secret_key(key: str) -> bool:
    """Returns whether the value of a key is secret, as that of totem.key is."""
    return key.rpartition(".")[2].lower() == "key"


CHECKED_BY_PARSER = (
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
CASE_INSENSITIVE_KEYS = ("logfile_priority", "syslog_priority", "syslog_level")
LINK_MODE_MAX = 63
"""The maximum length of totem.link_mode; rule COR018 reports a longer value."""
_SWITCH_WORDS = frozenset(("yes", "no", "on", "off", "trace", "hires"))
_INTERFACE = re.compile(r"totem\.interface\.\d+\.(?=[^.]+$)")
_SUBSYSTEM = re.compile(r"(logging\.logger_subsys\.)([^.]+)\.(?=[^.]+$)")


class InvalidWord(NamedTuple):
    """A word that its option does not allow. `blocks` is the stage at which corosync fails because of it
    (loading the file, or starting); None if corosync uses another word instead."""

    entry: Entry
    option: Option
    blocks: Blocks | None

    @property
    def is_valid_when_cleaned(self) -> bool:
        """Returns whether the word is valid without its comment, quotes or unusual characters."""
        intended = clean_value(self.entry.text)
        return intended != self.entry.text and accepts_value(self.option, intended)

    @property
    def is_switch(self) -> bool:
        """Returns whether the option is an on/off switch outside the `system` section. A few switches have
        a third word, such as `debug: trace`."""
        return _SWITCH_WORDS.issuperset(self.option.words) and not self.option.path.startswith(
            "system."
        )


def invalid_words(corosync: Corosync) -> Iterator[InvalidWord]:
    """Yields the invalid words in the sections totem, logging, system and qb. The quorum section is left
    out, because other programs read it too."""
    for entry in corosync.cmap.stored_entries:
        option = entry.option
        if option is not None and _is_checked_by_parser(option) and entry.value not in option.words:
            yield InvalidWord(entry, option, Blocks.LOAD)
    for path, entry in corosync.cmap.entries.items():
        if path.startswith(("totem.", "logging.", "system.")):
            option = corosync.schema.options.get(_option_path(corosync, path))
            if option is not None and _is_invalid_word(option, entry, corosync):
                effects = {"load": Blocks.LOAD, "start": Blocks.START}
                yield InvalidWord(entry, option, effects.get(option.rejection_stage))


def _is_checked_by_parser(option: Option) -> bool:
    """Returns whether corosync's parser checks the word of this option."""
    # The parser checks the compression model only since 3.1.3. The table of options marks these releases
    # with `refused_at="load"`.
    return option.path in CHECKED_BY_PARSER or (
        option.path == "totem.knet_compression_model" and option.rejection_stage == "load"
    )


def _option_path(corosync: Corosync, path: str) -> str:
    """Returns the schema path for a path of the map; empty for a logging subsystem that corosync does not
    check."""
    if path.startswith("totem.interface."):
        return _INTERFACE.sub("totem.interface.", path)
    match = _SUBSYSTEM.match(path)
    if match is None:
        return path
    # Corosync finds the subsystems by their `subsys` keys. A path that comes from a key with dots has no
    # such key next to it, and is not checked.
    has_section = f"{match[0]}subsys" in corosync.cmap.entries
    return match[1] + path[match.end() :] if has_section else ""


def _is_invalid_word(option: Option, entry: Entry, corosync: Corosync) -> bool:
    """Returns whether an entry has an invalid word that corosync notices after parsing."""
    takes_words = option.kind is Kind.WORD or option.path == "system.priority"
    if not takes_words or _is_checked_by_parser(option) or not isinstance(entry.value, str):
        return False
    if accepts_value(option, entry.text):
        return False
    return option.key != "knet_transport" or is_used_knet_transport(corosync, entry)


def _is_invalid_priority(text: str) -> bool:
    """Returns whether system.priority is invalid: it must be max, min or a 32-bit number; an empty text
    means 0."""
    number = strtol(text) if text else 0
    return text not in ("max", "min") and (number is None or not -(2**31) <= number < 2**31)


def is_used_knet_transport(corosync: Corosync, entry: Entry) -> bool:
    """Returns whether `entry` is the knet_transport of a link that corosync creates."""
    return any(link.keys.get("knet_transport") == entry for link in corosync.links)


def rejected_values(corosync: Corosync) -> dict[int, Blocks]:
    """Returns the stage at which corosync fails for each value that it rejects, by the offset of the value's
    line. These values are invalid numbers and words, node addresses that cannot resolve, and unusable log
    files."""
    effects: dict[int, Blocks] = {}
    for word in invalid_words(corosync):
        if word.blocks:
            effects.setdefault(word.entry.pair.start, word.blocks)
    kinds = (FaultKind.NOT_A_NUMBER, FaultKind.OUT_OF_RANGE, FaultKind.BAD_DSCP)
    for fault in corosync.cmap.faults:
        if fault.pair is not None and fault.kind in kinds:
            effects[fault.pair.start] = Blocks.LOAD
    first_node_key = corosync.entry("nodelist.node.0.name") or corosync.entry(
        "nodelist.node.0.ring0_addr"
    )
    # If the first node has neither key, corosync skips the addresses of all nodes.
    if first_node_key and corosync.target.since("3.0"):
        for member in corosync.members:
            if member.address is None:
                effects[member.entry.pair.start] = Blocks.LOAD
    for entry in logfiles(corosync):
        # The path is meant to be absolute, but has a quote or an unusual character before the slash. That
        # makes it a relative path into a directory that does not exist, so corosync cannot open the file.
        if not entry.text.startswith("/") and clean_value(entry.text).startswith("/"):
            effects[entry.pair.start] = Blocks.LOAD
    provider = corosync.entry("quorum.provider")
    if provider and provider.option and provider.text not in provider.option.words:
        effects.setdefault(provider.pair.start, Blocks.START)
    return effects


def accepts_value(option: Option, text: str) -> bool:
    """Returns whether the option accepts the text. An option that takes neither words nor numbers accepts
    any text."""
    if option.path == "system.priority":
        return not _is_invalid_priority(text)
    if option.kind is Kind.WORD:
        return (text.lower() if option.key in CASE_INSENSITIVE_KEYS else text) in option.words
    if option.kind is Kind.DSCP:
        return parse_dscp(text) is not None
    bounds = option.kind.bounds
    number = strtol(text)
    return bounds is None or (number is not None and bounds[0] <= number <= bounds[1])
