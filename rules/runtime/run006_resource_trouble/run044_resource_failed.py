"""# RUN044 resource-failed

A resource has failed and does not run.

## Why

The exit code of the agent shows where to look: 5 means that something is not installed on that node, 6 that the
parameters are wrong on every node, 7 that the service had stopped by itself. Agents use these codes loosely, so
an error of the service itself outranks them. On the node where the action failed, hadoctor reads the output of the agent,
the journal and the log of the service, and quotes the first error. It does not read logs on network file
systems, because that may hang.

As root, hadoctor also looks up what the logs leave open. It does so only on a node where an action has failed or hangs,
and for at most 10 s. It neither runs nor traces an agent.

* If a unit does not start, the finding names a required unit that has failed, an unmet condition, or a missing program,
  directory or account. Or it names the setting that systemd's message is about, such as `ExecStartPre`.
* If an action hangs, it names the command or the TCP connection that the action waits for, and whether the node's
  firewall blocks that connection. The timeout ends both. Afterwards only `--fix` or `--watch` can name them, if they ran
  meanwhile.
* If a start has failed or hangs without an error, it checks the files, accounts and addresses that the service's
  configuration names, with their owners and modes.
* If a start has failed, it names the processes that are left, a missing program, or a log that cannot be written.
* If the error has a port, it names the process that listens there, or says that the port is free now.
* If the error has a path, it says whether the path exists now, or names its owner and mode. For a missing path, it
  lists similar ones.
* If the error has a line of a configuration, it says whether the service's own test passes now. That test needs `--fix`,
  `--probe` or SSH. Without it, the finding says whether the file has changed since.
* If something in the resource's group, or something that it needs, failed just before, it names that failure.
* If a file system cannot be unmounted, it names the processes that use it, and the mounts inside it.
* If no error was logged, it quotes the agent's last line, and up to three lines of any level that a log of the service
  gained during the action. It looks in the logs that the unit, agent, parameters or configuration name, and in those in
  /var/log with the service's name. In a log without timestamps, it takes the last lines. It skips access and query logs.
* If there is no such line either, it names the parameter that keeps the program's output, such as `logfile`.
* If an error is over a minute old and could not be tested again, it gives its age.

If the cause is gone, the fix is only the cleanup. A missing path or a taken port counts as a lasting cause, unless the
service's configuration, unit or agent has changed since and no longer names it. hadoctor notices such a change only in
the files that the resource's parameters or its own catalogue of services name.

## When to ignore it

Never. After correcting the cause, clean up the failure of this one resource.

## Bad

```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Stopped"}],
  "failures": [{"resource": "web", "task": "start", "node": "node1", "code": 5, "meaning": "not installed",
                "reason": "environment is invalid, resource considered stopped"}]
}}
```

## Good

```facts two-nodes
{"ClusterState": {
  "resources": [{"id": "web", "agent": "ocf:heartbeat:apache", "role": "Started", "nodes": ["node1"]}]
}}
```

## Sources

* Pacemaker Explained: OCF Return Codes, migration-threshold
* crm_mon of 2.1.5, with agents that fail
"""

from hadoctor.facts import Unknown
from hadoctor.facts.down_explainer import DownExplainer
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.instances import INFINITY, stopped_resources
from hadoctor.facts.reasons import Reasons, WhyDownQuestion
from hadoctor.finding import Note, Severity
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.phrase import listed
from hadoctor.rule import Condition, Findings, When, rule

from .._agent_errors import with_agent_error
from .._status_evidence import crm_mon_evidence, waiting_note
from .._trouble import ResourceTrouble, TroubleKind, find_troubles
from .._trouble_wording import describe_failure, trouble_finding

NOT_CONFIGURED = 6
"""The exit code that keeps a resource off all nodes."""
STORAGE_AGENTS = ("iscsi", "drbd", "Raid1", "LVM", "LVM-activate", "Filesystem")
"""The agents that provide storage, each before those that may need it."""


@rule(
    "RUN044",
    severity=Severity.ERROR,
    layer="resources",
    when=When.NOW,
    shows=Condition.RESOURCE_FAULTY,
)
def resource_failed(
    cluster: ClusterState, pacemaker: Pacemaker | Unknown, reasons: Reasons
) -> Findings:
    primitives = () if isinstance(pacemaker, Unknown) else pacemaker.primitives
    agents = {primitive.id: primitive.agent.name for primitive in primitives if primitive.agent}
    notes = (
        {} if isinstance(pacemaker, Unknown) else _notes_by_resource(cluster, pacemaker, reasons)
    )
    troubles = find_troubles(
        cluster, TroubleKind.FAILED, TroubleKind.STOPPED, TroubleKind.FAILED_STATE_UNKNOWN
    )
    for reported in sorted(troubles, key=_storage_first):
        trouble = reported._replace(agent=agents.get(reported.instances.id, ""))
        name, counts = trouble.instances.id, trouble.instances.fail_counts_at_threshold
        banned = listed(count.node for count in counts) if counts else ""
        severity = None
        if trouble.kind is TroubleKind.FAILED:
            message = f"resource '{name}' has failed"
        elif trouble.kind is TroubleKind.FAILED_STATE_UNKNOWN:
            # An action without an interval, such as a start or stop, is not a recurring monitor.
            is_lasting = banned or any(not failure.interval for failure in trouble.failures)
            message, severity = (
                f"resource '{name}' failed",
                None if is_lasting else Severity.WARNING,
            )
        else:
            message = f"resource '{name}' is stopped"
        if banned and not trouble.failures:
            message += f": it has failed too often on {banned}"
        finding = trouble_finding(trouble, message, severity=severity, describe=describe_failure)
        if banned and trouble.kind is not TroubleKind.FAILED:
            is_fatal = any(failure.code == NOT_CONFIGURED for failure in trouble.failures)
            where = "any node" if is_fatal else banned
            retry = f"the cluster will not retry it on {where} until you clean up the failure"
            if limits := {count.threshold for count in counts if count.failures < INFINITY}:
                retry = f"it has reached its migration-threshold of {min(limits)}, so {retry}"
            finding = finding._replace(why="; ".join(filter(None, (finding.why, retry))))
        finding = finding._replace(notes=(*finding.notes, *notes.get(trouble.instances.id, ())))
        yield with_agent_error(finding, trouble.failures)


def _storage_first(trouble: ResourceTrouble) -> int:
    """Returns a sort key that puts storage first, as its failure may explain those of the services."""
    agent = trouble.instances.first.agent.rpartition(":")[2]
    return STORAGE_AGENTS.index(agent) if agent in STORAGE_AGENTS else len(STORAGE_AGENTS)


def _notes_by_resource(
    cluster: ClusterState, pacemaker: Pacemaker, reasons: Reasons
) -> dict[str, list[Note]]:
    """Returns notes by failed resource: why it starts on no other node, and which resources are down with
    it."""
    stopped, notes = stopped_resources(cluster), dict[str, list[Note]]()
    if not any(
        instances.failures or instances.fail_counts_at_threshold for instances in stopped.values()
    ):
        return notes
    explanation = DownExplainer(pacemaker, cluster, reasons)
    for name in stopped:
        if any(reason.element_ids for reason in reasons.of(WhyDownQuestion(name)).reasons):
            text = f"it starts nowhere: {explanation.why(WhyDownQuestion(name))}"
            notes[name] = [Note(crm_mon_evidence(f'id="{name}" role="Stopped"'), text)]
    for name, root in explanation.waiting.root_blockers(stopped).items():
        if name != root and stopped[name].should_run:
            notes.setdefault(root, []).append(waiting_note(explanation.waiting, name))
    return notes
