"""Printed texts are in plain English: they have none of the phrases that read like a literal translation.

Add a folder to PLAIN when its texts pass. `docs/` and comments are not checked.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.test_architecture import tree_of

ROOT = Path(__file__).parents[2]
PLAIN = (
    "hadoctor",
    "rules/cib",
    "rules/clones",
    "rules/cloud",
    "rules/constraints",
    "rules/corosync",
    "rules/fencing",
    "rules/firewall",
    "rules/many_confs",
    "rules/host",
    "rules/network",
    "rules/operations",
    "rules/many_nodes",
    "rules/quorum",
    "rules/resources",
    "rules/sap",
    "rules/security",
    "rules/startup",
    "rules/time",
    "rules/cib_and_conf",
    "rules/totem",
)
BETTER = {
    r"(?<!there )\b(is|are) no (?!longer\b)[a-z]": "is not a …",
    r"\bknows? no\b|\bdoes not know\b": "unknown …",
    r"\bin vain\b": "failed",
    r"\bwithout a word\b|\bdoes not say so\b": "silently",
    r"\bstands?\b(?! for)": "is, is set",
    r"\bis the most\b|\bare the most\b": "maximum …",
    r"\bfor it$": "because of it",
    r"\btakes? .{1,30} for (a|an|dead|what)\b": "considers …, treats … as",
    r"\btakes? .{1,30} (back|away)\b|^take (?!\{\} out of )": "roll back, remove",
    r"\bgoes on\b|\bgo on\b": "continues",
    r"\bbeside\b": "next to, together with",
    r"\bmend(ed|ing|s)?\b": "fix",
    r"\bfor ever\b": "permanently",
    r"\bwhoever\b|(^|, )who (has|is|reads|knows|can)\b": "anyone with …",
    r"\b(belongs|belong) into\b": "belongs in",
    r"\binside of\b": "inside",
    r"\brefuses? the (whole )?file\b": "rejects the whole file",
    r"\bdoes not do\b": "is invalid",
    r"\bis to be\b|\bare to be\b": "must be, will be",
    r"\bby itself\b": "automatically, itself",
    r"\bnot known here\b": "hadoctor cannot know …",
    r"\bmeant (it|that)\b": "this may be intentional",
    r"\bin force\b": "in effect",
    r"\bat rest\b": "idle",
}
"""Patterns, each with what to write instead."""


def texts(tree: ast.AST) -> Iterator[tuple[int, str]]:
    """The strings of a module that people read, with their lines: no docstrings, no regular expressions.
    Values in f-strings become `{}`."""
    for node in ast.iter_child_nodes(tree):
        if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
            continue
        if isinstance(node, ast.Call) and ast.unparse(node.func).startswith("re."):
            continue
        if isinstance(node, ast.JoinedStr):
            parts = (p.value if isinstance(p, ast.Constant) else "{}" for p in node.values)
            yield node.lineno, "".join(map(str, parts))
            continue
        elif isinstance(node, ast.Constant) and isinstance(node.value, str):
            yield node.lineno, node.value
        yield from texts(node)


def faults(tree: ast.AST) -> Iterator[str]:
    for line, text in texts(tree):
        for pattern, better in BETTER.items():
            if found := re.search(pattern, text):
                yield f"line {line}: '{found[0]}' in {text!r}; write: {better}"


@pytest.mark.parametrize("place", PLAIN)
def test_plain_english(place: str) -> None:
    path = ROOT / place
    files = sorted(path.rglob("*.py")) if path.is_dir() else [path]
    assert files
    found = [
        f"{file.relative_to(ROOT)}, {fault}" for file in files for fault in faults(tree_of(file))
    ]
    assert found == [], "\n".join(["", *found])


def test_faults_are_found() -> None:
    code = '''
def check():
    """What stands here is not printed."""
    yield f"'{name}' is no multicast address"
    yield "corosync refuses the file for it"
'''
    assert len(list(faults(ast.parse(code)))) == 3
