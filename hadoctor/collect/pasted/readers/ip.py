"""Reads the pasted output of `ip addr`: the interfaces and their addresses."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.bundle.network import ip_addr_to_json
from hadoctor.collect.pasted.part import PastedNodeData, PastedPart, Reader, has_omissions
from hadoctor.facts import interfaces
from hadoctor.facts.node.interface_health import SomeInterfaces
from hadoctor.source import Source

_IP_COMMAND = r"(?:\S{0,40}/)?ip (?:-\w+ ){0,4}a(?:d|dd|ddr|ddress)?\b"
_UNFILTERED_IP_COMMAND = re.compile(
    r"(?:(?:\S{0,40}/)?ip (?:-[cd] )?a\w*(?: (?:s|sh|show|l|ls|list))? *)?"
)


def _read_ip_addr(part: PastedPart) -> Iterator[PastedNodeData]:
    text = "\n".join(line.strip() for line in part.text.splitlines())
    parsed = interfaces.read_interfaces(Source("ip addr", (ip_addr_to_json(text) or "").encode()))
    if not isinstance(parsed, interfaces.Interfaces):
        return
    # Unlike `Interfaces`, this fact may be incomplete, so it does not prove that the host lacks an address.
    yield PastedNodeData(facts={SomeInterfaces: SomeInterfaces(parsed.interfaces)})
    # The rules treat an address that is on no interface as one that the host lacks, so only complete output
    # is passed on.
    numbers = [interface.number for interface in parsed.interfaces]
    # Complete output begins with the interfaces 1 and 2, and its last interface is not cut off.
    has_start = numbers[:2] == [1, 2] and any(
        not address.literal.loopback for address in parsed.addresses
    )
    has_end = re.findall(r"(?m)^(?:\d+:|inet|link/|valid_lft)", text)[-1] in ("valid_lft", "link/")
    # People replace addresses that they do not want to show. Fewer addresses than `inet` lines are then
    # parsed.
    readable = len(parsed.addresses) == len(re.findall(r"(?m)^inet6? ", text))
    filtered = not _UNFILTERED_IP_COMMAND.fullmatch(part.command) or "link/" not in text
    if has_start and has_end and readable and not filtered and not has_omissions(part):
        yield PastedNodeData(outputs={"ip addr": text})


IP_READERS = (
    Reader(
        "ip addr",
        first_line_pattern=r"\s{0,40}\d{1,10}: [^\s:]{1,40}: <[A-Z_,-]{0,200}> mtu ",
        later_line_pattern=r"\s{0,40}(?:link/\w|inet6? |valid_lft |altname |(?:group|qlen|default) \w+)",
        read=_read_ip_addr,
        command_pattern=_IP_COMMAND,
    ),
)
