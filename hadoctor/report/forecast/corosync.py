"""The part of a forecast that is about corosync.conf."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from operator import methodcaller

from hadoctor.collect.inputs.withheld_parts import withhold
from hadoctor.command import Command, instruction, rewritten, sh, step_rows
from hadoctor.facts.node.config_drift import RUNNING_SOURCE
from hadoctor.facts.node.dangerous_steps import ha_pause
from hadoctor.facts.node.proxmox_ve import LOCAL_CONF, PROXMOX_CONF
from hadoctor.model.cmap import Entry
from hadoctor.model.reload import NODE_PATH, CorosyncChange, Requires
from hadoctor.phrase import after_plan, listed
from hadoctor.report.forecast.markdown import code_span, table
from hadoctor.report.masking import masked
from hadoctor.report.text import HANG, Piece, plural, printable
from hadoctor.scheduler.plan.corosync import (
    CorosyncAction,
    CorosyncNote,
    CorosyncPlan,
    StepQuorum,
)
from hadoctor.syntax.derived import original_span

Quote = Callable[[str], str]
"""A function that formats a name or value from the configuration for the terminal, Markdown or JSON."""
NEEDS = {
    Requires.NOTHING: ("dim", "no effect", "The change will have no effect on corosync."),
    Requires.RELOAD: ("good", "reload", "A reload will apply the change."),
    Requires.DEVICE_RESTART: (
        "info",
        "restart qdevice",
        "The change needs a reload, and a start or stop of corosync-qdevice.",
    ),
    Requires.ROLLING_RESTART: (
        "warning",
        "rolling restart",
        "Corosync must be restarted on one node at a time. Services will move or stop meanwhile.",
    ),
    Requires.FULL_STOP: (
        "error",
        "stop all nodes",
        "Corosync must be stopped on all nodes at once. Do not use a reload or a rolling restart.",
    ),
}
"""For each way of applying a change: the style, the label of an edit, and the summary."""
STEPS = {
    CorosyncAction.COPY_KEY: "Make sure that the same authkey is on {}.",
    CorosyncAction.COPY: "Copy the new file to {}.",
    CorosyncAction.STOP: "Stop Pacemaker and corosync on {}.",
    CorosyncAction.RELOAD: instruction(
        "run this on one node to reload corosync on {}",
        sh("corosync-cfgtool -R"),
        condition="If all nodes have the same authkey",
    ),
    CorosyncAction.RESTART: after_plan(
        "Restart corosync and Pacemaker on {}, and wait for each to rejoin. Restart a node only"
    ),
    CorosyncAction.START: "Start corosync on {}. Start Pacemaker once corosync sees all nodes.",
    CorosyncAction.STOP_DEVICE: "Stop corosync-qdevice on {}.",
    CorosyncAction.START_DEVICE: "Start corosync-qdevice on {}.",
}
PROXMOX_STEPS = {
    **STEPS,
    CorosyncAction.COPY: f"On one node, copy the new file to {PROXMOX_CONF}.new, and move that to"
    f" {PROXMOX_CONF}. Proxmox VE will distribute it to the members.",
    CorosyncAction.STOP: "Stop corosync on {}. The guests will keep running.",
    CorosyncAction.RELOAD: "Proxmox VE will then reload corosync on {}.",
    CorosyncAction.RESTART: "Restart corosync on {}. Wait for each to rejoin before the next.",
    CorosyncAction.START: "Start corosync on {}.",
}
PROXMOX_STEPS_WITHOUT_QUORUM = {
    **PROXMOX_STEPS,
    CorosyncAction.COPY: f"/etc/pve is read-only, so copy the new file to {LOCAL_CONF} on {{}}.",
    CorosyncAction.RELOAD: STEPS[CorosyncAction.RELOAD],
}
_SHARE_FILE = (
    f"When /etc/pve is writable again, copy the file to {PROXMOX_CONF}.new, and move that to"
    f" {PROXMOX_CONF}."
)
RELOAD_FAILS = "corosync will reject a reload with this edit, and will not apply the other edits"
MAYBE_SAME_ADDRESS = "not checked: if both resolve to the same address, this edit needs no action"


def has_news(plan: CorosyncPlan) -> bool:
    """Returns whether there is more to say than that nothing will change."""
    return bool(plan.edits or plan.steps or plan.notes or plan.rejected or plan.unknown)


def lines(plan: CorosyncPlan, _verbose: bool) -> Iterator[list[Piece]]:
    for sentence in _summary(plan, for_terminal):
        yield [HANG, ("path", sentence)]
    yield []
    yield [("path", "corosync.conf"), ("dim", _describe_baseline(plan))]
    # Index 1 of an entry of NEEDS is its label, and index 2 its summary.
    width = max((len(NEEDS[edit.required_action][1]) for edit in plan.edits), default=0)
    for edit in plan.edits:
        style, label, _ = NEEDS[edit.required_action]
        what, place = describe_edit(edit, for_terminal), printable(_location(edit))
        yield [(style, f"  {label:{width}}  "), HANG, ("", what), ("dim", f"  {place}")]
        for why in _reasons(edit):
            yield [("", " " * (width + 6)), HANG, ("note", why)]
    if plan.steps:
        yield []
    for number, (text, quorum) in enumerate(_steps(plan, for_terminal), 1):
        style = "error" if quorum and not quorum.holds else "dim"
        yield [("", f"  {number}. "), HANG, ("", text), (style, _format_votes(quorum))]
    if plan.notes:
        yield []
    for note in plan.notes:
        yield [("note", "  note: "), HANG, ("", _format_note(note, for_terminal))]


def markdown(plan: CorosyncPlan) -> Iterator[str]:
    yield from (
        f"### corosync.conf{_describe_baseline(plan)}",
        "",
        " ".join(_summary(plan, for_markdown)),
        "",
    )
    if plan.edits:
        rows = (
            (
                NEEDS[edit.required_action][1],
                describe_edit(edit, for_markdown),
                code_span(_location(edit)),
                "; ".join(_reasons(edit)),
            )
            for edit in plan.edits
        )
        yield from (*table(("needs", "edit", "place", "why"), rows), "")
    for number, (text, quorum) in enumerate(_steps(plan, for_markdown), 1):
        yield f"{number}. {_with_code_spans(text)}{_format_votes(quorum)}"
    if plan.steps:
        yield ""
    for note in plan.notes:
        yield from (f"Note: {_format_note(note, for_markdown)}", "")


def _with_code_spans(step: str) -> str:
    """Returns the rows of a step as one paragraph of Markdown."""
    rows = (
        prefix.lstrip() + (f"{code_span(text)}." if isinstance(text, Command) else text)
        for prefix, text in step_rows(step)
    )
    return " ".join(rows)


def document(plan: CorosyncPlan) -> dict[str, object]:
    return {
        "outcome": plan.outcome.word,
        "release": plan.release or None,
        "running": plan.running,
        "needs": _needs_name(plan.required_action),
        "rejected": masked(plan.rejected) or None,
        "unknown": list(map(masked, plan.unknown)),
        "edits": [
            {
                "key": masked(edit.key),
                "node": masked(edit.node) or None,
                "kind": "changed" if edit.old and edit.new else "added" if edit.new else "removed",
                "old": None if edit.key == NODE_PATH else _masked_value(edit.old),
                "new": None if edit.key == NODE_PATH else _masked_value(edit.new),
                "place": _location(edit),
                "needs": _needs_name(edit.required_action),
                "fails_reload": edit.fails_reload,
                "why": "; ".join(_reasons(edit)) or None,
            }
            for edit in plan.edits
        ],
        "steps": [
            {
                "action": step.action.value,
                "nodes": list(map(masked, step.nodes)),
                "quorum": step.quorum and step.quorum._asdict(),
            }
            for step in plan.steps
        ],
        "notes": [{"kind": note.kind, "text": _format_note(note, masked)} for note in plan.notes],
    }


def _needs_name(needs: Requires) -> str:
    return needs.name.lower().replace("_", "-")


def _describe_baseline(plan: CorosyncPlan) -> str:
    basis = "the running daemon" if plan.running else "a file only"
    return f" (corosync {plan.release}, compared with {basis})" if plan.release else ""


def for_terminal(text: str) -> str:
    return printable(masked(text))


def for_markdown(text: str) -> str:
    return code_span(masked(text))


def _masked_value(entry: Entry | None) -> str | None:
    if entry is None:
        return None
    source, start, end = entry.span
    return withhold(source, start, source.masked(start, end)).decode(errors="replace")


def _location(edit: CorosyncChange) -> str:
    """Returns the file and line of an edit. The running configuration and an empty span at the start of a
    file have no line to show."""
    at = original_span(edit.at)
    name = at.source.name
    return name if name == RUNNING_SOURCE or not at.end else f"{name}:{at.line}"


def _key_name(edit: CorosyncChange, quote: Quote) -> str:
    if edit.node:
        return f"{quote(edit.key.removeprefix(f'{NODE_PATH}.'))} of {quote(edit.node)}"
    return quote(edit.key)


def describe_difference(edit: CorosyncChange, where: str, quote: Quote) -> str:
    """Returns a sentence with both sides. `where` names the cluster's side, such as `on n2`."""
    in_file = f"in {quote(_location(edit))}" if edit.new else "in the file"
    if edit.key == NODE_PATH:
        actual, wanted = ("missing", "listed") if edit.new else ("listed", "missing")
        return f"node {quote(edit.node)} is {actual} {where}, and {wanted} {in_file}"
    key, values = _key_name(edit, quote), [_masked_value(entry) for entry in (edit.old, edit.new)]
    is_hidden = any(value and ("***" in value or not value.strip("* ")) for value in values)
    is_hidden = is_hidden or edit.key == "totem.key"
    if is_hidden and edit.old and edit.new:
        return f"{key} {where} differs from the one {in_file}"
    actual, wanted = (
        "not set" if value is None else "set" if is_hidden else _quoted(value, quote)
        for value in values
    )
    return f"{key} is {actual} {where}, and {wanted} {in_file}"


