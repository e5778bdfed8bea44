"""The examples of a built-in rule: those on its page, and its cases in `cases/<CODE>.md`."""

from __future__ import annotations

from functools import partial
from pathlib import Path

from hadoctor.engine import examples as blocks
from hadoctor.engine.examples import Example, load_base, parse_examples

__all__ = ["HERE", "Example", "examples", "load_base", "parse_examples"]

HERE = Path(__file__).parent
examples = partial(blocks.rule_examples, folder=HERE)
