"""# CLU030 floating-address-taken

Another host answers for an IP address that the cluster runs.

## Why

Clients reach whichever host answered last, so connections break at random. The cluster does not notice, because the
address is on its node too. Often the other host is the server that the cluster replaced, or it got the address by DHCP.

A host that also answers for the node's fixed address is assumed to be a router, and is not reported. Neither is any
answer in a cloud.

## When to ignore it

If a router or load balancer answers for this address on purpose.

## Bad

```peers n1-n2
{
  "n1": {"cib.xml": "<cib><configuration><resources><primitive id='vip' class='ocf' provider='heartbeat' type='IPaddr2'><instance_attributes id='a'><nvpair id='b' name='ip' value='10.0.0.100'/></instance_attributes></primitive></resources></configuration></cib>",
         "ArpAnswers": {"answers": [{"address": "10.0.0.100", "interface": "eth0", "mac": "52:54:00:00:00:99"}]}},
  "n2": {"ip-addr.json": [{"ifname": "eth0", "link_type": "ether", "address": "52:54:00:00:00:02", "addr_info": [{"local": "10.0.0.2", "prefixlen": 24}]}]}
}
```

## Good

```peers n1-n2
{
  "n1": {"cib.xml": "<cib><configuration><resources><primitive id='vip' class='ocf' provider='heartbeat' type='IPaddr2'><instance_attributes id='a'><nvpair id='b' name='ip' value='10.0.0.100'/></instance_attributes></primitive></resources></configuration></cib>",
         "ArpAnswers": {"answers": []}},
  "n2": {"ip-addr.json": [{"ifname": "eth0", "link_type": "ether", "address": "52:54:00:00:00:02", "addr_info": [{"local": "10.0.0.2", "prefixlen": 24}]}]}
}
```

## Sources

* arping(8) of iputils: -D
"""

from hadoctor.command import sh
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.pings import ArpAnswers
from hadoctor.facts.peers import Peers
from hadoctor.finding import Finding, Severity, Unchecked, guided
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.rule import Findings, When, rule
from hadoctor.thing import resources

from ._sides import node_things


@rule("CLU030", severity=Severity.ERROR, layer="network", when=When.NOW)
def floating_address_taken(peers: Peers) -> Findings:
    if peers.newest_cib is None or any(identity.cloud for _, identity in peers.with_fact(Identity)):
        return
    _, configuration = peers.newest_cib
    floating = {
        str(vip.literal): vip.resource.id
        for vip in floating_addresses(configuration)
        if not (vip.is_lvs_real_server or vip.resource.clone)
    }
    if not floating:
        return
    # Answers from the cluster's own nodes are left out, because RUN007 reports an address that is on two
    # nodes.
    cluster_macs = {
        interface.mac
        for _, interfaces in peers.with_fact(Interfaces)
        for interface in interfaces.interfaces
    }
    for peer in peers.members:
        arp = peer.get(ArpAnswers)
        if isinstance(arp, Unknown):
            if arp.kind is not Missing.NOT_GIVEN:
                yield Unchecked(arp.why, peer.evidence("arping"))
            continue
        # The probe also asks for the node's fixed address. A host that answers for that one is a router.
        routers = {answer.mac for answer in arp.answers if answer.address not in floating}
        for ip, interface, mac in arp.answers:
            if mac not in cluster_macs | routers:
                yield Finding(
                    f"another host ({mac}) answers for {ip}, the address of '{floating[ip]}'",
                    peer.evidence(sh("arping -D -I {} -- {}", interface, ip), mac),
                    why=f"some clients reach that host instead of {peer.name}",
                    fix=guided(f"remove {ip} from the host with {mac}"),
                    about=(*node_things((peer,)), *resources(floating[ip])),
                )
