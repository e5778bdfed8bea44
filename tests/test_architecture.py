"""Architecture rules that a test can check."""

from __future__ import annotations

import ast
import re
from collections.abc import Collection, Iterator
from functools import cache
from graphlib import TopologicalSorter
from pathlib import Path

import pytest

ROOT = Path(__file__).parent.parent
PACKAGE = ROOT / "hadoctor"
# Who may import whom: a package may only import from those before it.
ORDER = (
    "util host_name command phrase dropped thing condition defect source spelling finding hint target"
    " syntax edit model facts collect scheduler rule rules engine diagnosis generate repair"
).split()
UPPER = ["report", "cli"]
# Inside the model: modules outside packages, and options/, are about corosync and can be used by
# all.
MODEL = "firewall cib pacemaker crm pcs public versions".split()
FOR_RULES = {
    "condition",
    "command",
    "defect",
    "edit",
    "facts",
    "finding",
    "host_name",
    "model",
    "phrase",
    "rule",
    "source",
    "spelling",
    "syntax",
    "target",
    "thing",
}
WORDS = frozenset({"message", "why", "reason"})
"""Fields that are written for people."""
READERS = frozenset(
    "count endswith find findall finditer fullmatch index match partition removeprefix removesuffix replace"
    " rfind rpartition rsplit search split splitlines startswith sub".split()
)
DATA = {
    "done.why == OVER": "a drill ends with this very value",
    "found.message == match[1]": "the number of a message of totem",
    "slot.message in FENCING_MESSAGES": "what a node finds on a disk of SBD",
    "slot.message not in CLEAN_STOP_MESSAGES": "the same",
    "NOT_EXECUTED in failure.reason": "Pacemaker's words, not ours",
    "_JOB_REFUSED not in failure.reason": "the same",
    "loss.reason.split()": "the same",
    "_PID.sub('', failure.reason)": "an agent's words",
}
"""Expressions that look like reading words for people but are not."""
FILES = sorted(PACKAGE.rglob("*.py"))
RULE_FILES = sorted(p for p in (ROOT / "rules").rglob("*.py") if p.name != "__init__.py")


@cache
def tree_of(path: Path) -> ast.Module:
    return ast.parse(path.read_text(encoding="utf-8"))


@cache
def nodes_of(tree: ast.AST) -> tuple[ast.AST, ...]:
    """Walking through all of the source takes a second, and many tests do."""
    return tuple(ast.walk(tree))


def imported(path: Path, *, lazily: bool = True) -> Iterator[str]:
    """The modules of hadoctor that a file imports; `lazily`: also inside functions."""
    tree = tree_of(path)
    nodes = nodes_of(tree) if lazily else tree.body
    for node in nodes:
        if isinstance(node, ast.ImportFrom) and (node.module or "").startswith("hadoctor"):
            names = (node.module or "").split(".")
            if len(names) > 1:
                yield names[1]
            else:
                yield from (alias.name for alias in node.names)


def room(path: Path) -> str:
    first = path.relative_to(PACKAGE).parts[0]
    return first.removesuffix(".py")


def test_imports_go_one_way() -> None:
    wrong = []
    for path in FILES:
        if room(path) not in (*UPPER, "__init__", "__main__"):
            allowed = {*ORDER[: ORDER.index(room(path)) + 1], "__version__"}
            wrong += [f"{path}: {name}" for name in set(imported(path)) - allowed]
    assert wrong == []


def test_no_module_imports_itself_by_way_of_others() -> None:
    """Imports inside functions count. `hadoctor` itself only has the version and the API."""
    names = {".".join(path.with_suffix("").relative_to(ROOT).parts): path for path in FILES}
    modules = {name.removesuffix(".__init__"): path for name, path in names.items()}
    del modules["hadoctor"]
    TopologicalSorter({n: set(needed(path, modules)) for n, path in modules.items()}).prepare()


def needed(path: Path, modules: Collection[str]) -> Iterator[str]:
    for node in nodes_of(tree_of(path)):
        if isinstance(node, ast.ImportFrom):
            inner = [f"{node.module}.{alias.name}" for alias in node.names]
            yield from (name if name in modules else node.module or "" for name in inner)


