"""Reads the output of `nft -j list ruleset` (libnftables-json(5))."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from hadoctor.model.firewall.nft_match import NamedSet, Sets, asked, element, family_of, match
from hadoctor.model.firewall.ruleset import (
    Action,
    Chain,
    Choice,
    Doubt,
    Rule,
    RuleSet,
    Table,
    Test,
    Verb,
)

_NOT_READ = "the output of nft cannot be read"
PRIORITIES = {
    "raw": -300,
    "mangle": -150,
    "dstnat": -100,
    "filter": 0,
    "security": 50,
    "srcnat": 100,
}


def read(text: str) -> RuleSet:
    """The rule set; if the text cannot be read, one that says so."""
    import json

    try:
        content = json.loads(text) if text.strip() else {"nftables": []}
    except (ValueError, RecursionError) as error:
        # nft 1.0.6 stops halfway if a table is dormant.
        return RuleSet(blind=(f"{_NOT_READ}: {error}",))
    objects = content.get("nftables") if isinstance(content, dict) else None
    if not isinstance(objects, list):
        return RuleSet(blind=(f"{_NOT_READ}: there is no list 'nftables' in it",))
    return _Reader(objects).ruleset()


class _Reader:
    def __init__(self, objects: list[Any]) -> None:
        self._tables: dict[tuple[str, str], dict[str, Any]] = {}
        self._chains: dict[tuple[str, str], dict[str, dict[str, Any]]] = {}
        self._rules: dict[tuple[str, str, str], list[dict[str, Any]]] = {}
        self._sets: dict[tuple[str, str], dict[str, dict[str, Any]]] = {}
        self._written: set[tuple[str, str, str]] = set()
        for one in objects:
            if isinstance(one, dict) and len(one) == 1:
                ((kind, what),) = one.items()
                if isinstance(what, dict):
                    self._add(kind, what)

    def _add(self, kind: str, what: dict[str, Any]) -> None:
        family, name = str(what.get("family")), str(what.get("name"))
        if kind == "table":
            self._tables[family, name] = what
            return
        if kind not in ("chain", "rule", "set", "map"):
            return
        table = family, str(what.get("table"))
        self._tables.setdefault(table, {})
        if kind == "chain":
            self._chains.setdefault(table, {})[name] = what
        elif kind == "rule":
            self._rules.setdefault((*table, str(what.get("chain"))), []).append(what)
            self._written.update((*table, name) for name in _written(what.get("expr")))
        elif kind in ("set", "map"):
            self._sets.setdefault(table, {})[name] = what

    def ruleset(self) -> RuleSet:
        return RuleSet(tuple(self._table(key, what) for key, what in self._tables.items()))

    def _table(self, key: tuple[str, str], what: dict[str, Any]) -> Table:
        family, name = key
        found = {
            one: NamedSet(_elements(body), self._doubt((*key, one), body))
            for one, body in self._sets.get(key, {}).items()
        }
        sets = Sets(found)
        chains = {
            chain: self._chain((*key, chain), body, sets)
            for chain, body in self._chains.get(key, {}).items()
        }
        return Table(family, name, chains, dormant="dormant" in _words(what.get("flags")))

    def _doubt(self, key: tuple[str, str, str], body: dict[str, Any]) -> str:
        if key in self._written:
            return f"rules add elements to the set '{key[2]}'"
        if "timeout" in body or {"timeout", "dynamic"} & set(_words(body.get("flags"))):
            return f"the elements of the set '{key[2]}' change"
        return ""

    def _chain(self, key: tuple[str, str, str], body: dict[str, Any], sets: Sets) -> Chain:
        rules = tuple(_rule(key, one, sets) for one in self._rules.get(key, ()))
        hook, priority = body.get("hook"), body.get("prio")
        if not isinstance(hook, str):
            return Chain(key[2], rules)
        if isinstance(priority, str):
            priority = PRIORITIES.get(priority, 0)
        policy = Verb.DROP if body.get("policy") == "drop" else Verb.ACCEPT
        number = priority if isinstance(priority, int) else 0
        devices = tuple(_words(body.get("dev")))
        return Chain(key[2], rules, hook, number, policy, str(body.get("type")), devices)


def _rule(key: tuple[str, str, str], body: dict[str, Any], sets: Sets) -> Rule:
    family, table, chain = key
    expressions = body.get("expr")
    done = statements(expressions, sets)
    handle, comment = body.get("handle"), body.get("comment")
    return Rule(
        rule_text(expressions, comment),
        done.tests,
        done.action,
        f"{family} {table}",
        chain,
        handle if isinstance(handle, int) else 0,
        comment if isinstance(comment, str) else "",
        done.untrack,
    )


def _elements(body: dict[str, Any]) -> tuple[Any, ...]:
    found = body.get("elem")
    return tuple(found) if isinstance(found, list) else ()


def _words(value: Any) -> list[str]:
    given = value if isinstance(value, list) else [value]
    return [word for word in given if isinstance(word, str)]


def _written(expressions: Any) -> Iterator[str]:
    """The sets to which rules add elements."""
    for one in expressions if isinstance(expressions, list) else ():
        for kind in ("set", "map"):
            inner = one.get(kind) if isinstance(one, dict) else None
            name = inner.get(kind, inner.get("set")) if isinstance(inner, dict) else None
            if isinstance(name, str):
                yield name.removeprefix("@")


# The statements of a rule in nft's JSON: its conditions and actions.

NEXT = Action(Verb.NEXT)
_VERBS = {
    "accept": Verb.ACCEPT,
    "drop": Verb.DROP,
    "reject": Verb.DROP,
    "return": Verb.RETURN,
    "continue": Verb.NEXT,
}
_HARMLESS = frozenset(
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
_UNKNOWN = {
    "queue": "it leaves the decision to a program",
    "tproxy": "it is redirected to a local port",
    "redirect": "its destination is rewritten",
    "dnat": "its destination is rewritten",
    "snat": "its source is rewritten",
    "masquerade": "its source is rewritten",
    "fwd": "it is sent out through another interface",
    "synproxy": "a proxy answers it",
}
_DOUBTS = {
    "limit": "it limits the packet rate",
    "quota": "it has a quota",
    "ct count": "it limits the number of connections",
    "meter": "it has a limit per address",
}
# Writing to these does not affect the conditions that we evaluate: marks are always unknown.
_KEPT = {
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
TARGETS_ON = frozenset(
    "AUDIT CHECKSUM CLASSIFY CONNMARK CONNSECMARK DSCP HL HMARK IDLETIMER LED LOG MARK NFLOG RATEEST"
    " SECMARK SET TCPMSS TCPOPTSTRIP TEE TOS TRACE TTL ULOG".split()
)
"""Targets of iptables after which evaluation continues with the next rule."""


class Done(NamedTuple):
    tests: tuple[Test, ...]
    action: Action | Choice
    untrack: bool


def statements(expressions: Any, sets: Sets) -> Done:
    tests: list[Test] = []
    untrack = False
    for statement in expressions if isinstance(expressions, list) else ["not a list"]:
        if not isinstance(statement, dict) or len(statement) != 1:
            # For example a chain without a name, for which nft has no JSON and prints text.
            return Done(
                tuple(tests), _unknown("hadoctor cannot evaluate a statement in it"), untrack
            )
        ((kind, what),) = statement.items()
        if kind == "match":
            tests += match(what, sets)
        elif kind in _DOUBTS:
            tests.append(Doubt(_DOUBTS[kind]))
        elif kind == "notrack":
            untrack = True
        elif kind in ("set", "map"):
            tests += _update(what)
        elif kind == "vmap":
            needs, choice = _choice(what, sets)
            return Done((*tests, *needs), choice, untrack)
        elif kind == "xt" and not _is_target(what):
            tests.append(Doubt("it has an iptables match that nft does not show"))
        elif kind not in _HARMLESS:
            action = _action(kind, what)
            if action.verb is not Verb.NEXT:
                return Done(tuple(tests), action, untrack)
    return Done(tuple(tests), NEXT, untrack)


def _unknown(why: str) -> Action:
    return Action(Verb.UNKNOWN, why)


def _action(kind: str, what: Any) -> Action:
    if kind in _VERBS:
        return Action(_VERBS[kind])
    if kind in ("jump", "goto"):
        target = what.get("target") if isinstance(what, dict) else None
        verb = Verb.JUMP if kind == "jump" else Verb.GOTO
        return (
            Action(verb, target)
            if isinstance(target, str)
            else _unknown(f"it has a {kind} without a target")
        )
    if kind == "mangle":
        return NEXT if _kept(what) else _unknown("the packet is changed")
    if kind == "xt":
        known = isinstance(what, dict) and what.get("name") in TARGETS_ON
        return NEXT if known else _unknown("it has an iptables target that nft does not show")
    return _unknown(_UNKNOWN.get(kind, f"hadoctor cannot evaluate '{kind}'"))


def _is_target(what: Any) -> bool:
    return not (isinstance(what, dict) and what.get("type") == "match")


def _kept(what: Any) -> bool:
    key = what.get("key") if isinstance(what, dict) else None
    if not isinstance(key, dict) or len(key) != 1:
        return False
    ((kind, inner),) = key.items()
    if not isinstance(inner, dict):
        return False
    if kind == "payload":
        return (inner.get("protocol"), inner.get("field")) in _KEPT
    return kind in ("tcp option",) or (kind, inner.get("key")) in _KEPT


def _update(what: Any) -> list[Test]:
    """Adds an element to a set. If the element has a limit, the rest of the rule depends on it."""
    inner = what.get("stmt") if isinstance(what, dict) else None
    bare = isinstance(inner, list) and all(isinstance(s, dict) and "counter" in s for s in inner)
    return [] if inner is None or bare else [Doubt(_DOUBTS["meter"])]


def _choice(what: Any, sets: Sets) -> tuple[tuple[Test, ...], Action | Choice]:
    if not isinstance(what, dict):
        return (), _unknown("hadoctor cannot evaluate its verdict map")
    left = asked(what.get("key"))
    data = what.get("data")
    items: Any = data.get("set") if isinstance(data, dict) else None
    doubt = ""
    if isinstance(data, str):
        named = sets.get(data[1:])
        items, doubt = (named.elements, named.doubt) if named else (None, "")
    if items is None or not isinstance(items, list | tuple):
        return left.needs, _unknown("hadoctor cannot evaluate its verdict map")
    if left.why:
        return left.needs, _unknown(left.why)
    family = family_of(left)
    entries = []
    otherwise = None
    for item in items:
        one = _entry(item)
        if one is None:
            return left.needs, _unknown("hadoctor cannot evaluate its verdict map")
        value, action = one
        if value == "*":
            otherwise = action
            continue
        found = element(value, left.fields, family)
        if found is None:
            return left.needs, _unknown("hadoctor cannot evaluate its verdict map")
        entries.append((found, action))
    return left.needs, Choice(left.fields, tuple(entries), otherwise, doubt)


def _entry(item: Any) -> tuple[Any, Action] | None:
    if not (isinstance(item, list | tuple) and len(item) == 2):
        return None
    value, then = item
    if not isinstance(then, dict) or len(then) != 1:
        return None
    ((kind, what),) = then.items()
    return value, _action(kind, what)


# Formats a rule from nft's JSON in nft's own syntax, as the JSON does not include the text.

_DEPTH = 12
_LONGEST = 8
"""How many elements of a set are shown; some sets contain the addresses of whole countries."""


def rule_text(expressions: Any, comment: object = None) -> str:
    parts = (
        [_statement(expression) for expression in expressions]
        if isinstance(expressions, list)
        else []
    )
    if isinstance(comment, str):
        parts.append(f'comment "{comment}"')
    return " ".join(part for part in parts if part)


def _statement(one: Any) -> str:
    if not isinstance(one, dict) or len(one) != 1:
        return " ".join(str(one).split())[:200]
    ((kind, what),) = one.items()
    if kind == "match" and isinstance(what, dict):
        return _match(what)
    if kind == "vmap" and isinstance(what, dict):
        key, data = what.get("key"), what.get("data")
        return f"{_value(key)} vmap {_value(_quoted(data) if _is_name(key) else data)}"
    if kind == "counter":
        return "counter"
    if kind == "reject" and isinstance(what, dict):
        how = f"{what.get('type')} {what.get('expr', '')}".rstrip()
        # nft omits the default.
        plain = "type" not in what or how == "icmpx port-unreachable"
        return "reject" if plain else f"reject with {how}"
    if kind == "log" and isinstance(what, dict):
        return f'log prefix "{what["prefix"]}"' if "prefix" in what else "log"
    if kind == "limit" and isinstance(what, dict):
        over = "over " if what.get("inv") else ""
        return f"limit rate {over}{what.get('rate')}/{what.get('per', 'second')}"
    if kind == "ct count" and isinstance(what, dict):
        return f"ct count {'over ' if what.get('inv') else ''}{what.get('val')}"
    if kind == "mangle" and isinstance(what, dict):
        return f"{_value(what.get('key'))} set {_value(what.get('value'))}"
    if kind in ("jump", "goto") and isinstance(what, dict):
        return f"{kind} {what.get('target')}"
    if kind in ("set", "map") and isinstance(what, dict):
        return f"{what.get('op')} {what.get('set')} {{ {_value(what.get('elem'))} }}"
    if kind == "xt" and isinstance(what, dict):
        return f"xt {what.get('type')} {what.get('name')}"
    return f"{kind} {_value(what)}" if what is not None else kind


def _match(what: dict[str, Any]) -> str:
    op = what.get("op")
    sign = "" if op in ("==", "in", None) else f"{op} "
    left = what.get("left")
    right = _quoted(what.get("right")) if _is_name(left) else what.get("right")
    masked = isinstance(left, dict) and "&" in left
    sign = "== " if masked and not sign else sign
    if isinstance(right, list):
        return f"{_value(left)} {sign}{','.join(_value(one) for one in right)}"
    if isinstance(right, bool) and isinstance(left, dict) and ("fib" in left or "rt" in left):
        return f"{_value(left)} {sign}{'exists' if right else 'missing'}"
    return f"{_value(left)} {sign}{_value(right)}"


def _is_name(left: Any) -> bool:
    """Returns whether values are interface names, which nft quotes."""
    meta = left.get("meta") if isinstance(left, dict) else None
    return isinstance(meta, dict) and str(meta.get("key")) in ("iif", "iifname", "oif", "oifname")


def _quoted(right: Any) -> Any:
    if isinstance(right, str):
        return right if right.startswith("@") or right == "*" else f'"{right}"'
    items = right.get("set") if isinstance(right, dict) else None
    if not isinstance(items, list):
        return right
    return {"set": [[_quoted(one[0]), *one[1:]] if _pairs(one) else _quoted(one) for one in items]}


def _pairs(one: Any) -> bool:
    return isinstance(one, list) and len(one) == 2


def _value(one: Any, depth: int = 0) -> str:
    if depth > _DEPTH:
        return "…"
    if isinstance(one, list):
        return _several(one, depth)
    if not isinstance(one, dict) or not one:
        return "" if one is None or one == {} else str(one)
    kind, what = next(iter(one.items()))
    if isinstance(what, dict):
        return _named(kind, what, depth)
    if kind == "set" and isinstance(what, list):
        return f"{{ {_several(what, depth)} }}"
    if kind == "concat" and isinstance(what, list):
        return " . ".join(_value(part, depth + 1) for part in what)
    if kind == "range" and isinstance(what, list):
        return "-".join(_value(part, depth + 1) for part in what)
    if kind in ("&", "|", "^") and isinstance(what, list):
        return f" {kind} ".join(_value(part, depth + 1) for part in what)
    if kind in ("jump", "goto"):
        return f"{kind} {what}"
    return kind if what is None else f"{kind} {_value(what, depth + 1)}"


def _named(kind: str, what: dict[str, Any], depth: int) -> str:
    if kind == "meta":
        key = str(what.get("key"))
        plain = key.startswith(("iif", "oif", "sk"))
        return key if plain else f"meta {key}"
    if kind == "payload":
        return (
            f"{what.get('protocol', '@' + str(what.get('base')))} {what.get('field', '')}".strip()
        )
    if kind == "ct":
        return " ".join(str(what[key]) for key in ("dir", "key") if key in what).join(("ct ", ""))
    if kind == "fib":
        flags = what.get("flags")
        names = flags if isinstance(flags, list) else [flags]
        return f"fib {' . '.join(map(str, names))} {what.get('result')}"
    if kind == "prefix":
        return f"{_value(what.get('addr'), depth + 1)}/{what.get('len')}"
    if kind == "elem":
        return _value(what.get("val"), depth + 1)
    if kind in ("jump", "goto"):
        return f"{kind} {what.get('target')}"
    inner = " ".join(f"{key} {_value(value, depth + 1)}" for key, value in what.items())
    return f"{kind} {inner}"


def _several(items: list[Any], depth: int) -> str:
    shown = [_pair(one, depth) for one in items[:_LONGEST]]
    return ", ".join([*shown, "…"] if len(items) > _LONGEST else shown)


def _pair(one: Any, depth: int) -> str:
    """An element; in a map, a pair."""
    if isinstance(one, list) and len(one) == 2 and isinstance(one[1], dict):
        return f"{_value(one[0], depth + 1)} : {_value(one[1], depth + 1)}"
    return _value(one, depth + 1)
