"""Reads the output of `nft -j list ruleset` (libnftables-json(5))."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from hadoctor.model.firewall.nft_match import (
    NamedSet,
    NamedSets,
    family_of,
    parse_element,
    parse_left_side,
    parse_match,
)
from hadoctor.model.firewall.ruleset import (
    Action,
    Chain,
    FirewallRule,
    RuleCondition,
    RuleSet,
    Table,
    UncertainCondition,
    Verb,
    VerdictMap,
)

_UNREADABLE = "the output of nft cannot be read"
PRIORITIES = {
    "raw": -300,
    "mangle": -150,
    "dstnat": -100,
    "filter": 0,
    "security": 50,
    "srcnat": 100,
}
"""The numbers behind nft's names for chain priorities."""


def read(text: str) -> RuleSet:
    """Parses the output of nft. If the text cannot be read, returns an empty rule set with the reason."""
    import json

    try:
        content = json.loads(text) if text.strip() else {"nftables": []}
    except (ValueError, RecursionError) as error:
        # This also happens without damage to the text: nft 1.0.6 stops its output halfway if a table is
        # dormant.
        return RuleSet(why_unreadable=(f"{_UNREADABLE}: {error}",))
    objects = content.get("nftables") if isinstance(content, dict) else None
    if not isinstance(objects, list):
        return RuleSet(why_unreadable=(f"{_UNREADABLE}: there is no list 'nftables' in it",))
    return _RuleSetBuilder(objects).ruleset()


class _RuleSetBuilder:
    """Groups nft's flat list of JSON objects by table and chain, and builds the rule set from them."""

    def __init__(self, objects: list[Any]) -> None:
        # Tables are keyed by (family, table); a chain or set by (family, table, its name).
        self._tables: dict[tuple[str, str], dict[str, Any]] = {}
        self._chains: dict[tuple[str, str], dict[str, dict[str, Any]]] = {}
        self._rules: dict[tuple[str, str, str], list[dict[str, Any]]] = {}
        self._sets: dict[tuple[str, str], dict[str, dict[str, Any]]] = {}
        self._sets_updated_by_rules: set[tuple[str, str, str]] = set()
        for item in objects:
            if isinstance(item, dict) and len(item) == 1:
                ((kind, body),) = item.items()
                if isinstance(body, dict):
                    self._add(kind, body)

    def _add(self, kind: str, body: dict[str, Any]) -> None:
        family, name = str(body.get("family")), str(body.get("name"))
        if kind == "table":
            self._tables[family, name] = body
            return
        if kind not in ("chain", "rule", "set", "map"):
            return
        table = family, str(body.get("table"))
        self._tables.setdefault(table, {})
        if kind == "chain":
            self._chains.setdefault(table, {})[name] = body
        elif kind == "rule":
            self._rules.setdefault((*table, str(body.get("chain"))), []).append(body)
            self._sets_updated_by_rules.update(
                (*table, name) for name in _updated_sets(body.get("expr"))
            )
        elif kind in ("set", "map"):
            self._sets.setdefault(table, {})[name] = body

    def ruleset(self) -> RuleSet:
        return RuleSet(tuple(self._table(key, body) for key, body in self._tables.items()))

    def _table(self, key: tuple[str, str], table_body: dict[str, Any]) -> Table:
        family, name = key
        named_sets = {
            set_name: NamedSet(_elements(body), self._set_uncertainty((*key, set_name), body))
            for set_name, body in self._sets.get(key, {}).items()
        }
        sets = NamedSets(named_sets)
        chains = {
            chain: self._chain((*key, chain), body, sets)
            for chain, body in self._chains.get(key, {}).items()
        }
        return Table(family, name, chains, dormant="dormant" in _strings(table_body.get("flags")))

    def _set_uncertainty(self, key: tuple[str, str, str], body: dict[str, Any]) -> str:
        """Returns why the set may have other elements than those listed, or an empty string. `key` is the
        family, table and name of the set."""
        if key in self._sets_updated_by_rules:
            return f"rules add elements to the set '{key[2]}'"
        if "timeout" in body or {"timeout", "dynamic"} & set(_strings(body.get("flags"))):
            return f"the elements of the set '{key[2]}' change"
        return ""

    def _chain(self, key: tuple[str, str, str], body: dict[str, Any], sets: NamedSets) -> Chain:
        """Builds a chain; one without a hook is only jumped to. `key` is the family, table and name of the
        chain."""
        rules = tuple(_parse_rule(key, rule_body, sets) for rule_body in self._rules.get(key, ()))
        hook, priority = body.get("hook"), body.get("prio")
        if not isinstance(hook, str):
            return Chain(key[2], rules)
        if isinstance(priority, str):
            priority = PRIORITIES.get(priority, 0)
        policy = Verb.DROP if body.get("policy") == "drop" else Verb.ACCEPT
        priority_number = priority if isinstance(priority, int) else 0
        devices = tuple(_strings(body.get("dev")))
        return Chain(key[2], rules, hook, priority_number, policy, str(body.get("type")), devices)


