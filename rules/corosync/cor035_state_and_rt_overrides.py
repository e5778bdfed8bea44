"""# COR035 state-and-rt-overrides

A `system` setting weakens corosync's scheduling, its sockets or its state directory.

## Why

Corosync runs with realtime priority, because a token that has to wait for a CPU can time out. `sched_rr: no`,
or staying in a restricted control group, causes false alarms under load. With `allow_knet_handle_fallback: yes`
it runs even if it gets only less privileged sockets. Your own `state_dir` must exist before every start:
corosync changes to that directory, and stops if it does not exist. This can only be checked on the node.

## When to ignore it

In containers that do not grant realtime priority, and if the operating system creates the directory.

## Bad

```corosync no-nodes
system {
    sched_rr: no
}
```

## Good

```corosync no-nodes
system {
    sched_rr: yes
}
```

## Sources

* corosync.conf(5)
* the daemon, started: `Cannot chdir to state directory`
"""

from hadoctor.finding import Finding, Severity, Unchecked
from hadoctor.model.corosync import Corosync
from hadoctor.rule import Findings, rule

USUAL_VALUES = {
    "system.sched_rr": ("yes", "corosync runs without realtime priority"),
    "system.move_to_root_cgroup": ("auto yes", "corosync may run without realtime priority"),
    "system.allow_knet_handle_fallback": ("no", "knet may run with less privileged sockets"),
}
"""For each key: its usual values, separated by spaces, and the effect of any other value."""


@rule("COR035", severity=Severity.INFO)
def state_and_rt_overrides(corosync: Corosync) -> Findings:
    if corosync.target.before("3.0"):
        return  # corosync 2 has none of these keys.
    state_dir = corosync.entry("system.state_dir")
    if state_dir is not None:
        yield Unchecked(
            f"needs the node: the directory '{state_dir.span.text}' must exist", at=state_dir.span
        )
    for path, (usual, effect) in USUAL_VALUES.items():
        entry = corosync.entry(path)
        # corosync rejects an invalid word, which another rule reports.
        valid = entry is not None and entry.option and entry.value in entry.option.words
        if entry and valid and entry.value not in usual.split():
            yield Finding(f"{entry.pair.key} is '{entry.value}'", at=entry.span, why=effect)
