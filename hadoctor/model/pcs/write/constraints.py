"""Writes constraints as pcs commands.

For an element that pcs cannot express, these functions raise NoCommandError. The caller then writes
the element as XML."""

from __future__ import annotations

from hadoctor.model.pcs.write.rules import rule_arguments
from hadoctor.model.pcs.write.step import (
    NoCommandError,
    PcsCall,
    Steps,
    allow_only,
    format_options,
    pcs_call,
    require_word,
    with_keyword,
)
from hadoctor.syntax.element import Element
from hadoctor.target import Target

_CONSTRAINT_KEYWORDS = "with then set setoptions rule add remove delete show config list".split()
_SCORE = r"[+-]?(INFINITY|\d+)"
_ROLE = "Started|Stopped|Promoted|Unpromoted|Master|Slave"
_ACTION = "start|stop|promote|demote"
_SET_OPTIONS = ("sequential", "require-all", "action", "role")
_SET_CONSTRAINT_OPTIONS = {
    "rsc_colocation": ("score",),
    "rsc_order": ("kind", "symmetrical"),
    "rsc_ticket": ("ticket", "loss-policy"),
}
"""The options of the constraints that pcs can create with sets."""


class ConstraintWriter:
    """Writes constraints. Whether pcs accepts a constraint depends on the resources and on the earlier
    constraints, so this class tracks both."""

    def __init__(self, configuration: Element, pcs: Target) -> None:
        self.pcs = pcs
        elements = list(configuration.walk())
        self.tags = {element.id for element in elements if element.tag in ("tag", "template")}
        """The ids of the tags and templates."""
        clones = (element for element in elements if element.tag in ("clone", "master", "bundle"))
        self.cloned = {part.id for clone in clones for part in clone.walk() if part is not clone}
        """The ids of everything inside a clone or bundle. pcs needs --force for a constraint on those."""
        groups = (element for element in elements if element.tag == "group")
        self.groups = {member.id: group.id for group in groups for member in group.all("primitive")}
        """The id of the group of each grouped primitive."""
        self.seen: set[tuple[str | None, ...]] = set()
        """The kind, node and resources of each earlier constraint. pcs needs --force for a duplicate."""

    def steps(self, constraint: Element) -> Steps:
        names = [
            text for name in ("rsc", "with-rsc", "first", "then") if (text := constraint.get(name))
        ]
        names += [part.id for part in constraint.walk() if part.tag == "resource_ref"]
        key = (constraint.tag, constraint.get("node"), constraint.get("rsc-pattern"), *names)
        is_duplicate = key in self.seen
        self.seen.add(key)
        if self.tags.intersection([require_word(name, _CONSTRAINT_KEYWORDS) for name in names]):
            raise NoCommandError("a constraint on a tag or template")
        groups = [self.groups[name] for name in names if name in self.groups]
        if constraint.tag == "rsc_order" and len(set(groups)) < len(groups):
            raise NoCommandError("an order within a group")
        if is_duplicate and constraint.get("node"):
            raise NoCommandError("a second constraint for the same resource and node")
        for name in ("symmetrical", "sequential", "require-all"):
            for part in constraint.walk():
                require_word(part.get(name) or "true", pattern="true|false")
        force = is_duplicate or not self.cloned.isdisjoint(names)
        if constraint.first("resource_set") is not None:
            yield self._command(_set_constraint_words(constraint), force)
        elif constraint.tag == "rsc_location":
            yield from self._location_steps(constraint, force)
        elif constraint.tag in _WORDS_WITHOUT_SETS:
            yield self._command(_WORDS_WITHOUT_SETS[constraint.tag](constraint), force)
        else:
            raise NoCommandError(f"<{constraint.tag}>")

    def _command(self, words: list[str], force: bool) -> PcsCall:
        """Returns a `pcs constraint` command. Since 0.10.8, `--` must come before a negative score."""
        negative = [index for index, text in enumerate(words) if text.startswith("-")]
        if negative and self.pcs.since("0.10.8"):
            first = negative[0]
            options = ["--force"] if force else []
            return pcs_call("constraint", *words[:first], *options, "--", *words[first:])
        return pcs_call("constraint", *words, force=force)

    def _location_steps(self, constraint: Element, force: bool) -> Steps:
        pattern = constraint.get("rsc-pattern")
        resource = f"regexp%{pattern}" if pattern else require_word(constraint.get("rsc"))
        if constraint.children:
            yield from self._rules(constraint, resource, force)
            return
        allow_only(
            constraint, ("rsc", "rsc-pattern", "node", "score", "role", "resource-discovery")
        )
        node, score = (
            require_word(constraint.get("node")),
            require_word(constraint.get("score"), pattern=_SCORE),
        )
        extra = format_options(constraint, ("resource-discovery", "role"))
        # `prefers` and `avoids` take no id or options, so they only fit if pcs would generate the same id.
        if constraint.id in ("", f"location-{resource}-{node}-{score}") and not extra:
            verb, amount = ("avoids", score[1:]) if score[0] == "-" else ("prefers", score)
            words = [resource, verb, node if amount == "INFINITY" else f"{node}={amount}"]
        else:
            score_word = f"score={score}" if self.pcs.since("0.12") else score
            words = ["add", require_word(constraint.id), resource, node, score_word, *extra]
        yield self._command(["location", *words], force or constraint.get("role") is not None)

    def _rules(self, constraint: Element, resource: str, force: bool) -> Steps:
        allow_only(constraint, ("rsc", "rsc-pattern", "resource-discovery"), ("rule",))
        head = ["location", resource, "rule", f"constraint-id={require_word(constraint.id)}"]
        head += format_options(constraint, ("resource-discovery",))
        for rule in constraint.children:
            if rule.get("score-attribute") is None:
                require_word(rule.get("score"), pattern=_SCORE)
            # This only checks the role: an unset one passes as "Promoted", and Started and Stopped are
            # refused.
            require_word(rule.get("role") or "Promoted", ("started", "stopped"), _ROLE)
            settings = format_options(rule, ("role", "score", "score-attribute"))
            words = rule_arguments(rule, ("expression", "date_expression"), self.pcs)
            yield self._command([*head, *settings, *words], force)
            # Further rules are added to the constraint that the first command has created.
            head = ["rule", "add", constraint.id]


