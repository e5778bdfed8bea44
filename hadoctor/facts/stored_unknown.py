"""Converts `Unknown` to JSON and back: `{"unknown": "why", "kind": "no file"}`. This module also runs
under Python 3.6."""

from __future__ import annotations

from typing import Any

from hadoctor.facts import Missing, Unknown


def dump_unknown(unknown: Unknown) -> dict[str, str]:
    return {"unknown": unknown.why, "kind": unknown.kind.value}


def load_unknown(data: Any) -> Unknown | None:
    """Rebuilds an Unknown; returns None for data that `dump_unknown` did not write. A kind from a newer
    release is read as OTHER."""
    if not isinstance(data, dict) or not isinstance(data.get("unknown"), str):
        return None
    why = str(data["unknown"])
    if "kind" not in data:
        # Imported here, because it needs modules that are not sent to the nodes.
        from hadoctor.facts.migrations import infer_missing_kind

        return Unknown(why, infer_missing_kind(why))
    known = {kind.value: kind for kind in Missing}
    return Unknown(why, known.get(str(data["kind"]), Missing.OTHER))
