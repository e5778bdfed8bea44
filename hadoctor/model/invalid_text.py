"""Finds the values in a corosync.conf that their option does not allow, and the stage at which
corosync rejects them.

The parser checks a few words wherever they occur, even if a later key replaces them. All others are
read from the finished map, however the key got there."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache
from typing import NamedTuple

from hadoctor.finding import Blocks
from hadoctor.model.cmap import KEY_CHARACTERS, CmapFault, Entry, FaultKind
from hadoctor.model.corosync import Corosync, CorosyncFile, logfiles
from hadoctor.model.option import Kind, Option, parse_dscp, strtol
from hadoctor.model.options import Schema
from hadoctor.model.outline import outline
from hadoctor.source import Span
from hadoctor.syntax.tree import Pair, Section

_COMMENT = re.compile(r"(?:[ \t]+|^)#|[ \t]+//|^//(?=[ \t])")
_TEMPLATE = re.compile(r"\{\{[^{}\n]*\}\}|\{%[^}\n]*%\}|\{#.*?#\}|\$\{[^}\n]*\}|<%.*?%>")
"""Matches the tags of Jinja, the variables of a shell, and the tags of ERB."""
_UNUSUAL_CHARACTER = re.compile(r"[^\t\n\r -~]|\r(?!\n)")


def comment_start(value: str) -> int | None:
    """Returns the position in a value where a comment begins, including the blanks before it; None without
    a comment."""
    match = _COMMENT.search(value)
    if match is None:
        return None
    before = value[: match.start()]
    if before.count('"') % 2 or before.count("'") % 2:
        return None  # inside of quotes, as in a command
    return match.start()


def text_in_quotes(value: str) -> str | None:
    """Returns the text inside a pair of quotes around the whole value; None if it is not quoted."""
    if len(value) >= 2 and value[0] == value[-1] and value[0] in "\"'":
        return value[1:-1]
    return None


def ends_with_brace(value: str) -> bool:
    """Returns whether the value ends with a closing brace that was meant to close the section."""
    return value == "}" or value.endswith((" }", "\t}"))


def find_template_tag(text: str) -> str | None:
    """Returns the first template variable or tag that was not filled in, or None."""
    match = _TEMPLATE.search(text)
    return match[0] if match else None


def illegal_characters(name: str) -> str:
    """Returns the characters of a name that corosync does not allow, without duplicates."""
    if KEY_CHARACTERS.issuperset(name):
        return ""
    return "".join(
        dict.fromkeys(character for character in name if character not in KEY_CHARACTERS)
    )


def has_unusual_characters(text: str) -> bool:
    """Returns whether a text has anything except printable ASCII, blanks, tabs and line ends."""
    return not text.isascii() or _UNUSUAL_CHARACTER.search(text) is not None


@cache
def look_alikes() -> dict[str, tuple[str, str]]:
    """Returns the characters that are invisible or look like ASCII, each with the intended text and a
    description."""
    table = {
        "\ufeff": ("", "a byte order mark"),
        "\u200b": ("", "a zero-width space"),
        "\u200c": ("", "a zero-width non-joiner"),
        "\u200d": ("", "a zero-width joiner"),
        "\u2060": ("", "a word joiner"),
        "\u00ad": ("", "a soft hyphen"),
        "\u00a0": (" ", "a no-break space"),
        "\u202f": (" ", "a narrow no-break space"),
        "\u3000": (" ", "an ideographic space"),
        "\r": ("", "a carriage return inside the line"),
    }
    for intended, description, variants in (
        (" ", "a typographic space", map(chr, range(0x2000, 0x200B))),
        ("'", "a typographic quote", "\u2018\u2019\u201a\u2032"),
        ('"', "a typographic quote", "\u201c\u201d\u201e\u2033\u00ab\u00bb"),
        ("-", "a typographic dash", map(chr, (*range(0x2010, 0x2016), 0x2212))),
        # Single bytes of Latin-1 and Windows: not UTF-8, so they come as lone surrogates.
        (" ", "a no-break space (Latin-1)", "\udca0"),
        ("'", "a typographic quote (Windows)", "\udc91\udc92"),
        ('"', "a typographic quote (Windows)", "\udc93\udc94"),
        ("-", "a typographic dash (Windows)", "\udc96\udc97"),
        ("", "a control character", map(chr, (*range(9), 11, 12, *range(14, 32), 127))),
    ):
        table.update(dict.fromkeys(variants, (intended, description)))
    # Unicode has these ligatures from U+FB00 on.
    for code, letters in enumerate(("ff", "fi", "fl", "ffi", "ffl", "st", "st"), 0xFB00):
        table[chr(code)] = (letters, "a ligature")
    # The full-width forms are in the order of ASCII, at a distance of 0xFEE0.
    for code in range(0xFF01, 0xFF5F):
        table[chr(code)] = (chr(code - 0xFEE0), "a full-width character")
    return table


def decode_utf8(text: str) -> str:
    """Returns the text decoded as UTF-8, with invalid bytes as lone surrogates."""
    return text.encode("latin-1").decode("utf-8", "surrogateescape")


def replace_look_alikes(text: str) -> str:
    """Returns the text with ASCII characters instead of their look-alikes."""
    if not has_unusual_characters(text):
        return text
    table = look_alikes()
    return "".join(
        table[character][0] if character in table else character for character in decode_utf8(text)
    )


def is_valid_without_look_alikes(name: str) -> bool:
    """Returns whether a name has unusual characters, and would be valid or a comment with ASCII instead of
    the look-alikes."""
    intended = replace_look_alikes(name).strip()
    return has_unusual_characters(name) and (
        intended.startswith("#") or not illegal_characters(intended)
    )


def is_junk(text: str) -> bool:
    """Returns whether the line would be invalid even with ASCII characters instead of look-alikes: it is
    not blank or a comment, and has no brace or colon."""
    stripped = replace_look_alikes(text).strip()
    return (
        bool(stripped)
        and not stripped.startswith("#")
        and not any(sign in stripped for sign in "{:}")
    )


def is_secret_key(key: str) -> bool:
    """Returns whether the value of a key is secret, as that of totem.key is."""
    return key.rpartition(".")[2].lower() == "key"


def clean_value(value: str) -> str:
    """Returns the value without a comment, quotes and look-alikes."""
    start = comment_start(value)
    text = replace_look_alikes(value if start is None else value[:start]).strip()
    inner = text_in_quotes(text)
    return text if inner is None else inner.strip()


class BadName(NamedTuple):
    """A path that corosync cannot store.

    `invalid_part` is the invalid part of the path: `key`, `section`, `value` (of subsys or name, which become a
    part of the path), or `short` if the whole path has fewer than three characters."""

    fault: CmapFault
    invalid_part: str
    at: Span
    text: str
    """The invalid part as written."""
    path: str
    """The path of the section."""


def bad_names(corosync: CorosyncFile) -> Iterator[BadName]:
    """Yields a result for each invalid key, and one for each section whose name makes all its keys
    invalid."""
    faults = [fault for fault in corosync.cmap.faults if fault.kind is FaultKind.BAD_NAME]
    if not faults:
        return
    # The parent and the path of each section, by its `id()`.
    parents: dict[int, tuple[Section, str]] = {}
    for position in outline(corosync.document):
        if isinstance(position.node, Section):
            parents[id(position.node)] = (position.parent_section, position.section_path)
    seen: set[int] = set()
    for fault in faults:
        if fault.pair is None or fault.section is None:
            continue
        path = parents[id(fault.section)][1] if id(fault.section) in parents else ""
        part, at = _invalid_part(fault.pair, fault.section, parents)
        # The name of a section or subsystem is in the paths of several keys, but is reported once.
        if part in ("key", "short") or at.start not in seen:
            seen.add(at.start)
            text = at.source.text[at.start : at.end]
            yield BadName(fault, part, at, text, path)


def option_of_dotted_key(schema: Schema, path: str) -> Option | None:
    """Returns the option that is meant by a key with dots, such as `totem.token: 3000` outside any section.

    Corosync stores such a key under the right path, but always as text. So it works if corosync expects a
    text, but not if it expects a number."""
    # Link numbers and node positions are not part of a schema path.
    section, _, key = re.sub(r"\.\d+(?=\.)", "", path).rpartition(".")
    if section.startswith("logging.logger_subsys."):
        section = "logging.logger_subsys"
    return schema.option(section, key) if section else None


def _invalid_part(
    pair: Pair, parent: Section, parents: dict[int, tuple[Section, str]]
) -> tuple[str, Span]:
    """Returns the invalid part of a key's path, as in `BadName.invalid_part`, and its place. `parents` has the
    parent and the path of each section, by its `id()`."""
    if illegal_characters(pair.key) or not pair.key.strip(":"):
        return "key", pair.key_span if pair.key else pair.span
    section = parent
    while id(section) in parents:
        if illegal_characters(section.name):
            return "section", section.name_span
        section = parents[id(section)][0]
    if id(parent) not in parents:
        return "short", pair.key_span
    for child in parent.children:
        if (
            isinstance(child, Pair)
            and child.key in ("subsys", "name")
            and illegal_characters(child.value)
        ):
            return "value", child.value_span
    return "short", pair.key_span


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
