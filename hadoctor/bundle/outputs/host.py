"""Processes, packages, disks, memory, sockets and the time service."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from hadoctor.bundle.collected import Collected, field
from hadoctor.facts.node.running import number
from hadoctor.facts.node.storage import Memory
from hadoctor.logs.times import wall_time
from hadoctor.probe.world import NAME_MAX, ProcessInfo, Space

_SIZE = re.compile(r"(\d{1,18}(?:\.\d+)?)([KMGTP]?)")
_MOUNT = re.compile(r"^\S+ on (\S+) type (\S+) \((r[ow])", re.M)


def processes(node: Collected) -> Iterator[ProcessInfo]:
    text = node.output("ps_axo_flags.*", "ps_axwwo_user.*cmd", "ps_axf", "ps_auxw+m?", having="PID")
    head, *lines = (text or "").strip().split("\n")
    # The start time has five words.
    columns = head.replace("STARTED", "STARTED . . . .").split()
    for line in lines:
        row = dict(zip(columns, line.split(None, len(columns) - 1), strict=False))
        words = (row.get("CMD") or row.get("COMMAND", "")).lstrip("|\\_ ").split()
        state = row.get("STAT", row.get("S", "S"))[0]
        if words and state != "Z" and (pid := number(row.get("PID"))):
            wall = wall_time(line) if "STARTED" in row else None
            name = words[0].rpartition("/")[2].rstrip(":")[:NAME_MAX]
            yield ProcessInfo(name, pid, tuple(words), state, wall - node.zone if wall else None)


def versions(node: Collected, names: Sequence[str]) -> str:
    """A line with name and version for each package that is listed."""
    lists = ("dpkg_-l", "sh_-c_rpm.*", "rpm_-qa.*", "sysinfo")
    text = "\n".join(one for pattern in lists for one in node.every(pattern))
    version = r"(?:\d+:)?(\d+(?:\.\d+)+)"
    found = []
    for name in names:
        # supportconfig has the distribution, which may end with a number, in the middle.
        forms = (
            rf"^(?:[ih]i +)?{name}(?::\w+)?(?:-|[ \t]+){version}",
            rf"^{name} .* {version}\S*$",
        )
        if match := next(filter(None, (re.search(form, text, re.M) for form in forms)), None):
            found.append(f"{name} {match[1]}\n")
    return "".join(found)


def mounts(node: Collected) -> dict[str, tuple[str, str]]:
    """The type, and `ro` or `rw`, by mount point."""
    return {m[1]: (m[2], m[3]) for m in _MOUNT.finditer(node.output("mount(_-l)?") or "")}


def spaces(node: Collected) -> dict[str, Space]:
    """By mount point."""
    inodes = dict(_df(node.output(r"df_-(al)?i.*")))
    read_only = {path for path, (_, mode) in mounts(node).items() if mode == "ro"}
    return {
        path: Space(total * 1024, free * 1024, *inodes.get(path, (0, 0)), path in read_only)
        for path, (total, free) in _df(node.output(r"df(_-al(_.*)?|_-hT?|_-Th)?"))
    }


def _df(text: str | None) -> Iterator[tuple[str, tuple[int, int]]]:
    for words in map(str.split, (text or "").splitlines()):
        if len(words) >= 5 and words[-2].endswith("%"):
            matches = filter(None, map(_SIZE.fullmatch, (words[-5], words[-3])))
            sizes = [int(float(m[1]) * 1024 ** "KMGTP".index(m[2])) for m in matches]
            if len(sizes) == 2:
                yield words[-1], (sizes[0], sizes[1])


def memory(node: Collected) -> Memory | None:
    text = node.files.text("proc/meminfo")
    values = [field(text, name) for name in ("MemTotal", "MemAvailable", "SwapTotal", "SwapFree")]
    return Memory(*(number(one.split()[0]) * 1024 for one in values)) if all(values) else None


def udp_sockets(node: Collected) -> str | None:
    text = node.output("ss_-(peaonmi|nap|anp)", having="Netid")
    return text and "\n".join(line[4:] for line in text.splitlines() if line.startswith("udp "))


def chrony_tracking(node: Collected) -> str | None:
    """With commas, like `chronyc -c`."""
    text = node.output("chronyc_(-n_)?tracking", having="Leap status")
    reference, _, address = field(text, "Reference ID").partition(" ")
    seconds, _, direction = field(text, "System time").partition(" ")
    offset = f"-{seconds}" if "fast" in direction else seconds
    known = (reference, address.strip("()"), field(text, "Stratum"), "", offset)
    return text and ",".join((*known, *[""] * 8, field(text, "Leap status")))


def chrony_sources(node: Collected) -> str | None:
    text = node.output("chronyc_-n_sources(_-v)?", "chronyc_sources(_-v)?", having="Stratum")
    lines = (text or "").splitlines()
    return text and "\n".join(",".join((*line[:2], *line[2:].split())) for line in lines)
