"""Follows the conditions and loops of a template, and chooses the text that each reading (one way to fill
it in) has."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from itertools import count, islice
from typing import NamedTuple

from hadoctor.collect.inputs.templates.tags import Tag
from hadoctor.source import TooLargeError

MAX_NESTING = 200
"""The most conditions and loops around one line. Each `elif` adds a condition."""
_MAX_READINGS = 500
_MAX_TOTAL_SIZE = 10 * 1024 * 1024
"""The maximum size of all readings of a template together."""
_MAX_CANDIDATES = 20
_COMPARISON = r"""(\S+) (==|!=|(?:not )?in(?= [\[(])) [\[(]?((?:(?:"[^"]*"|'[^']*'),? ?)+)[\])]?"""
"""A condition that compares a variable with strings."""
_ITERATION_COUNTS = (2, 3, 1, 4)
"""How often an outermost loop runs in the first reading, the second, and so on."""


Conditions = dict[str, bool]
"""Conditions, and whether they hold."""


class TemplateBlock(NamedTuple):
    """Text between two tags, or a loop."""

    conditions: Conditions
    """The conditions under which it is printed."""
    start: int
    end: int
    body: list[TemplateBlock] | None = None
    """The blocks inside a loop; None for plain text."""


class _OpenBlock(NamedTuple):
    """A condition, loop or other block whose end tag has not been reached yet."""

    kind: str
    conditions: Conditions
    """The conditions for the text that follows."""
    otherwise: Conditions
    """The conditions for the next branch."""
    blocks: list[TemplateBlock]
    """The list that receives the text that follows. For text that is never printed, it is a list that
    nobody reads."""


def parse_blocks(all_tags: list[Tag], size: int) -> list[TemplateBlock] | None:
    """Returns the blocks of a text of length `size`; None if the tags do not fit together."""
    stack, at = [_OpenBlock("", {}, {}, [])], 0
    for start, end, kind, condition in all_tags:
        if kind in ("value", "silent", "include"):
            continue
        top = stack[-1]
        if top.kind != "unused":
            top.blocks.append(TemplateBlock(top.conditions, at, start))
        at = end
        if kind in ("elif", "else", "end"):
            stack.pop()
        if not stack or len(stack) + len(top.conditions) > MAX_NESTING:
            return None
        if kind in ("if", "elif"):
            before = top.conditions if kind == "if" else top.otherwise
            # `not x` is the same condition as `x`, with the opposite outcome.
            name = re.sub(r"^(?:not |! ?|unless )(?=\S+$)", "", condition)
            holds = name == condition
            into = [] if top.kind == "unused" and kind == "if" else stack[-1].blocks
            stack.append(_OpenBlock("if", before | {name: holds}, before | {name: not holds}, into))
        elif kind == "else" and top.kind == "for":
            # The `else` of a loop is printed instead of the loop if it has no items.
            name, blocks = f"no items before offset {start}", stack[-1].blocks
            if blocks and blocks[-1].body is top.blocks:
                blocks[-1] = _with_condition(blocks[-1], {name: False})
            else:
                blocks = []
            stack.append(_OpenBlock("if", top.conditions | {name: True}, {}, blocks))
        elif kind == "else":
            stack.append(_OpenBlock("if", top.otherwise, {}, top.blocks))
        elif kind == "for":
            body: list[TemplateBlock] = []
            top.blocks.append(TemplateBlock(top.conditions, start, end, body))
            stack.append(_OpenBlock(kind, top.conditions, {}, body))
        elif kind != "end":
            stack.append(
                _OpenBlock(
                    kind, top.conditions, top.conditions, top.blocks if kind == "block" else []
                )
            )
    stack[0].blocks.append(TemplateBlock({}, at, size))
    return stack[0].blocks if len(stack) == 1 else None


def _with_condition(block: TemplateBlock, condition: Conditions) -> TemplateBlock:
    body = block.body and [_with_condition(inner, condition) for inner in block.body]
    return block._replace(conditions=block.conditions | condition, body=body)


def unmatched_tag(all_tags: list[Tag], text: str) -> Tag | None:
    """Returns a tag that belongs to no block, or whose block is never closed."""
    opened: list[Tag] = []
    for tag in all_tags:
        if tag.kind in ("elif", "else", "end"):
            if not opened:
                return tag
            if tag.kind == "end":
                start = opened.pop()
                end = re.search(r"\bend(if|for)\b", text[tag.start : tag.end])
                if end and start.kind in ("if", "for") and start.kind != end[1]:
                    return start if any(other.kind == end[1] for other in opened) else tag
        elif tag.kind not in ("value", "silent", "include"):
            opened.append(tag)
    return opened[-1] if opened else None


def flatten(tree: list[TemplateBlock]) -> Iterator[TemplateBlock]:
    for block in tree:
        yield from [block] if block.body is None else flatten(block.body)


def conditions_by_reading(tree: list[TemplateBlock], minimum: int, size: int) -> list[Conditions]:
    """Returns which conditions hold in each reading. There are at least `minimum` readings. Raises
    TooLargeError if the branches need too many readings for a template with `size` bytes.

    In the first readings all, none and alternating conditions hold. Further readings are added in pairs
    that differ as much as possible, until each branch is in two of them: `engine/template_agreement.py`
    reports only what at least two readings agree on."""
    branches = list(
        {tuple(block.conditions.items()): block.conditions for block in flatten(tree)}.values()
    )
    names = list(dict.fromkeys(name for required in branches for name in required))
    # Two readings are needed for all and no conditions, and two more for each bit of a condition's index, up
    # to a total of 8.
    minimum = max(minimum, min(8, 2 + 2 * max(0, len(names) - 1).bit_length()))
    chosen: list[Conditions] = []
    seen: Counter[int] = Counter()
    first: Conditions = {}
    wanted: Conditions = {}
    for number in count():
        if number >= minimum and number % 2 == 0:
            # A branch that needs two values of one variable is never printed.
            missing = [
                branch for n, branch in enumerate(branches) if seen[n] < 2 and _is_possible(branch)
            ]
            if not missing:
                break
            if number >= min(_MAX_READINGS, _MAX_TOTAL_SIZE // size):
                raise TooLargeError(
                    f"too large: its branches need more than {number} versions of the template"
                )
            first, wanted = missing[0], {}
            for required in missing:
                if all(wanted.get(name, holds) == holds for name, holds in required.items()):
                    wanted |= required
        # Each pair of readings uses one bit of a condition's index to decide whether it holds, so that any
        # two conditions differ in some reading. The second reading of a pair is the opposite of the first. If
        # `bit` is -1, all conditions have the same value.
        bit = number // 2 - 1 if number < minimum else -1
        holds = {
            name: ((n >> bit if bit >= 0 else 0) + number) % 2 == 0 for n, name in enumerate(names)
        }
        chosen.append(_consistent(holds | wanted, wanted, first))
        seen.update(n for n, branch in enumerate(branches) if branch.items() <= chosen[-1].items())
    return chosen


def _is_possible(branch: Conditions) -> bool:
    return _consistent(dict(branch), branch, branch) == branch


def _consistent(holds: Conditions, wanted: Conditions, first: Conditions) -> Conditions:
    """Returns the conditions as they are if each variable that they compare with strings has one value, as
    for `cloud == "aws"` and `cloud not in ["aws", "gcp"]`. The value is chosen that agrees best with
    `first`, then with `wanted`, and then with `holds`."""
    tests: dict[str, dict[str, tuple[list[str], bool]]] = {}
    for name in holds:
        if match := re.fullmatch(_COMPARISON, name):
            strings = re.findall(r"""["']([^"']*)["']""", match[3])
            tests.setdefault(match[1], {})[name] = strings, match[2] in ("==", "in")
    for by_name in tests.values():
        candidates = (string for strings, _ in by_name.values() for string in strings)
        needed = (
            string
            for name, (strings, is_equal) in by_name.items()
            if first.get(name) == is_equal
            for string in strings
        )
        outcomes = (
            {name: (value in strings) == is_equal for name, (strings, is_equal) in by_name.items()}
            for value in (
                *islice(candidates, _MAX_CANDIDATES),
                *islice(needed, _MAX_CANDIDATES),
                None,
            )
        )
        holds |= max(
            outcomes,
            key=lambda outcome: (
                len(outcome.items() & first.items()),
                len(outcome.items() & wanted.items()),
                len(outcome.items() & holds.items()),
            ),
        )
    return holds


def selected_blocks(
    tree: list[TemplateBlock], holds: Conditions, reading: int, iterations: tuple[int, ...] = ()
) -> Iterator[tuple[TemplateBlock, tuple[int, ...]]]:
    """Yields the blocks of one reading, each with the iteration numbers of the loops around it."""
    rounds = _iteration_count(reading, len(iterations) - 1)
    known = (
        {"loop.first": iterations[-1] == 0, "loop.last": iterations[-1] == rounds - 1}
        if iterations
        else {}
    )
    for block in tree:
        if any(
            known.get(name, holds.get(name)) != value for name, value in block.conditions.items()
        ):
            continue
        if block.body is None:
            yield block, iterations
            continue
        for number in range(_iteration_count(reading, len(iterations))):
            yield from selected_blocks(block.body, holds, reading, (*iterations, number))


def _iteration_count(reading: int, depth: int) -> int:
    """Returns how often a loop runs in a reading. `depth` is the number of loops around it."""
    if depth == 0:
        return _ITERATION_COUNTS[reading % len(_ITERATION_COUNTS)]
    return 1 + reading % 2 if depth == 1 else 1