def _quoted(value: str, quote: Quote) -> str:
    return quote(value) if value.isdecimal() else f"'{quote(value)}'"


def describe_edit(edit: CorosyncChange, quote: Quote) -> str:
    if edit.key == NODE_PATH:
        return f"node {quote(edit.node)} is {'added' if edit.new else 'removed'}"
    key = _key_name(edit, quote)
    old, new = (
        "not set" if value is None else quote(value)
        for value in map(_masked_value, (edit.old, edit.new))
    )
    return f"{key}: {old} → {new}"


def _reasons(edit: CorosyncChange) -> list[str]:
    reasons = [edit.why] if edit.why else []
    if edit.fails_reload:
        reasons.append(RELOAD_FAILS)
    if edit.involves_host_name:
        reasons.append(MAYBE_SAME_ADDRESS)
    return reasons


def _steps(plan: CorosyncPlan, quote: Quote) -> Iterator[tuple[str, StepQuorum | None]]:
    """Yields the text of each step, with the votes during it."""
    is_read_only = plan.proxmox and not plan.proxmox.is_writable
    texts = (
        PROXMOX_STEPS_WITHOUT_QUORUM if is_read_only else PROXMOX_STEPS if plan.proxmox else STEPS
    )
    if plan.must_pause_ha:
        yield ha_pause().begin, None
    for step in plan.steps:
        nodes = _format_nodes(step.nodes, quote) or "all nodes"
        yield rewritten(texts[step.action], methodcaller("format", nodes)), step.quorum
        is_stop = step.action is CorosyncAction.STOP
        if plan.proxmox and is_stop and step.quorum and not step.quorum.holds:
            text = f"Power off {nodes}, and confirm that at the machine. Only then, on a remaining node"
            yield instruction(text, sh("pvecm expected {}", step.quorum.votes)), None
    if is_read_only and plan.steps:
        yield _SHARE_FILE, None
    if plan.must_pause_ha:
        yield ha_pause().end, None


