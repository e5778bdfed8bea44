"""Finds where a corosync.conf or crm text begins and ends in a pasted text, with the parsers of `hadoctor
check`.

A line that does not parse belongs to the configuration if that goes on after it: it may be the mistake."""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import cache, lru_cache

from hadoctor.collect.inputs.notations import CRM, NOTATIONS
from hadoctor.collect.pasted.lines import GAP, PROSE
from hadoctor.collect.pasted.part import FollowingLine, Grammar
from hadoctor.model.crm.session import KEYWORDS
from hadoctor.model.options import OPTIONS
from hadoctor.source import Source
from hadoctor.spelling import suggest
from hadoctor.syntax import crm, tokenize
from hadoctor.syntax.crm.parser import Mismatch, parse_words

MAIN_SECTIONS = ("totem", "nodelist", "quorum")
INNER_SECTIONS = ("node", "interface", "device", "logger_subsys")
_MAX_UNPARSED_LINES = 5
_MAX_LINE_LENGTH = 400


@lru_cache(maxsize=4096)
def corosync_token(line: str) -> str:
    """Returns the terminal of `grammars/corosync.lark` for a line, or an empty string for a blank one."""
    return next((str(token.type) for token in tokenize("corosync", line[:_MAX_LINE_LENGTH])), "")


def section_name(line: str) -> str:
    """Returns the name of the section that a line opens, or an empty string. A main section may be
    misspelt."""
    match = re.match(r"\s{0,80}([\w.]{1,40})[\s:]{0,80}\{", line)
    return _meant_section(match[1]) if match else ""


@lru_cache(maxsize=256)
def _meant_section(name: str) -> str:
    is_known = name in top_sections() or name in INNER_SECTIONS
    return name if is_known else suggest(name.lower(), MAIN_SECTIONS) or name


@cache
def top_sections() -> frozenset[str]:
    """Returns the names of the sections that are not inside others, in any release."""
    return frozenset(option.section.partition(".")[0] for option in OPTIONS) - {""}


@cache
def _keys() -> frozenset[str]:
    return frozenset(option.key for option in OPTIONS)


def _begins_corosync_conf(line: str) -> bool:
    name = section_name(line) or (line.strip() if line.strip() in MAIN_SECTIONS[:2] else "")
    return name in top_sections() or name in INNER_SECTIONS


def _corosync_length(lines: Iterable[FollowingLine], is_printed: bool) -> int:
    length = depth = unparsed = 0
    has_section, before = False, ""
    for number, (line, begins_other_part) in enumerate(lines, 1):
        token, key = corosync_token(line), line.partition(":")[0].strip()
        is_sentence = token != "COMMENT" and len(key.split()) > 2 and not re.search("[{}]", key)
        # In the output of a command, only what clearly is prose ends the file.
        is_outside = (depth <= 0 or not before) and (PROSE.match(line) or not is_printed)
        if token in ("", "COMMENT") or GAP.match(line):
            length = number if token and not unparsed else length
        elif (key not in _keys() and begins_other_part()) or (is_outside and is_sentence):
            break
        elif token in ("OPEN", "CLOSE") or (
            token == "PAIR" and " " not in key and (depth > 0 or key in _keys())
        ):
            if token == "OPEN" and depth <= 0 and not is_printed and _is_other_language(line):
                break
            depth += line.count("{") - line.count("}")
            length, unparsed, has_section = number, 0, has_section or token == "OPEN"
        elif (unparsed := unparsed + 1) > _MAX_UNPARSED_LINES:
            break
        elif number == length + 1 and (depth > 0 or is_printed) and not is_sentence:
            length = number
        before = line
    return length if has_section else 0


def _is_other_language(line: str) -> bool:
    """Returns whether a line opens a section as DRBD and nginx do."""
    return len(line.partition("{")[0].split()) > 1 or section_name(line) in (
        "global",
        "common",
        "http",
    )


def _has_keyword(line: str) -> bool:
    first, *others = line[:_MAX_LINE_LENGTH].split(None, 2) or [""]
    return first in KEYWORDS and bool(others) and not others[0].startswith(("{", "=", "'"))


@lru_cache(maxsize=4096)
def _parses(line: str) -> bool:
    """Returns whether a line is a whole statement of the crm shell."""
    if not _has_keyword(line) or line.endswith((".", "?", ",")):
        return False
    statements = crm.parse(Source("", line.encode(errors="replace"))).statements
    return all(
        not statement.fault and not isinstance(parse_words(statement.words), Mismatch)
        for statement in statements
    )


def _begins_crm_text(line: str) -> bool:
    """Returns whether a line is crm text and nothing else. A sentence such as "group them all" also
    parses."""
    if not _has_keyword(line) or line.lstrip().startswith(("monitor", "resource", "user")):
        return False
    if line.endswith("\\") or NOTATIONS[CRM].detect(line):
        return True
    return bool(re.search(r"=|: |^\s*primitive \S+ \S+$", line)) and _parses(line)


def _crm_length(lines: Iterable[FollowingLine], is_printed: bool) -> int:
    length = unparsed = 0
    has_statement, before = False, ""
    for number, (line, begins_other_part) in enumerate(lines, 1):
        is_next = number == length + 1
        if not line or line.lstrip().startswith("#") or GAP.match(line):
            length = number if line and not unparsed else length
        elif _has_keyword(line) and _is_statement(line, is_printed or is_next):
            length, unparsed, has_statement = number, 0, True
        elif begins_other_part():
            break
        elif is_next and has_statement and (before.endswith("\\") or _has_settings(line)):
            length = number
        elif PROSE.match(line) or (unparsed := unparsed + 1) > _MAX_UNPARSED_LINES:
            break
        elif _has_settings(line) and suggest(line.split()[0], sorted(KEYWORDS)):
            length, unparsed = number, 0
        elif not before and not is_printed and not _has_settings(line):
            break
        before = line
    return length if has_statement else 0


def _is_statement(line: str, is_expected: bool) -> bool:
    """Returns whether a line that begins with a keyword is meant as a statement, and not as a sentence."""
    if line.lstrip().startswith("master ") and "(" in line:
        return False
    if is_expected and not line.endswith((".", "?", ",")):
        return True
    return _begins_crm_text(line) or _parses(line)


def _has_settings(line: str) -> bool:
    return re.search(r"\\$|\w=|^\s*(?:params|op|meta|rule) |^\S+ \S+ \S+:\S", line) is not None


COROSYNC_GRAMMAR = Grammar(_begins_corosync_conf, lambda _: False, _corosync_length)
CRM_GRAMMAR = Grammar(_begins_crm_text, _parses, _crm_length)
