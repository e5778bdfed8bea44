"""Converts the output of `iptables -nvL` to the lines of iptables-save."""

from __future__ import annotations

import re
from collections.abc import Iterator

from hadoctor.collect.bundle.collected_node import sections

_IPTABLES_ROW = re.compile(
    r" *\d\w* +\d\w* (\S*) +(\S+) +(?:(--|[-!]f) +)?(\S+) +(\S+) +(\S+) +(\S+) *(\[goto\])?(.*)"
)
"""A rule in the output of `iptables -nvL`. After the two counters, the groups are: 1 target, 2 protocol, 3
fragment flag, 4 input interface, 5 output interface, 6 source, 7 destination, 8 `[goto]`, 9 the matches."""
_MATCH_OPTIONS = (
    (r"(?:udp|tcp|sctp)(?= |$)|/\*.*?\*/|reject-with \S+|LOG flags .*", ""),
    (r"([sd])pts?:(!?)([\d:]+)", r"\2 --\1port \3"),
    (r"multiport ([sd]ports) +(!?) ?([\d,:]+)", r"-m multiport \2 --\1 \3"),
    (r"(!?) ?(?:ct)?state ([A-Z,]+)", r"-m conntrack \1 --ctstate \2"),
    (r"ADDRTYPE match (src|dst)-type (!?)([A-Z,]+)", r"-m addrtype \2 --\1-type \3"),
    (r"PKTTYPE (!?)= (\w+)", r"-m pkttype \1 --pkt-type \2"),
    (r"icmptype (\d+)", r"-m icmp --icmp-type \1"),
    (r"ipv6-icmptype (\d+)", r"--icmpv6-type \1"),
    (r"limit: avg (\S+) burst \d+", r"-m limit --limit \1"),
    (r"rt type:(\d+)", r"-m rt --rt-type \1"),
    # Any other match becomes an unknown option, so that the checks treat it as uncertain whether the rule
    # applies to a packet.
    (r"\W*(\w*).*", r"-m \1… --…"),
)
"""For each match as `iptables -nvL` prints it, a template for the same match in iptables-save. The first
entry drops the texts that do not restrict the rule any further."""
_WILDCARDS = ("all", "0", "*", "0.0.0.0/0", "::/0")


def listing_to_save_lines(listing: str) -> Iterator[str]:
    """Yields the lines of iptables-save for the chains in the output of `iptables -nvL`."""
    for title, rows in sections(listing, r"Chain (\S+ \(\w+ \w+).*"):
        # The title is `INPUT (policy ACCEPT` for a built-in chain, and `NAME (2 references` for any other.
        chain, kind, policy = title.split()
        yield f":{chain} {policy if kind == '(policy' else '-'} [0:0]"
        for row in filter(None, (_IPTABLES_ROW.match(line[:1000]) for line in rows.splitlines())):
            yield " ".join(f"-A {chain} {' '.join(_convert_rule_options(row))}".split())


def _convert_rule_options(row: re.Match[str]) -> Iterator[str]:
    """Yields the options of iptables-save for a match of `_IPTABLES_ROW`."""
    # The options -s, -d, -i, -o and -p, each with the group that holds its value.
    for option, value in zip("sdiop", row.group(6, 7, 4, 5, 2), strict=True):
        if value not in _WILDCARDS:
            yield f"! -{option} {value[1:]}" if value[0] == "!" else f"-{option} {value}"
    if row[3] == "-f":
        yield "-f"
    remaining = row[9]
    while remaining := remaining.strip():
        match, option = next(
            (candidate, template)
            for pattern, template in _MATCH_OPTIONS
            if (candidate := re.match(pattern, remaining))
        )
        yield match.expand(option)
        remaining = remaining[match.end() :]
    if row[1]:
        yield f"{'-g' if row[8] else '-j'} {row[1]}"
