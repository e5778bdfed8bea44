"""Gives the pcs commands that Ansible modules run for their parameters, and those of the role
`ha_cluster`.

`command_forms` explains the notation of the tables."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hadoctor.collect.inputs.embedded.command_forms import (
    Pieces,
    ReadScalar,
    fill_command,
    shell_quoted,
)
from hadoctor.syntax.yaml import Node, Scalar, YamlMapping, items_at, text_at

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

ROLE_PREFIX = "ha_cluster_"
_META = "[meta {meta_attrs.0.attrs}]"
_DEFAULTS = "defaults set create [id={id}] [score={score}] meta [{attrs}] [rule {rule}]"
_SETTINGS = f"{{id}} {{agent}} [{{instance_attrs.0.attrs}}] {_META} [<operations: op {{action}} [{{attrs}}]>]"
_OPTIONS = "[id={id}] [{options}]"
_SETS = (
    "<resource_sets: set {resource_ids} [{options}]>"
    f" [setoptions (ticket={{ticket}} {_OPTIONS}|id={{id}} [{{options}}]|{{options}})]"
)
_SCORE = "(<options: {name=score}{value}>|INFINITY) [<options: {name!score}{name}=[{value}]>]"
_TARGET = "(regexp%{resource.pattern}|{resource.id})"
_ALERT = f"[id={{id}}] [options {{instance_attrs.0.attrs}}] {_META}"
_ROLE_VARIABLES = {
    "cluster_properties.0": ("property set {attrs}",),
    "node_options": (
        "node attribute {node_name} {attributes.0.attrs}",
        "node utilization {node_name} {utilization.0.attrs}",
    ),
    "resource_defaults.meta_attrs": (f"resource {_DEFAULTS}",),
    "resource_operation_defaults.meta_attrs": (f"resource op {_DEFAULTS}",),
    "resource_bundles": (
        "resource bundle create {id} container [{container.type}] [{container.options}]"
        " [network <network_options: {name!add-host}{name}=[{value}]>]"
        f" [<port_map: port-map {{}}>] [<storage_map: storage-map {{}}>] {_META}",
    ),
    "resource_primitives": (
        f"(stonith create {_SETTINGS.replace('{agent}', '{agent:fence_agent}')}|resource create"
        f" {_SETTINGS} [bundle {{bundle.id}}] [{{copy_operations_from_agent=false}}--no-default-ops])",
        "resource utilization {id} {utilization.0.attrs}",
    ),
    "resource_groups": (
        "resource group add {id} {resource_ids}",
        "resource meta {id} {meta_attrs.0.attrs}",
    ),
    "resource_clones": (
        f"resource ({{promotable=true}}promotable|clone) {{resource_id}} [{{id}}] {_META}",
    ),
    "stonith_levels": (
        "stonith level add {level} (attrib%{target_attribute}=[{target_value}]|{target}"
        "|regexp%{target_pattern}) {resource_ids}",
    ),
    "constraints_location": (
        f"constraint location ({_TARGET} rule [constraint-id={{id}}] [role={{resource.role}}]"
        f" [{{options}}] {{rule}}|add ({{id}}|location-{{node:offset}}) {_TARGET} {{node}} {_SCORE})",
    ),
    "constraints_colocation": (
        f"constraint colocation ({_SETS}|add <resource_follower: [{{role}}] {{id}}>"
        f" with <resource_leader: [{{role}}] {{id}}> {_SCORE} [id={{id}}])",
    ),
    "constraints_order": (
        f"constraint order ({_SETS}|<resource_first: [{{action}}] {{id}}>"
        f" then <resource_then: [{{action}}] {{id}}> {_OPTIONS})",
    ),
    "constraints_ticket": (
        f"constraint ticket ({_SETS}|add {{ticket}} <resource: [{{role}}] {{id}}> {_OPTIONS})",
    ),
    "alerts": (f"alert create path={{path}} {_ALERT}",),
    "alerts.recipients": (f"alert recipient add {{alert.id}} value={{value}} {_ALERT}",),
}
"""The forms for each item of a variable of `ha_cluster`, in the order in which the role runs them. The role
ignores all attribute sets but the first. The nodes come from the inventory, so there is no setup."""


def module_command(module: str, parameters: YamlMapping, read: ReadScalar) -> Pieces:
    """Returns the command that a module runs; empty if it only deletes something, or a parameter that
    selects the command is unknown."""
    form = MODULE_FORMS[module]
    if "{state=absent}" not in form:
        form = "{state!absent}" + form
    return fill_command(form, parameters, read)


def role_commands(variables: YamlMapping) -> Iterator[Pieces]:
    """Yields the commands that the role `ha_cluster` runs for its variables."""

    def items(name: str) -> Iterable[Node]:
        if name == "alerts.recipients":
            return (
                _with_entry(recipient, "alert", alert)
                for alert in items("alerts")
                for recipient in items_at(alert, "recipients")
            )
        return items_at(variables, ROLE_PREFIX + name)

    bundles = {text_at(bundle, "resource_id"): bundle for bundle in items("resource_bundles")}
    for name, forms in _ROLE_VARIABLES.items():
        for item in items(name):
            scope = _with_entry(item, "bundle", bundles.get(text_at(item, "id")))
            yield from filter(None, (fill_command(form, scope, _as_word) for form in forms))


def _with_entry(item: Node, key: str, value: Node | None) -> Node:
    if value is None or not isinstance(item, YamlMapping):
        return item
    return item._replace(entries=item.entries | {key: (Scalar(item.at, key, ""), value)})


def _as_word(scalar: Scalar) -> Pieces:
    return shell_quoted(scalar.pieces)
