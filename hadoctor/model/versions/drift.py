"""Compares a cluster's CIB with the configuration that a file says it should have."""

from __future__ import annotations

import html
import re
from collections.abc import Iterator
from fnmatch import fnmatchcase
from glob import escape
from hashlib import sha256
from typing import NamedTuple

from hadoctor.model.cib.element_copies import copy_without_children, deep_copy
from hadoctor.model.crm.implied_levels import with_cluster_levels
from hadoctor.model.crm.object_kinds import RESOURCES
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.public.parameters import is_public_setting
from hadoctor.model.public.parts import stars
from hadoctor.model.public.saved_cib import restored_cib
from hadoctor.model.versions.contrasts import Contrasts
from hadoctor.model.versions.descriptions import describe_differences
from hadoctor.model.versions.edits import changed_parts
from hadoctor.model.versions.normal_form import normalize, resolved_copy
from hadoctor.model.versions.parts import (
    NVSET_TAGS,
    SETTINGS_SECTIONS,
    ObjectPart,
    Objects,
    config_objects,
    nvpairs_by_name,
)
from hadoctor.model.versions.pcs_gaps import remove_unshown
from hadoctor.model.versions.records import remove_cluster_records
from hadoctor.source import Span
from hadoctor.syntax.derived import original_span
from hadoctor.syntax.element import Element, Value
from hadoctor.util.secret_names import is_secret_name
from hadoctor.util.secrets import value_has_secret

_MASK = re.compile(r"\*{3,}([\da-f]{2})?|\*[A-Z ]+\*")
"""Matches what a shell, a support bundle or saved facts put in the place of a value. The group has the
digest of a stand-in, see `public/saved_cib.py`."""


class CibDifference(NamedTuple):
    """A way in which the cluster differs from the file. Several may concern the same part."""

    text: str
    """A sentence with both sides, which includes the place in the file."""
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


def compare_cib(
    cluster: Pacemaker, wanted: Pacemaker, *, is_unmasked: bool, wanted_side: str = ""
) -> CibComparison:
    """Returns how a cluster differs from the wanted configuration. If its CIB `is_unmasked`, stars in
    its values are what the cluster really has. `wanted_side` replaces words such as `in cluster.crm:12`
    in the texts."""
    cluster, wanted = with_cluster_levels(cluster, wanted), with_cluster_levels(wanted, cluster)
    # The crm shell prints some references without the ID of their target, which the cluster still has.
    sides = [
        resolved_copy(model.configuration, cluster.configuration) for model in (cluster, wanted)
    ]
    for side in sides:
        remove_cluster_records(side, cluster, wanted.configuration)
    hidden = remove_unshown(*sides) if wanted.notation == "pcs-config" else ()
    _add_implied_nodes(*sides)
    masked = _equate_masked(config_objects(sides[0]), config_objects(sides[1]), is_unmasked)
    contrasts = Contrasts({part: _snapshot(part) for side in sides for part in side.walk()})
    for side in sides:
        normalize(side, cluster.target)
        # The crm shell prints the sets of properties and defaults in the order of their IDs.
        if "crm" in (cluster.notation, wanted.notation):
            for section in side.all(*SETTINGS_SECTIONS):
                section.children.sort(key=lambda nvset: nvset.id)
    old, new = map(config_objects, sides)
    file = original_span(wanted.source.span(0, 0)).source.name

    def name_of_side(at: Span | None) -> str:
        return wanted_side or (f"in {at.source.name}:{at.line}" if at else f"in {file}")

    differences = (
        CibDifference(text, at, _is_removal(part, new), part)
        for part in changed_parts(old, new)
        for text, at in describe_differences(part, old, new, contrasts, name_of_side)
    )
    return CibComparison(tuple(differences), masked, hidden)


def _snapshot(element: Element) -> Element:
    """Returns a copy that keeps the attributes and the pairs that an element has now."""
    copy = copy_without_children(element)
    copy.children = [deep_copy(nvset) for nvset in element.all(*NVSET_TAGS)]
    return copy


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


