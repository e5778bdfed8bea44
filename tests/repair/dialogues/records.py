"""Compares a screen with its record. HADOCTOR_RECORD=1 rewrites the record; read the difference aloud."""

import os


def record_name(row: str) -> str:
    return row.replace(" ", "-")


def assert_recorded(folder, request, shown):
    assert "internal error" not in shown
    assert "no resources are configured" not in shown, "each of these clusters has a service"
    path = folder / f"{record_name(request.node.callspec.id)}.txt"
    if os.environ.get("HADOCTOR_RECORD"):
        path.write_text(shown)
    assert shown == path.read_text(), "if this is intended, run the test with HADOCTOR_RECORD=1"
