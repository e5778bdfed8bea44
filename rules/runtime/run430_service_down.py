"""# RUN430 service-down

A service is down, although Pacemaker still shows it as running.

## Why

Pacemaker notices a failure only at the next monitor, and never without one. Until then its status says "Started", while
clients get no answer. hadoctor looks at the unit and the processes themselves, and reads why they ended.

This needs root. It is not checked while the cluster is busy, or the resource is in maintenance. The same holds for
RUN431, RUN432 and RUN434, which report a service that runs but is of no use to its clients.

## When to ignore it

If the next monitor is only seconds away. To work on a service manually, put its resource into maintenance first.

## Bad

```facts two-nodes
{"ClusterState": {"resources": [{"id": "shop", "agent": "systemd:shop", "role": "Started", "nodes": ["node1"]}]},
 "RunningServices": {"services": [{"resource": "shop", "unit": "shop.service", "unit_state": "failed"}]}}
```

## Good

```facts two-nodes
{"ClusterState": {"resources": [{"id": "shop", "agent": "systemd:shop", "role": "Started", "nodes": ["node1"]}]},
 "RunningServices": {"services": [{"resource": "shop", "unit": "shop.service", "unit_state": "active"}]}}
```

## Sources

* Pacemaker Explained: Monitoring Resources for Failure
* systemctl(1): unit states
"""

from hadoctor.command import instruction, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.readiness import Readiness
from hadoctor.facts.node.running_services import RunningService, RunningServices
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Note, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.timing import recurring_monitors
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.source import Span
from hadoctor.thing import resources


@rule(
    "RUN430",
    severity=Severity.ERROR,
    since="0.3",
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
    explains=Condition.REQUEST_REFUSED,
)
def service_down(
    running: RunningServices,
    cluster: ClusterState,
    pacemaker: Pacemaker | Unknown,
    readiness: Readiness | Unknown,
) -> Findings:
    # While Pacemaker is starting or stopping resources, the processes and the status may show different
    # moments, so they are not compared.
    if cluster.in_transition:
        return
    for service in running.services:
        if not service.problem:
            continue
        name = service.resource
        resource = None if isinstance(pacemaker, Unknown) else pacemaker.resources.get(name)
        is_unwatched = (
            isinstance(pacemaker, Pacemaker)
            and resource
            and not recurring_monitors(pacemaker, resource)
        )
        last_lines = Note(evidence(service.log, " | ".join(service.logged)), "its last messages")
        yield Finding(
            f"'{name}' is down, although Pacemaker shows it as running: {service.problem}",
            at=_evidence(service),
            notes=(last_lines,) if service.logged else (),
            why="clients get no answer, and the cluster will not notice because the resource has"
            " no monitor"
            if is_unwatched
            else "clients will get no answer until the next monitor notices the failure",
            fix=guided(_advice(service, readiness)),
            about=resources(name),
        )


def _advice(service: RunningService, readiness: Readiness | Unknown) -> str:
    if service.frozen:
        return "find out who suspended it, and resume its processes with SIGCONT"
    if service.replicates:
        # A refresh would make the cluster forget which instance was the primary.
        return "let the next monitor recover it, and do not start it manually"
    refresh = sh("crm_resource --refresh --resource={}", service.resource)
    needs = () if isinstance(readiness, Unknown) else readiness.needs.get(service.resource, ())
    if any(need.problem and need.prevents_start for need in needs):
        return instruction(
            "first correct what keeps it from starting; then let the cluster recover it", refresh
        )
    return instruction("let the cluster check and recover it now", refresh)


def _evidence(service: RunningService) -> Span:
    if service.frozen:
        return evidence("ps -e -o stat,comm", "T")
    if service.unit_state in ("", "active"):
        return evidence("ps -e", f"no {service.programs[0]}")
    return evidence(sh("systemctl status -- {}", service.unit), service.unit_state)
