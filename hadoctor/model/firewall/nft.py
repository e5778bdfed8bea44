"""Reads the output of `nft -j list ruleset` (libnftables-json(5))."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from hadoctor.model.firewall.nft_format import rule_text
from hadoctor.model.firewall.nft_match import (
    NamedSet,
    NamedSets,
)
from hadoctor.model.firewall.nft_statements import parse_statements
from hadoctor.model.firewall.ruleset import (
    Chain,
    FirewallRule,
    RuleSet,
    Table,
    Verb,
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
        return Chain(
            name=key[2],
            rules=rules,
            hook=hook,
            priority=priority_number,
            policy=policy,
            kind=str(body.get("type")),
            devices=devices,
        )


def _parse_rule(key: tuple[str, str, str], body: dict[str, Any], sets: NamedSets) -> FirewallRule:
    family, table, chain = key
    expressions = body.get("expr")
    parsed = parse_statements(expressions, sets)
    handle, comment = body.get("handle"), body.get("comment")
    return FirewallRule(
        text=rule_text(expressions, comment),
        conditions=parsed.conditions,
        action=parsed.action,
        table=f"{family} {table}",
        chain=chain,
        number=handle if isinstance(handle, int) else 0,
        comment=comment if isinstance(comment, str) else "",
        untrack=parsed.untrack,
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