def test_packages_of_the_model_import_one_way() -> None:
    wrong = []
    for path in sorted((PACKAGE / "model").rglob("*.py")):
        package = path.relative_to(PACKAGE / "model").with_suffix("").parts[0]
        later = MODEL[MODEL.index(package) + 1 :] if package in MODEL else MODEL
        for node in nodes_of(tree_of(path)):
            if isinstance(node, ast.ImportFrom) and (node.module or "").startswith(
                "hadoctor.model"
            ):
                names = [f"{node.module}.{alias.name}" for alias in node.names]
                wrong += [f"{path}: {name}" for name in names if name.split(".")[2] in later]
    assert wrong == []


def test_the_stages_of_a_repair_import_one_way() -> None:
    stages = "work on_node observe choose plan gate apply verify permit drill".split()
    wrong = []
    for path in sorted((PACKAGE / "repair").glob("*/**/*.py")):
        allowed = stages[: stages.index(path.relative_to(PACKAGE).parts[1]) + 1]
        used = re.findall(
            r"from hadoctor\.repair(?:\.| import )(\w+)", path.read_text(encoding="utf-8")
        )
        wrong += [f"{path}: {name}" for name in used if name not in allowed]
    assert wrong == []


def test_a_rule_sees_facts_only() -> None:
    wrong = [f"{path}: {name}" for path in RULE_FILES for name in set(imported(path)) - FOR_RULES]
    assert wrong == []


def test_only_report_and_cli_write() -> None:
    lower = [path for path in FILES if room(path) not in (*UPPER, "__main__")]
    wrong = [
        f"{path}:{node.lineno}"
        for path in lower + RULE_FILES
        for node in nodes_of(tree_of(path))
        if isinstance(node, ast.Call)
        and isinstance(node.func, ast.Name)
        and node.func.id == "print"
    ]
    assert wrong == []


def readings(tree: ast.AST) -> Iterator[ast.expr]:
    """Expressions that inspect words for people: compare, search or split them."""
    copies = {
        target.id
        for node in nodes_of(tree)
        if isinstance(node, ast.Assign) and isinstance(node.value, ast.Attribute)
        for target in node.targets
        if isinstance(target, ast.Name) and node.value.attr in WORDS
    }

    def worded(expression: ast.expr) -> bool:
        return any(
            (isinstance(part, ast.Attribute) and part.attr in WORDS)
            or (isinstance(part, ast.Name) and part.id in copies)
            for part in ast.walk(expression)
        )

    for node in nodes_of(tree):
        parts: list[ast.expr] = []
        if isinstance(node, ast.Compare):
            parts = [node.left, *node.comparators]
        elif isinstance(node, ast.Subscript):
            parts = [node.value]
        elif isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
            parts = [node.func.value, *node.args] if node.func.attr in READERS else []
        if isinstance(node, ast.expr) and any(map(worded, parts)):
            yield node


@pytest.mark.parametrize(
    "text",
    [
        "'down' in one.finding.message",
        "(r.finding.why or '').startswith('x')",
        "re.search('x', unknown.why)",
        "PATTERN.fullmatch(event.reason)",
        "one.finding.message.split()[0]",
        "one.message[:3]",
        "text = one.message\nif text == 'x': pass",
    ],
)
def test_reading_words_is_noticed(text: str) -> None:
    assert list(readings(ast.parse(text)))


def test_nothing_reads_words_for_people() -> None:
    """Messages can be reworded, because `about` and `data` say what a finding is about."""
    wrong = [
        f"{path}: {text}"
        for path in FILES + RULE_FILES
        if not path.is_relative_to(PACKAGE / "report")
        for text in map(ast.unparse, readings(tree_of(path)))
        if text not in DATA
    ]
    assert wrong == []


