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

from hadoctor.facts.kinds import PacemakerFile
from hadoctor.finding import Applicability, Edit, Finding, Note, Reach, Severity
from hadoctor.model.cib.load import NAMES, number
from hadoctor.model.pacemaker.edits import add_pair, fix, set_value
from hadoctor.model.pacemaker.pacemaker import EachResource, Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.rule import Findings, rule
from hadoctor.source import Span
from hadoctor.syntax.element import Element

SHOWN = 20
ROLES = {"master": "Promoted", "slave": "Unpromoted"}
COUNTS = {"master-max": "promoted-max", "master-node-max": "promoted-node-max"}
ROLE_NAMES = ("role", "rsc-role", "with-rsc-role")


class Legacy(NamedTuple):
    """A deprecated word, its replacement, and the edits for it."""

    at: Span
    old: str
    new: str
    edits: tuple[Edit | None, ...]


@rule("RES019", severity=Severity.INFO, reach=Reach.STATEMENT)
def legacy_promotable_syntax(pacemaker: EachResource, file: PacemakerFile) -> Findings:
    uses = sorted(_legacy(pacemaker), key=lambda use: use.at.start)
    old_pcs = file.notation == "pcs" and file.targets.pcs.before("0.11")
    if old_pcs or pacemaker.target.before("2.1"):  # Both store the roles with their old names.
        uses = [use for use in uses if use.new not in ROLES.values()]
    if not uses:
        return
    words = ", ".join(dict.fromkeys(use.old for use in uses))
    edits = [edit for use in uses for edit in use.edits] if _has_roles(file) else [None]
    is_version_3 = pacemaker.target.since("3.0")
    yield Finding(
        f"deprecated names for promotable clones: {words}",
        uses[0].at,
        tuple(Note(use.at, f"'{use.old}' is now '{use.new}'") for use in uses[1 : SHOWN + 1]),
        why="Pacemaker 3 warns about them" + ("" if is_version_3 else ", and so does 2.1.10"),
        severity=Severity.WARNING if is_version_3 else None,
        fix=fix("use the new names", *edits, applicability=Applicability.SAFE),
    )


def _has_roles(file: PacemakerFile) -> bool:
    """Returns whether the schema of the CIB has the roles Promoted and Unpromoted: 3.7 is the first."""
    schema = None if file.cib is None else file.cib.get("validate-with")
    return schema is None or (schema in NAMES and number(schema) >= (3, 7))


def _legacy(pacemaker: Pacemaker) -> Iterator[Legacy]:
    for resource in pacemaker.resources.values():
        if resource.kind == "master":
            yield _master(resource, pacemaker.notation)
        for nvset in resource.own_meta.sets:
            for pair in nvset.all("nvpair"):
                yield from _meta(resource, pair)
    for element in pacemaker.elements:
        if not element.attributes.keys().isdisjoint(ROLE_NAMES) and (
            element.tag in ("op", "rule", "resource_set") or element.tag.startswith("rsc_")
        ):
            yield from _roles(element)


def _master(resource: Resource, notation: str) -> Legacy:
    element = resource.element
    source, text = element.source, element.source.text
    name = "ms" if text.startswith("ms", element.start) else "master"
    at = Span(source, element.start, element.start + len(name))
    if text.startswith("<", element.start):
        return Legacy(element.span, "<master>", "<clone>", (None,))
    if notation != "crm":
        return Legacy(element.span, "master", "promotable", (None,))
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
    return Legacy(at, name, "clone", edits)


def _meta(resource: Resource, pair: Element) -> Iterator[Legacy]:
    name, value = pair.get("name") or "", pair.get("value") or ""
    if name in COUNTS and resource.kind in ("clone", "master"):
        new = COUNTS[name]
        yield Legacy(pair.place("name"), name, new, (set_value(pair, "name", new),))
    elif name == "target-role" and value.lower() in ROLES:
        new = ROLES[value.lower()]
        yield Legacy(pair.place("value"), value, new, (set_value(pair, "value", new),))


def _roles(element: Element) -> Iterator[Legacy]:
    for attribute in ROLE_NAMES:
        value = element.attributes.get(attribute)
        if value is not None and value.text.lower() in ROLES:
            new = ROLES[value.text.lower()]
            edit = set_value(element, attribute, new)
            yield Legacy(element.place(attribute), value.text, new, (edit,))
