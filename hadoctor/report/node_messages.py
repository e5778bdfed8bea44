"""Adds the names of the nodes concerned to the messages of findings."""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Sequence

from hadoctor.diagnosis.graph import compares_nodes
from hadoctor.engine import Cause
from hadoctor.finding import Reported
from hadoctor.phrase import listed
from hadoctor.thing import node


def with_nodes(cause: Cause, names: Sequence[str], *, repeats: bool) -> Cause:
    """Returns the cause with messages that name the nodes concerned. `names` lists all nodes. Unless
    `repeats` is set, a consequence that several nodes have is listed once."""
    follows = cause.consequences if repeats else _without_repeats(cause.consequences)
    first, *others = (finding_with_nodes(reported, names) for reported in (cause.finding, *follows))
    return cause._replace(finding=first, consequences=tuple(others))


def _without_repeats(findings: Sequence[Reported]) -> Iterator[Reported]:
    """Yields the consequences, merging those that differ only in each node's own details, such as its
    address."""
    alike: dict[Hashable, list[Reported]] = {}
    for reported in findings:
        alike.setdefault((reported.code, reported.finding.about), []).append(reported)
    for first, *others in alike.values():
        other_nodes = [name for other in others for name in other.on]
        # They are merged only if no node occurs twice: two findings on one node are different problems.
        if other_nodes and len({*first.on, *other_nodes}) == len(first.on) + len(other_nodes):
            yield _with_message(
                first, f"{first.finding.message} (likewise on {listed(other_nodes)})"
            )
        else:
            yield from (first, *others)


def finding_with_nodes(reported: Reported, names: Sequence[str]) -> Reported:
    """Returns the finding with its nodes named in the message, unless it is about exactly these nodes.

    A comparison names the nodes itself. If it blames several, the defect may be on any one of them."""
    is_open_comparison = len(reported.on) > 1 and compares_nodes(reported.code)
    if is_open_comparison or set(reported.finding.about).issuperset(map(node, reported.on)):
        return reported
    # The message may speak of "this node", which cannot refer to "both nodes".
    is_everywhere = len(names) > 1 and set(reported.on).issuperset(names)
    place = "each node" if is_everywhere else describe_nodes(reported.on, names)
    return _with_message(reported, f"on {place}: {reported.finding.message}")


def _with_message(reported: Reported, message: str) -> Reported:
    return reported._replace(finding=reported.finding._replace(message=message))


def describe_nodes(subset: Sequence[str], names: Sequence[str]) -> str:
    """Returns the nodes of `subset` in words. If they are all or most of `names`, the text says so instead
    of listing them."""
    others = [name for name in names if name not in subset]
    if not others and len(names) > 1:
        return "all nodes" if len(names) > 2 else "both nodes"
    if others and len(subset) > max(3, len(others)):
        return f"all nodes but {listed(others, len(others))}"
    return listed(subset, len(subset))
