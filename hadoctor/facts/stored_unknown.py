"""Converts `Unknown` to JSON and back: `{"unknown": "why", "kind": "no file"}`. This module also runs
under Python 3.6."""

from __future__ import annotations

from typing import Any

from hadoctor.facts import Missing, Unknown

_KIND_BY_ENDING = {
    "does not exist": Missing.NO_FILE,
    "is not a regular file": Missing.NOT_A_FILE,
    "is a directory": Missing.NOT_A_FILE,
    "needs root to be read": Missing.NO_PERMISSION,
    "is not installed": Missing.NOT_INSTALLED,
    "did not answer": Missing.NO_ANSWER,
}
_BUSY_WORDS = ("TRY_AGAIN", "error 6", "timed out")
"""Words in the errors of corosync's tools that mean that the daemon is too busy to answer. Error 6 is
CS_ERR_TRY_AGAIN."""


def dump_unknown(unknown: Unknown) -> dict[str, str]:
    return {"unknown": unknown.why, "kind": unknown.kind.value}


def load_unknown(data: Any) -> Unknown | None:
    """Rebuilds an Unknown; returns None for data that `dump_unknown` did not write. A kind from a newer
    release is read as OTHER."""
    if not isinstance(data, dict) or not isinstance(data.get("unknown"), str):
        return None
    why = str(data["unknown"])
    if "kind" not in data:
        return Unknown(why, _infer_kind(why))
    known = {kind.value: kind for kind in Missing}
    return Unknown(why, known.get(str(data["kind"]), Missing.OTHER))


def _infer_kind(why: str) -> Missing:
    """Infers the kind from the text of the reason. Facts saved by the earliest releases of hadoctor have no
    `kind`, but their texts are known and never change."""
    for ending, kind in _KIND_BY_ENDING.items():
        if why.endswith(ending):
            return kind
    busy = why.startswith("corosync-") and any(word in why for word in _BUSY_WORDS)
    if busy or " did not answer in " in why:
        return Missing.NO_ANSWER
    return Missing.NO_PERMISSION if why.endswith("(not asked as root)") else Missing.OTHER
