"""Reads the history of operations from the text of a CIB. Its parsed form leaves that out, to save time."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts.node.cluster import without_instance_number
from hadoctor.model.pacemaker import values


class LastOperation(NamedTuple):
    """The last operation of a resource on a node that does not recur, or its last failure."""

    resource: str
    task: str
    exit_code: str
    time: float
    """In seconds since the epoch."""
    duration: float
    is_failure_entry: bool


def last_operations_in(cib_xml: bytes) -> Iterator[LastOperation]:
    """Yields the entries that have a time."""
    for tag in re.findall(rb"<lrm_rsc_op [^<>]*", cib_xml):
        attributes = dict(re.findall(r' ([\w-]+)="([^"]*)"', tag.decode("utf-8", "replace")))
        name, _, suffix = attributes.get("id", "").rpartition("_last_")
        time = attributes.get("last-rc-change", "")
        milliseconds = values.integer(attributes.get("exec-time", "")) or 0
        if name and re.fullmatch(r"[0-9]{1,11}", time):
            yield LastOperation(
                resource=without_instance_number(name),
                task=attributes.get("operation", ""),
                exit_code=attributes.get("rc-code", ""),
                time=float(time),
                duration=milliseconds / 1000,
                is_failure_entry=suffix == "failure_0",
            )
