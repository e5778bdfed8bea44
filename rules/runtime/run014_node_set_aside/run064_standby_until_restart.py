"""# RUN064 standby-until-restart

A node is in standby or maintenance until its Pacemaker restarts.

## Why

`crm node standby NODE reboot` and `crm_attribute --lifetime reboot` set an attribute that is not in the configuration,
so no file shows it. It disappears when Pacemaker restarts on the node, which may be months away.

## When to ignore it

While somebody works on the node.

`diagnose` shows when it was set if Pacemaker logged that within the last day. Pacemaker records neither the user nor
every change of such an attribute, so it never counts as left over: a repair ends it only if you select or confirm that
repair.

## Bad

```facts two-nodes
{"ClusterState": {"nodes": [
  {"name": "node1", "id": "1", "online": true},
  {"name": "node2", "id": "2", "online": true, "standby": true}
]}}
```

## Good

```facts two-nodes
{"ClusterState": {"nodes": [
  {"name": "node1", "id": "1", "online": true},
  {"name": "node2", "id": "2", "online": true}
]}}
```

## Sources

* crm_attribute(8): the lifetime `reboot`
* Pacemaker's scheduler: an attribute in the status applies if the configuration has none
"""

from hadoctor import thing
from hadoctor.command import in_order, sh
from hadoctor.defect import Intent, TransientNodeState
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState, NodeState
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.shell import shell_of
from hadoctor.facts.node.wording import evidence
from hadoctor.finding import Finding, Severity, guided
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.values import boolean
from hadoctor.phrase import after_probe
from hadoctor.rule import Condition, Findings, When, rule

from . import count_usable_nodes


@rule(
    "RUN064", severity=Severity.WARNING, layer="resources", when=When.NOW, shows=Condition.STANDBY
)
def standby_until_restart(
    cluster: ClusterState, pacemaker: Pacemaker | Unknown, identity: Identity | Unknown
) -> Findings:
    if cluster.changed_while_probing:
        return  # The standby may just have been removed from the configuration.
    usable, usable_text = count_usable_nodes(cluster, pacemaker)
    # The status does not show whether the state is permanent or ends with a restart. Only the configuration
    # does.
    has_config = isinstance(pacemaker, Pacemaker) and (
        pacemaker.is_complete or not cluster.is_pasted
    )
    until = " until its Pacemaker restarts" if has_config else ""
    for node in cluster.nodes:
        for state in ("standby", "maintenance"):
            if not _is_in_state(node, state, cluster) or _is_configured(node, state, pacemaker):
                continue
            command = (
                in_order(*shell_of(identity).end_transient(node.name, state))
                if has_config
                else in_order(
                    sh("crm_attribute --node {} --name {} --delete", node.name, state),
                    "if the node stays that way, add --lifetime reboot",
                )
            )
            yield Finding(
                f"node '{node.name}' is in {state}{until}: {usable_text}",
                at=evidence("crm_mon -1 -r --output-as=xml", f'name="{node.name}" {state}="true"'),
                why="the cluster runs no resources there"
                if state == "standby"
                else "the cluster does not start, stop or monitor resources there",
                severity=None if usable else Severity.ERROR,
                fix=guided(
                    in_order(after_probe("end it only"), "then", command)
                    if state == "maintenance"
                    else command
                ),
                about=(thing.node(node.name),),
                data=TransientNodeState(node.name, state),
                # A person may have set this state on purpose, so the diagnosis adds when it was set. The
                # arguments are a key, the state in words, and whether the cluster ignores the resources
                # meanwhile.
                intents=(
                    Intent(
                        f"{state}[{node.name}]", f"'{node.name}' in {state}", state == "maintenance"
                    ),
                ),
            )


def _is_in_state(node: NodeState, state: str, cluster: ClusterState) -> bool:
    if not node.is_steady_member or node.type not in ("member", "remote"):
        return False
    if state == "maintenance":
        return node.maintenance and not cluster.maintenance
    return node.standby and not node.standby_on_fail


def _is_configured(node: NodeState, state: str, pacemaker: Pacemaker | Unknown) -> bool:
    """Returns whether the configuration may put the node in this state. PCM004 and PCM005 report that."""
    if isinstance(pacemaker, Unknown):
        return False
    return any(
        entry.attributes.depends_on_rule(state)
        or ((setting := entry.attributes.get(state)) and boolean(setting.value or "") is True)
        for entry in pacemaker.nodes
        if entry.name == node.name
    )
