"""Benchmarks and the exhaustive tests run rarely, so a rename must not break them unnoticed."""

import ast
import importlib
from pathlib import Path

ROOT = Path(__file__).parents[1]


def exists(module, name):
    try:
        return hasattr(importlib.import_module(module), name) or bool(
            importlib.import_module(f"{module}.{name}")
        )
    except ImportError:
        return False


def test_what_the_lab_and_the_benchmarks_import_exists():
    missing = [
        f"{path.relative_to(ROOT)}: {statement.module}.{alias.name}"
        for folder in ("tests/lab", "bench")
        for path in sorted((ROOT / folder).rglob("*.py"))
        for statement in ast.walk(ast.parse(path.read_text()))
        if isinstance(statement, ast.ImportFrom) and (statement.module or "").startswith("hadoctor")
        for alias in statement.names
        if not exists(statement.module, alias.name)
    ]
    assert missing == []
