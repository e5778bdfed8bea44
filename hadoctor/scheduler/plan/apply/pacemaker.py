"""Builds the commands that load a file with a Pacemaker configuration.

No shell does that as `plan` predicts it. `crm configure load push` leaves removed properties, and refuses to
remove a running resource. Both it and `cibadmin --replace` overwrite what agents have recorded. So the
commands build the new CIB in a copy, and the cluster gets the difference in one commit."""

from __future__ import annotations

from collections.abc import Iterator

from hadoctor.collect.inputs.notations import CIB, CRM
from hadoctor.command import Command, Instruction, sh
from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.facts.node.shell import Shell
from hadoctor.model.cib.element_copies import copy_without_children
from hadoctor.model.pacemaker import values
from hadoctor.model.versions.drift import has_mask
from hadoctor.model.versions.parts import NVSET_TAGS, comparable_content, config_objects
from hadoctor.model.versions.records import cluster_records
from hadoctor.phrase import listed
from hadoctor.scheduler.plan import ApplySteps
from hadoctor.scheduler.plan.apply import Terminal, is_plain_file, no_commands, time_stamp
from hadoctor.scheduler.plan.pacemaker import ActionKind, LoadMode
from hadoctor.scheduler.plan.pacemaker.predict import PredictionResult
from hadoctor.scheduler.plan.pacemaker.proposed_change import ConfigurationText
from hadoctor.scheduler.plan.pacemaker.simulated_cluster import MAINTENANCE_SETTINGS
from hadoctor.syntax.element import Element
from hadoctor.syntax.xml_output import render

_PAUSES = MAINTENANCE_SETTINGS | {"standby": True}
"""The settings with which an administrator pauses a part of the cluster, and their values then."""


def load_steps(
    new: ConfigurationText,
    old: ConfigurationText,
    result: PredictionResult,
    shell: Shell,
    terminal: Terminal,
    node: str,
) -> ApplySteps:
    """Returns the steps that turn `old` into the predicted configuration. `node` says where to run them, if
    that may not be this computer."""
    mode = result.prediction.mode
    if why := _why_not_loadable(new, old, mode):
        return no_commands("Pacemaker", why)
    directory = f"/var/lib/hadoctor/plan-{time_stamp()}"
    uploads, take = terminal.send(new.file.source.name, f"{directory}/file")
    loaded = new.pacemaker.configuration if mode is LoadMode.REPLACE else result.after
    query = sh('cibadmin --query --xpath "/cib[@epoch={}]"', int(_epoch(old)))
    prepare = terminal.as_root(
        # The check comes first, so that pasting this again after the commit keeps the backup.
        _unchanged_check(query),
        sh("umask 077 && mkdir -p {}", directory),
        take,
        sh("cd {} && rm -f new.xml", directory),
        sh("{} > old.xml", query),
        # Without a status, the crm shell sees no running resource.
        sh('CIB_file=old.xml cibadmin --replace --scope status --xml-text "<status/>"'),
        sh("cp old.xml draft.xml && export CIB_file=draft.xml"),
        *_load_commands(new.file.notation, mode),
        *_keep_nodes(old.pacemaker.configuration, loaded),
        *_keep_records(old, loaded),
        sh("mv draft.xml new.xml"),
    )

    def push(base: str, wanted: str, *checks: Command) -> tuple[Command]:
        commit = (
            sh("pcs cluster cib-push {} diff-against={}", wanted, base)
            if shell is Shell.PCS
            else sh("crm_diff --no-version -o {} -n {} | cibadmin --patch --xml-pipe", base, wanted)
        )
        return (terminal.as_root(*checks, sh("cd {}", directory), commit),)

    text = "Check that the CIB has not changed, and load the file into a copy of it"
    return ApplySteps(
        (
            Instruction(text, (*uploads, prepare), node=node),
            *map(Instruction, _removal_warnings(result, loaded)),
            *map(Instruction, _ended_pauses(result.before, result.after)),
            Instruction(
                "Check the CIB again, and commit the difference",
                push("old.xml", "new.xml", _unchanged_check(query)),
                node=node,
            ),
        ),
        (
            *map(Instruction, _ended_pauses(result.after, result.before)),
            Instruction("Revert the change to the CIB", push("new.xml", "old.xml"), node=node),
        ),
    )


def _unchanged_check(query: Command) -> Command:
    """Returns a command that fails with a sentence if the query for the plan's epoch finds nothing. A CIB
    that cannot be read at all gives cibadmin's own message."""
    refusal = sh('echo "The CIB has changed since this plan. Run hadoctor plan again." >&2; false')
    return sh("cibadmin --query > /dev/null && ({} > /dev/null 2>&1 || ({}))", query, refusal)


def _epoch(text: ConfigurationText) -> str:
    return (text.file.cib.get("epoch") or "") if text.file.cib else ""


