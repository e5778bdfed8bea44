"""The repair that the README shows in its `console` block. It needs the tutorial's cluster, so
tests/lab/test_tutorial.py compares it with the real run."""

from __future__ import annotations

from .pages import tokens

(REPAIR,) = (token.content for token in tokens("README.md") if token.info == "console")
REPAIR_COMMAND, _, REPAIR_OUTPUT = REPAIR.removeprefix("root@primary:~# ").partition("\n")
