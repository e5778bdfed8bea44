"""# FEN006 watchdog-timeout-mismatch

`stonith-watchdog-timeout` does not match SBD on the nodes.

## Why

This property is the time after which the cluster assumes that the watchdog has reset a lost node. If it is
shorter than SBD_WATCHDOG_TIMEOUT, that is wrong: Pacemaker **shuts down** on a node that notices it, or that
does not run SBD at all. If both times are equal, there is no margin. If a `fence_watchdog` device lists
nodes, only those need SBD.

## When to ignore it

While you set up SBD.

## Bad

```crm
node a
node b
node c
property stonith-enabled=true have-watchdog=true stonith-watchdog-timeout=10s
```
```file sysconfig/sbd
SBD_WATCHDOG_TIMEOUT=15
```

## Good

```crm
node a
node b
node c
property stonith-enabled=true have-watchdog=true stonith-watchdog-timeout=10s
```
```file sysconfig/sbd
SBD_WATCHDOG_TIMEOUT=5
```

## Sources
lib/common/watchdog.c of Pacemaker 2.1.5; sbd(8)
"""

from hadoctor.command import in_order
from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
from hadoctor.finding import Finding, Note, Severity
from hadoctor.model.corosync import Corosync
from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.edits import fix, set_value
from hadoctor.model.pacemaker.fencing import watchdog_nodes
from hadoctor.model.pacemaker.node_names import NodeNames
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.watchdog_fencing import is_sbd_running, watchdog_timeout
from hadoctor.phrase import repair_step
from hadoctor.rule import Condition, Findings, rule
from hadoctor.thing import daemon, option


@rule(
    "FEN006",
    severity=Severity.ERROR,
    causes=Condition.COROSYNC_DOWN | Condition.SBD_DOWN | Condition.PACEMAKER_DOWN,
    advice=in_order(
        "set up SBD on all nodes with a matching timeout, or delete the property",
        repair_step("for steps that work while Pacemaker is down"),
    ),
)
def watchdog_timeout_mismatch(
    pacemaker: Pacemaker, corosync: Corosync | Unknown, sbd: SbdFile | Unknown
) -> Findings:
    setting = watchdog_timeout(pacemaker)
    if setting is None or pacemaker.properties.depends_on_rule(setting.name):
        return
    have_watchdog = pacemaker.property("have-watchdog")
    # Pacemaker only requires SBD on the nodes that fence_watchdog lists, and have-watchdog may come from
    # another one.
    listed = watchdog_nodes(pacemaker)
    nodes = NodeNames(pacemaker, corosync if isinstance(corosync, Corosync) else None)
    all_need_sbd = not listed or (nodes.knows_all_nodes and listed.issuperset(nodes.members))
    if all_need_sbd and have_watchdog is not None and is_sbd_running(pacemaker) is False:
        yield Finding(
            f"{setting.name} is '{setting.value}', but have-watchdog is '{have_watchdog.value}'",
            setting.at,
            (Note(have_watchdog.at, "SBD was not running when Pacemaker started"),),
            why="Pacemaker shuts down on every node without SBD",
            about=(option(setting.name),),
        )
    timeout_ms = values.milliseconds(setting.value or "", pacemaker.target)
    variable = sbd.sbd.get("SBD_WATCHDOG_TIMEOUT") if isinstance(sbd, SbdFile) else None
    if timeout_ms is None or variable is None or not isinstance(sbd, SbdFile):
        return
    sbd_ms = sbd.sbd.watchdog_timeout
    if timeout_ms <= sbd_ms:
        yield Finding(
            f"{setting.name} '{setting.value}' is"
            f" {'not longer' if timeout_ms == sbd_ms else 'shorter'} than SBD_WATCHDOG_TIMEOUT '{variable.value}'",
            setting.at,
            (Note(variable.at, "the watchdog resets a node only after this time"),),
            why="a lost node may still be running when its resources are started on another node"
            if timeout_ms == sbd_ms
            else "Pacemaker detects the mismatch and shuts down",
            severity=Severity.WARNING if timeout_ms == sbd_ms else None,
            # Equal timeouts stop neither Pacemaker nor corosync. `about` limits the finding to SBD, so that
            # it is not taken for the cause if one of those two is down.
            about=(option(setting.name), daemon("sbd")) if timeout_ms == sbd_ms else (),
            fix=fix(
                f"set {setting.name}={2 * sbd_ms // 1000}s, twice that time",
                set_value(setting.pair, "value", f"{2 * sbd_ms // 1000}s"),
            ),
        )
