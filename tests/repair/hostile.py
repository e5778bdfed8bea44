"""Plans each kind of procedure again with hostile names, and lets bash read the commands."""

from __future__ import annotations

import re

from hadoctor.command import commands_in
from hadoctor.facts import Facts
from hadoctor.repair.observe.cluster_context import ClusterContext
from hadoctor.repair.plan.node_plan import plan_node
from hadoctor.repair.work.allowlist import violations
from tests.commands.renamed import check_names

_SEEN = set()


def check_plan(made, report, facts, world, targets):
    for procedure in made.procedures:
        assert [why for one in procedure.rollouts for why in violations(one)] == []
        shape = (procedure.title, len(procedure.lines))
        if _is_new(shape) and _is_new(_outline(procedure)):
            codes = {one.code for one in procedure.cures}
            found = tuple(one for one in report.findings if one.code in codes)
            _check(report._replace(findings=found), facts, world, targets)


def _is_new(shape):
    new = shape not in _SEEN
    _SEEN.add(shape)
    return new


def _outline(procedure):
    """Its programs and their options. Many procedures only differ in what they write to a file."""
    commands = "\n".join(command for step in procedure.steps for command in commands_in(step))
    return tuple(re.findall(r"(?m)(?:^|[;&|(] ?)[a-z][\w-]*| --?[a-z][\w-]*", commands))


def _check(report, facts, world, targets):
    # The site is derived from parsed files, which are not renamed.
    given = report.findings, {**facts._known, ClusterContext: facts.get(ClusterContext)}

    def printed(rename):
        findings, known = _deep(given, rename)
        made = plan_node(
            report._replace(findings=findings), Facts(known), world, targets, lambda _: True
        )
        return [line for one in made.procedures for line in one.steps]

    strings = set()
    _deep(given, lambda text: strings.add(text) or text)
    check_names(printed, strings)


def _deep(value, rename):
    """The value with `rename` applied to its strings. Parsed files stay as they are."""
    if type(value) is str:
        return rename(value)
    if type(value) is dict:
        return {_deep(key, rename): _deep(one, rename) for key, one in value.items()}
    if isinstance(value, tuple | frozenset):
        items = [_deep(one, rename) for one in value]
        if all(new is old for new, old in zip(items, value, strict=True)):
            return value
        return getattr(value, "_make", type(value))(items)
    return value
