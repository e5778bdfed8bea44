"""Gives the pcs commands that the Ansible role `ha_cluster` runs for its variables.

`command_forms` explains the notation of the tables."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from hadoctor.collect.inputs.embedded.ansible_variables import FilledScalar, Variables
from hadoctor.collect.inputs.embedded.command_forms import Pieces, fill_command, shell_quoted
from hadoctor.syntax.derived import Piece, added_piece
from hadoctor.syntax.yaml import Node, Scalar, YamlMapping, items_at, node_at, text_at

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
_ALERT = f"[id={{id}}] [description={{description}}] [options {{instance_attrs.0.attrs}}] {_META}"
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
    "acls.acl_roles": (
        "acl role create {id} [description={description}]"
        " [<permissions: {kind} [xpath {xpath}] [id {reference}]>]",
    ),
    "acls.acl_users": ("acl user create {id} [{roles}]",),
    "acls.acl_groups": ("acl group create {id} [{roles}]",),
}
"""The forms for each item of a variable of `ha_cluster`, in the order in which the role runs them. The role
ignores all attribute sets but the first."""
_COMMAND_BY_VARIABLE = {
    "cluster_properties": "property set",
    "resource_defaults": "resource defaults update",
    "resource_operation_defaults": "resource op defaults update",
    "resource_bundles": "resource bundle create",
    "resource_primitives": "resource create",
    "resource_groups": "resource group add",
    "resource_clones": "resource clone",
    "stonith_levels": "stonith level add",
    "constraints_location": "constraint location",
    "constraints_colocation": "constraint colocation add",
    "constraints_order": "constraint order",
    "constraints_ticket": "constraint ticket add",
    "alerts": "alert create",
    "acls": "acl role create",
    "node_options": "node attribute",
}
"""How the command begins that stands for a variable with an unknown value, or for an unknown item of it."""
CIB_VARIABLES = frozenset(ROLE_PREFIX + name for name in _COMMAND_BY_VARIABLE)
_COROSYNC_VARIABLES = ("transport", "totem", "quorum")
_SETUP = (
    "cluster setup ({cluster_name}|my-cluster)"
    " [<node_options: {corosync_addresses.0!}{node_name} <corosync_addresses: addr={}>>] {nodes}"
    " transport ({transport.type}|<totem.options: {name=transport}{value}>|knet)"
    " [{transport.options}] [<transport.links: link {}>] [compression {transport.compression}]"
    " [crypto {transport.crypto}] [totem {totem.options}] [quorum {quorum.options}]"
)
"""On SUSE, the role writes the options into corosync.conf itself, and accepts `transport` in `totem`."""
_DEVICE = (
    "quorum device add [{generic_options}] model {model}"
    " [<model_options: {name!pcs-address}{name}=[{value}]>] [heuristics {heuristics_options}]"
)
_NODES = "{{ ansible_play_hosts_all }}"


def role_scripts(mapping: YamlMapping, known: Variables) -> Iterator[list[Pieces]]:
    """Yields the commands for the CIB, and then those for corosync.conf. They are separate scripts, because
    the nodes come from the inventory, and other files may have further variables."""
    entries = {
        name.removeprefix(ROLE_PREFIX): (key, known.filled(value, {}))
        for name, (key, value) in mapping.entries.items()
        if name.startswith(ROLE_PREFIX)
    }
    variables = YamlMapping(mapping.at, entries)
    yield [*_cib_commands(variables), *_unknown_commands(variables)]
    yield list(_corosync_commands(variables))


def _cib_commands(variables: YamlMapping) -> Iterator[Pieces]:
    def items(name: str) -> Iterable[Node]:
        if name == "alerts.recipients":
            return (
                _with_entry(recipient, "alert", alert)
                for alert in items("alerts")
                for recipient in items_at(alert, "recipients")
            )
        return items_at(variables, name)

    bundles = {text_at(bundle, "resource_id"): bundle for bundle in items("resource_bundles")}
    for name, forms in _ROLE_VARIABLES.items():
        for item in items(name):
            scope = _with_entry(item, "bundle", bundles.get(text_at(item, "id")))
            yield from filter(None, (fill_command(form, scope, _as_word) for form in forms))


def _unknown_commands(variables: YamlMapping) -> Iterator[Pieces]:
    for name, command in _COMMAND_BY_VARIABLE.items():
        for item in items_at(variables, name):
            if isinstance(item, Scalar) and item.parsed.startswith("{{"):
                yield [added_piece(f"pcs {command} ", item.at.start), _as_unknown(item)]


def _as_unknown(value: Scalar) -> Piece:
    """Returns a placeholder for a value, whose own tags may have several lines."""
    text = " ".join(value.text.split())
    is_one_tag = re.fullmatch(r"\{\{[^{}'\"]{1,200}\}\}", text)
    return Piece(text if is_one_tag else f"{{{{ line_{value.at.line} }}}}", *value.at[1:])


def _corosync_commands(variables: YamlMapping) -> Iterator[Pieces]:
    values = [variables.get(name) for name in _COROSYNC_VARIABLES]
    values += (node_at(node, "corosync_addresses") for node in items_at(variables, "node_options"))
    if not (
        given := [value for value in values if value and not isinstance(value, Scalar) and value[1]]
    ):
        return
    nodes = FilledScalar.of([added_piece(_NODES, given[0].at.start)], given[0].at)
    scope = _with_entry(variables._replace(at=given[0].at), "nodes", nodes)
    yield fill_command(_SETUP, scope, _as_word)
    if device := node_at(variables, "quorum.device"):
        yield from filter(None, [fill_command(_DEVICE, device, _as_word)])


def _with_entry(item: Node, key: str, value: Node | None) -> Node:
    if value is None or not isinstance(item, YamlMapping):
        return item
    return item._replace(entries=item.entries | {key: (Scalar(item.at, key, ""), value)})


def _as_word(scalar: Scalar) -> Pieces:
    return shell_quoted(scalar.pieces)
