"""Reads the statements of a rule in nft's JSON: its conditions and actions."""

from __future__ import annotations

from typing import Any, NamedTuple

from hadoctor.model.firewall.nft_match import (
    NamedSets,
    family_of,
    parse_element,
    parse_left_side,
    parse_match,
)
from hadoctor.model.firewall.ruleset import (
    Action,
    RuleCondition,
    UncertainCondition,
    Verb,
    VerdictMap,
)

NEXT = Action(Verb.NEXT)
_VERBS = {
    "accept": Verb.ACCEPT,
    "drop": Verb.DROP,
    "reject": Verb.DROP,
    "return": Verb.RETURN,
    "continue": Verb.NEXT,
}
_IGNORED_STATEMENTS = frozenset(
    (
        "counter",
        "log",
        "last",
        "comment",
        "ct helper",
        "ct timeout",
        "ct expectation",
        "secmark",
        "flow",
        "dup",
        "reset",
    )
)
"""Statements that neither decide about the packet nor affect later conditions."""
_UNCERTAIN_ACTIONS = {
    "queue": "it leaves the decision to a program",
    "tproxy": "it is redirected to a local port",
    "redirect": "its destination is rewritten",
    "dnat": "its destination is rewritten",
    "snat": "its source is rewritten",
    "masquerade": "its source is rewritten",
    "fwd": "it is sent out through another interface",
    "synproxy": "a proxy answers it",
}
_UNCERTAIN_STATEMENTS = {
    "limit": "it limits the packet rate",
    "quota": "it has a quota",
    "ct count": "it limits the number of connections",
    "meter": "it has a limit per address",
}
# Writing to these fields does not affect the conditions that hadoctor evaluates: marks are always unknown.
_HARMLESS_FIELDS = {
    ("meta", "mark"),
    ("meta", "priority"),
    ("meta", "nftrace"),
    ("meta", "secmark"),
    ("ct", "mark"),
    ("ct", "secmark"),
    ("ct", "label"),
    ("ct", "event"),
    ("ip", "dscp"),
    ("ip", "ecn"),
    ("ip", "ttl"),
    ("ip6", "dscp"),
    ("ip6", "ecn"),
    ("ip6", "hoplimit"),
    ("ip6", "flowlabel"),
}
NON_TERMINATING_TARGETS = frozenset(
    "AUDIT CHECKSUM CLASSIFY CONNMARK CONNSECMARK DSCP HL HMARK IDLETIMER LED LOG MARK NFLOG RATEEST"
    " SECMARK SET TCPMSS TCPOPTSTRIP TEE TOS TRACE TTL ULOG".split()
)
"""Targets of iptables after which evaluation continues with the next rule."""


class ParsedStatements(NamedTuple):
    """The conditions and the action of a rule, and whether it disables connection tracking."""

    conditions: tuple[RuleCondition, ...]
    action: Action | VerdictMap
    untrack: bool


def parse_statements(expressions: Any, sets: NamedSets) -> ParsedStatements:
    """Parses the statements of a rule, up to the first one that gives a verdict."""
    conditions: list[RuleCondition] = []
    untrack = False
    # Anything but a list is replaced by one invalid statement, which gives the rule an unknown action.
    for statement in expressions if isinstance(expressions, list) else ["not a list"]:
        if not isinstance(statement, dict) or len(statement) != 1:
            # For example a jump to a chain without a name, for which nft has no JSON and prints text.
            return ParsedStatements(
                tuple(conditions),
                _unknown_action("hadoctor cannot evaluate a statement in it"),
                untrack,
            )
        ((kind, body),) = statement.items()
        if kind == "match":
            conditions += parse_match(body, sets)
        elif kind in _UNCERTAIN_STATEMENTS:
            conditions.append(UncertainCondition(_UNCERTAIN_STATEMENTS[kind]))
        elif kind == "notrack":
            untrack = True
        elif kind in ("set", "map"):
            conditions += _set_update_conditions(body)
        elif kind == "vmap":
            preconditions, verdict_map = _parse_verdict_map(body, sets)
            return ParsedStatements((*conditions, *preconditions), verdict_map, untrack)
        elif kind == "xt" and not _is_target(body):
            conditions.append(UncertainCondition("it has an iptables match that nft does not show"))
        elif kind not in _IGNORED_STATEMENTS:
            action = _parse_action(kind, body)
            if action.verb is not Verb.NEXT:
                return ParsedStatements(tuple(conditions), action, untrack)
    return ParsedStatements(tuple(conditions), NEXT, untrack)


