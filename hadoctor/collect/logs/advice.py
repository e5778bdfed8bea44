"""Explains why an input is not a readable log, or only in part, and what to give instead."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Sequence

from hadoctor.collect.inputs.restore import Alteration
from hadoctor.collect.inputs.restore_lines import count_log_lines
from hadoctor.facts.logs.scan import has_times
from hadoctor.facts.logs.timestamps import MONTH, parse_stamp

EXPORT_COMMAND = "journalctl -o short-iso-precise"


def describe_damage(head: bytes, alterations: Sequence[Alteration]) -> str:
    """Returns why messages of a log may be missed, and what to do; empty if all of it can be read."""
    remedy = f"give the original file, or the output of '{EXPORT_COMMAND}'"
    if Alteration.CUT in alterations:
        return Alteration.CUT.value
    if re.search(rb"(?m)^(?: {4})?MESSAGE=", head) and re.search(rb"(?m)^(?: {4})?_BOOT_ID=", head):
        return f"journalctl's modes 'verbose' and 'export' are not read; {remedy}"
    if month := unknown_month(head):
        return f"unknown month {month!r}; give the output of '{EXPORT_COMMAND}'"
    timed, untimed = count_log_lines(head)
    if len(untimed) >= 3 and 4 * len(untimed) > timed:
        return f"many lines have no readable time, or are wrapped; {remedy}"
    if not has_times(head) and not timed and re.search(rb"(?m)\[\d+\]: |^\[ *\d+\.\d{6}\] ", head):
        return f"no log line with a date and a time; {remedy}"
    return ""


def unknown_month(head: bytes) -> str:
    """Returns the first name of a month in a log that `parse_stamp` does not know; empty if there is none."""
    stamps = re.finditer(
        rf"(?m)^({MONTH}|[^\s\d!-~]{{1,12}})\.? {{1,5}}\d\d? [0-2]\d:\d\d:\d\d(?= \S+ \S+[:\]] )",
        head.decode("utf-8", "replace"),
    )
    return next((stamp[1] for stamp in stamps if not parse_stamp(stamp[0])), "")


def explain_missing_log(path: str, heads: Iterable[bytes]) -> str:
    """Returns advice for an input that has no log line with a time."""
    head = next(filter(None, heads), b"")
    if os.path.isdir(path) and not head:
        return (
            f"no log in this folder; for the files of a journal, use '{EXPORT_COMMAND} -D FOLDER'"
        )
    # The magic number of systemd's journal files.
    if head.startswith(b"LPKSHHRH"):
        return f"a binary journal; give the output of '{EXPORT_COMMAND} --file FILE'"
    if re.search(rb"(?m)^\[ *\d+\.\d{6}\] ", head):
        return f"its times count from the boot, and have no date; give the output of '{EXPORT_COMMAND}'"
    if re.search(rb"(?m)^\s*(?:\w+ ?\{|<cib|<\?xml|primitive |property |node \d)", head):
        return "a configuration, not a log; use 'hadoctor check'"
    if re.search(rb"Cluster Summary|Current DC|Quorum information|Cluster name:", head):
        return "status output, not a log; give pacemaker.log, syslog or a bundle"
    if unknown_month(head):
        return describe_damage(head, ())
    return (
        f"no log line with a time; give pacemaker.log, syslog, a bundle"
        f" or the output of '{EXPORT_COMMAND}'"
    )
