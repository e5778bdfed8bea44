"""# RES019 legacy-promotable-syntax

Deprecated names for promotable clones: `ms` (`<master>` in XML), `master-max`, and the roles Master and
Slave.

## Why

Pacemaker 2.1.10 and 3 warn about each of them, and crm_verify then exits with 78. The schema 4.0 of Pacemaker
3 has no `<master>`, so crmsh 5 cannot load `ms` there. Since Pacemaker 2.1, `clone` with `promotable=true`,
`promoted-max` and the roles Promoted and Unpromoted mean the same.

## When to ignore it

As long as a node has a Pacemaker older than 2.1.

## Bad

```crm
primitive state ocf:pacemaker:Stateful op monitor interval=10s role=Master op monitor interval=11s role=Slave
ms state-ms state meta master-max=1
```

## Good

```crm
primitive state ocf:pacemaker:Stateful op monitor interval=10s role=Promoted op monitor interval=11s role=Unpromoted
clone state-clone state meta promotable=true promoted-max=1
```

## Sources
* crm_verify of Pacemaker 2.1.5, 2.1.10, 3.0.0 and 3.0.2; the schemas 3.10 and 4.0
"""

from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts.pacemaker_file import PacemakerFile
from hadoctor.finding import Applicability, Edit, Finding, Occurrence, Reach, Severity
from hadoctor.model.cib.releases import SCHEMA_NAMES, schema_version
from hadoctor.model.pacemaker.edits import add_pair, fix, set_value
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.sampling import PacemakerResources
from hadoctor.rule import Findings, rule
from hadoctor.source import Span
from hadoctor.syntax.element import Element

MAX_NOTES = 20
NEW_ROLES = {"master": "Promoted", "slave": "Unpromoted"}
NEW_LIMIT_NAMES = {"master-max": "promoted-max", "master-node-max": "promoted-node-max"}
ROLE_ATTRIBUTES = ("role", "rsc-role", "with-rsc-role")


class LegacyName(NamedTuple):
    """A deprecated word, its replacement, and the edits for it."""

    at: Span
    old: str
    new: str
    edits: tuple[Edit | None, ...]
    """The edits that replace the word. None stands for a change that cannot be made automatically."""


@rule("RES019", severity=Severity.INFO, depends_only_on=Reach.STATEMENT)
def legacy_promotable_syntax(pacemaker: PacemakerResources, file: PacemakerFile) -> Findings:
    uses = sorted(_find_legacy_names(pacemaker), key=lambda use: use.at.start)
    old_pcs = file.notation == "pcs" and file.targets.pcs.before("0.11")
    if old_pcs or pacemaker.target.before("2.1"):  # Both store the roles with their old names.
        uses = [use for use in uses if use.new not in NEW_ROLES.values()]
    if not uses:
        return
    words = ", ".join(dict.fromkeys(use.old for use in uses))
    edits = [edit for use in uses for edit in use.edits] if _supports_new_roles(file) else [None]
    is_version_3 = pacemaker.target.since("3.0")
    yield Finding(
        f"deprecated names for promotable clones: {words}",
        uses[0].at,
        tuple(
            Occurrence(use.at, f"'{use.old}' is now '{use.new}'") for use in uses[1 : MAX_NOTES + 1]
        ),
        why="Pacemaker 3 warns about them" + ("" if is_version_3 else ", and so does 2.1.10"),
        severity=Severity.WARNING if is_version_3 else None,
        fix=fix("use the new names", *edits, applicability=Applicability.SAFE),
    )


def _supports_new_roles(file: PacemakerFile) -> bool:
    """Returns whether the schema of the CIB has the roles Promoted and Unpromoted: 3.7 is the first."""
    schema = None if file.cib is None else file.cib.get("validate-with")
    return schema is None or (schema in SCHEMA_NAMES and schema_version(schema) >= (3, 7))


def _find_legacy_names(pacemaker: Pacemaker) -> Iterator[LegacyName]:
    for resource in pacemaker.resources.values():
        if resource.kind == "master":
            yield _legacy_master(resource, pacemaker.notation)
        for nvset in resource.own_meta.sets:
            for pair in nvset.all("nvpair"):
                yield from _legacy_meta(resource, pair)
    for element in pacemaker.elements:
        if not element.attributes.keys().isdisjoint(ROLE_ATTRIBUTES) and (
            element.tag in ("op", "rule", "resource_set") or element.tag.startswith("rsc_")
        ):
            yield from _legacy_roles(element)


def _legacy_master(resource: Resource, notation: str) -> LegacyName:
    """Returns the deprecated keyword of a `master` resource. Only crm text gets edits, which turn it into a
    clone with promotable=true."""
    element = resource.element
    source, text = element.source, element.source.text
    name = "ms" if text.startswith("ms", element.start) else "master"
    at = Span(source, element.start, element.start + len(name))
    if text.startswith("<", element.start):
        return LegacyName(element.span, "<master>", "<clone>", (None,))
    if notation != "crm":
        return LegacyName(element.span, "master", "promotable", (None,))
    edits: tuple[Edit | None, ...] = (Edit(at, "clone"),)
    setting = resource.own_meta.get("promotable")
    if setting is None:
        sets = [nvset for nvset in element.all("meta_attributes") if nvset.first("rule") is None]
        if sets and any(True for _ in sets[0].all("nvpair")):
            edits += (add_pair(sets[0], "promotable", "true"),)
        elif text[element.end - 1 : element.end] not in ("\\", "\n"):
            end = Span(source, element.end, element.end)
            edits += (Edit(end, " meta promotable=true"),)
        else:
            edits += (None,)
    return LegacyName(at, name, "clone", edits)


def _legacy_meta(resource: Resource, pair: Element) -> Iterator[LegacyName]:
    name, value = pair.get("name") or "", pair.get("value") or ""
    if name in NEW_LIMIT_NAMES and resource.kind in ("clone", "master"):
        new = NEW_LIMIT_NAMES[name]
        yield LegacyName(pair.place("name"), name, new, (set_value(pair, "name", new),))
    elif name == "target-role" and value.lower() in NEW_ROLES:
        new = NEW_ROLES[value.lower()]
        yield LegacyName(pair.place("value"), value, new, (set_value(pair, "value", new),))


def _legacy_roles(element: Element) -> Iterator[LegacyName]:
    for attribute in ROLE_ATTRIBUTES:
        value = element.attributes.get(attribute)
        if value is not None and value.text.lower() in NEW_ROLES:
            new = NEW_ROLES[value.text.lower()]
            edit = set_value(element, attribute, new)
            yield LegacyName(element.place(attribute), value.text, new, (edit,))