def _unknown_action(why: str) -> Action:
    return Action(Verb.UNKNOWN, why)


def _parse_action(kind: str, body: Any) -> Action:
    if kind in _VERBS:
        return Action(_VERBS[kind])
    if kind in ("jump", "goto"):
        target = body.get("target") if isinstance(body, dict) else None
        verb = Verb.JUMP if kind == "jump" else Verb.GOTO
        return (
            Action(verb, target)
            if isinstance(target, str)
            else _unknown_action(f"it has a {kind} without a target")
        )
    if kind == "mangle":
        return NEXT if _is_harmless_mangle(body) else _unknown_action("the packet is changed")
    if kind == "xt":
        known = isinstance(body, dict) and body.get("name") in NON_TERMINATING_TARGETS
        return (
            NEXT if known else _unknown_action("it has an iptables target that nft does not show")
        )
    return _unknown_action(_UNCERTAIN_ACTIONS.get(kind, f"hadoctor cannot evaluate '{kind}'"))


def _is_target(body: Any) -> bool:
    """Returns whether an `xt` statement, which stands for an iptables extension, is a target rather than a
    match."""
    return not (isinstance(body, dict) and body.get("type") == "match")


def _is_harmless_mangle(body: Any) -> bool:
    """Returns whether a `mangle` statement only writes to a field that does not affect the evaluation."""
    key = body.get("key") if isinstance(body, dict) else None
    if not isinstance(key, dict) or len(key) != 1:
        return False
    ((kind, inner),) = key.items()
    if not isinstance(inner, dict):
        return False
    if kind == "payload":
        return (inner.get("protocol"), inner.get("field")) in _HARMLESS_FIELDS
    return kind in ("tcp option",) or (kind, inner.get("key")) in _HARMLESS_FIELDS


def _set_update_conditions(body: Any) -> list[RuleCondition]:
    """Returns the conditions of a statement that adds an element to a set. If the element has a limit, the
    rest of the rule depends on that limit."""
    inner = body.get("stmt") if isinstance(body, dict) else None
    only_counters = isinstance(inner, list) and all(
        isinstance(statement, dict) and "counter" in statement for statement in inner
    )
    return (
        []
        if inner is None or only_counters
        else [UncertainCondition(_UNCERTAIN_STATEMENTS["meter"])]
    )


def _parse_verdict_map(
    body: Any, sets: NamedSets
) -> tuple[tuple[RuleCondition, ...], Action | VerdictMap]:
    """Parses a `vmap` statement. Returns its preconditions and the verdict map, or an unknown action if the
    map cannot be evaluated."""
    if not isinstance(body, dict):
        return (), _unknown_action("hadoctor cannot evaluate its verdict map")
    left_side = parse_left_side(body.get("key"))
    data = body.get("data")
    items: Any = data.get("set") if isinstance(data, dict) else None
    uncertainty = ""
    if isinstance(data, str):
        # The map is given by name, as `@name`.
        named = sets.get(data[1:])
        items, uncertainty = (named.elements, named.why_uncertain) if named else (None, "")
    if items is None or not isinstance(items, list | tuple):
        return left_side.preconditions, _unknown_action("hadoctor cannot evaluate its verdict map")
    if left_side.why_unevaluable:
        return left_side.preconditions, _unknown_action(left_side.why_unevaluable)
    family = family_of(left_side)
    entries = []
    otherwise = None
    for item in items:
        entry = _parse_map_entry(item)
        if entry is None:
            return left_side.preconditions, _unknown_action(
                "hadoctor cannot evaluate its verdict map"
            )
        value, action = entry
        # The key `*` is the catch-all entry of the map.
        if value == "*":
            otherwise = action
            continue
        key = parse_element(value, left_side.fields, family)
        if key is None:
            return left_side.preconditions, _unknown_action(
                "hadoctor cannot evaluate its verdict map"
            )
        entries.append((key, action))
    return left_side.preconditions, VerdictMap(
        left_side.fields, tuple(entries), otherwise, uncertainty
    )


def _parse_map_entry(item: Any) -> tuple[Any, Action] | None:
    if not (isinstance(item, list | tuple) and len(item) == 2):
        return None
    value, verdict = item
    if not isinstance(verdict, dict) or len(verdict) != 1:
        return None
    ((kind, body),) = verdict.items()
    return value, _parse_action(kind, body)
