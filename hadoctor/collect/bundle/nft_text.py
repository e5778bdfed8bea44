"""Converts the text of `nft list ruleset` to the JSON of `nft -j`.

nft could do this itself, but only as root, and by loading the rules of another machine into this
kernel. Whatever is not understood here makes its rule uncertain: the checks then do not know whether it
matches a packet."""

from __future__ import annotations

import json
import re
from collections import deque
from collections.abc import Iterator
from itertools import pairwise
from typing import Any

from hadoctor.model.firewall.nft import PRIORITIES

Words = deque[str]
_WORD = re.compile(r'"[^"]*"|[{},;]|[^\s{},;"]+')
_HANDLE = re.compile(r" # handle (\d{1,18})$")
_VERDICTS = ("accept", "drop", "return", "continue", "reject")
_HEADERS = "ip ip6 tcp udp udplite sctp dccp th icmp icmpv6 igmp ether arp vlan ah esp".split()
_STATEMENT_OPTIONS = {
    "counter": ("packets", "bytes", "name"),
    "log": ("prefix", "level", "flags", "group", "snaplen", "queue-threshold"),
}


def nft_text_to_json(text: str) -> str:
    return json.dumps({"nftables": list(_parse_objects(text))})


def _parse_objects(text: str) -> Iterator[dict[str, Any]]:
    """Yields the tables, chains, sets and rules of a ruleset as the objects of `nft -j`.

    An object is yielded at its first line, and later lines add its properties to the same dict. So the
    objects are only complete when the iterator is exhausted."""
    table: dict[str, str] = {}
    blocks: list[tuple[str, dict[str, Any]]] = []
    for words, handle in _split_lines(text):
        kind, body = blocks[-1] if blocks else ("", {})
        match words:
            case ["table", family, name, "{", *_]:
                table = {"family": family, "table": name}
                blocks = [("table", {"family": family, "name": name})]
                yield dict(blocks)
            case ["}", *_]:
                del blocks[-1:]
            case [keyword, *_, name, "{"] if kind == "table":
                blocks.append((keyword, {**table, "name": name.strip('"')}))
                yield dict(blocks[-1:])
            case ["type", _, "hook", *_] if kind == "chain":
                body.update(_parse_hook(words))
            case [keyword, *_] if kind == "chain" and keyword != "comment":
                yield {
                    "rule": {**table, "chain": body["name"], "handle": handle, **_parse_rule(words)}
                }
                if words[-1] == "{":
                    blocks.append(("anonymous chain", {}))
            case ["elements", "=", "{", *arguments]:
                body["elem"] = _parse_elements(deque(arguments))
            case ["flags" | "timeout" as key, *arguments]:
                body[key] = arguments
    if blocks:
        raise ValueError("the output of nft is incomplete")


def _split_lines(text: str) -> Iterator[tuple[list[str], int]]:
    """Yields the words of each line with its handle (the number by which nft identifies a rule), or 0. A line
    that ends with a comma is joined with the next one."""
    words: list[str] = []
    for line in text.splitlines():
        handle = _HANDLE.search(line)
        words += _WORD.findall(line[: handle.start()] if handle else line)
        if words and words[-1] != ",":
            yield words, int(handle[1]) if handle else 0
            words = []


def _parse_hook(words: list[str]) -> dict[str, Any]:
    """Parses a line such as `type filter hook ingress device "eth0" priority filter + 10; policy drop;`.
    The devices begin at its sixth word."""
    next_word, priority_index = dict(pairwise(words)), words.index("priority")
    base, *offset = words[priority_index + 1 : words.index(";")]
    priority = int(base) if base[-1].isdecimal() else PRIORITIES.get(base, 0)
    return {
        **{key: next_word.get(key) for key in ("type", "hook", "policy")},
        "prio": priority + int("".join(offset) or 0),
        "dev": [word.strip('"') for word in words[5:priority_index] if word not in "={,}"],
    }


def _parse_rule(line: list[str]) -> dict[str, Any]:
    comment = line[-1].strip('"') if line[-2:-1] == ["comment"] else None
    line = line if comment is None else line[:-2]
    words, statements = deque(line), []
    while remaining := len(words):
        try:
            statements.append(_parse_statement(words))
        except (IndexError, ValueError):
            return {
                "expr": [*statements, *_unparsed_statements(line[-remaining:])],
                "comment": comment,
            }
    return {"expr": statements, "comment": comment}


def _unparsed_statements(words: list[str]) -> list[Any]:
    """Returns statements for words that could not be parsed, which make the rule uncertain.

    If the words end with a verdict, the rest becomes a match that cannot be evaluated. The rule then either
    has that verdict or no effect."""
    if words[-1] not in _VERDICTS:
        return [" ".join(words)]
    try:
        # The first key is kept inside an expression that cannot be evaluated, as it still shows the
        # protocol: a rule about `tcp …` does not apply to UDP.
        left: Any = {"&": [_parse_key(deque(words))]}
    except (IndexError, ValueError):
        left = " ".join(words[:2])
    return [{"match": {"left": left, "right": " ".join(words[2:-1])}}, {words[-1]: None}]