def _format_note(note: CorosyncNote, quote: Quote) -> str:
    return note.text.format(_format_nodes(note.nodes, quote))


def _format_nodes(names: Sequence[str], quote: Quote) -> str:
    return listed(map(quote, names), len(names))


def _format_votes(quorum: StepQuorum | None) -> str:
    if quorum is None:
        return ""
    votes, needed, holds = quorum
    state = "There will be no quorum" if not holds else "Quorum will hold"
    tie = " through the tie breaker" if holds and votes < needed else ""
    return f" {state}{tie}: {plural(votes, 'vote')}, {needed} needed."


def _summary(plan: CorosyncPlan, quote: Quote) -> Iterator[str]:
    if plan.rejected:
        yield f"Corosync would not start with this file: {quote(plan.rejected)}"
    elif plan.proxmox and plan.required_action is Requires.ROLLING_RESTART:
        yield "Corosync must be restarted on one node at a time."
    elif plan.edits:
        yield NEEDS[plan.required_action][2]
    elif not plan.unknown:
        yield "No corosync setting will change."
    if plan.loses_quorum:
        yield "The cluster will have no quorum during part of the change."
    elif (
        not plan.proxmox
        and plan.required_action < Requires.FULL_STOP
        and any(step.action is CorosyncAction.STOP for step in plan.steps)
    ):
        yield "Services on the removed nodes will move or stop."
    yield from (f"Not predicted: {quote(why)}" for why in plan.unknown)