def _parse_rule(key: tuple[str, str, str], body: dict[str, Any], sets: NamedSets) -> FirewallRule:
    family, table, chain = key
    expressions = body.get("expr")
    parsed = parse_statements(expressions, sets)
    handle, comment = body.get("handle"), body.get("comment")
    return FirewallRule(
        rule_text(expressions, comment),
        parsed.conditions,
        parsed.action,
        f"{family} {table}",
        chain,
        handle if isinstance(handle, int) else 0,
        comment if isinstance(comment, str) else "",
        parsed.untrack,
    )


def _elements(body: dict[str, Any]) -> tuple[Any, ...]:
    elements = body.get("elem")
    return tuple(elements) if isinstance(elements, list) else ()


def _strings(value: Any) -> list[str]:
    """Returns the strings in a JSON value that is either a list or a single item."""
    items = value if isinstance(value, list) else [value]
    return [word for word in items if isinstance(word, str)]


def _updated_sets(expressions: Any) -> Iterator[str]:
    """Yields the names of the sets to which a rule's statements add elements."""
    if not isinstance(expressions, list):
        return
    for statement in expressions:
        for kind in ("set", "map"):
            inner = statement.get(kind) if isinstance(statement, dict) else None
            name = inner.get(kind, inner.get("set")) if isinstance(inner, dict) else None
            if isinstance(name, str):
                yield name.removeprefix("@")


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


_MAX_NESTING = 12
_MAX_SHOWN_ELEMENTS = 8
"""How many elements of a set are shown; some sets contain the addresses of whole countries."""


def rule_text(expressions: Any, comment: object = None) -> str:
    parts = (
        [_format_statement(expression) for expression in expressions]
        if isinstance(expressions, list)
        else []
    )
    if isinstance(comment, str):
        parts.append(f'comment "{comment}"')
    return " ".join(part for part in parts if part)


def _format_statement(statement: Any) -> str:
    if not isinstance(statement, dict) or len(statement) != 1:
        return " ".join(str(statement).split())[:200]
    ((kind, body),) = statement.items()
    if kind == "match" and isinstance(body, dict):
        return _format_match(body)
    if kind == "vmap" and isinstance(body, dict):
        key, data = body.get("key"), body.get("data")
        return (
            f"{_format_value(key)} vmap"
            f" {_format_value(_quote_names(data) if _is_interface(key) else data)}"
        )
    if kind == "counter":
        return "counter"
    if kind == "reject" and isinstance(body, dict):
        how = f"{body.get('type')} {body.get('expr', '')}".rstrip()
        # nft prints only `reject` for the default kind of rejection.
        is_default = "type" not in body or how == "icmpx port-unreachable"
        return "reject" if is_default else f"reject with {how}"
    if kind == "log" and isinstance(body, dict):
        return f'log prefix "{body["prefix"]}"' if "prefix" in body else "log"
    if kind == "limit" and isinstance(body, dict):
        over = "over " if body.get("inv") else ""
        return f"limit rate {over}{body.get('rate')}/{body.get('per', 'second')}"
    if kind == "ct count" and isinstance(body, dict):
        return f"ct count {'over ' if body.get('inv') else ''}{body.get('val')}"
    if kind == "mangle" and isinstance(body, dict):
        return f"{_format_value(body.get('key'))} set {_format_value(body.get('value'))}"
    if kind in ("jump", "goto") and isinstance(body, dict):
        return f"{kind} {body.get('target')}"
    if kind in ("set", "map") and isinstance(body, dict):
        return f"{body.get('op')} {body.get('set')} {{ {_format_value(body.get('elem'))} }}"
    if kind == "xt" and isinstance(body, dict):
        return f"xt {body.get('type')} {body.get('name')}"
    return f"{kind} {_format_value(body)}" if body is not None else kind


