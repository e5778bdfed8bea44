"""Compares a cluster's CIB with the configuration that a file says it should have."""

from __future__ import annotations

import re
from collections.abc import Iterator
from fnmatch import fnmatchcase
from glob import escape
from hashlib import sha256
from typing import NamedTuple

from hadoctor.model.cib.element_copies import copy_without_children
from hadoctor.model.crm.implied_levels import with_cluster_levels
from hadoctor.model.crm.object_kinds import RESOURCES
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.public.parameters import is_public_setting
from hadoctor.model.versions.descriptions import describe_edit, place_of_edit
from hadoctor.model.versions.edits import changed_parts
from hadoctor.model.versions.normal_form import normalize, resolved_copy
from hadoctor.model.versions.parts import (
    SETTINGS_SECTIONS,
    ObjectPart,
    Objects,
    config_objects,
    nvpairs_by_name,
)
from hadoctor.model.versions.pcs_gaps import remove_unshown
from hadoctor.model.versions.records import remove_cluster_records
from hadoctor.source import Span
from hadoctor.syntax.element import Element, Value
from hadoctor.util.secret_names import is_secret_name
from hadoctor.util.secrets import value_has_secret

_MASK = re.compile(r"\*{3,}([\da-f]{2})?|\*[A-Z ]+\*")
"""Matches what a shell, a support bundle or saved facts put in the place of a value. The group has the
digest of a stand-in, see `public/saved_cib.py`."""


class CibDifference(NamedTuple):
    """An edit that would make the cluster match the file."""

    text: str
    at: Span
    is_removal: bool
    """Whether the file merely lacks an object, a property or a default of the cluster."""
    part: ObjectPart


class CibComparison(NamedTuple):
    differences: tuple[CibDifference, ...]
    masked: tuple[str, ...]
    """The values that one side does not show, such as `password of 'fence'`."""
    hidden: tuple[str, ...]
    """The parts of the cluster that the file's notation cannot show."""


def compare_cib(cluster: Pacemaker, wanted: Pacemaker, *, is_unmasked: bool) -> CibComparison:
    """Returns how a cluster differs from the wanted configuration. If its CIB `is_unmasked`, stars in
    its values are what the cluster really has."""
    cluster, wanted = with_cluster_levels(cluster, wanted), with_cluster_levels(wanted, cluster)
    # The crm shell prints some references without the ID of their target, which the cluster still has.
    sides = [
        resolved_copy(model.configuration, cluster.configuration) for model in (cluster, wanted)
    ]
    for side in sides:
        remove_cluster_records(side, cluster, wanted.configuration)
    hidden = remove_unshown(*sides) if wanted.notation == "pcs-config" else ()
    _add_implied_nodes(*sides)
    masked = tuple(_equate_masked(config_objects(sides[0]), config_objects(sides[1]), is_unmasked))
    for side in sides:
        normalize(side, cluster.target)
        # The crm shell prints the sets of properties and defaults in the order of their IDs.
        if "crm" in (cluster.notation, wanted.notation):
            for section in side.all(*SETTINGS_SECTIONS):
                section.children.sort(key=lambda nvset: nvset.id)
    old, new = map(config_objects, sides)
    differences = (
        CibDifference(
            describe_edit((part,), old, new),
            place_of_edit((part,), old, new, {}),
            _is_removal(part, new),
            part,
        )
        for part in changed_parts(old, new)
    )
    return CibComparison(tuple(differences), masked, hidden)


def _add_implied_nodes(cluster: Element, wanted: Element) -> None:
    """Adds the nodes that only one side lists, if the cluster adds their entries itself. That is so for
    remote nodes, and for all nodes if the file lists none. Their attributes are still compared."""
    for side in (cluster, wanted):
        if side.first("nodes") is None:
            side.children.append(Element("nodes", side.source, 0, 0))
    old, new = (next(side.all("nodes")) for side in (cluster, wanted))
    lists_members = any(node.get("type") != "remote" for node in new.children)
    for source, other in ((old, new), (new, old)):
        known = {node.get("uname") for node in other.children}
        other.children = other.children + [
            copy_without_children(node)
            for node in source.children
            if node.get("uname") not in known
            and (node.get("type") == "remote" or not lists_members)
        ]


def _equate_masked(old: Objects, new: Objects, is_unmasked: bool) -> Iterator[str]:
    """Gives each masked value and its counterpart the same text, and yields their names."""
    for key in (key for key in old if key in new):
        counterparts = _values_by_name(new[key])
        for (tag, name, attribute), elements in _values_by_name(old[key]).items():
            for pair in zip(elements, counterparts.get((tag, name, attribute), ()), strict=False):
                actual, wanted = (element.get(attribute) or "" for element in pair)
                if may_be_equal(name or attribute, actual, wanted, is_unmasked=is_unmasked):
                    for element in pair:
                        element.attributes[attribute] = Value("***")
                    yield f"{name or attribute} of '{key.name or key.section}'"


def _values_by_name(owner: Element) -> dict[tuple[str, str, str], list[Element]]:
    """Returns the elements of an object, without its members, by their tag, name and attribute."""
    by_name: dict[tuple[str, str, str], list[Element]] = {}
    parts = (
        part for child in owner.children if child.tag not in RESOURCES for part in child.walk()
    )
    for element in (owner, *parts):
        name = (element.get("name") or "") if element.tag == "nvpair" else ""
        for attribute in element.attributes.keys() - {"id", "name"}:
            by_name.setdefault((element.tag, name, attribute), []).append(element)
    return by_name


def may_be_equal(name: str, actual: str, wanted: str, *, is_unmasked: bool) -> bool:
    """Returns whether the cluster's or the file's value is masked, and what it shows fits the other."""
    if "*" not in actual and "*" not in wanted:
        return False
    # The crm shell masks each parameter whose name begins like this.
    may_be_masked = name.startswith("passw") or not is_public_setting(name, actual)
    if may_be_masked and _fits(wanted, actual) and not (is_unmasked and actual == wanted):
        return True
    # A node gives each character of a secret one star, so a short secret has too few for `_MASK`.
    is_short_secret = actual in ("*", "**") and is_secret_name(name.encode(errors="replace"))
    return not is_unmasked and (is_short_secret or _fits(actual, wanted))


def has_mask(value: str) -> bool:
    return _MASK.search(value) is not None


def _fits(masked: str, value: str) -> bool:
    texts = _MASK.split(masked)
    digests = set(filter(None, texts[1::2]))
    if not texts[1:] or not fnmatchcase(value, "*".join(map(escape, texts[::2]))):
        return False
    # A password in a value is masked before the digest is taken.
    is_comparable = digests and not (has_mask(value) or value_has_secret(value))
    return not is_comparable or sha256(value.encode(errors="replace")).hexdigest()[:2] in digests


def _is_removal(part: ObjectPart, new: Objects) -> bool:
    if part.key not in new:
        return True
    is_shared = not part.key.name or part.key.section == "nodes"
    return is_shared and part.name not in (nvpairs_by_name(new[part.key], part.tag) or {})
