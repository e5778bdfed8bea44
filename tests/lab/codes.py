"""The codes of findings, as the tables of faults name them."""

from __future__ import annotations

from hadoctor.engine.registry import rule_of


def group(code: str) -> str:
    """The code of a rule's group, otherwise its own: the tables use groups."""
    rule = rule_of(code)
    return code if rule is None else rule.group or code