def _role_and_resource(constraint: Element, attribute: str) -> list[str]:
    """Returns `[ROLE] RESOURCE` for the resource that a constraint names in this attribute."""
    role = constraint.get(f"{attribute}-role")
    return [
        *([require_word(role, pattern=_ROLE)] if role else []),
        require_word(constraint.get(attribute)),
    ]


def _colocation_words(constraint: Element) -> list[str]:
    option_names = ("score", "node-attribute", "influence", "id")
    allow_only(constraint, ("rsc", "rsc-role", "with-rsc", "with-rsc-role", *option_names))
    require_word(constraint.get("score"), pattern=_SCORE)
    pair = [
        *_role_and_resource(constraint, "rsc"),
        "with",
        *_role_and_resource(constraint, "with-rsc"),
    ]
    return ["colocation", "add", *pair, *format_options(constraint, option_names)]


def _order_words(constraint: Element) -> list[str]:
    option_names = ("kind", "score", "symmetrical", "require-all", "id")
    allow_only(constraint, ("first", "first-action", "then", "then-action", *option_names))
    first_action = require_word(constraint.get("first-action") or "start", pattern=_ACTION)
    # Without then-action, Pacemaker uses first-action, but pcs would write start.
    then_action = require_word(constraint.get("then-action") or first_action, pattern=_ACTION)
    pair = [
        first_action,
        require_word(constraint.get("first")),
        "then",
        then_action,
        require_word(constraint.get("then")),
    ]
    return ["order", *pair, *format_options(constraint, option_names)]


def _ticket_words(constraint: Element) -> list[str]:
    allow_only(constraint, ("rsc", "rsc-role", "ticket", "loss-policy"))
    settings = format_options(constraint, ("loss-policy", "id"))
    return [
        "ticket",
        "add",
        require_word(constraint.get("ticket")),
        *_role_and_resource(constraint, "rsc"),
        *settings,
    ]


def _set_constraint_words(constraint: Element) -> list[str]:
    if constraint.tag not in _SET_CONSTRAINT_OPTIONS:
        raise NoCommandError(f"sets in <{constraint.tag}>")
    allow_only(constraint, _SET_CONSTRAINT_OPTIONS[constraint.tag], ("resource_set",))
    if constraint.tag == "rsc_colocation":
        require_word(constraint.get("score"), pattern=_SCORE)
    words = [constraint.tag.removeprefix("rsc_")]
    for members in constraint.children:
        allow_only(members, _SET_OPTIONS, ("resource_ref",))
        words += [
            "set",
            *(member.id for member in members.children),
            *format_options(members, _SET_OPTIONS),
        ]
    return [
        *words,
        *with_keyword(
            "setoptions",
            format_options(constraint, (*_SET_CONSTRAINT_OPTIONS[constraint.tag], "id")),
        ),
    ]


_WORDS_WITHOUT_SETS = {
    "rsc_colocation": _colocation_words,
    "rsc_order": _order_words,
    "rsc_ticket": _ticket_words,
}
