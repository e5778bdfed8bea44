"""# RUN443 standby-cannot-take-over

The node that would take over a resource lacks something that the resource needs in order to start.

## Why

Pacemaker only finds that out during the failover, when the service is already down. With `--all` or `--on`,
hadoctor asks the scheduler which node would take over, and compares that node with the active one: programs, units,
users and their IDs, devices, interfaces, addresses, ports, and the files that parameters, units and configurations
name. It also runs the service's own test, such as `nginx -t`, in a sandbox. Nothing is started.

The running processes show what else the service needs: its libraries, groups and servers. hadoctor checks these too,
and the commands that its scripts call, and whether its certificates have expired. This works for any unit, and for your
own agents. To keep these checks in saved facts, use `show facts --all -o DIRECTORY`. CLU011 compares the settings of the
services between the nodes.

**A standby that passes can still fail.** Only a drill starts the service. These are the limits of the check:

* It does not look into shared or network file systems, volume groups or containers.
* It misses a library, file or connection that the service uses only briefly and names nowhere.
* It does not check other servers if a resource, such as `Route` or a VPN, moves routes between the nodes.
* It does not find a wrong SELinux label, because the configuration tests run unconfined.
* It checks at most 300 resources, and runs at most 8 tests on a node.

With `--probe` alone there is no node to compare with, so only certain problems are reported.

## When to ignore it

If something creates what is missing right before the start. A constraint for that resource tells Pacemaker, too.

## Bad

```facts
{"Takeovers": {"node": "node2", "failovers": [{"lost": "node1", "obstacles": [
  {"resource": "lb", "node": "node2", "active": "node1",
   "need": {"kind": "file", "name": "/etc/haproxy/site.pem", "origin": "/etc/haproxy/haproxy.cfg:31",
            "problem": "is missing"}}
]}]}}
```

## Good

```facts
{"Takeovers": {"node": "node2", "failovers": [{"lost": "node1", "targets": [{"resource": "lb", "node": "node2"}]}]}}
```

## Sources

* crm_simulate(8), systemd.exec(5), and the agents of resource-agents 4.12
"""

from hadoctor.facts import Unknown
from hadoctor.facts.node.failover import Takeovers
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Severity, Unchecked
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.rule import Findings, When, rule

from ._obstacles import by_resource_on, obstacle_finding


@rule("RUN443", severity=Severity.WARNING, since="0.3", layer="resources", when=When.NOW)
def standby_cannot_take_over(takeovers: Takeovers, pacemaker: Pacemaker | Unknown) -> Findings:
    failovers = takeovers.failovers
    obstacles = (obstacle for failover in failovers for obstacle in failover.obstacles)
    for unmet_needs in by_resource_on(takeovers.node, obstacles, pacemaker):
        lost = listed(
            failover.lost_node for failover in failovers if unmet_needs[0] in failover.obstacles
        )
        yield obstacle_finding(
            f"{takeovers.node} cannot take over '{unmet_needs[0].resource}'",
            unmet_needs,
            f"if {lost} is lost, the cluster will move the resource to that node, where it will fail",
        )
    for failover in failovers:
        at = evidence(f"the loss of {failover.lost_node}")
        yield from (
            Unchecked(why, at) for why in failover.unchecked if failover.lost_node == takeovers.node
        )
