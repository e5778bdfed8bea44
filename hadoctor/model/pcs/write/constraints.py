"""Writes constraints."""

from __future__ import annotations

from hadoctor.model.pcs.write.rules import expression
from hadoctor.model.pcs.write.step import (
    Call,
    NoCommandError,
    Steps,
    after,
    command,
    only,
    options,
    word,
)
from hadoctor.syntax.element import Element
from hadoctor.target import Target

_KEYWORDS = "with then set setoptions rule add remove delete show config list".split()
_SCORE = r"[+-]?(INFINITY|\d+)"
_ROLE = "Started|Stopped|Promoted|Unpromoted|Master|Slave"
_ACTION = "start|stop|promote|demote"
_SET = ("sequential", "require-all", "action", "role")
_OF_SETS = {
    "rsc_colocation": ("score",),
    "rsc_order": ("kind", "symmetrical"),
    "rsc_ticket": ("ticket", "loss-policy"),
}
"""The options of the constraints that pcs can create with sets."""


class Constraints:
    """pcs judges a constraint by the resources, and by the constraints before it."""

    def __init__(self, configuration: Element, pcs: Target) -> None:
        self.pcs = pcs
        everything = list(configuration.walk())
        self.tags = {one.id for one in everything if one.tag in ("tag", "template")}
        clones = (one for one in everything if one.tag in ("clone", "master", "bundle"))
        self.cloned = {part.id for one in clones for part in one.walk() if part is not one}
        groups = (one for one in everything if one.tag == "group")
        self.groups = {member.id: one.id for one in groups for member in one.all("primitive")}
        self.seen: set[tuple[str | None, ...]] = set()

    def steps(self, one: Element) -> Steps:
        names = [text for name in ("rsc", "with-rsc", "first", "then") if (text := one.get(name))]
        names += [part.id for part in one.walk() if part.tag == "resource_ref"]
        key = (one.tag, one.get("node"), one.get("rsc-pattern"), *names)
        again = key in self.seen
        self.seen.add(key)
        if self.tags.intersection([word(name, _KEYWORDS) for name in names]):
            raise NoCommandError("a constraint on a tag or template")
        groups = [self.groups[name] for name in names if name in self.groups]
        if one.tag == "rsc_order" and len(set(groups)) < len(groups):
            raise NoCommandError("an order within a group")
        if again and one.get("node"):
            raise NoCommandError("a second constraint for the same resource and node")
        for name in ("symmetrical", "sequential", "require-all"):
            for part in one.walk():
                word(part.get(name) or "true", pattern="true|false")
        force = again or not self.cloned.isdisjoint(names)
        if one.first("resource_set") is not None:
            yield self._command(_with_sets(one), force)
        elif one.tag == "rsc_location":
            yield from self._location(one, force)
        elif one.tag in _PLAIN:
            yield self._command(_PLAIN[one.tag](one), force)
        else:
            raise NoCommandError(f"<{one.tag}>")

    def _command(self, words: list[str], force: bool) -> Call:
        negative = [at for at, text in enumerate(words) if text.startswith("-")]
        if negative and self.pcs.since("0.10.8"):
            at = negative[0]
            return command("constraint", *words[:at], *["--force"] * force, "--", *words[at:])
        return command("constraint", *words, force=force)

    def _location(self, one: Element, force: bool) -> Steps:
        pattern = one.get("rsc-pattern")
        resource = f"regexp%{pattern}" if pattern else word(one.get("rsc"))
        if one.children:
            yield from self._rules(one, resource, force)
            return
        only(one, ("rsc", "rsc-pattern", "node", "score", "role", "resource-discovery"))
        node, score = word(one.get("node")), word(one.get("score"), pattern=_SCORE)
        more = options(one, ("resource-discovery", "role"))
        if one.id in ("", f"location-{resource}-{node}-{score}") and not more:
            verb, amount = ("avoids", score[1:]) if score[0] == "-" else ("prefers", score)
            words = [resource, verb, node if amount == "INFINITY" else f"{node}={amount}"]
        else:
            given = f"score={score}" if self.pcs.since("0.12") else score
            words = ["add", word(one.id), resource, node, given, *more]
        yield self._command(["location", *words], force or one.get("role") is not None)

    def _rules(self, one: Element, resource: str, force: bool) -> Steps:
        only(one, ("rsc", "rsc-pattern", "resource-discovery"), ("rule",))
        head = ["location", resource, "rule", f"constraint-id={word(one.id)}"]
        head += options(one, ("resource-discovery",))
        for rule in one.children:
            if rule.get("score-attribute") is None:
                word(rule.get("score"), pattern=_SCORE)
            word(rule.get("role") or "Promoted", ("started", "stopped"), _ROLE)
            given = options(rule, ("role", "score", "score-attribute"))
            words = expression(rule, ("expression", "date_expression"), self.pcs)
            yield self._command([*head, *given, *words], force)
            head = ["rule", "add", one.id]


def _with_role(one: Element, resource: str) -> list[str]:
    role = one.get(f"{resource}-role")
    return [*([word(role, pattern=_ROLE)] if role else []), word(one.get(resource))]


def _colocation(one: Element) -> list[str]:
    more = ("score", "node-attribute", "influence", "id")
    only(one, ("rsc", "rsc-role", "with-rsc", "with-rsc-role", *more))
    word(one.get("score"), pattern=_SCORE)
    pair = [*_with_role(one, "rsc"), "with", *_with_role(one, "with-rsc")]
    return ["colocation", "add", *pair, *options(one, more)]


def _order(one: Element) -> list[str]:
    more = ("kind", "score", "symmetrical", "require-all", "id")
    only(one, ("first", "first-action", "then", "then-action", *more))
    first = word(one.get("first-action") or "start", pattern=_ACTION)
    # Without then-action, Pacemaker takes first-action, but pcs would write start.
    then = word(one.get("then-action") or first, pattern=_ACTION)
    pair = [first, word(one.get("first")), "then", then, word(one.get("then"))]
    return ["order", *pair, *options(one, more)]


def _ticket(one: Element) -> list[str]:
    only(one, ("rsc", "rsc-role", "ticket", "loss-policy"))
    given = options(one, ("loss-policy", "id"))
    return ["ticket", "add", word(one.get("ticket")), *_with_role(one, "rsc"), *given]


def _with_sets(one: Element) -> list[str]:
    if one.tag not in _OF_SETS:
        raise NoCommandError(f"sets in <{one.tag}>")
    only(one, _OF_SETS[one.tag], ("resource_set",))
    if one.tag == "rsc_colocation":
        word(one.get("score"), pattern=_SCORE)
    words = [one.tag.removeprefix("rsc_")]
    for members in one.children:
        only(members, _SET, ("resource_ref",))
        words += ["set", *(member.id for member in members.children), *options(members, _SET)]
    return [*words, *after("setoptions", options(one, (*_OF_SETS[one.tag], "id")))]


_PLAIN = {"rsc_colocation": _colocation, "rsc_order": _order, "rsc_ticket": _ticket}
