"""Finds the functions that a change touches, and the tests near them, for `make mutants`."""

import ast
import re
import subprocess
import sys
from pathlib import Path


def _git(*arguments):
    done = subprocess.run(["git", *arguments], capture_output=True, text=True)
    if done.returncode:
        sys.exit(done.stderr.strip())
    return done.stdout


def _fork_point(base):
    """What a branch has gained since this one left it is not a part of the change."""
    return _git("merge-base", base, "HEAD").strip()


def _changed_files(commit, folder):
    tracked = _git("diff", "--name-only", "--diff-filter=d", commit, "--", folder)
    untracked = _git("ls-files", "--others", "--exclude-standard", folder)
    return sorted(path for path in (tracked + untracked).splitlines() if path.endswith(".py"))


def _functions(parent):
    """Yields the name and the code of each function and method, without layout, comments and docstring."""
    for node in parent.body:
        if isinstance(node, ast.ClassDef):
            yield from ((name, node.name + code) for name, code in _functions(node))
        elif isinstance(node, ast.FunctionDef):
            node.body = node.body[1:] if ast.get_docstring(node) else node.body
            yield node.name, ast.dump(node)


def touched_names(before, after):
    """Returns the functions of the second text that are new or do something else."""
    old, new = (set(_functions(ast.parse(text))) for text in (before, after))
    return sorted({name for name, _ in new - old})


def changed_functions(base):
    """Returns `FILE:NAME,NAME` for each module whose functions differ from those at `base`."""
    commit, selections = _fork_point(base), []
    for path in _changed_files(commit, "hadoctor"):
        before = _git("ls-tree", commit, path) and _git("show", f"{commit}:{path}")
        if names := touched_names(before, Path(path).read_text()):
            selections.append(f"{path}:{','.join(names)}")
    return selections


def module_name(path):
    name = path.removesuffix(".py").removesuffix("/__init__").replace("/", ".")
    return f"hadoctor.{name}" if name.startswith("rules.") else name


def nearby_tests(selections, base):
    """Returns the test files in the packages of these modules, those that name one, and the changed ones."""
    modules = [module_name(selection.partition(":")[0]) for selection in selections]
    packages = {package for module in modules for package in module.split(".")[1:2]}
    named = re.compile(rf"\b(?:{'|'.join(map(re.escape, modules))})\b")
    changed = _changed_files(_fork_point(base), "tests")
    return [
        str(path)
        for path in sorted(Path("tests").rglob("test_*.py"))
        if path.parts[1] in packages or str(path) in changed or named.search(path.read_text())
    ]
