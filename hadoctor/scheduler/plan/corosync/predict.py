"""Predicts the steps that roll out a new corosync.conf, and whether quorum holds during them.

`model/reload.py` decides for each edit whether it needs a reload or a restart."""

from __future__ import annotations

from hadoctor.facts.input_facts import AlteredConf
from hadoctor.facts.node.config_drift import LINK_NUMBER_KEYS
from hadoctor.facts.subject import Subject
from hadoctor.model.corosync import Corosync
from hadoctor.model.reload import CorosyncChange, find_changes
from hadoctor.scheduler.plan import CurrentConfiguration, Rejection
from hadoctor.scheduler.plan.corosync import CorosyncPlan
from hadoctor.scheduler.plan.corosync.current_state import read_corosync_state
from hadoctor.scheduler.plan.corosync.notes import plan_notes
from hadoctor.scheduler.plan.corosync.pcs_commands import apply_script, pcs_script
from hadoctor.scheduler.plan.corosync.steps import combined_action, plan_steps, with_copy_first
from hadoctor.syntax.corosync import parse
from hadoctor.syntax.derived import original_span


def predict(new: Subject, current: CurrentConfiguration, rejection: Rejection) -> CorosyncPlan:
    """Returns the plan for changing corosync.conf to `new`, which is a file or a script of pcs commands."""
    state = read_corosync_state(current)
    if state is None:
        return CorosyncPlan(
            unknown=(f"{current.name} has no readable corosync.conf to compare with",)
        )
    target = state.before.file.target
    plan = CorosyncPlan(target.words, state.running, proxmox=state.proxmox)
    source = new.source
    if script := pcs_script(new):
        source, unknown = apply_script(script, state.file)
        plan = plan._replace(unknown=unknown)
    if source is None or not (script or new.is_whole_configuration):
        return plan._replace(unknown=("the change is only a part of a corosync.conf",))
    plan = plan._replace(text=source)
    if why := rejection(source.data, target):
        return plan._replace(rejected=why)
    # `source` is the restored text, but the user would copy the file as it is.
    altered = new.facts.get(AlteredConf)
    if isinstance(altered, AlteredConf) and altered.finding.blocks:
        return plan._replace(rejected=altered.finding.message)
    new_file = Corosync(parse(source, target), target)
    plan = plan._replace(before=state.before.file, after=new_file)
    edit_by_key: dict[tuple[str, str], CorosyncChange] = {}
    for old in state.configurations:
        for edit in find_changes(old, new_file):
            if state.running and edit.key.endswith(LINK_NUMBER_KEYS):
                continue
            previous = edit_by_key.setdefault((edit.key, edit.node), edit)
            # The nodes may have different settings now. Keep the edit that is hardest to apply.
            if (edit.required_action, edit.fails_reload) > (
                previous.required_action,
                previous.fails_reload,
            ):
                edit_by_key[edit.key, edit.node] = edit
    key_edit = edit_by_key.get(("totem.key", ""))
    # The input shows the old key as asterisks, which differ from any new key.
    if key_edit and key_edit.old and key_edit.new and not key_edit.old.text.strip("*"):
        del edit_by_key[key_edit.key, ""]
        hidden = "whether totem.key changes, because the old key is hidden"
        plan = plan._replace(unknown=(*plan.unknown, hidden))
    if not edit_by_key:
        return plan
    ordered = sorted(
        edit_by_key.values(), key=lambda edit: (edit.new is None, original_span(edit.at).start)
    )
    plan = plan._replace(
        edits=tuple(ordered),
        required_action=combined_action(ordered),
        steps=tuple(plan_steps(state.before, new_file, ordered)),
    )
    if state.proxmox:
        plan = plan._replace(steps=with_copy_first(plan.steps))
    return plan._replace(notes=tuple(plan_notes(state.before, new_file, plan)))
