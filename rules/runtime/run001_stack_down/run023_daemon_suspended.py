"""# RUN023 daemon-suspended

A daemon of the cluster was suspended by a signal, or frozen.

## Why

Somebody sent it SIGSTOP or ran `systemctl freeze`. It exists and does nothing: everything that waits for its
answer waits until it continues, and the other nodes may fence this one.

## When to ignore it

While you debug it.

## Bad

```facts
{"Stack": {"processes": [{"name": "corosync", "pid": 31, "state": "T"}], "pacemaker_used": false}}
```

## Good

```facts
{"Stack": {"processes": [{"name": "corosync", "pid": 31, "state": "S"}], "pacemaker_used": false}}
```

## Sources

* signal(7), proc_pid_status(5)
* the daemons, suspended one by one
"""

from hadoctor.command import in_order, sh
from hadoctor.facts import Unknown
from hadoctor.facts.node.processes import OTHER_CLUSTER_PROGRAMS, Stack
from hadoctor.facts.node.services import Services
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.rule import Condition, Findings, When, rule
from hadoctor.source import Span
from hadoctor.thing import daemon

LAYERS = {"sbd": "fencing", "corosync-qdevice": "quorum", "corosync-qnetd": "quorum"}
"""The layer of the finding, for daemons that belong to neither corosync nor Pacemaker."""
EFFECTS = {
    "corosync": Condition.COROSYNC_HANGS,
    "corosync-qdevice": Condition.QDEVICE_LOST | Condition.NO_QUORUM,
}
"""The conditions that these daemons cause while they are suspended. Any other makes Pacemaker hang."""


@rule("RUN023", severity=Severity.ERROR, layer="corosync", when=When.NOW)
def daemon_suspended(stack: Stack, services: Services | Unknown) -> Findings:
    if not isinstance(services, Unknown):
        for unit in services.services:
            if unit.frozen:
                at = evidence(unit.origin, "FreezerState=frozen")
                advice = in_order(
                    "find out who froze it. To resume it",
                    sh("systemctl thaw -- {}", unit.name),
                )
                yield _finding(unit.name, "is frozen by systemd", at, advice)
    if not stack.has_corosync_conf:
        return
    suspended: dict[str, list[int]] = {}  # a daemon may be several processes
    for process in stack.processes:
        # Other cluster software, such as keepalived, is not reported.
        if process.stopped and process.name not in OTHER_CLUSTER_PROGRAMS:
            suspended.setdefault(process.full_name, []).append(process.pid)
    for name, pids in suspended.items():
        numbers = [str(pid) for pid in pids]
        yield _finding(
            name,
            f"is suspended by a signal (process {', '.join(numbers)})",
            evidence(f"/proc/{pids[0]}/status", "State: T (stopped)"),
            in_order("find out who suspended it. To resume it", sh("kill -CONT {}", numbers)),
        )


def _finding(name: str, state: str, at: Span, advice: str) -> Finding:
    return Finding(
        f"{name} {state}",
        at=at,
        why="the daemon will do nothing until it is resumed",
        fix=guided(advice),
        about=(daemon(name),),
        layer="pacemaker" if name.startswith("pacemaker") else LAYERS.get(name, ""),
        causes=EFFECTS.get(name, Condition.PACEMAKER_HANGS),
    )
