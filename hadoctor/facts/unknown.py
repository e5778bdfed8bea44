"""Converts `Unknown` to JSON and back: `{"unknown": "why", "kind": "no file"}`."""

from __future__ import annotations

from typing import Any

from hadoctor.facts import Missing, Unknown

_ENDINGS = {
    "does not exist": Missing.NO_FILE,
    "is not a regular file": Missing.NOT_A_FILE,
    "is a directory": Missing.NOT_A_FILE,
    "needs root to be read": Missing.NO_PERMISSION,
    "is not installed": Missing.NOT_INSTALLED,
    "did not answer": Missing.NO_ANSWER,
}
_BUSY = ("TRY_AGAIN", "error 6", "timed out")


def dump_unknown(unknown: Unknown) -> dict[str, str]:
    return {"unknown": unknown.why, "kind": unknown.kind.value}


def load_unknown(data: Any) -> Unknown | None:
    """None for data that `dump_unknown` did not write. A kind from a newer release is read as
    OTHER."""
    if not isinstance(data, dict) or not isinstance(data.get("unknown"), str):
        return None
    why = str(data["unknown"])
    if "kind" not in data:
        return Unknown(why, _old_kind(why))
    known = {kind.value: kind for kind in Missing}
    return Unknown(why, known.get(str(data["kind"]), Missing.OTHER))


def _old_kind(why: str) -> Missing:
    """The first files of format 1 have no kinds. Their texts are fixed, so the kind can be derived
    from them."""
    for ending, kind in _ENDINGS.items():
        if why.endswith(ending):
            return kind
    busy = why.startswith("corosync-") and any(word in why for word in _BUSY)
    if busy or " did not answer in " in why:
        return Missing.NO_ANSWER
    return Missing.NO_PERMISSION if why.endswith("(not asked as root)") else Missing.OTHER
