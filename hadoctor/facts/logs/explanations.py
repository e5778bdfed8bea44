"""Says what a message of a daemon, an agent or a service means, and what to do about it."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from functools import partial, reduce
from itertools import islice
from operator import or_
from typing import NamedTuple

from hadoctor.command import Instructions, in_order, sh
from hadoctor.condition import Condition
from hadoctor.facts.logs.catalogue import match_line, message_kinds
from hadoctor.facts.logs.denial_advice import advice_for_denial, describe_denial
from hadoctor.facts.logs.denials import parse_denial
from hadoctor.facts.logs.records import LINE_MAX
from hadoctor.facts.logs.remedies import SYSTEM_ERRORS, system_error_in
from hadoctor.facts.node.dangerous_steps import IF_FENCING_CANNOT_WORK, confirmation
from hadoctor.phrase import FIX_COMMAND, listed, repair_step

_PLACEHOLDER = re.compile(r"\{(\w+)(?::(\w+))?\}")
_OPTIONAL = re.compile(r"<<(.*?)>>")
NODE_PLACEHOLDER = "here"
"""The placeholder for the node, or the nodes, of a message. It is never part of a command."""
DEFAULT_TOKEN, DEFAULT_TOKEN_COEFFICIENT = 3000, 650
"""The defaults of corosync 3.1 for token and token_coefficient, in ms."""


class MessageExplanation(NamedTuple):
    """What a log message means, and what to do about it."""

    name: str
    """The name of the symptom."""
    sentence: str
    """What is wrong, as a sentence for a finding."""
    next_step: str
    causes: Condition
    """The conditions for which the message gives the reason; empty if it only reports a symptom, which is
    then in `shows`."""
    shows: Condition
    has_own_rule: bool = False
    """Whether a specific rule of the family RUN009 reports this kind, instead of the general rule
    RUN300."""
    step_if_promoted: str = ""
    """Replaces `next_step` if another node is known to be promoted, as the next field does if none is."""
    step_if_alone: str = ""


def explain_message(message: str, resource: str = "", node: str = "") -> MessageExplanation | None:
    """Explains a log line, or a message from the agent of `resource` on `node`. Returns None unless the
    message names a cause."""
    message = message[:LINE_MAX]
    if denial := parse_denial(message):
        # Only `blocking_denials` can tell that a denial is the reason for a failure.
        if denial.is_permissive or not resource:
            return None
        sentence, down = describe_denial(denial), Condition.RESOURCE_DOWN
        return MessageExplanation(
            "selinux", sentence, advice_for_denial(denial), down, Condition.NONE
        )
    # The messages that nodes are searched for describe the daemons, so they do not apply to an agent.
    # Otherwise an agent that cannot decrypt something would be taken for a problem with corosync's key.
    of_daemons = () if resource else match_line(message, "node")
    for kind, values in (*islice(match_line(message, "cause"), 1), *of_daemons):
        # A single line cannot show that a second message has followed.
        if kind.causes and not kind.followed_by:
            meaning = explain_kind(
                kind.event, {"resource": resource, NODE_PLACEHOLDER: node, **values}
            )
            return meaning and with_system_error(meaning, kind.event, message)
    return None


def explain_kind(
    name: str, values: Mapping[str, str], nodes: Mapping[str, str] | None = None
) -> MessageExplanation | None:
    """Returns the explanation of the kind of message called `name`, with `values` filled in.

    The result is None if the kind has no explanation, or if only another release of hadoctor knows it.
    `nodes` has the node names by ID."""
    kind = message_kinds().get(name)
    if kind is None or not kind.explanation:
        return None
    sentence = _fill_template(kind.explanation, values, nodes or {}, quote=False)
    steps = kind.next_step, kind.step_if_promoted, kind.step_if_alone
    next_step, promoted, alone = (fill_steps(step, values) for step in steps)
    if kind.unfenced:
        node = values.get(kind.unfenced) or kind.unfenced.upper()
        next_step = in_order(next_step, confirmation([node], condition=IF_FENCING_CANNOT_WORK))
    caused, shown = _parse_conditions(kind.causes), _parse_conditions(kind.shows)
    return MessageExplanation(
        kind.name, sentence, next_step, caused, shown, kind.has_own_rule, promoted, alone
    )


def reports_loss_of_quorum(name: str) -> bool:
    """Returns whether a kind of message, or the one that has to follow it, shows that quorum is lost."""
    kind = message_kinds().get(name)
    return kind is not None and (
        kind.shows == "NO_QUORUM" or reports_loss_of_quorum(kind.followed_by)
    )


def with_system_error(meaning: MessageExplanation, name: str, line: str) -> MessageExplanation:
    """Returns the explanation of a line of the kind `name`, corrected by the kernel's error in that line.

    The advice of a kind is written for the usual reason of the message, so the remedy for the kernel's error
    replaces it. Nothing changes if the kind itself is about that error."""
    error = system_error_in(line)
    if not error or error.lower() in f"{meaning.sentence} {message_kinds()[name].pattern}".lower():
        return meaning
    return meaning._replace(sentence=f"{meaning.sentence}: {error}", next_step=SYSTEM_ERRORS[error])


def _parse_conditions(names: str) -> Condition:
    return reduce(or_, (Condition[name] for name in names.split()), Condition.NONE)


def fill_steps(template: str, values: Mapping[str, str]) -> Instructions:
    """Returns the steps of a text of the catalogue, in which commands stand between backticks. The values
    are filled in after the text is divided, so that no value can become a command."""
    parts: list[str] = []
    pieces = template.split("`")
    for number, part in enumerate(pieces):
        if number % 2 and part == FIX_COMMAND:
            parts[-1:] = _with_repair_step(pieces[number - 1], values)
        elif number % 2:
            words = [values.get(name) or name.upper() for name, _ in _PLACEHOLDER.findall(part)]
            form = _PLACEHOLDER.sub("{}", part)
            parts.append(sh(form, *words))
        else:
            parts.append(_fill_words(part, values))
    return in_order(*parts)


def _with_repair_step(words: str, values: Mapping[str, str]) -> list[str]:
    """Returns the words before `FIX_COMMAND` as two steps: a correction, and the clause of that command."""
    *correction, clause = re.split(r"(?<=[.;]) ", words)
    return [_fill_words(" ".join(correction), values), repair_step(_fill_words(clause, values))]


def _fill_words(words: str, values: Mapping[str, str]) -> str:
    return str(_fill_template(words.strip(" ;,:"), values, {}, quote=True))


def _fill_template(
    text: str, values: Mapping[str, str], nodes: Mapping[str, str], *, quote: bool
) -> str:
    """Fills the placeholders of a text of the catalogue. With `quote`, values are quoted for the shell."""

    def optional(part: re.Match[str]) -> str:
        return part[1] if all(values.get(name) for name, _ in _PLACEHOLDER.findall(part[1])) else ""

    def field(match: re.Match[str]) -> str:
        # A placeholder is `{name}` or `{name:format}`. A missing value is shown as its name in capitals.
        value = values.get(match[1])
        if match[1] == NODE_PLACEHOLDER:
            return value or "this node"
        if not value:
            return match[1].upper()
        if match[2] == "nodes":
            return _format_nodes(value, nodes)
        if match[2]:
            return _FORMATTERS[match[2]](value)
        return sh("{}", value) if quote else value

    return _PLACEHOLDER.sub(field, _OPTIONAL.sub(optional, text))


def _format_token(ms: str) -> str:
    """Formats a token timeout, and says if it is the default for some number of nodes."""
    # corosync adds the coefficient for each node beyond the second. Up to 32 nodes are considered.
    extra_nodes, remainder = divmod(int(ms) - DEFAULT_TOKEN, DEFAULT_TOKEN_COEFFICIENT)
    is_default = not remainder and 0 <= extra_nodes <= 30
    return f"{ms} ms" + (f", the default for {extra_nodes + 2} nodes" if is_default else "")


def _format_numbers(singular: str, plural: str, numbers: str) -> str:
    *others, last = numbers.split()
    return f"{plural} {', '.join(others)} and {last}" if others else f"{singular} {last}"


def _format_nodes(numbers: str, names: Mapping[str, str]) -> str:
    if all(nodeid in names for nodeid in numbers.split()):
        return listed(names[nodeid] for nodeid in numbers.split())
    return _format_numbers("the node with ID", "the nodes with IDs", numbers)


_FORMATTERS: dict[str, Callable[[str], str]] = {
    "s": lambda ms: f"{round(int(ms[:12]) / 1000, 1):g} s",
    "twice": lambda ms: f"{int(ms) / 500:g} s",
    "token": _format_token,
    "links": partial(_format_numbers, "link", "links"),
}
"""The formats of placeholders. `s` shows milliseconds as seconds, and `twice` also doubles them."""
