"""Parses numbers as the C library does for corosync."""

from __future__ import annotations


def strtol(text: str) -> int | None:
    """Returns the whole text as strtoll(3) reads it in base 10: leading blanks, a sign, digits. Returns
    None if it is not a number. Digits beyond the 40th are dropped, as such a number is too large for any
    type."""
    stripped = text.lstrip(" \t\n\v\f\r")
    body = stripped[1:] if stripped[:1] in ("+", "-") else stripped
    if not body or not body.isascii() or not body.isdigit():
        return None
    if len(body) > 40:
        body = body.lstrip("0")[:40] or "0"
    return -int(body) if stripped[0] == "-" else int(body)


DSCP_NAMES = {
    "ef": 46,
    **{f"cs{n}": n * 8 for n in range(8)},
    **{
        f"af{af_class}{precedence}": af_class * 8 + precedence * 2
        for af_class in range(1, 5)
        for precedence in range(1, 4)
    },
}
"""The symbolic DSCP values: expedited forwarding, the class selectors and assured forwarding. The class is
in the upper three of the six bits."""


def parse_dscp(text: str) -> int | None:
    """Returns the value of ip_dscp for a symbolic name or a number from 0 to 63 in C notation; otherwise
    None. An empty text is 0."""
    if text in DSCP_NAMES:
        return DSCP_NAMES[text]
    stripped = text.lstrip(" \t\n\v\f\r")
    sign, body = (stripped[0], stripped[1:]) if stripped[:1] in ("+", "-") else ("", stripped)
    if not stripped:
        return 0 if not text else None
    lowered = body.lower()
    base = (
        16
        if lowered.startswith("0x") and len(lowered) > 2
        else 8
        if lowered.startswith("0")
        else 10
    )
    try:
        number = int(body[2:] if base == 16 else body, base)
    except ValueError:
        return None
    number = -number if sign == "-" else number
    # Python's int() also accepts underscores, and blanks around the digits; C does not.
    is_c_syntax = "_" not in body and not body[:1].isspace() and body == body.strip()
    return number if is_c_syntax and 0 <= number <= 63 else None
