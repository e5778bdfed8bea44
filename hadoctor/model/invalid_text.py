"""The names and values in a corosync.conf that corosync cannot use, and the stray text that causes
them."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache
from typing import NamedTuple

from hadoctor.finding import Blocks
from hadoctor.model.cmap import _NAME as NAME_CHARACTERS
from hadoctor.model.cmap import CmapFault, Entry, FaultKind
from hadoctor.model.corosync import Corosync, CorosyncFile, logfiles
from hadoctor.model.option import Kind, Option, dscp, strtol
from hadoctor.model.outline import outline
from hadoctor.model.schema import Schema
from hadoctor.source import Span
from hadoctor.syntax.tree import Pair, Section

# Text that gets into a value by mistake: comments, braces, quotes, variables of templates, and characters
# that only look like ASCII.
#
# Texts are Latin-1 here, as in the tree: one character is one byte.

_COMMENT = re.compile(r"(?:[ \t]+|^)#|[ \t]+//|^//(?=[ \t])")
_TEMPLATE = re.compile(r"\{\{[^{}\n]*\}\}|\{%[^}\n]*%\}|\{#.*?#\}|\$\{[^}\n]*\}|<%.*?%>")
_ODD = re.compile(r"[^\t\n\r -~]|\r(?!\n)")


def comment(value: str) -> int | None:
    """The position in a value where a comment begins, including the blanks before it."""
    found = _COMMENT.search(value)
    if found is None:
        return None
    before = value[: found.start()]
    if before.count('"') % 2 or before.count("'") % 2:
        return None  # inside of quotes, as in a command
    return found.start()


def quoted(value: str) -> str | None:
    """The text inside a pair of quotes around the whole value."""
    if len(value) >= 2 and value[0] == value[-1] and value[0] in "\"'":
        return value[1:-1]
    return None


def swallowed_brace(value: str) -> bool:
    """Returns whether the value ends with a closing brace that was meant to close the section."""
    return value == "}" or value.endswith((" }", "\t}"))


def template(text: str) -> str | None:
    """A variable or tag of a template that was not filled in."""
    found = _TEMPLATE.search(text)
    return found[0] if found else None


def illegal(name: str) -> str:
    """The characters of a name that corosync does not allow, each once."""
    return "".join(dict.fromkeys(c for c in name if c not in NAME_CHARACTERS))


def odd(text: str) -> bool:
    """Returns whether a text has anything except printable ASCII, blanks, tabs and line ends."""
    return not text.isascii() or _ODD.search(text) is not None


@cache
def look_alikes() -> dict[str, tuple[str, str]]:
    """Look-alikes of ASCII characters: the intended character and a description."""
    found = {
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
    for plain, name, odd in (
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
        found.update(dict.fromkeys(odd, (plain, name)))
    for code, letters in enumerate(("ff", "fi", "fl", "ffi", "ffl", "st", "st"), 0xFB00):
        found[chr(code)] = (letters, "a ligature")
    for code in range(0xFF01, 0xFF5F):
        found[chr(code)] = (chr(code - 0xFEE0), "a full-width character")
    return found


def characters(text: str) -> str:
    """The text as UTF-8, with invalid bytes as lone surrogates."""
    return text.encode("latin-1").decode("utf-8", "surrogateescape")


def plain(text: str) -> str:
    """The text with ASCII characters instead of their look-alikes."""
    if not odd(text):
        return text
    known = look_alikes()
    return "".join(known[c][0] if c in known else c for c in characters(text))


def only_odd(name: str) -> bool:
    """Returns whether only look-alikes make a name invalid, or hide a comment."""
    meant = plain(name).strip()
    return odd(name) and (meant.startswith("#") or not illegal(meant))


def is_junk(text: str) -> bool:
    """Returns whether the line would be invalid even with ASCII characters instead of look-alikes."""
    bare = plain(text).strip()
    return bool(bare) and not bare.startswith("#") and not any(sign in bare for sign in "{:}")


def secret(key: str) -> bool:
    """Returns whether the value of a key is secret: that of totem.key."""
    return key.rpartition(".")[2].lower() == "key"


def bare(value: str) -> str:
    """The value without a comment, quotes and look-alikes."""
    start = comment(value)
    text = plain(value if start is None else value[:start]).strip()
    inner = quoted(text)
    return text if inner is None else inner.strip()


# Names of keys and sections that corosync cannot store, and the part that is invalid.


class BadName(NamedTuple):
    """`part` is the invalid part of the path: `key`, `section`, `value` (of subsys or name, which become a
    part of the path), or `short` if the whole path has fewer than three characters."""

    fault: CmapFault
    part: str
    at: Span
    text: str
    path: str
    """The path of the section."""


def bad_names(corosync: CorosyncFile) -> Iterator[BadName]:
    """One result for each invalid key, and one for each section whose name makes all its keys invalid."""
    faults = [fault for fault in corosync.cmap.faults if fault.kind is FaultKind.BAD_NAME]
    if not faults:
        return
    around: dict[int, tuple[Section, str]] = {}
    for place in outline(corosync.document):
        if isinstance(place.node, Section):
            around[id(place.node)] = (place.around, place.own_path)
    seen: set[int] = set()
    for fault in faults:
        if fault.pair is None or fault.section is None:
            continue
        path = around[id(fault.section)][1] if id(fault.section) in around else ""
        part, at = _spoiler(fault.pair, fault.section, around)
        if part in ("key", "short") or at.start not in seen:
            seen.add(at.start)
            text = at.source.text[at.start : at.end]
            yield BadName(fault, part, at, text, path)


def dotted(schema: Schema, path: str) -> Option | None:
    """The option of a whole path that was written as a key. It works if corosync expects a text there, but
    not for numbers, as it is stored as text."""
    section, _, key = re.sub(r"\.\d+(?=\.)", "", path).rpartition(".")
    if section.startswith("logging.logger_subsys."):
        section = "logging.logger_subsys"
    return schema.option(section, key) if section else None


def _spoiler(
    pair: Pair, inside: Section, around: dict[int, tuple[Section, str]]
) -> tuple[str, Span]:
    if illegal(pair.key) or not pair.key.strip(":"):
        return "key", pair.key_span if pair.key else pair.span
    section = inside
    while id(section) in around:
        if illegal(section.name):
            return "section", section.name_span
        section = around[id(section)][0]
    for child in inside.children if id(inside) in around else ():
        if isinstance(child, Pair) and child.key in ("subsys", "name") and illegal(child.value):
            return "value", child.value_span
    return "short", pair.key_span


# Values that are not among the valid words of their option, and the program that rejects them.
#
# The parser checks a few words wherever they occur, even if a later key replaces them. All others are
# read from the finished map, however the key got there.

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
        """Returns whether the word is valid without its comment, quotes or unusual characters."""
        meant = bare(self.entry.text)
        return meant != self.entry.text and takes(self.option, meant)

    @property
    def switch(self) -> bool:
        """Returns whether the option is a switch."""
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
    """Returns whether system.priority is invalid: it must be max, min or a 32-bit number; an empty text
    means 0."""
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
    """Returns whether the option accepts the text as a word or number; any text if it has no
    restriction."""
    if option.path == "system.priority":
        return not _no_priority(text)
    if option.kind is Kind.WORD:
        return (text.lower() if option.key in ANY_CASE else text) in option.words
    if option.kind is Kind.DSCP:
        return dscp(text) is not None
    bounds = option.kind.bounds
    number = strtol(text)
    return bounds is None or (number is not None and bounds[0] <= number <= bounds[1])
