"""Gives the pcs commands that Ansible modules run for their parameters.

`command_forms` explains the notation of the table."""

from __future__ import annotations

from hadoctor.collect.inputs.embedded.command_forms import (
    Pieces,
    ReadScalar,
    fill_command,
)
from hadoctor.syntax.yaml import YamlMapping

_CREATE = "{resource_type} [{options}]"
_NODES = "cluster setup {cluster_name} {node_list:addresses} [totem token={token}]"
MODULE_FORMS = {
    # pcs-modules-2. It joins its parameters to a command line, and then splits that into words.
    "pcs_resource": (
        f"({{resource_class=stonith}}stonith create {{name}} {_CREATE}"
        "|({resource_class=promotable}|{resource_class=master})"
        "resource create ({child_name}|{name}-child) {resource_type} {options:clone_id}"
        "|({resource_class=ocf}|{resource_class=systemd}|{resource_class=})"
        f"resource create {{name}} {_CREATE})"
    ),
    "pcs_constraint_colocation": (
        "constraint colocation add [{resource1_role!Started}{resource1_role}] {resource1}"
        " with [{resource2_role!Started}{resource2_role}] {resource2} [{score}]"
        " [{influence=false}influence={influence}]"
    ),
    "pcs_constraint_order": (
        "constraint order ({resource1_action}|start) {resource1} then ({resource2_action}|start)"
        " {resource2} [kind={kind}] [symmetrical={symmetrical}]"
    ),
    "pcs_constraint_location": (
        "constraint location (add {constraint_id} {resource} {node_name} ({score}|INFINITY)"
        " resource-discovery={resource_discovery}|{resource} prefers {node_name}[={score}]"
        "|{resource} rule [resource-discovery={resource_discovery}]"
        " [constraint-id={constraint_id}] score=({score}|INFINITY) {rule})"
    ),
    "pcs_property": "(node attribute {node}|property set) {name}=({state=absent}|{value})",
    "pcs_resource_defaults": (
        "resource ({defaults_type=op}op|{defaults_type=meta}|{defaults_type=})"
        " defaults update {name}=({state=absent}|{value})"
    ),
    "pcs_stonith_level": "stonith level add {level} {node_name} {stonith_device}",
    "pcs_cluster": f"{_NODES} [{{transport!default}}transport {{transport}} [{{transport_options}}]]",
    "pcs_quorum_qdevice": "quorum device add model net host={qdevice} algorithm=({algorithm}|ffsplit)",
    # community.general. Each item of a list is one word.
    "pacemaker_resource": (
        "resource ({state=cloned}clone {name} [{resource_clone_ids}] [meta {resource_clone_meta:list}]"
        "|{state=enabled}enable {name}|{state=disabled}disable {name}|create {name}"
        " <resource_type: [{resource_standard}:][{resource_provider}:]{resource_name}>"
        " [{resource_option:list}]"
        " [<resource_operation: op {operation_action} [{operation_option:list}]>]"
        " [meta {resource_meta:list}]"
        " [<resource_argument: [{argument_action=group}--]{argument_action}"
        " [{argument_option:list}]>] [clone {resource_clone_ids}] [{resource_clone_meta:list}])"
    ),
    "pacemaker_stonith": (
        "stonith ({state=enabled}enable {name}|{state=disabled}disable {name}"
        "|create {name} {stonith_type} [{stonith_options:list}]"
        " [<stonith_operations: op {operation_action} [{operation_options:list}]>]"
        " [meta {stonith_metas:list}]"
        " [<stonith_argument: {argument_action=group}--group {argument_options:list}>])"
    ),
    "pacemaker_cluster": (
        "property set maintenance-mode="
        "({state=maintenance}true|({state=unmaintenance}|{state=online}|{state=restart})false)"
    ),
}
"""The form for each module."""


def module_command(module: str, parameters: YamlMapping, read: ReadScalar) -> Pieces:
    """Returns the command that a module runs; empty if it only deletes something, or a parameter that
    selects the command is unknown."""
    form = MODULE_FORMS[module]
    if "{state=absent}" not in form:
        form = "{state!absent}" + form
    return fill_command(form, parameters, read)