def code_lines(path: Path) -> int:
    """Counts the lines of a file without blanks, comments and docstrings."""
    texts = (node for node in nodes_of(tree_of(path)) if isinstance(node, ast.Expr))
    docstrings = {
        number
        for node in texts
        if isinstance(node.value, ast.Constant)
        for number in range(node.lineno, node.end_lineno + 1)
    }
    lines = enumerate(path.read_text(encoding="utf-8").splitlines(), 1)
    return sum(line.strip()[:1] not in ("", "#") for n, line in lines if n not in docstrings)


def test_files_are_short() -> None:
    assert [str(path) for path in FILES + RULE_FILES if code_lines(path) > 600] == []


TRUTH_NAME = re.compile(r"_?(?:is|are|was|were|has|had|can|may|must|needs|uses|with)_")


def is_empty(node: ast.expr) -> bool:
    return ast.unparse(node) in ("()", "[]", "{}", "''")


def is_truth_value(node: ast.expr) -> bool:
    if isinstance(node, ast.Call):
        is_builtin = ast.unparse(node.func) in ("bool", "any", "all", "isinstance")
        return is_builtin or is_truth_value(node.func)
    if isinstance(node, ast.BoolOp):
        return all(map(is_truth_value, node.values))
    if isinstance(node, ast.Name | ast.Attribute):
        return bool(TRUTH_NAME.match(node.id if isinstance(node, ast.Name) else node.attr))
    return isinstance(node, ast.Compare) or isinstance(getattr(node, "op", None), ast.Not)


def hidden_conditions(tree: ast.AST) -> Iterator[ast.expr]:
    """Loops over `xs if ok else ()`, and multiplications by a truth value."""
    for node in nodes_of(tree):
        if isinstance(node, ast.For | ast.comprehension | ast.YieldFrom):
            items = node.value if isinstance(node, ast.YieldFrom) else node.iter
            if isinstance(items, ast.IfExp) and (is_empty(items.body) or is_empty(items.orelse)):
                yield items
        elif isinstance(node, ast.BinOp) and isinstance(node.op, ast.Mult):
            yield from filter(is_truth_value, (node.left, node.right))


@pytest.mark.parametrize(
    "text",
    [
        "for x in xs if ok else (): pass",
        "[x for x in ([] if bad else xs)]",
        "text * bool(ok)",
        "'s' * (count != 1)",
        "'; then run this again' * is_refused",
        "plan.has_jobs * lines",
        "text * can_ask()",
    ],
)
def test_a_hidden_condition_is_noticed(text: str) -> None:
    assert list(hidden_conditions(ast.parse(text)))


def test_conditions_are_written_with_if() -> None:
    wrong = [
        f"{path}:{node.lineno}"
        for path in FILES + RULE_FILES
        for node in hidden_conditions(tree_of(path))
    ]
    assert wrong == []


def test_no_banner_begins_another_topic() -> None:
    """A comment that stands alone between definitions is a heading. The topic below it needs a file."""
    banner = re.compile(r"\n\n((?:#.*\n)+)\n")
    wrong = [
        f"{path}: {heading}"
        for path in FILES + RULE_FILES
        for heading in banner.findall(path.read_text(encoding="utf-8").split('"""', 2)[-1])
    ]
    assert wrong == []


def test_one_function_shortens_the_names_of_hosts() -> None:
    cut = re.compile(r"(?:host|node|name)\w*(?:\.lower\(\))?\.(?:partition|split)\(\"\.\"\)\[0\]")
    wrong = [path for path in FILES + RULE_FILES if cut.search(path.read_text(encoding="utf-8"))]
    assert wrong == [PACKAGE / "host_name.py"]


def test_no_possessive_groups() -> None:
    """Python 3.10 has neither possessive quantifiers nor atomic groups."""
    wrong = [
        str(path)
        for path in FILES + RULE_FILES
        if re.search(r"[)\] ][*+?]\+|\(\?>", path.read_text(encoding="utf-8"))
    ]
    assert wrong == []


def test_changelog_names_the_version() -> None:
    from hadoctor import __version__

    assert f"## {__version__}" in (ROOT / "CHANGELOG.md").read_text(encoding="utf-8")
