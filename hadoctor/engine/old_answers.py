"""Functions for site rules that rely on an answer which hadoctor's own functions no longer give.

Only `old_names.txt` refers to them."""

from __future__ import annotations

from collections.abc import Mapping

from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.facts.logs.complaints import UNKNOWN_AGENT_ERROR, UNKNOWN_ERROR
from hadoctor.facts.logs.explanations import MessageExplanation, explain_kind


def explain_known_or_unknown_kind(
    name: str, values: Mapping[str, str], nodes: Mapping[str, str] | None = None
) -> MessageExplanation | None:
    """Explains a kind of log message as 0.2 did, whose catalogue also had the kinds for unknown errors."""
    if name not in (UNKNOWN_ERROR, UNKNOWN_AGENT_ERROR):
        return explain_kind(name, values, nodes)
    what = "this error"
    next_step = "read the lines before and after it, and search for the message"
    if name == UNKNOWN_AGENT_ERROR:
        what, next_step = "an error of the agent", "run the action by hand to see more"
        if resource := values.get("resource"):
            what += f" of '{resource}'"
            next_step += sh(": crm_resource --resource={} --force-check -V", resource)
    sentence = f"the best lead is {what}: {values.get('text', '')}"
    return MessageExplanation(name, sentence, next_step, Condition.NONE, Condition.NONE)
