"""# CLD005 tcp-timestamps-on-azure

TCP timestamps are on, although the node is behind an Azure load balancer.

## Why

Microsoft's guides for SAP clusters require `net.ipv4.tcp_timestamps = 0`, because timestamps make the health probes fail.
The load balancer then sends no traffic to the node that has the address. The kernel's default is 1, and saptune can
restore it at boot.

## When to ignore it

If Microsoft's guide for your workload does not ask for it, and the health probes succeed on every node.

## Bad

```crm
primitive ip IPaddr2 params ip=10.0.0.100
primitive probe azure-lb params port=62500
```

```facts
{"Sysctls": {"values": {"net.ipv4.tcp_timestamps": "1"}}}
```

## Good

```crm
primitive ip IPaddr2 params ip=10.0.0.100
primitive probe azure-lb params port=62500
```

```facts
{"Sysctls": {"values": {"net.ipv4.tcp_timestamps": "0"}}}
```

## Sources

* Microsoft's guides to high availability for SAP on SLES and RHEL in Azure
* the role sap_hana_preconfigure in sap-linuxlab/community.sap_install, which overrides saptune's note 2382421
"""

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.kernel_settings import Sysctls
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, Unchecked, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.rule import Findings, rule
from hadoctor.thing import option

SYSCTL_NAME = "net.ipv4.tcp_timestamps"


@rule("CLD005", severity=Severity.WARNING, layer="network")
def tcp_timestamps_on_azure(
    pacemaker: Pacemaker | Unknown, sysctls: Sysctls | Unknown, identity: Identity | Unknown
) -> Findings:
    cloud = "" if isinstance(identity, Unknown) else identity.cloud
    services = () if isinstance(pacemaker, Unknown) else pacemaker.services
    responder = next((service for service in services if _answers_probes(service, cloud)), None)
    if responder is None:
        return
    value = None if isinstance(sysctls, Unknown) else sysctls.get(SYSCTL_NAME)
    if value is None:
        yield Unchecked(f"the value of {SYSCTL_NAME} is not known", responder.id_at)
    elif value != "0":
        yield Finding(
            f"TCP timestamps are on, but '{responder.id}' answers the probes of an Azure load balancer",
            at=evidence(sh("sysctl {}", SYSCTL_NAME), f"{SYSCTL_NAME} = {value}"),
            why="according to Microsoft, timestamps can make the probes fail,"
            " and clients then cannot reach the virtual IP",
            fix=guided(
                "on all nodes, set it to 0 in /etc/sysctl.d and in saptune if you use it; for now",
                sh("sysctl -w {}=0", SYSCTL_NAME),
            ),
            about=(option(SYSCTL_NAME),),
        )


def _answers_probes(resource: Resource, cloud: str) -> bool:
    """Returns whether the resource answers the health probes of an Azure load balancer.

    Older guides run socat or nc instead of azure-lb. So do the guides of other clouds, so those count only
    on Azure."""
    agent = resource.agent.type if resource.agent else ""
    listens = agent == "anything" and setting_text(resource.param("binfile")).endswith(
        ("/socat", "/nc")
    )
    return (agent == "azure-lb" and cloud in ("azure", "")) or (listens and cloud == "azure")
