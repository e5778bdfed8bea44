"""Finds the misspelt variables and keys of the Ansible role `ha_cluster`.

A name that resembles none of the role's may be the user's own, or come from a newer version of the role."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping

from hadoctor.collect.inputs.embedded.ansible_project import project_of
from hadoctor.collect.inputs.embedded.ansible_tasks import yaml_roots
from hadoctor.collect.inputs.embedded.ha_cluster import ROLE_PREFIX
from hadoctor.facts.file_syntax import MisspeltName
from hadoctor.source import Source
from hadoctor.syntax.yaml import Node, Scalar, YamlMapping, children_of, items_at, node_at
from hadoctor.util.edit_distance import edit_distance

Keys = Mapping[str, "Keys"]
"""The keys of a mapping, or of each mapping in a list, with the keys of their values."""


def _keys(plain: str = "", /, **nested: Keys) -> Keys:
    return {name: {} for name in plain.split()} | nested


_PAIRS = _keys("name value")
_SETS = _keys(attrs=_PAIRS)
_DEFAULTS = _keys(meta_attrs=_keys("id rule score", attrs=_PAIRS))
_ATTRIBUTES = _keys(instance_attrs=_SETS, meta_attrs=_SETS)
_CONSTRAINT = _keys("id", options=_PAIRS, resource_sets=_keys("resource_ids", options=_PAIRS))
_WITH_ROLE, _WITH_ACTION = _keys("id role"), _keys("id action")
_VARIABLES = _keys(
    "admin_user_group admin_user_name cluster_name cluster_present corosync_key_src enable_repos"
    " enable_repos_resilient_storage export_configuration extra_packages facts fence_agent_packages"
    " fence_virt_key_src hacluster_password hacluster_qdevice_password install_cloud_agents"
    " manage_firewall manage_selinux pacemaker_key_src pacemaker_shell pcsd_certificates"
    " pcsd_private_key_src pcsd_public_key_src regenerate_keys sbd_enabled secure_logging"
    " start_on_boot use_latest_packages zypper_patterns",
    acls=_keys(
        acl_roles=_keys("id description", permissions=_keys("kind xpath reference")),
        acl_users=_keys("id roles"),
        acl_groups=_keys("id roles"),
    ),
    alerts=_keys(
        "id path description",
        recipients=_keys("id value description", **_ATTRIBUTES),
        **_ATTRIBUTES,
    ),
    cluster_properties=_SETS,
    constraints_colocation=_keys(
        resource_follower=_WITH_ROLE, resource_leader=_WITH_ROLE, **_CONSTRAINT
    ),
    constraints_location=_keys("id node rule", resource=_keys("id pattern role"), options=_PAIRS),
    constraints_order=_keys(resource_first=_WITH_ACTION, resource_then=_WITH_ACTION, **_CONSTRAINT),
    constraints_ticket=_keys("ticket", resource=_WITH_ROLE, **_CONSTRAINT),
    node_options=_keys(
        "node_name pcs_address corosync_addresses sbd_devices sbd_watchdog sbd_watchdog_modules"
        " sbd_watchdog_modules_blocklist",
        attributes=_SETS,
        utilization=_SETS,
    ),
    pcs_permission_list=_keys("type name allow_list"),
    qnetd=_keys("present regenerate_keys start_on_boot"),
    quorum=_keys(
        options=_PAIRS,
        device=_keys(
            "model", model_options=_PAIRS, generic_options=_PAIRS, heuristics_options=_PAIRS
        ),
    ),
    resource_bundles=_keys(
        "id resource_id",
        container=_keys("type", options=_PAIRS),
        network_options=_PAIRS,
        port_map=_PAIRS,
        storage_map=_PAIRS,
        meta_attrs=_SETS,
    ),
    resource_clones=_keys("id resource_id promotable", meta_attrs=_SETS),
    resource_defaults=_DEFAULTS,
    resource_groups=_keys("id resource_ids", meta_attrs=_SETS),
    resource_operation_defaults=_DEFAULTS,
    resource_primitives=_keys(
        "id agent copy_operations_from_agent",
        operations=_keys("action", attrs=_PAIRS),
        utilization=_SETS,
        **_ATTRIBUTES,
    ),
    sbd_options=_PAIRS,
    stonith_levels=_keys("level target target_pattern target_attribute target_value resource_ids"),
    totem=_keys(options=_PAIRS),
    transport=_keys("type", options=_PAIRS, links=_PAIRS, compression=_PAIRS, crypto=_PAIRS),
)
_KEYS_BY_VARIABLE = {ROLE_PREFIX + name: keys for name, keys in _VARIABLES.items()}
_INVENTORY_KEYS = _keys(
    " ".join(name for name, nested in _VARIABLES["node_options"].items() if not nested)
)
"""The keys of the variable `ha_cluster`, which describes one node in the inventory."""
_SBD_OPTIONS = ("delay-start", "startmode", "timeout-action", "watchdog-timeout")
_LONG_WORD = 9
"""A word of this length may have two wrong letters."""


def misspelt_role_names(source: Source) -> Iterator[MisspeltName]:
    todo, seen = yaml_roots(source), set()
    while todo:
        if id(node := todo.pop()) in seen or node_at(node, "argument_specs"):
            continue
        seen.add(id(node))
        todo += children_of(node)
        if isinstance(node, YamlMapping):
            yield from _in_variables(node, source)


def _in_variables(mapping: YamlMapping, source: Source) -> Iterator[MisspeltName]:
    for name, (key, value) in mapping.entries.items():
        if name in _KEYS_BY_VARIABLE:
            yield from _misspelt_keys(value, _KEYS_BY_VARIABLE[name])
        elif name == "ha_cluster":
            yield from _misspelt_keys(value, _INVENTORY_KEYS)
        elif re.match(r"ha?[_-]?c", name):
            similar = _similar(name, _KEYS_BY_VARIABLE)
            if similar and _is_meant_for_role(name, mapping, source):
                yield MisspeltName("variable", key.at, similar)
    for option in items_at(mapping, f"{ROLE_PREFIX}sbd_options"):
        written = node_at(option, "name")
        if isinstance(written, Scalar) and (similar := _similar(written.text, _SBD_OPTIONS)):
            yield MisspeltName("SBD option", written.at, similar)


def _misspelt_keys(node: Node, keys: Keys) -> Iterator[MisspeltName]:
    if not keys:
        return
    if not isinstance(node, YamlMapping):
        for item in children_of(node):
            yield from _misspelt_keys(item, keys)
        return
    missing = [name for name in keys if name not in node.entries]
    for name, (key, value) in node.entries.items():
        if name in keys:
            yield from _misspelt_keys(value, keys[name])
        # `role` and `rule` are both terms of Pacemaker.
        elif (similar := _similar(name, missing)) and {name, similar} != {"role", "rule"}:
            yield MisspeltName("key", key.at, similar)


def _similar(name: str, known: Collection[str]) -> str | None:
    """Returns the known name that this one misspells. A number at the end makes it another name."""
    if name in known or name[-1:].isdigit() or len(name) > 60:
        return None
    return next((other for other in known if _is_misspelling(name.lower(), other)), None)


def _is_misspelling(name: str, other: str) -> bool:
    """Words are compared one by one, because `ha_cluster_token` is no misspelling of `ha_cluster_totem`."""
    if abs(len(name) - len(other)) > 2:
        return False
    words, other_words = re.split("[_-]", name), re.split("[_-]", other)
    if sorted(words) == sorted(other_words) or "".join(words) == "".join(other_words):
        return True
    if len(words) != len(other_words) or len(other) < 4:
        return False
    edits = [
        (edit_distance(word, right), 2 if len(right) >= _LONG_WORD else 1)
        for word, right in zip(words, other_words, strict=True)
        if word != right
    ]
    return sum(needed for needed, _ in edits) <= 2 and all(needed <= most for needed, most in edits)


def _is_meant_for_role(name: str, mapping: YamlMapping, source: Source) -> bool:
    """Returns whether the project uses the role, and none of its own files uses the variable."""
    texts = [source.data]
    names_role = re.search(rb"\bha_cluster\b", source.data) is not None
    if project := project_of(source.name):
        texts += (project.texts[path] for path in project.paths_with(name))
        names_role = names_role or bool(project.paths_with("ha_cluster"))
    use = rb"(?m)^[^#\n]*?(?<![\w-])%s(?![\w-]|[\"']? *:)" % re.escape(name.encode("latin-1"))
    has_other_variable = not _KEYS_BY_VARIABLE.keys().isdisjoint(mapping.entries)
    return (names_role or has_other_variable) and not any(re.search(use, text) for text in texts)
