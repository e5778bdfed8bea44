"""# TOT016 links-share-subnet

Two links use the same network.

## Why

The second link should work when the first one fails. But within one network the system sends the packets of
both links through the same interface, whatever their source address is, as there is only one route. If that
interface or its cable fails, both links fail.

The host knows the netmasks: save the output of `ip -j addr` as ip-addr.json next to the configuration.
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
from hadoctor.model.address import Literal
from hadoctor.model.addresses import Network, common
from hadoctor.model.corosync import Corosync
from hadoctor.model.links import LINKS_MAX, Link
from hadoctor.rule import Findings, rule

USUAL = {4: 24, 6: 64}
"""Networks that are larger than this are not concluded from addresses alone."""


@rule("TOT016", severity=Severity.WARNING)
def links_share_subnet(corosync: Corosync, interfaces: Interfaces | Unknown) -> Findings:
    if corosync.target.since("3.0") and corosync.transport != "knet":
        return
    masks = interfaces if isinstance(interfaces, Interfaces) else None
    links = [link for link in corosync.links if len(link.members) > 1][:LINKS_MAX]
    for one, other in combinations(links, 2):
        if set(_literals(one)) & set(_literals(other)):
            continue  # COR010
        first, second = one.members[0], other.members[0]
        both = f"'{first.entry.text}' of link {one.number} and '{second.entry.text}' of link {other.number}"
        if masks and (known := _known(one, masks)) and (beside := _known(other, masks)):
            shared = known if known == beside else None
        else:
            shared = _concluded(one, other)
            if shared is None and _near(one, other):
                yield Unchecked(
                    f"needs the node: whether {both} are in the same network", second.entry.span
                )
        if shared is not None:
            yield Finding(
                f"{both} are in the same network, {shared}",
                at=second.entry.span,
                notes=(Note(first.entry.span, f"link {one.number}"),),
                why="both links use the same interface, so they fail together",
                fix=guided("use a separate network for each link"),
            )
            return


def _literals(link: Link) -> list[Literal]:
    return [member.address for member in link.members if isinstance(member.address, Literal)]


def _known(link: Link, interfaces: Interfaces) -> Network | None:
    """The network of the link on this host."""
    found = (interfaces.own(literal) for literal in _literals(link))
    return next((local.network for local in found if local), None)


def _concluded(one: Link, other: Link) -> Network | None:
    """The smallest network of one link, where it is small and holds an address of the other."""
    for link, beside in ((one, other), (other, one)):
        whole, literals = common(_literals(link)), _literals(link)
        if whole is None or whole.length < USUAL[whole.family] or len(literals) < len(link.members):
            continue
        if any(whole.holds(literal) for literal in _literals(beside)):
            return whole
    return None


def _near(one: Link, other: Link) -> bool:
    whole = common([*_literals(one), *_literals(other)])
    return whole is not None and whole.length >= USUAL[whole.family]
