"""Formats a rule from nft's JSON in nft's own syntax, as the JSON does not include the text."""

from __future__ import annotations

from typing import Any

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
