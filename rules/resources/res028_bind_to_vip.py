"""# RES028 bind-to-vip

A service binds to a virtual IP, but may have to start without it.

## Why

A program cannot bind an address that the host does not have: haproxy, nginx and Apache do not start. Everything
works on the node with the address. On the node that should take over, the service is down, or cannot start
before the address is there. With `net.ipv4.ip_nonlocal_bind` the kernel lets programs bind to the address
anyway.

## When to ignore it

Never. The rule does not report a service that runs only on the node with the address and starts after it.

## Bad

```corosync
totem {
    version: 2
}
```
```file vip.crm
node a
node b
primitive vip IPaddr2 params ip=10.0.0.9 op monitor interval=10s
primitive lb systemd:haproxy op monitor interval=10s
clone lb-clone lb
colocation vip-with-lb inf: vip lb-clone
property stonith-enabled=false
```
```facts
{
  "Sysctls": {"values": {"net.ipv4.ip_nonlocal_bind": "0"}},
  "ServiceBinds": {"binds": [{"program": "haproxy", "path": "/etc/haproxy/haproxy.cfg",
    "line": "bind 10.0.0.9:443", "address": "10.0.0.9", "port": "443"}]}
}
```

## Good

```corosync
totem {
    version: 2
}
```
```file vip.crm
node a
node b
primitive vip IPaddr2 params ip=10.0.0.9 op monitor interval=10s
primitive lb systemd:haproxy op monitor interval=10s
clone lb-clone lb
colocation vip-with-lb inf: vip lb-clone
property stonith-enabled=false
```
```facts
{
  "Sysctls": {"values": {"net.ipv4.ip_nonlocal_bind": "1"}},
  "ServiceBinds": {"binds": [{"program": "haproxy", "path": "/etc/haproxy/haproxy.cfg",
    "line": "bind 10.0.0.9:443", "address": "10.0.0.9", "port": "443"}]}
}
```

## Sources

* Documentation/networking/ip-sysctl.rst of the kernel: ip_nonlocal_bind
* haproxy 2.6.12, nginx 1.22.1 and Apache 2.4, started on a host without the address
"""

from collections.abc import Iterator

from hadoctor.facts import Unknown
from hadoctor.facts.interfaces import Interfaces
from hadoctor.facts.node.kernel_settings import Sysctls
from hadoctor.facts.node.resource_units import UnitFiles
from hadoctor.facts.node.service_files import ServiceBind, ServiceBinds
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.address import parse
from hadoctor.model.listen_addresses import PROGRAM_BY_UNIT
from hadoctor.model.pacemaker.agent_info import is_passive
from hadoctor.model.pacemaker.constraints import Order
from hadoctor.model.pacemaker.floating_addresses import floating_addresses
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.resources import Resource
from hadoctor.model.pacemaker.services import service_units
from hadoctor.model.pacemaker.settings import setting_text
from hadoctor.rule import Condition, Findings, rule
from hadoctor.source import Span
from hadoctor.thing import option, resources

StartReason = tuple[str, Span | None]
"""Why a service starts without the address, and the place of its resource; None if systemd starts it."""


