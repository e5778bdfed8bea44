"""# TOT016 links-share-subnet

Two links use the same network.

## Why

The second link should work when the first one fails. But within one network the system sends the packets of
both links through the same interface, whatever their source address is, as there is only one route. If that
interface or its cable fails, both links fail.

To give hadoctor the netmasks, save the output of `ip -j addr` as ip-addr.json next to the configuration.
Without that file, the rule reports only links whose addresses overlap, so that a network with one link also
contains the other. Other addresses that are close to each other are listed as not checked.

## When to ignore it

If source-based routing (`ip rule`) sends each link through its own interface.

## Bad

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        ring1_addr: 10.0.0.3
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        ring1_addr: 10.0.0.4
        name: node2
        nodeid: 2
    }
}
```

## Good

```corosync no-nodes
nodelist {
    node {
        ring0_addr: 10.0.0.1
        ring1_addr: 10.1.0.1
        name: node1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        ring1_addr: 10.1.0.2
        name: node2
        nodeid: 2
    }
}
```

## Sources

* corosync.conf(5): nodelist; ip-route(8)
* two interfaces in one network: `ip route get` names the same one for both source addresses
"""

from itertools import combinations

from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.finding import Finding, Note, Severity, Unchecked, guided
from hadoctor.model.address import IpLiteral
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import Link
from hadoctor.model.networks import Network, smallest_common_network
from hadoctor.model.nodelist import LINKS_MAX
from hadoctor.rule import Findings, rule

USUAL_PREFIX = {4: 24, 6: 64}
"""The usual prefix length of each IP version. A larger network is not inferred from addresses alone."""


@rule("TOT016", severity=Severity.WARNING)
def links_share_subnet(corosync: Corosync, interfaces: Interfaces | Unknown) -> Findings:
    if corosync.target.since("3.0") and corosync.transport != "knet":
        return
    host_interfaces = interfaces if isinstance(interfaces, Interfaces) else None
    links = [link for link in corosync.links if len(link.members) > 1][:LINKS_MAX]
    for link, other in combinations(links, 2):
        if set(_literals(link)) & set(_literals(other)):
            continue  # COR010 reports an address that is used twice.
        first, second = link.members[0], other.members[0]
        pair_text = f"'{first.entry.text}' of link {link.number} and '{second.entry.text}' of link {other.number}"
        if (
            host_interfaces
            and (network := _local_network(link, host_interfaces))
            and (other_network := _local_network(other, host_interfaces))
        ):
            shared = network if network == other_network else None
        else:
            shared = _infer_shared_network(link, other)
            if shared is None and _may_share_network(link, other):
                yield Unchecked(
                    f"needs the node: whether {pair_text} are in the same network",
                    second.entry.span,
                )
        if shared is not None:
            yield Finding(
                f"{pair_text} are in the same network, {shared}",
                at=second.entry.span,
                notes=(Note(first.entry.span, f"link {link.number}"),),
                why="both links use the same interface, so they will fail together",
                fix=guided("use a separate network for each link"),
            )
            return


def _literals(link: Link) -> list[IpLiteral]:
    return [member.address for member in link.members if isinstance(member.address, IpLiteral)]


def _local_network(link: Link, interfaces: Interfaces) -> Network | None:
    """Returns the network of the link on this host, or None if the host has none of its addresses."""
    own_addresses = (interfaces.find_address(literal) for literal in _literals(link))
    return next((local.network for local in own_addresses if local), None)


def _infer_shared_network(first: Link, second: Link) -> Network | None:
    """Returns the smallest network around one link's addresses, if it is small and contains an address of
    the other link."""
    for link, other in ((first, second), (second, first)):
        network, literals = smallest_common_network(_literals(link)), _literals(link)
        if (
            network is None
            or network.length < USUAL_PREFIX[network.family]
            or len(literals) < len(link.members)
        ):
            continue
        if any(network.holds(literal) for literal in _literals(other)):
            return network
    return None


def _may_share_network(first: Link, second: Link) -> bool:
    """Returns whether the addresses of both links fit into one network of the usual size."""
    network = smallest_common_network([*_literals(first), *_literals(second)])
    return network is not None and network.length >= USUAL_PREFIX[network.family]
