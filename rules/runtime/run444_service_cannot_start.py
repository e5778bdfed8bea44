"""# RUN444 service-cannot-start

A service would not start again on the node where it runs, or on which its start has failed.

## Why

A running service keeps the configuration that it has read, and the program that it was started from. A mistake in
the file, or a program that was removed, only shows at the next start, which is often a recovery.

hadoctor makes the checks of RUN443 on these nodes too, with `--all`, `--on` or `--probe`. Where the service runs, it
only reports what certainly prevents a start, such as a syntax error.

## When to ignore it

While you are editing the configuration.

## Bad

```facts two-nodes
{"Takeovers": {"node": "node1", "restarts": [
  {"resource": "web", "node": "node1",
   "need": {"kind": "test", "name": "nginx -t", "problem": "fails",
            "lines": ["unknown directive 'sendfiles' in /etc/nginx/nginx.conf:18"]}}
]}}
```

## Good

```facts two-nodes
{"Takeovers": {"node": "node1"}}
```

## Sources

* nginx(8), haproxy(1), apache2ctl(8), mariadbd(8), postgres(1), redis-server(1)
"""

from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.action_failures import observations
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.failover import Takeovers
from hadoctor.facts.node.instances import Instances, by_resource
from hadoctor.facts.node.readiness import NeedKind
from hadoctor.finding import Severity, cure_and_cleanup
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.rule import Condition, Findings, When, rule

from ._obstacles import by_resource_on, obstacle_finding


@rule("RUN444", severity=Severity.WARNING, since="0.3", layer="resources", when=When.NOW)
def service_cannot_start(
    takeovers: Takeovers, cluster: ClusterState, pacemaker: Pacemaker | Unknown
) -> Findings:
    here = takeovers.node
    running_on = {resource.id: _working_nodes(resource) for resource in by_resource(cluster)}
    for unmet_needs in by_resource_on(here, takeovers.restart_obstacles, pacemaker):
        name = unmet_needs[0].resource
        # The first three fields of a running operation are its resource, task and node.
        if any(action[:3] == (name, "start", here) for action in cluster.pending_operations):
            why = "the cluster is starting it now, and will wait for the timeout"
            finding = obstacle_finding(f"'{name}' cannot start on {here}", unmet_needs, why)
            yield finding._replace(severity=Severity.ERROR)
            continue
        if here in running_on.get(name, ()):
            why = "it is still running, but its next start will fail, for example after a crash"
            yield obstacle_finding(f"'{name}' would not start again on {here}", unmet_needs, why)
            continue
        finding = obstacle_finding(
            f"'{name}' cannot start on {here}",
            unmet_needs,
            "the cluster tried to start it, and the start failed",
        )
        cleanup = sh("crm_resource --cleanup --resource={} --node={}", name, here)
        is_tested = unmet_needs[0].need.kind is NeedKind.TEST
        seen = "" if is_tested else _advice_after_look(cluster, name, here)
        yield finding._replace(
            severity=None if running_on.get(name) else Severity.ERROR,
            fix=finding.fix and cure_and_cleanup(seen or finding.fix.title, cleanup),
            causes=Condition.RESOURCE_DOWN,
        )


def _advice_after_look(cluster: ClusterState, name: str, node: str) -> str:
    """Returns the advice for what the failed start has named, if the node has shown that to be still there.

    It is more exact than that for a need: for example, it names the processes that hold a port."""
    own = (item for item in by_resource(cluster) if item.id == name)
    failures = [failure for item in own for failure in item.failures if failure.node == node]
    return next((seen.advice for seen in observations(failures) if seen.is_lasting), "")


def _working_nodes(resource: Instances) -> set[str]:
    """Returns the nodes on which a resource runs. Pacemaker also counts it as active from a failed start until
    the end of the stop that follows."""
    not_started = resource.nodes_with_failed_start
    return {
        node
        for instance in resource.instances
        for node in instance.nodes
        if not (node in not_started and (instance.failed or instance.is_in_transition))
    }
