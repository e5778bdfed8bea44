"""Constraints with sets of resources."""

from __future__ import annotations

from hadoctor.model.pcs.arguments import NotUnderstoodError, pairs, sections, spanning
from hadoctor.model.pcs.cib import Cib
from hadoctor.model.pcs.commands import command
from hadoctor.model.pcs.names import constrained
from hadoctor.model.pcs.roles import stored_role
from hadoctor.syntax.pcs import Invocation, Word

_SPELLINGS = {"kind": str.capitalize, "symmetrical": str.lower, "loss-policy": str.lower}


@command("constraint order set")
def order_set(cib: Cib, given: Invocation) -> None:
    _add(cib, given, "order")


@command("constraint colocation set")
def colocation_set(cib: Cib, given: Invocation) -> None:
    _add(cib, given, "colocation")


@command("constraint ticket set")
def ticket_set(cib: Cib, given: Invocation) -> None:
    _add(cib, given, "ticket")


def _add(cib: Cib, given: Invocation, kind: str) -> None:
    (_, words), *rest = sections(given.words, "setoptions")
    sets = [one for _, one in sections(words, "set")]
    names = [[word for word in one if "=" not in word.text] for one in sets]
    if not all(names):
        raise NotUnderstoodError("a set has no resources", given.at)
    own = [pairs(word for word in one if "=" in word.text) for one in sets]
    made: dict[str, Word | str] = {"id": cib.new_id(_id(cib, kind, names))}
    if kind == "colocation":
        made["score"] = "INFINITY"
    for name, value, _at in pairs(word for _, one in rest for word in one):
        made[name.text] = value.with_text(_SPELLINGS.get(name.text, str)(value.text))
    constraint = cib.add(cib.section("constraints"), f"rsc_{kind}", given.at, made)
    for written, members, options in zip(sets, names, own, strict=True):
        made = {one.name.text: one.value for one in options}
        if isinstance(role := made.get("role"), Word):
            made["role"] = stored_role(cib, role)
        old = "_".join(("pcs_rsc_set", *(one.text for one in members)))
        made["id"] = cib.new_id(old if cib.targets.pcs.before("0.10") else f"{constraint.id}_set")
        element = cib.add(constraint, "resource_set", spanning(written[0], written), made)
        for member in members:
            cib.add(element, "resource_ref", member.at, {"id": constrained(cib, member)})


def _id(cib: Cib, kind: str, names: list[list[Word]]) -> str:
    texts = [[word.text for word in one] for one in names]
    if cib.targets.pcs.before("0.10"):
        return f"pcs_rsc_{kind}" + "".join("_".join(("_set", *one)) for one in texts)
    ends = [text[:1] + text[-1:] for one in texts for text in one]
    return f"{kind}_set_{''.join(ends[:3])}"