def _why_not_loadable(new: ConfigurationText, old: ConfigurationText, mode: LoadMode) -> str:
    elements = new.pacemaker.configuration.walk()
    if any(has_mask(value.text) for element in elements for value in element.attributes.values()):
        return "the file has masked values, and the asterisks would be stored"
    if not _epoch(old).isdecimal():
        return "they depend on the cluster's CIB. Use --all or --on in place of --against"
    if new.file.notation != CRM and (new.file.notation, mode) != (CIB, LoadMode.REPLACE):
        return "they can only load crm text, or a whole configuration in XML"
    if not is_plain_file(new.file.source):
        return "they need a file that contains only the configuration"
    if mode is LoadMode.UPDATE and new.pacemaker.nodes:
        return (
            "crm can replace a node in an update, which takes it out of standby and deletes its attributes."
            " Remove the node lines, or plan a whole configuration with --load replace"
        )
    ids = {node.name: node.id for node in old.pacemaker.nodes}
    for node in new.pacemaker.nodes:
        if node.id and ids.get(node.name, node.id) != node.id:
            return f"{node.name} has different IDs in the file and in the cluster"
    return ""


def _load_commands(notation: str, mode: LoadMode) -> Iterator[Command]:
    if notation == CIB:
        yield sh("cibadmin --replace --scope configuration --xml-file file")
    elif mode is LoadMode.UPDATE:
        yield sh("crm configure load update file")
    else:
        yield sh(
            'cibadmin --delete-all --force --xpath "//crm_config/*|//rsc_defaults/*|//op_defaults/*"'
        )
        yield sh("crm configure load push file")


def _nodes(configuration: Element) -> dict[str, Element]:
    objects = config_objects(configuration)
    return {key.name: node for key, node in objects.items() if key.section == "nodes"}


def _keep_nodes(old: Element, loaded: Element) -> Iterator[Command]:
    """Yields the commands that put back the nodes that the file lacks, as `load_text` predicts."""
    before, after = _nodes(old), _nodes(loaded)
    if before and not after:
        yield sh("CIB_file=old.xml cibadmin --query --scope nodes > part.xml")
        yield sh("cibadmin --replace --scope nodes --xml-file part.xml")
        return
    for node in (node for name, node in before.items() if name not in after):
        entry = render(copy_without_children(node), 0).strip()
        yield sh("cibadmin --create --scope nodes --xml-text {}", entry)


def _keep_records(old: ConfigurationText, loaded: Element) -> Iterator[Command]:
    """Yields the commands that undo what the file does to the cluster's own records. They copy each value
    from the old CIB, so that none is printed."""
    before, after = (
        cluster_records(side, old.pacemaker) for side in (old.pacemaker.configuration, loaded)
    )
    for node, name in before | after:
        nvset, record = before.get((node, name), (None, None))
        _, from_file = after.get((node, name), (None, None))
        if record and from_file and comparable_content(record) == comparable_content(from_file):
            continue
        if any(element and element.tag == "rsc_location" for element in (record, from_file)):
            xpath = f'//rsc_location[@id="{name}"]'
            if from_file:
                yield sh("cibadmin --delete --xpath {}", xpath)
            if record:
                yield sh("CIB_file=old.xml cibadmin --query --xpath {} > part.xml", xpath)
                yield sh("cibadmin --create --scope constraints --xml-file part.xml")
            continue
        attribute = sh("crm_attribute {} --name {}", ["--node", node] if node else [], name)
        if nvset is None:
            yield sh("{} --delete", attribute)
        else:
            yield sh("value=$(CIB_file=old.xml {} --query --quiet)", attribute)
            place = [] if from_file or node else ["--set-name", nvset.id]
            yield sh('{} {} --update="$value"', attribute, place)


def _removal_warnings(result: PredictionResult, loaded: Element) -> Iterator[str]:
    """Yields what the commit cannot do for the nodes and resources that the file leaves out."""
    wanted = _nodes(loaded)
    members = (name for name, node in _nodes(result.after).items() if node.get("type") != "remote")
    if wanted and (kept := [name for name in members if name not in wanted]):
        yield f"The CIB will keep {listed(kept)}. Remove a node only after it has left the cluster."
    remaining = {key.name for key in config_objects(result.after) if key.section == "resources"}
    stops = (action for action in result.prediction.actions if action.kind is ActionKind.STOP)
    stopped = dict.fromkeys(without_instance_number(action.resource) for action in stops)
    removed = [name for name in stopped if name not in remaining]
    if removed[1:]:
        yield (
            f"Pacemaker will stop the removed resources {listed(removed)} in any order."
            " If the order matters, stop them first, and plan again."
        )


def _ended_pauses(before: Element, after: Element) -> Iterator[str]:
    remaining = set(_pauses(after))
    if ended := [pause for pause in dict.fromkeys(_pauses(before)) if pause not in remaining]:
        yield f"The next command will take {listed(ended, len(ended))}."


def _pauses(configuration: Element) -> Iterator[str]:
    """Yields a phrase for the end of each standby and maintenance, such as `n2 out of standby`."""
    for key, owner in config_objects(configuration).items():
        for pair in (pair for nvset in owner.all(*NVSET_TAGS) for pair in nvset.all("nvpair")):
            name = pair.get("name") or ""
            if name in _PAUSES and values.boolean(pair.get("value") or "") is _PAUSES[name]:
                kind = "standby" if name == "standby" else "maintenance"
                yield f"{key.name or 'the cluster'} out of {kind}"
