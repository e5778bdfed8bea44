"""# TOT027 excluded-ip-version

An address has an IP version that `ip_version` excludes.

## Why

Corosync rejects such an address. Without `ip_version`, udp and all of 2.x support only IPv4. 2.x silently drops
such a node, unless it is its own.

## When to ignore it

Never.

## Bad

```corosync no-nodes
totem {
    version: 2
    cluster_name: test
    ip_version: ipv4
}
nodelist {
    node {
        ring0_addr: fd00::1
        name: node1
        nodeid: 1
    }
}
```

## Good

```corosync no-nodes
totem {
    version: 2
    cluster_name: test
    ip_version: ipv6
}
nodelist {
    node {
        ring0_addr: fd00::1
        name: node1
        nodeid: 1
    }
}
```

## Sources

* corosync.conf(5): ip_version
* the daemon, `corosync -t`, and started
"""

from hadoctor.finding import Blocks, Finding, Severity, guided
from hadoctor.model.address_uses import AddressUse, address_uses
from hadoctor.model.corosync import Corosync
from hadoctor.model.line_faults import repetition_notes
from hadoctor.phrase import REJECTED
from hadoctor.rule import Findings, rule

from . import is_excluded_family


@rule("TOT027", severity=Severity.ERROR)
def excluded_ip_version(corosync: Corosync) -> Findings:
    unusable = [
        use
        for use in address_uses(corosync)
        if use.key != "mcastaddr" and is_excluded_family(corosync, use.entry)
    ]
    setting = corosync.entry("totem.ip_version")
    valid_setting = (
        setting is None or setting.option is None or setting.text in setting.option.words
    )
    if not unusable or not valid_setting:
        return  # COR018 reports an invalid ip_version.
    # The addresses that make corosync fail come first.
    unusable.sort(key=lambda use: use.blocks is None)
    first = unusable[0]
    blocks = first.blocks or _blocks_without_votes(corosync, unusable)
    family = 6 if corosync.families == (4,) else 4
    limit = (
        f"ip_version is {setting.text}" if setting else "corosync uses only IPv4 without ip_version"
    )
    why = "corosync silently ignores the address and never contacts that node"
    if blocks:
        why = REJECTED if blocks is Blocks.LOAD else "corosync does not start"
    yield Finding(
        f"{first.key} '{first.entry.text}' is IPv{family}, but {limit}",
        at=first.entry.span,
        notes=repetition_notes([use.entry.span for use in unusable], "here too"),
        why=why,
        blocks=blocks,
        fix=guided("set ip_version, or use other addresses"),
    )


def _blocks_without_votes(corosync: Corosync, unusable: list[AddressUse]) -> Blocks | None:
    """Returns Blocks.START if corosync fails for lack of votes.

    Corosync 2 with bindnetaddr starts without finding itself in the nodelist, but then no node can vote."""
    not_in_nodelist = (
        not corosync.possible_local_nodes
        and all(use.node for use in unusable)
        and bool(corosync.links)
    )
    votes = corosync.votes
    return (
        Blocks.START
        if not_in_nodelist and votes.uses_votequorum and not votes.expected_votes
        else None
    )
