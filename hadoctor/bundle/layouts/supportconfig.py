"""supportconfig: a text file for each topic, with a section for each command or file."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from itertools import chain, groupby, islice
from operator import itemgetter

from hadoctor.bundle.collected import Collected, command_name, field, sections
from hadoctor.bundle.logs import condensed
from hadoctor.bundle.tree import File, Tree
from hadoctor.logs.times import stated_zone, wall_time

MARK = "basic-environment.txt"
_TOPICS = (
    "basic-environment basic-health-check ha network net ntp systemd rpm sysconfig memory fs-diskio"
    " env drbd"
).split()
FILES = (rf"(?:{'|'.join(_TOPICS)})\.txt",)
LOGS = (r"messages\.txt",)
_HEADING = b"#==[ "
_OF_LOG = re.compile(rb"#==\[ (?:Log|.*\n# (?:/var/log/|\S*journalctl ))")


def shortened(content: Iterable[bytes]) -> Iterator[bytes]:
    """The file of a topic with its logs condensed: `supportconfig -l` includes them in full."""
    for _, numbered in groupby(_by_section(content), itemgetter(0)):
        pieces = map(itemgetter(1), numbered)
        start = b"".join(islice(pieces, 2))
        if _OF_LOG.match(start) and start.count(b"\n") > 1:
            heading, title, log = start.split(b"\n", 2)
            yield b"\n".join((heading, title, condensed(chain([log], pieces))))
        else:
            yield from chain([start], pieces)


def _by_section(content: Iterable[bytes]) -> Iterator[tuple[int, bytes]]:
    """Pieces that end with a line, each with the number of its section."""
    number, rest = 0, b""
    for chunk in content:
        data = rest + chunk
        end = data.rfind(b"\n") + 1 or len(data)
        (first, *others), rest = (b"\n" + data[:end]).split(b"\n" + _HEADING), data[end:]
        text = [(first + b"\n")[1:], *(_HEADING + one + b"\n" for one in others)]
        text[-1] = text[-1][:-1]
        yield from enumerate(text, number)
        number += len(others)
    yield number, rest


def read(tree: Tree) -> Collected:
    files: dict[str, File] = {}
    outputs: dict[str, str] = {}
    for topic in _TOPICS:
        for kind, section in sections(tree.text(f"{topic}.txt"), r"#==\[ (\w+) .*"):
            title, _, body = section.removeprefix("# ").partition("\n")
            path, _, remark = title.partition(" - ")
            body = body.rstrip("\n") + "\n"
            if kind == "Command" and not body.startswith("ERROR: Command not found"):
                outputs.setdefault(command_name(title), body)
            elif kind in ("Configuration", "Log") and "not found" not in remark:
                files.setdefault(path.lstrip("/"), File(body.encode()))
    for name, value in re.findall(r"(?m)^(net\.\S+) = (.*)", outputs.get("sysctl_-a", "")):
        files[f"proc/sys/{name.translate(str.maketrans('./', '/.'))}"] = File(value.encode())
    journal = tree.text("messages.txt")
    status = outputs.get("timedatectl") or outputs.get("timedatectl_--no-pager_status", "")
    zone = stated_zone(status, journal) or 0
    wall = wall_time(outputs.get("date", "")) or wall_time(field(status, "Local time"))
    name = "".join(outputs.get("uname_-a", "").split()[1:2]) or outputs.get("hostname", "").strip()
    return Collected(
        name, "supportconfig", wall - zone if wall else 0, zone, Tree(files), outputs, journal
    )