@rule("RES028", severity=Severity.WARNING, may_cause=Condition.RESOURCE_DOWN)
def bind_to_vip(
    binds: ServiceBinds,
    sysctls: Sysctls,
    pacemaker: Pacemaker,
    interfaces: Interfaces | Unknown,
    unit_files: UnitFiles | Unknown,
) -> Findings:
    # If a program binds several ports of one address, one finding is enough. The list is reversed so that
    # the dict keeps the first of them.
    for bind in {(bind.program, bind.address): bind for bind in reversed(binds.binds)}.values():
        literal = parse(bind.address)
        family = 6 if ":" in bind.address else 4
        sysctl = f"net.ipv{family}.ip_nonlocal_bind"
        if sysctls.get(sysctl) != "0":
            continue
        for vip in floating_addresses(pacemaker):
            if vip.literal != literal or vip.is_lvs_real_server or vip.resource.clone is not None:
                continue
            has_address = (
                isinstance(interfaces, Unknown) or interfaces.find_address(literal) is not None
            )
            for why, at in _start_reasons(pacemaker, vip.resource, bind, unit_files):
                yield Finding(
                    f"{bind.program} binds {bind.address} ('{vip.resource.id}') but can start without"
                    f" it: {why}",
                    at=evidence(bind.path, bind.line),
                    notes=(Note(at, "the service"),) if at is not None else (),
                    why=f"without the address, the service will fail to start because {sysctl} is 0",
                    fix=guided(f"set {sysctl}=1 on all nodes, with sysctl and in /etc/sysctl.d"),
                    severity=Severity.ERROR if at is not None and not has_address else None,
                    about=(
                        option(sysctl),
                        *resources(
                            vip.resource.id,
                            *(service.id for service in pacemaker.services if service.id_at == at),
                        ),
                    ),
                )


def _start_reasons(
    pacemaker: Pacemaker, vip: Resource, bind: ServiceBind, unit_files: UnitFiles | Unknown
) -> Iterator[StartReason]:
    """Yields why the service starts without the address, and the resource that starts it."""
    services = [service for service in pacemaker.services if _program_of(service) == bind.program]
    for service in services:
        if is_passive(service) or not _reads_config(service, bind.path):
            continue
        if service.clone is not None:
            yield f"'{service.clone.id}' runs on several nodes", service.id_at
        elif _is_earlier_in_group(service, vip):
            yield (
                f"'{service.id}' is before '{vip.id}' in group '{service.outermost.id}'",
                service.id_at,
            )
        else:
            order = _order_before_vip(pacemaker, service, vip)
            if order is not None:
                yield f"'{service.id}' starts before '{vip.id}' (order '{order.id}')", service.id_at
    if services or isinstance(unit_files, Unknown):
        return
    for unit in (unit for unit, name in PROGRAM_BY_UNIT.items() if name == bind.program):
        for starter in unit_files.at_boot(f"{unit}.service"):
            yield f"{starter} starts at boot on this node", None


def _program_of(resource: Resource) -> str:
    """Returns the program that a resource runs, or an empty string if its binds are not checked."""
    agent = resource.agent
    if agent is None:
        return ""
    if (
        agent.class_ == "ocf"
        and agent.provider == "heartbeat"
        and agent.type in PROGRAM_BY_UNIT.values()
    ):
        return agent.type
    stems = (unit.removesuffix(".service") for unit in service_units(resource))
    return next((PROGRAM_BY_UNIT[stem] for stem in stems if stem in PROGRAM_BY_UNIT), "")


def _reads_config(resource: Resource, path: str) -> bool:
    """Returns whether the resource uses the configuration file at `path`. Its parameter `configfile` can
    name another one. Any file in or below the folder of that one counts, as it may be included."""
    configured = setting_text(resource.param("configfile"))
    return not configured or path.startswith(f"{configured.rpartition('/')[0]}/")


def _is_earlier_in_group(resource: Resource, vip: Resource) -> bool:
    group = resource.parent
    if group is None or group.kind != "group" or vip.parent is not group:
        return False
    return group.children.index(resource) < group.children.index(vip)


def _order_before_vip(pacemaker: Pacemaker, resource: Resource, vip: Resource) -> Order | None:
    """Returns the constraint that starts a resource before the address, or None."""
    starts, ids, vip_ids = (None, "start"), _lineage_ids(resource), _lineage_ids(vip)
    for order in pacemaker.orders:
        if order.mode == "Mandatory" and any(
            first.name in ids
            and second.name in vip_ids
            and first.role in starts
            and second.role in starts
            for first, second in order.pairs()
        ):
            return order
    return None


def _lineage_ids(resource: Resource) -> frozenset[str]:
    """Returns the ids of a resource and of the resources that contain it."""
    return frozenset(holder.id for holder in resource.self_and_ancestors)
