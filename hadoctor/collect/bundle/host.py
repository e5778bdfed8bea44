"""Reads the state of a host from the recorded output of ps, mount, df and its package manager, and from
/proc/meminfo."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from hadoctor.collect.bundle.collected_node import CollectedNode
from hadoctor.collect.probe.commands import field_value
from hadoctor.collect.probe.world import PROCESS_NAME_MAX, ProcessInfo, Space
from hadoctor.facts.logs.timestamps import wall_time
from hadoctor.facts.node.capacity import Memory
from hadoctor.facts.node.running_corosync import parse_unsigned

_SIZE = re.compile(r"(\d{1,18}(?:\.\d+)?)([KMGTP]?)")
_MOUNT = re.compile(r"^\S+ on (\S+) type (\S+) \((r[ow])", re.M)


def processes(node: CollectedNode) -> Iterator[ProcessInfo]:
    """Yields the processes in the recorded output of ps, without zombies."""
    text = node.output(
        "ps_axo_flags.*", "ps_axwwo_user.*cmd", "ps_axf", "ps_auxw+m?", required_text="PID"
    )
    head, *lines = (text or "").strip().split("\n")
    # The start time has five words (`Mon Mar 3 10:00:00 2025`), so its heading is padded to five columns.
    columns = head.replace("STARTED", "STARTED . . . .").split()
    for line in lines:
        row = dict(zip(columns, line.split(None, len(columns) - 1), strict=False))
        words = (row.get("CMD") or row.get("COMMAND", "")).lstrip("|\\_ ").split()
        state = row.get("STAT", row.get("S", "S"))[0]
        if words and state != "Z" and (pid := parse_unsigned(row.get("PID"))):
            local_start = wall_time(line) if "STARTED" in row else None
            name = words[0].rpartition("/")[2].rstrip(":")[:PROCESS_NAME_MAX]
            yield ProcessInfo(
                name, pid, tuple(words), state, local_start - node.zone if local_start else None
            )


def package_version_lines(node: CollectedNode, names: Sequence[str]) -> str:
    """Answers `rpm -q` with a line of name and version for each of these packages that the bundle lists."""
    lists = ("dpkg_-l", "sh_-c_rpm.*", "rpm_-qa.*", "sysinfo")
    text = "\n".join(listing for pattern in lists for listing in node.all_outputs(pattern))
    version = r"(?:\d+:)?(\d+(?:\.\d+)+)"
    version_lines = []
    for name in names:
        # supportconfig has the distribution, which may end with a number, in the middle.
        forms = (
            rf"^(?:[ih]i +)?{name}(?::\w+)?(?:-|[ \t]+){version}",
            rf"^{name} .* {version}\S*$",
        )
        if match := next(filter(None, (re.search(form, text, re.M) for form in forms)), None):
            version_lines.append(f"{name} {match[1]}\n")
    return "".join(version_lines)


def mounts(node: CollectedNode) -> dict[str, tuple[str, str]]:
    """Returns the file system type and the mode (`ro` or `rw`), by mount point."""
    return {
        match[1]: (match[2], match[3])
        for match in _MOUNT.finditer(node.output("mount(_-l)?") or "")
    }


def spaces(node: CollectedNode) -> dict[str, Space]:
    """Returns the total and free space from the output of df, by mount point."""
    inodes = dict(_read_df(node.output(r"df_-(al)?i.*")))
    read_only = {path for path, (_, mode) in mounts(node).items() if mode == "ro"}
    return {
        path: Space(total * 1024, free * 1024, *inodes.get(path, (0, 0)), path in read_only)
        for path, (total, free) in _read_df(node.output(r"df(_-al(_.*)?|_-hT?|_-Th)?"))
    }


def _read_df(text: str | None) -> Iterator[tuple[str, tuple[int, int]]]:
    """Yields each mount point in the output of df, with its total and free amount in KiB or inodes."""
    for words in map(str.split, (text or "").splitlines()):
        # Counted from the end, the columns are mount point, percentage, free, used and total.
        if len(words) >= 5 and words[-2].endswith("%"):
            matches = filter(None, map(_SIZE.fullmatch, (words[-5], words[-3])))
            sizes = [int(float(match[1]) * 1024 ** "KMGTP".index(match[2])) for match in matches]
            if len(sizes) == 2:
                yield words[-1], (sizes[0], sizes[1])


def memory(node: CollectedNode) -> Memory | None:
    text = node.files.text("proc/meminfo")
    values = [
        field_value(text, name) for name in ("MemTotal", "MemAvailable", "SwapTotal", "SwapFree")
    ]
    return (
        Memory(*(parse_unsigned(value.split()[0]) * 1024 for value in values))
        if all(values)
        else None
    )
