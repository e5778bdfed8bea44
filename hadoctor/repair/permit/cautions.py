"""Finds the side effects that a user should know of before accepting a job, other than outages."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from hadoctor.facts import Unknown
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.observe.dependent_units import running_dependents
from hadoctor.repair.observe.status import NodeAccess
from hadoctor.repair.work.actions import Install, Rollout, TextEdit, WhileStopped, flatten
from hadoctor.repair.work.step import Repair, Run, WriteFile

_TOOLS = {
    "Ansible": "ansible",
    "Puppet": "puppet",
    "Salt": "salt(?:stack)?",
    "Chef": "chef",
    "CFEngine": "cfengine",
    "Terraform": "terraform",
    "cloud-init": "cloud-init",
}
_MANAGED = r"\b(?:managed|maintained|generated|controlled|provisioned|deployed|overwritten|created)"
_UNNAMED_TOOL = re.compile(
    r"\b(?:do not|don't|never) (?:edit|modify|change) *(?:$|[-.!,:;*#]|this file|manually|by hand)"
    r"|\b(?:changes|edits|modifications)\b.*\bwill be (?:overwritten|lost|reverted)"
    r"|\bfile is (?:managed|maintained) (?:by|with|through)\b"
)
_COMMENT = re.compile(rb"(?m)^[ \t]*[#;](.*)")


class ManagedFile(NamedTuple):
    """A file that a job writes, and whose comments say that a tool writes it too."""

    node: str
    path: str
    tool: str
    """Empty if the comments do not name it."""


class StoppedUnits(NamedTuple):
    """The units that stop with the cluster's daemons on a node. The job starts them again."""

    node: str
    units: tuple[str, ...]


class DoubledAddress(NamedTuple):
    """An address that several nodes may have. If the job leaves one copy, it announces that one."""

    address: str


Caution = ManagedFile | StoppedUnits | DoubledAddress


def find_cautions(job: Job, access: NodeAccess) -> Iterator[Caution]:
    """Asks the nodes of a job. Raises RefusedError or ConnectionLostError if one does not answer."""
    for node, path in dict.fromkeys(_written_texts(job)):
        # The file is read again, as a plan has no text for a file that a command writes.
        text = access.world(node).read(path)
        if isinstance(text, bytes) and (tool := managing_tool(text)) is not None:
            yield ManagedFile(node, path, tool)
    actions = flatten(job.work.actions) if isinstance(job.work, Rollout) else ()
    stops = (action for action in actions if isinstance(action, WhileStopped))
    for node, units in {node: stop.units for stop in stops for node in stop.nodes}.items():
        dependents = running_dependents(access.world(node), units)
        # If systemd does not answer, the verification says that these units were not checked.
        if not isinstance(dependents, Unknown) and dependents:
            yield StoppedUnits(node, dependents)


def managing_tool(text: bytes) -> str | None:
    """Returns the tool that manages a file according to its comments: empty if they only forbid edits, and
    None if they do neither. A block that Ansible manages does not make it the owner of the file."""
    comments = [line.decode(errors="replace").strip().lower() for line in _COMMENT.findall(text)]
    comments = [line for line in comments if "managed block" not in line]
    if any("manage_etc_hosts" in line for line in comments):
        return "cloud-init"
    for tool, pattern in _TOOLS.items():
        if any(
            re.search(rf"\b{pattern}\b", line) and re.search(_MANAGED, line) for line in comments
        ):
            return tool
    return "" if any(map(_UNNAMED_TOOL.search, comments)) else None


def _written_texts(job: Job) -> Iterator[tuple[str, str]]:
    """Yields the node and the path of each file that the job writes, except keys."""
    work = job.work
    if isinstance(work, Repair):
        for step in work.steps:
            if isinstance(step, WriteFile):
                yield job.node, step.path
            elif isinstance(step, Run):
                yield from ((job.node, path) for path in step.written_files)
    elif isinstance(work, Rollout):
        for action in flatten(work.actions):
            is_edit = isinstance(action, Install) and isinstance(action.content, TextEdit)
            if isinstance(action, Install) and is_edit and not action.keeps_text:
                yield from ((node, action.path) for node in action.nodes)
    elif not work.is_key:
        yield job.node, work.order.path
