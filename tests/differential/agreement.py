"""Defines when our result and the daemon's agree."""

from __future__ import annotations

import re

from hadoctor.engine import Report
from tests.daemon.addresses import local_addresses
from tests.examples import blocks

# Rejections that depend on the host: the daemon's message, and the rule that must report that it
# needs the node.
HOST = (
    (re.compile(r"The '.*' (user|group) is not found"), "COR033"),
    (re.compile(r"failed to parse (node|bindnet|mcast) address"), "NET009"),
    # Without a nodeid, udp and udpu also say this about a name that does not resolve.
    (re.compile(r"An IPV6 network requires .* for address '[^:']*'"), "NET009"),
    (re.compile(r"No valid name found for local host|No interfaces defined"), "NET005"),
    (re.compile(r"Protocol not supported|SCTP transport is deprecated"), "TOT021"),
    (re.compile(r"Can't open logfile"), "COR029"),
    (re.compile(r"Could not open|Could not read|Could only read"), "SEC005"),
    (re.compile(r"[Ss]tate directory|Required directory"), "COR035"),
)


# If no node has an address to identify it by, the host decides which one the daemon considers
# itself, and so whether that node has the required settings.
WHICH_NODE = re.compile(
    r"No multicast port|explicit nodeid for the local node|An IPV6 network requires"
)


def needs_the_node(report: Report, messages: tuple[str, ...]) -> bool:
    """The daemon rejected the file for a reason on the host, and the report says that it depends on
    the host."""
    named = {skipped.code for skipped in report.skipped if skipped.at is not None}
    text = " ".join(messages)
    unidentified = any("which node of the nodelist" in skipped.why for skipped in report.skipped)
    if unidentified and WHICH_NODE.search(text):
        return True
    return any(pattern.search(text) and code in named for pattern, code in HOST)


def loads(report: Report) -> bool:
    return "load" not in blocks(report)


def starts(report: Report) -> bool:
    return not blocks(report)


def first_first(data: bytes) -> list[str]:
    """The addresses for `corosync -t`, ordered so that the first node with an address is the local
    one, as in our check: the daemon uses the first address that the kernel lists, and the kernel
    lists IPv6 addresses in reverse order."""
    found = local_addresses(data)
    return [a for a in found if ":" not in a] + [a for a in reversed(found) if ":" in a]