def _format_match(body: dict[str, Any]) -> str:
    op = body.get("op")
    sign = "" if op in ("==", "in", None) else f"{op} "
    left = body.get("left")
    right = _quote_names(body.get("right")) if _is_interface(left) else body.get("right")
    masked = isinstance(left, dict) and "&" in left
    # nft omits `==`, except after a bit mask.
    sign = "== " if masked and not sign else sign
    if isinstance(right, list):
        return f"{_format_value(left)} {sign}{','.join(_format_value(item) for item in right)}"
    if isinstance(right, bool) and isinstance(left, dict) and ("fib" in left or "rt" in left):
        return f"{_format_value(left)} {sign}{'exists' if right else 'missing'}"
    return f"{_format_value(left)} {sign}{_format_value(right)}"


def _is_interface(left: Any) -> bool:
    """Returns whether the left side of a match is an interface, whose names nft quotes."""
    meta = left.get("meta") if isinstance(left, dict) else None
    return isinstance(meta, dict) and str(meta.get("key")) in ("iif", "iifname", "oif", "oifname")


def _quote_names(right: Any) -> Any:
    """Returns the right side of a match with its interface names in quotes. Names of sets (`@name`) and the
    catch-all `*` stay as they are; in a map, only the keys are quoted."""
    if isinstance(right, str):
        return right if right.startswith("@") or right == "*" else f'"{right}"'
    items = right.get("set") if isinstance(right, dict) else None
    if not isinstance(items, list):
        return right
    return {
        "set": [
            [_quote_names(item[0]), *item[1:]] if _is_pair(item) else _quote_names(item)
            for item in items
        ]
    }


def _is_pair(item: Any) -> bool:
    return isinstance(item, list) and len(item) == 2


def _format_value(value: Any, depth: int = 0) -> str:
    if depth > _MAX_NESTING:
        return "…"
    if isinstance(value, list):
        return _format_elements(value, depth)
    if not isinstance(value, dict) or not value:
        return "" if value is None or value == {} else str(value)
    kind, body = next(iter(value.items()))
    if isinstance(body, dict):
        return _format_object(kind, body, depth)
    if kind == "set" and isinstance(body, list):
        return f"{{ {_format_elements(body, depth)} }}"
    if kind == "concat" and isinstance(body, list):
        return " . ".join(_format_value(part, depth + 1) for part in body)
    if kind == "range" and isinstance(body, list):
        return "-".join(_format_value(part, depth + 1) for part in body)
    if kind in ("&", "|", "^") and isinstance(body, list):
        return f" {kind} ".join(_format_value(part, depth + 1) for part in body)
    if kind in ("jump", "goto"):
        return f"{kind} {body}"
    return kind if body is None else f"{kind} {_format_value(body, depth + 1)}"


def _format_object(kind: str, body: dict[str, Any], depth: int) -> str:
    if kind == "meta":
        key = str(body.get("key"))
        # nft prints these keys (iifname, skuid …) without the word `meta`.
        is_unqualified = key.startswith(("iif", "oif", "sk"))
        return key if is_unqualified else f"meta {key}"
    if kind == "payload":
        return (
            f"{body.get('protocol', '@' + str(body.get('base')))} {body.get('field', '')}".strip()
        )
    if kind == "ct":
        # Gives e.g. `ct state` or `ct original saddr`.
        return "ct " + " ".join(str(body[key]) for key in ("dir", "key") if key in body)
    if kind == "fib":
        flags = body.get("flags")
        names = flags if isinstance(flags, list) else [flags]
        return f"fib {' . '.join(map(str, names))} {body.get('result')}"
    if kind == "prefix":
        return f"{_format_value(body.get('addr'), depth + 1)}/{body.get('len')}"
    if kind == "elem":
        return _format_value(body.get("val"), depth + 1)
    if kind in ("jump", "goto"):
        return f"{kind} {body.get('target')}"
    inner = " ".join(f"{key} {_format_value(value, depth + 1)}" for key, value in body.items())
    return f"{kind} {inner}"


def _format_elements(items: list[Any], depth: int) -> str:
    shown = [_format_element(item, depth) for item in items[:_MAX_SHOWN_ELEMENTS]]
    return ", ".join([*shown, "…"] if len(items) > _MAX_SHOWN_ELEMENTS else shown)


def _format_element(item: Any, depth: int) -> str:
    """Formats an element of a set, or a `key : value` pair of a map."""
    if isinstance(item, list) and len(item) == 2 and isinstance(item[1], dict):
        return f"{_format_value(item[0], depth + 1)} : {_format_value(item[1], depth + 1)}"
    return _format_value(item, depth + 1)
