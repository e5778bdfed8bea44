"""# CON164 address-after-service

A virtual IP starts after the service that listens on it.

## Why

The members of a group start in the order in which they are listed. A service that binds an address which
the node does not have yet fails to start, and then the address is not started either. This is a warning if
a parameter of the service names the address, or if it is an SAP instance. For web servers and databases
whose settings are in other files, the finding is informational. On a node, RES028 reads those files.

## When to ignore it

If the service listens on all addresses, or `net.ipv4.ip_nonlocal_bind` is 1.

## Bad

```crm
primitive vip IPaddr2 params ip=10.0.0.9
primitive db mysql params additional_parameters="--bind-address=10.0.0.9"
group service db vip
```

## Good

```crm
primitive vip IPaddr2 params ip=10.0.0.9
primitive db mysql params additional_parameters="--bind-address=10.0.0.9"
group service vip db
```

## Sources

* crm_simulate of Pacemaker 2.1.5 and 3.0.0
"""

from hadoctor.finding import Finding, FindingKind, Note, Reach, Severity
from hadoctor.model.pacemaker.agent_info import is_address, is_agent
from hadoctor.model.pacemaker.constraint_graphs import is_ordered_before
from hadoctor.model.pacemaker.edits import fix
from hadoctor.model.pacemaker.floating_addresses import FloatingAddress
from hadoctor.model.pacemaker.needs import listening_services
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.rule import Findings, rule
from hadoctor.thing import resources

CLOUD_ADDRESS_AGENTS = ("ocf:heartbeat:aws-vpc-move-ip", "ocf:heartbeat:aliyun-vpc-move-ip")
"""Agents that also add their address to an interface."""
SAP_AGENTS = ("SAPInstance", "SAPStartSrv")
SERVER_AGENTS = frozenset(
    "apache apache2 haproxy httpd mariadb mysql named nginx oralsnr pgsql postgresql"
    " SAPDatabase".split()
)


@rule(
    "CON164",
    severity=Severity.WARNING,
    reports=FindingKind.MISTAKE,
    depends_only_on=Reach.REPORTED_STATEMENTS,
)
def address_after_service(pacemaker: Pacemaker) -> Findings:
    reported = set()
    for service, address in listening_services(pacemaker):
        if is_ordered_before(pacemaker, service, address):
            reported.add(address)
            yield _late_address_finding(service, address, certain=True)
    for group in pacemaker.resources.values():
        first_address = next(filter(_is_floating_ip, group.children), None)
        if first_address is None or first_address in reported:
            continue
        earlier = group.children[: group.children.index(first_address)]
        sap = next((member for member in earlier if _is_sap_server(member)), None)
        server = sap or next(
            (member for member in earlier if _agent_type(member) in SERVER_AGENTS), None
        )
        if server is not None and is_ordered_before(pacemaker, server, first_address):
            yield _late_address_finding(server, first_address, certain=server is sap)


def _is_floating_ip(resource: Resource) -> bool:
    return (is_address(resource) and not FloatingAddress(resource).is_lvs_real_server) or is_agent(
        resource, *CLOUD_ADDRESS_AGENTS
    )


def _is_sap_server(service: Resource) -> bool:
    """Returns whether the service binds the address of its instance. HANA listens on all addresses."""
    is_hana = "_HDB" in setting_text(service.param("InstanceName"))
    return _agent_type(service) in SAP_AGENTS and not is_hana


def _agent_type(service: Resource) -> str:
    return service.agent.type.removesuffix(".service") if service.agent else ""


def _late_address_finding(service: Resource, address: Resource, *, certain: bool) -> Finding:
    return Finding(
        f"'{address.id}' starts after '{service.id}', which {'listens' if certain else 'may listen'} on it",
        address.id_at,
        (Note(service.id_at, "the service"),),
        why="a service that needs the address will fail to start without it",
        severity=None if certain else Severity.INFO,
        fix=fix(f"start '{address.id}' before '{service.id}'"),
        about=resources(service.id, address.id),
    )
