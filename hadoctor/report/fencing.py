"""Shows what the fence devices have answered, or that they were not asked."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.facts.fence_verdicts import NOT_PROVEN, NOT_TRIED, FenceVerdict
from hadoctor.facts.node.plugs import PlugState
from hadoctor.report.text import HANG, Lines, printable


def fencing_lines(verdicts: Sequence[FenceVerdict], *, seems_fine: bool) -> Lines:
    """`seems_fine` says that the rest of the report would make a reader trust the fencing."""
    label = "plain", "fencing: "
    if seems_fine and not verdicts:
        yield [label, HANG, ("plain", NOT_TRIED)]
    for verdict in verdicts:
        style = "error" if verdict.is_broken else "plain"
        yield [label, HANG, (style, printable(verdict.sentence))]
    if any(verdict.state is PlugState.ON for verdict in verdicts):
        yield [("dim", "not checked: "), HANG, ("dim", NOT_PROVEN)]


def plugs_field(verdicts: Sequence[FenceVerdict]) -> dict[str, object]:
    """Returns the JSON field `plugs`, if the devices were tested."""
    plugs = [
        {
            "node": verdict.node,
            "state": verdict.state.value,
            "text": verdict.sentence,
            "answers": [
                {
                    "device": answer.device,
                    "asked_from": answer.asked_from or None,
                    "state": answer.state.value,
                    "why": answer.why or None,
                }
                for answer in verdict.answers
            ],
        }
        for verdict in verdicts
    ]
    return {"plugs": plugs} if plugs else {}
