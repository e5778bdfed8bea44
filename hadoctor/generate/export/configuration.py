"""Turns a live CIB into the configuration that belongs in a file."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.collect.probe.tasks.cib_secrets import STAND_IN, stand_in
from hadoctor.generate.export.result import ClusterError
from hadoctor.model.cib.element_copies import deep_copy
from hadoctor.model.crm.object_kinds import RESOURCES, SECTIONS
from hadoctor.model.mask import MASK
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.versions.normal_form import normalize, resolved_copy
from hadoctor.model.versions.parts import NVSET_TAGS, ObjectKey, config_objects
from hadoctor.model.versions.records import remove_cluster_records
from hadoctor.model.versions.states import (
    remove_setting,
    state_settings,
    without_temporary_states,
)
from hadoctor.syntax.element import Element, Value
from hadoctor.util.secret_names import is_secret
from hadoctor.util.secrets import value_has_secret

_FREE_TEXT = ("value", "description", "options", "run-command")
_MASKABLE = (*_FREE_TEXT, "path", "image", "source-dir", "target-dir")
"""The attributes that may be masked. The others name an object, or have a syntax of their own."""


class _Field(NamedTuple):
    """Identifies a value within an object, whatever the notation and the generated IDs."""

    tag: str
    name: str
    attribute: str


def exported_configuration(cluster: Pacemaker, key: str, previous: Element | None) -> Element:
    """Returns the cluster's configuration without secrets, records and temporary states. `key` is that of its
    stand-ins.

    The decisions in the `previous` file stand: a value that it masks stays masked, and a secret or a state
    that it shares with the cluster stays in it."""
    configuration = deep_copy(cluster.configuration)
    _remove_records(configuration, cluster)
    _remove_states(configuration, cluster, previous)
    _remove_empty_parts(configuration)
    _mask(configuration, key, previous)
    return configuration


def cluster_name(configuration: Element) -> str:
    found = _property(configuration, "cluster-name")
    return (found and found[1].get("value")) or ""


def _property(configuration: Element, name: str) -> tuple[Element, Element] | None:
    """Returns the set and the pair of a cluster property."""
    sets = (nvset for section in configuration.all("crm_config") for nvset in section.children)
    pairs = ((nvset, pair) for nvset in sets for pair in nvset.all("nvpair"))
    return next(((nvset, pair) for nvset, pair in pairs if pair.get("name") == name), None)


def _remove_records(configuration: Element, cluster: Pacemaker) -> None:
    """Keeps one record that never changes. A file without any property would count as a mere part of a
    configuration, and the cluster's name also says whose file it is."""
    kept = _property(configuration, "cluster-name") or _property(
        configuration, "cluster-infrastructure"
    )
    remove_cluster_records(configuration, cluster)
    if kept:
        nvset, pair = kept
        rules = list(nvset.all("rule"))
        nvset.children = [*rules, pair, *(item for item in nvset.children if item not in rules)]


def _remove_states(configuration: Element, cluster: Pacemaker, previous: Element | None) -> None:
    """Removes the temporary states, and the settings that end a state but override nothing."""
    lasting = resolved_copy(without_temporary_states(configuration), configuration)
    normalize(lasting, cluster.target)
    # Copies keep their place in the text.
    needed = {element.start for element in lasting.walk()}
    referenced = _referenced_ids(configuration)
    in_file = {(item.key, item.kind) for item in state_settings(previous)} if previous else set()
    for setting in list(state_settings(configuration)):
        is_needed = setting.element.start in needed or setting.element.id in referenced
        if not is_needed and (setting.key, setting.kind) not in in_file:
            remove_setting(setting)


def _referenced_ids(configuration: Element) -> set[str | None]:
    return {element.get("id-ref") for element in configuration.walk()}


def _remove_empty_parts(configuration: Element) -> None:
    referenced = _referenced_ids(configuration)

    def is_needless(element: Element, parent: Element) -> bool:
        if element.children or element.get("id-ref") or element.id in referenced:
            return False
        if parent is configuration:
            return element.tag not in SECTIONS
        # Pacemaker only adds a remote node to the nodes to store an attribute, such as a standby.
        is_remote = element.tag == "node" and element.get("type") == "remote"
        return is_remote or element.tag in (*NVSET_TAGS, "operations")

    for parent in reversed(list(configuration.walk())):
        parent.children = [child for child in parent.children if not is_needless(child, parent)]


def _fields(configuration: Element) -> Iterator[tuple[ObjectKey, _Field, Element]]:
    """Yields each attribute of each object, with the element that has it."""
    for owner_key, owner in config_objects(configuration).items():
        children = (child for child in owner.children if child.tag not in RESOURCES)
        for element in (owner, *(part for child in children for part in child.walk())):
            name = element.get("name") or element.get("attribute") or ""
            for attribute in element.attributes:
                yield owner_key, _Field(element.tag, name, attribute), element


def _mask(configuration: Element, key: str, previous: Element | None) -> None:
    written: dict[tuple[ObjectKey, _Field], set[str]] = defaultdict(set)
    if previous:
        for owner, field, element in _fields(previous):
            written[owner, field].add(element.attributes[field.attribute].text)
    old_owners, owners = {owner for owner, _ in written}, config_objects(configuration)
    # A new object may be one of the file's under another name.
    masked_before_rename = {
        field for (owner, field), texts in written.items() if MASK in texts and owner not in owners
    }
    for owner, field, element in list(_fields(configuration)):
        text, in_file = element.attributes[field.attribute].text, written.get((owner, field), ())
        if not _has_secret(field, text):
            is_renamed = owner not in old_owners and field in masked_before_rename
            if text not in in_file and (MASK in in_file or is_renamed):
                element.attributes[field.attribute] = Value(MASK)
        elif field.attribute not in _MASKABLE:
            raise ClusterError(
                f"a password is also a part of the attribute '{field.attribute}' of a <{field.tag}>"
                " in the CIB, where it cannot be masked; change that password"
            )
        else:
            same = (value for value in in_file if text in (value, stand_in(value, key)))
            element.attributes[field.attribute] = Value(next(same, MASK))


def _has_secret(field: _Field, text: str) -> bool:
    if STAND_IN.search(text):
        return True
    # The node has searched the CIB as a whole. A report, which looks at each value, may hide more.
    is_named_secret = field.attribute == "value" and is_secret(field.name, text)
    return is_named_secret or (field.attribute in _FREE_TEXT and value_has_secret(text))
