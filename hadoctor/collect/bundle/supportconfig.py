"""Reads the node in a supportconfig, which has a text file for each topic, with a section for each command
or file."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from itertools import chain, groupby, islice
from operator import itemgetter

from hadoctor.collect.bundle.collected_node import CollectedNode, command_name, sections
from hadoctor.collect.bundle.logs import condense_log
from hadoctor.collect.bundle.tree import BundleFile, FileTree
from hadoctor.collect.inputs.restore import Alteration
from hadoctor.collect.probe.commands import field_value
from hadoctor.facts.logs.timestamps import stated_zone, wall_time

SUPPORTCONFIG_MARKER = "basic-environment.txt"
_TOPICS = (
    "basic-environment basic-health-check ha network net ntp systemd rpm sysconfig memory fs-diskio"
    " env drbd security-audit security-selinux"
).split()
SUPPORTCONFIG_FILES = (rf"(?:{'|'.join(_TOPICS)})\.txt",)
SUPPORTCONFIG_LOGS = (r"messages\.txt",)
_SECTION_START = b"#==[ "
_LOG_SECTION = re.compile(rb"#==\[ (?:Log|.*\n# (?:/var/log/|\S*journalctl ))")


def condense_topic_file(content: Iterable[bytes], alterations: set[Alteration]) -> Iterator[bytes]:
    """Yields the content of a supportconfig file with its logs condensed; `supportconfig -l` includes them
    in full. What was undone in them is added to `alterations`."""
    for _, numbered in groupby(_number_sections(content), itemgetter(0)):
        pieces = map(itemgetter(1), numbered)
        # The second line of a section names its file or command, and may be in the second piece.
        start = b"".join(islice(pieces, 2))
        if _LOG_SECTION.match(start) and start.count(b"\n") > 1:
            heading, title, log = start.split(b"\n", 2)
            yield b"%s\n%s\n" % (heading, title)
            yield from condense_log(chain([log], pieces), alterations)
        else:
            yield from chain([start], pieces)


def _number_sections(content: Iterable[bytes]) -> Iterator[tuple[int, bytes]]:
    """Yields the content in pieces that end with a whole line, each with the number of its section."""
    number, partial_line = 0, b""
    for chunk in content:
        data = partial_line + chunk
        end = data.rfind(b"\n") + 1 or len(data)
        # The newline in front lets a section start at the first byte of the chunk. It is removed again
        # below, as is the newline that is added to the last piece.
        (continued, *new_sections), partial_line = (
            (b"\n" + data[:end]).split(b"\n" + _SECTION_START),
            data[end:],
        )
        pieces = [
            (continued + b"\n")[1:],
            *(_SECTION_START + section + b"\n" for section in new_sections),
        ]
        pieces[-1] = pieces[-1][:-1]
        yield from enumerate(pieces, number)
        number += len(new_sections)
    yield number, partial_line


def read_supportconfig(tree: FileTree) -> CollectedNode:
    files: dict[str, BundleFile] = {}
    outputs: dict[str, str] = {}
    for topic in _TOPICS:
        for kind, section in sections(tree.text(f"{topic}.txt"), r"#==\[ (\w+) .*"):
            title, _, body = section.removeprefix("# ").partition("\n")
            path, _, remark = title.partition(" - ")
            body = body.rstrip("\n") + "\n"
            if kind == "Command" and not body.startswith("ERROR: Command not found"):
                outputs.setdefault(command_name(title), body)
            elif kind in ("Configuration", "Log") and "not found" not in remark:
                files.setdefault(path.lstrip("/"), BundleFile(body.encode()))
    for name, value in re.findall(r"(?m)^(net\.\S+) = (.*)", outputs.get("sysctl_-a", "")):
        # A sysctl's name has dots where its path has slashes, and the other way round (as in the VLAN
        # `eth0.5`).
        files[f"proc/sys/{name.translate(str.maketrans('./', '/.'))}"] = BundleFile(value.encode())
    journal = tree.text("messages.txt")
    status = outputs.get("timedatectl") or outputs.get("timedatectl_--no-pager_status", "")
    zone = stated_zone(status, journal) or 0
    local_time = wall_time(outputs.get("date", "")) or wall_time(field_value(status, "Local time"))
    name = "".join(outputs.get("uname_-a", "").split()[1:2]) or outputs.get("hostname", "").strip()
    return CollectedNode(
        name=name,
        tool="supportconfig",
        collected_at=local_time - zone if local_time else 0,
        zone=zone,
        files=FileTree(files),
        outputs=outputs,
        journal=journal,
    )