class _MaskedValue(NamedTuple):
    """An attribute that is masked in the cluster or in the file, and may be equal in both."""

    title: str
    attribute: str
    actual: Element
    wanted: Element


def _masked_values(old: Objects, new: Objects, is_unmasked: bool) -> Iterator[_MaskedValue]:
    for key in (key for key in old if key in new):
        counterparts = _values_by_name(new[key])
        for (tag, name, attribute), elements in _values_by_name(old[key]).items():
            title, others = name or attribute, counterparts.get((tag, name, attribute), [])
            for number, actual in enumerate(elements):
                text = actual.get(attribute) or ""
                # A digest also finds its value at another position, for example among recipients.
                for wanted in (*others[number : number + 1], *(others if _digests(text) else ())):
                    value = wanted.get(attribute) or ""
                    if may_be_equal(title, text, value, is_unmasked=is_unmasked):
                        owner = key.name or key.section
                        yield _MaskedValue(f"{title} of '{owner}'", attribute, actual, wanted)
                        break


def _equate_masked(old: Objects, new: Objects, is_unmasked: bool) -> tuple[str, ...]:
    """Gives each masked value and its counterpart the same text, and returns their names."""
    masked = list(_masked_values(old, new, is_unmasked))
    for _, attribute, actual, wanted in masked:
        # The digest keeps different values apart.
        texts = (element.get(attribute) or "" for element in (actual, wanted))
        text = next(filter(_digests, texts), "***")
        actual.attributes[attribute] = wanted.attributes[attribute] = Value(text)
    return tuple(dict.fromkeys(value.title for value in masked))


def add_missing_digests(saved: Objects, live: Objects) -> None:
    """Gives the values for which facts of version 0.11 or earlier have only stars the stand-ins of the live
    CIB, as they cannot be compared."""
    for key in saved.keys() & live.keys():
        counterparts = _values_by_name(live[key])
        for (tag, name, attribute), elements in _values_by_name(saved[key]).items():
            for old, new in zip(
                elements, counterparts.get((tag, name, attribute), ()), strict=False
            ):
                before, after = old.get(attribute) or "", new.get(attribute) or ""
                if tag != "nvpair" and "*" in before and not _digests(before) and _digests(after):
                    old.attributes[attribute] = Value(after)


def cib_with_saved_values(cluster: Pacemaker, wanted: Pacemaker) -> bytes:
    """Returns the CIB of saved facts, with the file's value for each withheld one that matches it."""
    if cluster.notation != "cib" or b"***" not in cluster.source.data:
        return cluster.source.data
    old, new = (config_objects(model.configuration) for model in (cluster, wanted))
    values = {}
    for _, attribute, actual, counterpart in _masked_values(old, new, is_unmasked=False):
        saved, text = actual.attributes[attribute], counterpart.get(attribute) or ""
        # Without a digest, the value may have changed. That matters if it can restart a resource.
        is_inert = attribute == "description" or actual.tag == "recipient"
        if saved.is_in_text and not has_mask(text) and (is_inert or _digests(saved.text)):
            values[saved.start, saved.end] = text
    return restored_cib(cluster.source.data, values)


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
    # So did earlier versions for each word of a description, in saved facts.
    is_starred = not is_public_setting(name, wanted) and actual.encode(errors="replace") in (
        stars(text.encode(errors="replace")) for text in (wanted, html.escape(wanted))
    )
    return not is_unmasked and (is_short_secret or is_starred or _fits(actual, wanted))


def has_mask(value: str) -> bool:
    return _MASK.search(value) is not None


def _digests(value: str) -> set[str]:
    return set(filter(None, _MASK.findall(value))) if "*" in value else set()


def _fits(masked: str, value: str) -> bool:
    texts, digests = _MASK.split(masked), _digests(masked)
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