def _parse_statement(words: Words) -> dict[str, Any]:
    keyword = words.popleft()
    if keyword == "reject":
        arguments = [words.popleft() for _ in range(len(words))]
        return {keyword: {"type": arguments[1], "expr": arguments[-1]} if arguments else None}
    if keyword in (*_VERDICTS, "notrack"):
        return {keyword: None}
    if keyword in ("jump", "goto") and words[0] != "{":
        return {keyword: {"target": words.popleft().strip('"')}}
    if keyword in _STATEMENT_OPTIONS:
        options = {}
        while option := _pop_if(words, *_STATEMENT_OPTIONS[keyword]):
            options[option] = words.popleft().strip('"')
        return {keyword: options}
    if keyword == "limit" and _pop_if(words, "rate"):
        over = bool(_pop_if(words, "over"))
        rate, per = words.popleft().split("/")
        if _pop_if(words, "burst"):
            # Skips the size of the burst and its unit.
            del words[1], words[0]
        return {keyword: {"rate": rate, "per": per, "inv": over}}
    if keyword in ("add", "update"):
        name, _, key = words.popleft(), words.popleft(), _parse_key(words)
        if not _pop_if(words, "}"):
            raise ValueError(keyword)
        return {"set": {"op": keyword, "set": name, "elem": key}}
    if keyword == "xt":
        return {keyword: {"type": words.popleft(), "name": words.popleft().strip('"')}}
    words.appendleft(keyword)
    return _parse_match(words)


def _parse_match(words: Words) -> dict[str, Any]:
    keys = [_parse_key(words)]
    while _pop_if(words, "."):
        keys.append(_parse_key(words))
    left = keys[0] if len(keys) == 1 else {"concat": keys}
    operator = _pop_if(words, "vmap", "set", "==", "!=", "<", ">", "<=", ">=", "!")
    values = [{"set": _parse_elements(words)} if _pop_if(words, "{") else _parse_value(words)]
    while _pop_if(words, ","):
        values.append(_parse_value(words))
    right = values if values[1:] else values[0]
    # Bit operations and maps are not supported, so `_parse_rule` makes the rule uncertain.
    if right in ("&", "|", "^", "map") or _pop_if(words, "/"):
        raise ValueError(right)
    if operator == "vmap":
        return {"vmap": {"key": left, "data": right}}
    if operator == "set":
        helper = left == {"ct": {"key": "helper"}}
        return {"ct helper": right} if helper else {"mangle": {"key": left, "value": right}}
    return {"match": {"op": operator or "in", "left": left, "right": right}}


def _parse_key(words: Words) -> dict[str, Any]:
    keyword = words.popleft()
    if keyword in ("iif", "oif", "iifname", "oifname", "pkttype", "mark"):
        return {"meta": {"key": keyword}}
    if keyword in ("meta", "ct"):
        return {keyword: {"key": words.popleft()}}
    if keyword in _HEADERS:
        return {"payload": {"protocol": keyword, "field": words.popleft()}}
    if keyword != "fib":
        raise ValueError(keyword)
    flags = [words.popleft()]
    while _pop_if(words, "."):
        flags.append(words.popleft())
    return {"fib": {"flags": flags, "result": words.popleft().replace("check", "oif")}}


def _parse_elements(words: Words) -> list[Any]:
    elements = []
    while not _pop_if(words, "}"):
        value = _parse_value(words)
        # Skips the options of the element. With a limit, quota or connection count, it matches only some
        # packets, so its value is not known.
        while words[0] not in (",", "}", ":"):
            if words.popleft() in ("limit", "quota", "ct"):
                value = None
        if _pop_if(words, ":"):
            verdict = words[0] in (*_VERDICTS, "jump", "goto")
            value = [value, _parse_statement(words) if verdict else _parse_value(words)]
        elements.append(value)
        _pop_if(words, ",")
    return elements


def _parse_value(words: Words) -> Any:
    parts = [_parse_atom(words.popleft())]
    while _pop_if(words, "."):
        parts.append(_parse_atom(words.popleft()))
    return parts[0] if len(parts) == 1 else {"concat": parts}


def _parse_atom(word: str) -> Any:
    if word.isdecimal():
        return int(word)
    if prefix := re.fullmatch(r"([\da-f.:]+)/(\d+)", word):
        return {"prefix": {"addr": prefix[1], "len": int(prefix[2])}}
    if re.fullmatch(r"[\da-f.:]+-[\da-f.:]+", word):
        return {"range": [_parse_atom(end) for end in word.split("-")]}
    return {"missing": False, "exists": True}.get(word, word.strip('"'))


def _pop_if(words: Words, *expected: str) -> str:
    """Removes and returns the next word if it is one of `expected`; otherwise returns an empty string."""
    return words.popleft() if words and words[0] in expected else ""
