"""Predicts what a new corosync.conf needs, and whether quorum holds meanwhile.

`model/reload.py` judges each edit. `current` finds what runs now, `commands` applies pcs commands to
it, `steps` orders the work and counts the votes, `notes` has the warnings, and `rollout`
the result.
"""

from __future__ import annotations

from collections.abc import Callable

from hadoctor.facts.subject import Subject
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import Edit, edits
from hadoctor.plan.corosync.commands import applied, script_of
from hadoctor.plan.corosync.current import state_of
from hadoctor.plan.corosync.notes import notes
from hadoctor.plan.corosync.rollout import Rollout
from hadoctor.plan.corosync.steps import needs_of, steps
from hadoctor.plan.forecast import Current
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.derived import origin
from hadoctor.target import Target


def predict(new: Subject, current: Current, rejection: Callable[[bytes, Target], str]) -> Rollout:
    """`rejection` says why a release of corosync would not accept a file."""
    state = state_of(current)
    if state is None:
        return Rollout(unknown=(f"{current.name} has no readable corosync.conf to compare with",))
    target = state.before.file.target
    plan = Rollout(target.words, state.running)
    source = new.source
    if script := script_of(new):
        source, unknown = applied(script, state.file)
        plan = plan._replace(unknown=unknown)
    if source is None or not (script or new.whole):
        return plan._replace(unknown=("the change is only a part of a corosync.conf",))
    plan = plan._replace(text=source)
    if why := rejection(source.data, target):
        return plan._replace(rejected=why)
    file = Corosync(parse(source, target), target)
    found: dict[tuple[str, str], Edit] = {}
    for old in state.configurations:
        for edit in edits(old, file):
            known = found.setdefault((edit.key, edit.node), edit)
            if (edit.needs, edit.fails_reload) > (known.needs, known.fails_reload):
                found[edit.key, edit.node] = edit
    key = found.get(("totem.key", ""))
    if key and key.old and key.new and not key.old.text.strip("*"):
        del found[key.key, ""]
        hidden = "whether totem.key changes, as the old one is hidden"
        plan = plan._replace(unknown=(*plan.unknown, hidden))
    if not found:
        return plan
    ordered = sorted(found.values(), key=lambda one: (one.new is None, origin(one.at).start))
    plan = plan._replace(
        edits=tuple(ordered),
        needs=needs_of(ordered),
        steps=tuple(steps(state.before, file, ordered)),
    )
    return plan._replace(notes=tuple(notes(state.before, file, plan, proxmox=state.proxmox)))
