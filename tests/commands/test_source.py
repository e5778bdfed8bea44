"""Every command with a value in it is built by `sh`."""

from __future__ import annotations

import ast
import re

import pytest

from tests.test_architecture import FILES, ROOT, RULE_FILES, tree_of

_COMMAND = re.compile(r"^\$ |(?:^|: )[a-z][\w-]*(?: [a-z]+)? --?[a-z][\w-]*[ =]\{\}")
"""Matches a prompt, or a program with a value for an option."""
NOT_PRINTED = (
    "hadoctor/command.py",
    # Adds sudo to a command that is complete.
    "hadoctor/collect/sudo_user.py",
    # Run without being shown, or matched against what a bundle contains.
    "hadoctor/collect/remote/route.py",
    "hadoctor/repair/on_node/install.py",
    "hadoctor/collect/bundle/",
    "hadoctor/collect/probe/conf_test.py",
    "hadoctor/collect/probe/tasks/recent_logs.py",
    # Files for /bin/sh, which may not know how sh() spells a character that cannot be printed.
    *(
        f"hadoctor/generate/{name}.py"
        for name in ("conversion/pacemaker", "firewall", "install_script", "pcs_script", "readme")
    ),
)


def is_safe(value):
    """A constant, or a command."""
    text = ast.unparse(value)
    return re.fullmatch(r"[A-Z_]+|cluster\.start|(?:sh|joined|mentioned)\(.*", text) is not None


def form_of(node):
    """A text that is put together, with {} for each value that may be a name."""
    if isinstance(node, ast.Constant) and isinstance(node.value, str):
        return node.value
    if isinstance(node, ast.JoinedStr):
        return "".join(map(form_of, node.values))
    if isinstance(node, ast.BinOp) and isinstance(node.op, ast.Add):
        return form_of(node.left) + form_of(node.right)
    if isinstance(node, ast.Call) and getattr(node.func, "attr", "") == "format":
        return re.sub(r"\{\w*\}", "{}", form_of(node.func.value))
    return (
        "()"
        if is_safe(getattr(node, "value", node) if isinstance(node, ast.FormattedValue) else node)
        else "{}"
    )


def mistakes(tree):
    for node in ast.walk(tree):
        called = ast.unparse(node.func) if isinstance(node, ast.Call) else ""
        if called in ("shlex.quote", "shlex.join", "Command"):
            yield node, "use sh()"
        elif called == "sh":
            form = node.args[0]
            if isinstance(form, ast.JoinedStr | ast.BinOp | ast.Call):
                yield node, "the form must be a literal"
            elif re.search(r"""['"]\{\d?\}|\{\d?\}['"]""", getattr(form, "value", "")):
                yield node, "sh() adds the quotes"
            elif re.match(r"\$ |  |[A-Z][a-z]|[a-z ,]+: [a-z-]", getattr(form, "value", "")):
                yield node, "a command has no prompt and no sentence: use instruction()"
        elif isinstance(node, ast.JoinedStr | ast.BinOp | ast.Call) and _COMMAND.search(
            form_of(node)
        ):
            yield node, "build the command with sh()"


def test_no_command_is_put_together_by_hand():
    names = {path: str(path.relative_to(ROOT)) for path in (*FILES, *RULE_FILES)}
    wrong = [
        f"{name}:{node.lineno}: {why}: {ast.unparse(node)[:80]}"
        for path, name in names.items()
        if not name.startswith(NOT_PRINTED)
        for node, why in mistakes(tree_of(path))
    ]
    assert not wrong, "\n".join(wrong)


@pytest.mark.parametrize(
    "code",
    [
        'f"then: stonith_admin --reboot={node}"',
        'f"$ new-program {path}"',
        '"journalctl -u " + unit',
        '"mkdir -p {folder}".format(folder=folder)',
        'sh("$ ls {}", path)',
        'sh("look at it: ls {}", path)',
        'sh(f"ls {path}")',
        """sh("ls '{}'", path)""",
        "shlex.quote(name)",
    ],
)
def test_a_mistake_is_noticed(code):
    assert list(mistakes(ast.parse(code)))
