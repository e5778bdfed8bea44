"""# CLU008 agent-missing-on-node

A service that the cluster runs is missing on some nodes.

## Why

Pacemaker checks on every node whether a resource runs there. If the unit is missing, it reports `not
installed` and never starts the resource on that node. The cluster looks healthy until the node fails that has
the service.

Missing OCF and fence agents are reported by RES001, for each node.

## When to ignore it

If the resource cannot run on that node for a reason that is not in a location constraint.

## Bad

```peers n1-n2
{
  "n1": {"UnitFiles": {"states": {"shop.service": "disabled", "ssh.service": "enabled"}},
         "cib.xml": "<cib><configuration><crm_config/><nodes/><resources><primitive id='shop' class='systemd' type='shop'/></resources><constraints/></configuration></cib>"},
  "n2": {"UnitFiles": {"states": {"ssh.service": "enabled"}}}
}
```

## Good

```peers n1-n2
{
  "n1": {"UnitFiles": {"states": {"shop.service": "disabled", "ssh.service": "enabled"}},
         "cib.xml": "<cib><configuration><crm_config/><nodes/><resources><primitive id='shop' class='systemd' type='shop'/></resources><constraints><rsc_location id='l' rsc='shop' node='n2' score='-INFINITY'/></constraints></configuration></cib>"},
  "n2": {"UnitFiles": {"states": {"ssh.service": "enabled"}}}
}
```

## Sources

* Pacemaker Administration: probes, the exit code 5 (not installed)
"""

from hadoctor.facts.node.resource_units import UnitFiles
from hadoctor.facts.peers import Peers
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.pacemaker.bans import make_exclusion_test
from hadoctor.model.pacemaker.services import service_units
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import resources

from ._sides import node_things


@rule("CLU008", severity=Severity.ERROR, layer="resources", causes=Condition.RESOURCE_DOWN)
def agent_missing_on_node(peers: Peers) -> Findings:
    if peers.newest_cib is None:
        return
    cib_peer, configuration = peers.newest_cib
    services = [
        service
        for service in configuration.services
        if service.agent and service.agent.class_ == "systemd"
    ]
    if services:
        yield from peers.unchecked_without(UnitFiles)
    known = [(peer, files.states) for peer, files in peers.with_fact(UnitFiles) if files.states]
    is_banned = {peer: make_exclusion_test(configuration, peer.names) for peer, _ in known}
    for resource in services:
        (unit,) = service_units(resource)
        # The list of unit files has only the template of a unit such as `name@instance`.
        if "@" in unit:
            continue
        candidates = [(peer, states) for peer, states in known if not is_banned[peer](resource)]
        installed_on = [peer for peer, states in candidates if unit in states]
        missing_on = [peer for peer, states in candidates if unit not in states]
        if installed_on and missing_on:
            spans = [
                peer.evidence("systemctl list-unit-files", f"no {unit}") for peer in missing_on
            ]
            yield Finding(
                f"'{resource.id}': {unit} is missing on {listed(peer.name for peer in missing_on)},"
                f" but installed on {listed(peer.name for peer in installed_on)}",
                cib_peer.place(resource.id_at),
                tuple(Note(at, "not installed") for at in spans),
                why="the resource cannot run there if the other nodes fail",
                fix=guided(
                    "install it on all nodes, or ban the resource from the nodes that lack it"
                ),
                about=(*node_things(missing_on), *resources(resource.id)),
            )
