"""Which duplicate node ids corosync detects: tested with twelve nodes on 2.4 and 3.1."""

from __future__ import annotations

import pytest

from hadoctor.engine.registry import find_rule
from hadoctor.finding import Blocks, Finding
from tests.examples import check


def duplicate(ids: list[str], target: str = "3.1", transport: str = "knet") -> Finding | None:
    """The finding on nodes with these ids; an empty text means no nodeid."""
    rule = find_rule("COR023")
    assert rule is not None
    text = f"totem {{\nversion: 2\ntransport: {transport}\n}}\nnodelist {{\n"
    for number, nodeid in enumerate(ids, 1):
        given = f"nodeid: {nodeid}\n" if nodeid else ""
        text += f"node {{\nring0_addr: 10.0.0.{number}\nname: n{number}\n{given}}}\n"
    findings = check(f"{text}}}\n", target=target, rules=(rule,)).findings
    same = (one.finding for one in findings if "the same nodeid" in one.finding.message)
    return next(same, None)


@pytest.mark.parametrize("target", ["2.4", "3.1"])
@pytest.mark.parametrize(
    ("one", "two", "detected"),
    [
        (0, 1, True),
        (0, 2, True),
        (1, 3, True),
        (1, 10, True),
        (10, 11, True),
        (2, 3, False),
        (3, 9, False),
        (2, 10, False),
        (2, 11, False),
        (9, 11, False),
    ],
)
def test_twelve_nodes(target: str, one: int, two: int, detected: bool) -> None:
    ids = [str(n) for n in range(1, 13)]
    ids[two] = ids[one]
    found = duplicate(ids, target, "udpu")
    assert found is not None
    assert (found.blocks is Blocks.LOAD) == detected
    assert f"'n{one + 1}' and 'n{two + 1}'" in found.message


def test_different_ids_do_not_duplicate() -> None:
    assert duplicate(["1", "2", "3"]) is None


def test_two_zeros() -> None:
    """Since 3.1 udpu generates an id instead of a 0."""
    assert duplicate(["0", "0"], "3.1", "udpu") is None
    for target in ("2.4", "3.0"):
        found = duplicate(["0", "0"], target, "udpu")
        assert found is not None
        assert found.blocks is Blocks.LOAD


@pytest.mark.parametrize(
    ("target", "first", "detected"),
    [
        ("2.4", "given", True),
        ("3.0", "given", True),
        ("3.1", "given", True),
        ("2.4", "generated", True),
        ("3.0", "generated", False),
        ("3.1", "generated", True),
    ],
)
def test_given_and_generated(target: str, first: str, detected: bool) -> None:
    """10.0.0.2 makes 167772162, and 10.0.0.1 makes 167772161."""
    ids = ["167772162", ""] if first == "given" else ["", "167772161"]
    found = duplicate(ids, target, "udpu")
    assert found is not None
    assert (found.blocks is Blocks.LOAD) == detected
