"""# FW007 helper-port-blocked

The firewall of this node blocks pcsd, the quorum device or dlm.

## Why

The nodes see each other, but one thing doesn't work: `pcs` shows a node as offline, the quorum device doesn't vote, or a
shared file system hangs.

## When to ignore it

If pcsd is running, but nobody uses it from another node.

## Bad

```corosync two-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        net {
            host: 10.0.0.9
        }
    }
}
```
```iptables
*filter
:OUTPUT DROP [0:0]
-A OUTPUT -p udp -j ACCEPT
COMMIT
```

## Good

```corosync two-nodes
quorum {
    provider: corosync_votequorum
    device {
        model: net
        net {
            host: 10.0.0.9
        }
    }
}
```
```iptables
*filter
:OUTPUT DROP [0:0]
-A OUTPUT -p udp -j ACCEPT
-A OUTPUT -p tcp -m tcp --dport 5403 -j ACCEPT
COMMIT
```

## Sources

* pcsd(8): port 2224; corosync-qnetd(8): port 5403; dlm_controld(8): port 21064
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.firewall_context import FirewallContext
from hadoctor.facts.node.services import Services
from hadoctor.finding import Finding, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.firewall.obstacles import obstacles_for
from hadoctor.model.firewall.passage import Passage
from hadoctor.model.firewall.service_traffic import other_service_packets
from hadoctor.rule import Condition, Findings, When, rule

from ._packets import affected_things, obstacle_evidence


@rule(
    "FW007",
    severity=Severity.WARNING,
    when=When.NOW,
    may_cause=Condition.QDEVICE_LOST,
    advice="accept these packets before the rule that drops them",
)
def helper_port_blocked(
    corosync: Corosync,
    firewall: FirewallContext,
    services: Services | Unknown,
    cluster: ClusterState | Unknown,
) -> Findings:
    host = firewall.host
    if isinstance(host, Unknown):
        return  # This node's addresses in the cluster are unknown, which FW001 reports.
    pcsd = None if isinstance(services, Unknown) else services.get("pcsd")
    resources = () if isinstance(cluster, Unknown) else cluster.resources
    packets = other_service_packets(
        corosync,
        host,
        pcsd=pcsd is not None and pcsd.active_state == "active",
        dlm=any(resource.agent == "ocf:pacemaker:controld" for resource in resources),
    )
    for obstacle in obstacles_for(firewall.rules, packets):
        if obstacle.passage is Passage.BLOCKED:
            yield Finding(
                f"the firewall blocks {obstacle.description} ({obstacle.service})",
                obstacle_evidence(obstacle, firewall.rules),
                why=f"{obstacle.service} does not work on this node",
                about=affected_things(obstacle),
                data=obstacle,
            )
