"""Reads the files with the firewall rules for the next boot, and adds rules to them."""

from __future__ import annotations

import re
from collections.abc import Iterable

from hadoctor.model.firewall.accept_rules import AcceptRule


def mentions_path(text: str, path: str) -> bool:
    """Returns whether a text, such as the ExecStart of a service, contains exactly this path and not just a
    longer one."""
    return re.search(rf"(?<![\w./-]){re.escape(path)}(?![\w./-])", text) is not None


_STRING_OR_COMMENT = re.compile(r'"[^"\n]*"|#[^\n]*')
_INCLUDE = re.compile(r'^\s*include\s+"([^"\n]+)"', re.MULTILINE)


def included_files(text: str) -> list[str]:
    """Returns the files, or file patterns, that an nft rules file includes."""
    return _INCLUDE.findall(text)


def creates_chain(text: str, table: str, chain: str) -> bool:
    """Returns whether an nft rules file creates a chain. `table` includes the family, e.g. `inet
    filter`."""
    family, _, name = table.partition(" ")
    text = _STRING_OR_COMMENT.sub("", text)
    # `ip` is nft's default family, so a file may omit it.
    family_pattern = rf"(?:{family}\s+)?" if family == "ip" else rf"{family}\s+"
    for match in re.finditer(rf"\btable\s+{family_pattern}{re.escape(name)}\s*\{{", text):
        if re.search(rf"\bchain\s+{re.escape(chain)}\s*\{{", _block(text, match.end())):
            return True
    return bool(
        re.search(
            rf"\badd\s+chain\s+{family_pattern}{re.escape(name)}\s+{re.escape(chain)}\b", text
        )
    )


def _block(text: str, start: int) -> str:
    """Returns the text from `start` to the brace that closes the current block."""
    depth = 1
    for brace in re.finditer(r"[{}]", text[start:]):
        depth += 1 if brace[0] == "{" else -1
        if depth == 0:
            return text[start : start + brace.start()]
    return text[start:]


def add_nft_rules(text: str, rules: Iterable[AcceptRule]) -> str:
    """Appends rules to an nft rules file: each goes to the head of its chain, after all chains are
    created."""
    lines = []
    for accept_rule in rules:
        words = (
            "insert",
            "rule",
            accept_rule.place.table,
            accept_rule.place.chain,
            *accept_rule.rule,
        )
        line = f'{" ".join(words)} comment "{accept_rule.tag}"'
        if line not in text.split("\n"):
            lines.append(line)
    newline = "" if not text or text.endswith("\n") else "\n"
    return text + newline + "".join(f"{line}\n" for line in lines) if lines else text


def add_iptables_rules(text: str, rules: Iterable[AcceptRule]) -> str:
    """Adds rules to a file for iptables-restore. Each is an `-I` line just before the table's COMMIT, so it
    is loaded last and ends up at the head of its chain."""
    lines = text.split("\n")
    for accept_rule in rules:
        table = accept_rule.place.table.partition(" ")[2]
        head = next(
            (index for index, line in enumerate(lines) if line.strip() == f"*{table}"), None
        )
        if head is None:
            continue
        end = next(
            (index for index in range(head, len(lines)) if lines[index].strip() == "COMMIT"), None
        )
        line = " ".join(("-I", accept_rule.place.chain, *map(_quoted, accept_rule.rule)))
        if end is not None and line not in lines[head:end]:
            lines.insert(end, line)
    return "\n".join(lines)


def _quoted(word: str) -> str:
    return f'"{word}"' if " " in word else word
