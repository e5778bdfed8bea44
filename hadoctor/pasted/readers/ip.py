"""Interfaces and their addresses: `ip addr`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.bundle.outputs.ip import as_json
from hadoctor.facts import interfaces
from hadoctor.facts.node.carriers import SomeInterfaces
from hadoctor.pasted.part import Answers, Part, Reader
from hadoctor.pasted.readers.cmap import shortened
from hadoctor.source import Source

_COMMAND = r"(?:\S{0,40}/)?ip (?:-\w+ ){0,4}a(?:d|dd|ddr|ddress)?\b"
_ALL = re.compile(r"(?:(?:\S{0,40}/)?ip (?:-[cd] )?a\w*(?: (?:s|sh|show|l|ls|list))? *)?")


def _addresses(part: Part) -> Iterator[Answers]:
    text = "\n".join(line.strip() for line in part.text.splitlines())
    found = interfaces.read(Source("ip addr", (as_json(text) or "").encode()))
    if not isinstance(found, interfaces.Interfaces):
        return
    yield Answers(facts={SomeInterfaces: SomeInterfaces(found.interfaces)})
    # The rules take an address that is on no interface for one that the host lacks.
    numbers = [one.number for one in found.interfaces]
    begins = numbers[:2] == [1, 2] and any(not one.literal.loopback for one in found.addresses)
    ends = re.findall(r"(?m)^(?:\d+:|inet|link/|valid_lft)", text)[-1] in ("valid_lft", "link/")
    # People replace addresses that they do not want to show.
    readable = len(found.addresses) == len(re.findall(r"(?m)^inet6? ", text))
    filtered = not _ALL.fullmatch(part.command) or "link/" not in text
    if begins and ends and readable and not filtered and not shortened(part):
        yield Answers(outputs={"ip addr": text})


READERS = (
    Reader(
        "ip addr",
        r"\s{0,40}\d{1,10}: [^\s:]{1,40}: <[A-Z_,-]{0,200}> mtu ",
        r"\s{0,40}(?:link/\w|inet6? |valid_lft |altname |(?:group|qlen|default) \w+)",
        _addresses,
        _COMMAND,
    ),
)
