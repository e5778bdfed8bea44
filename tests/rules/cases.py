"""The examples of a built-in rule: those on its page, and its cases in `cases/<CODE>.md`."""

from __future__ import annotations

from functools import partial
from pathlib import Path

from hadoctor.engine import examples as blocks
from hadoctor.engine.examples import Example, base, read

__all__ = ["HERE", "Example", "base", "examples", "read"]

HERE = Path(__file__).parent
examples = partial(blocks.examples, folder=HERE)
