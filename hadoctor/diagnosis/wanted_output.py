"""Chooses the commands whose output the user should paste next, to find the cause of a symptom."""

from __future__ import annotations

from collections.abc import Sequence

from hadoctor.collect.pasted.split import is_command_of
from hadoctor.collect.snapshots import WantedOutput
from hadoctor.command import sh
from hadoctor.condition import Condition
from hadoctor.defect import KeptFromRunning
from hadoctor.diagnosis.graph import causal_role
from hadoctor.diagnosis.pasted_parts import ParsedPart, parts_by_node
from hadoctor.engine import Cause
from hadoctor.engine.registry import is_selected
from hadoctor.facts.logs.incidents import Trigger
from hadoctor.facts.node.action_failures import FailedOn, headline_of
from hadoctor.facts.node.cluster import ClusterState, is_real_name
from hadoctor.host_name import short_name
from hadoctor.thing import ThingKind

_COROSYNC_LOG = sh("journalctl -u corosync -n 200")
_PACEMAKER_LOG = sh("journalctl -u pacemaker -n 200")
_LINK_STATUS = sh("corosync-cfgtool -s")
_NETWORK_CONDITIONS = (
    Condition.LINK_DOWN
    | Condition.PACKETS_LOST
    | Condition.LARGE_PACKETS_LOST
    | Condition.RING_UNSTABLE
)
COMMANDS_BY_SYMPTOM = (
    (Condition.FENCED, (sh("journalctl -b -1 -n 200"),)),
    (
        Condition.QDEVICE_LOST,
        (sh("corosync-qdevice-tool -s -v"), sh("journalctl -u corosync-qdevice -n 50")),
    ),
    (
        Condition.NODE_ABSENT | Condition.NO_RING | Condition.NODE_UNCLEAN,
        (_COROSYNC_LOG, _LINK_STATUS),
    ),
    (Condition.NO_QUORUM, (sh("corosync-quorumtool -s"), _LINK_STATUS, _COROSYNC_LOG)),
    (_NETWORK_CONDITIONS, (_LINK_STATUS, sh("ip addr"), _COROSYNC_LOG)),
    (Condition.PACKETS_REJECTED, (sh("cat /etc/corosync/corosync.conf"),)),
    (
        Condition.COROSYNC_DOWN | Condition.COROSYNC_SILENT | Condition.COROSYNC_LOST,
        (_COROSYNC_LOG,),
    ),
    (Condition.SBD_DOWN, (sh("journalctl -u sbd -n 50"),)),
    (
        Condition.PACEMAKER_DOWN
        | Condition.PACEMAKER_FAILING
        | Condition.NO_DC
        | Condition.NOT_JOINED,
        (_PACEMAKER_LOG,),
    ),
    (
        Condition.FENCING_BROKEN | Condition.RESOURCE_FAULTY,
        (_PACEMAKER_LOG, sh("cibadmin --query")),
    ),
    (Condition.RESOURCE_STOPPED, (sh("cibadmin --query"), _PACEMAKER_LOG)),
)
"""For each symptom, the commands whose output would show its cause; the most useful first."""
MAX_COMMANDS = 2
_EXPLAINED_TRIGGERS = (Trigger.SHUT_DOWN, Trigger.DAEMON_DIED, Trigger.CRASHED)


def commands_to_request(
    causes: Sequence[Cause], parts: Sequence[ParsedPart]
) -> tuple[WantedOutput, ...]:
    """Returns the commands whose output the user should paste next, except those already pasted. Returns
    none if the first finding is a cause and not just a symptom. Only the log shows why a fence device
    fails, so it is requested even if the device is the cause."""
    if not causes:
        return ()
    if (incident := causes[0].incident) and incident.trigger in _EXPLAINED_TRIGGERS:
        return ()
    finding, nodes = causes[0].finding, parts_by_node(parts)
    root_role = causal_role(finding)
    symptoms = root_role.shows
    if root_role.causes and not symptoms & Condition.FENCE_DEVICE_FAILED:
        return ()
    data = finding.finding.data
    # Findings about DRBD suggest their own next command. Nothing more is needed either if the scheduler has
    # already explained what keeps a resource from running.
    if is_selected(finding, Condition.DRBD_FAULTY) or (
        isinstance(data, KeptFromRunning) and data.explained
    ):
        return ()
    headlines = map(headline_of, data.actions if isinstance(data, FailedOn) else ())
    if any(headline and headline.is_specific and headline.meaning for headline in headlines):
        return ()
    about = [
        component.name for component in finding.finding.about if component.kind is ThingKind.NODE
    ]
    # The nodes on which the resource or fence device has failed.
    failed = data.nodes if isinstance(data, FailedOn) else ()
    if symptoms & Condition.FENCED and about and not any(map(is_real_name, about)):
        # The fenced node cannot be named, but the fencer's log has its name.
        symptoms = Condition.FENCING_FAILED
    if symptoms & Condition.FENCING_BROKEN:
        # The fencer runs on the surviving nodes, not on its target.
        states = [state for part in parts if (state := part.extracted.facts.get(ClusterState))]
        lost = {*about, *(node.name for state in states for node in state.nodes if not node.online)}
        candidates = (*failed, *(state.dc for state in states), *finding.on, *nodes)
        names = [name for name in candidates if name not in lost]
    else:
        # Ask on the node that the finding is about, or else on the one that reports it.
        names = [*about, *failed, *(finding.on or nodes)]
    node = short_name(next(filter(is_real_name, names), ""))
    pasted = {part.source.reader.name: part.source.reader for part in nodes.get(node, ())}.values()
    commands = dict.fromkeys(
        line for shows, lines in COMMANDS_BY_SYMPTOM if shows & symptoms for line in lines
    )
    if failed or finding.finding.shows & Condition.RESOURCE_FAULTY:
        # An agent has failed, and the configuration rarely shows why.
        commands.pop(sh("cibadmin --query"), None)
    new = [line for line in commands if not any(is_command_of(reader, line) for reader in pasted)]
    return tuple(WantedOutput(line, node) for line in new[:MAX_COMMANDS])
