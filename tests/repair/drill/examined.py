"""Diagnoses and drill previews of made-up clusters."""

from __future__ import annotations

import os
import subprocess
from tempfile import NamedTemporaryFile

from hadoctor.collect.inputs import snapshot
from hadoctor.collect.inputs.snapshot import NodeSnapshot, NodeText
from hadoctor.collect.probe.corosync import quorum_state, running_map
from hadoctor.collect.probe.pacemaker import CRM_MON, live_cib, query_cluster
from hadoctor.collect.snapshots import Snapshots, make_member
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.diagnosis.stop.judge import judge_stop
from hadoctor.engine import Report
from hadoctor.facts import Unknown
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.fencing import FenceHistory
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.readiness import Need, NeedKind, Readiness
from hadoctor.facts.node.replication import ReplicaReports, RequiredReplicas
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.sbd import SbdDisk, SbdDisks
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.repair.drill.drill_permission import DrillPreview
from hadoctor.repair.work.actions import CONF, PACEMAKER
from hadoctor.scheduler.objection import StopKind
from hadoctor.scheduler.preview import settle
from hadoctor.scheduler.simulate import Scheduler
from hadoctor.target import DEFAULT_TARGETS

DOCUMENTS = "/var/www/html"
"""Every resource needs this. A node lacks it if its `files` have None there."""


def snapshot_of(node) -> NodeSnapshot:
    """Returns what the probes would find on a node of `fake_cluster`."""
    name, state, cib = f"n{node.nodeid}", query_cluster(node), live_cib(node)
    ids = [] if isinstance(state, Unknown) else [resource.id for resource in state.resources]
    is_missing = node.files.get(DOCUMENTS, b"") is None
    need = Need(NeedKind.FILE, DOCUMENTS, problem="is missing" if is_missing else "")
    disks = (
        SbdDisk(disk, "" if f"sbd -d {disk} dump" in node.answers else "it cannot be read")
        for disk in node.disks.split()
    )
    facts = {
        ClusterState: state,
        QuorumState: quorum_state(node),
        RunningMap: running_map(node),
        FenceHistory: FenceHistory(()),
        Stack: Stack(tuple(Process(daemon, 9) for daemon in node.daemons.split())),
        SbdDisks: SbdDisks(tuple(disks)),
        Services: Services(
            (Service("dlm", active_state="active"),) if node.runs("dlm_controld") else ()
        ),
        Readiness: Readiness(name, dict.fromkeys(ids, (need,))),
        ReplicaReports: ReplicaReports(node=name, required=(RequiredReplicas("db"),)),
    }
    texts = {
        snapshot.CONF: NodeText(CONF, node.files[CONF]),
        snapshot.CIB: cib if isinstance(cib, Unknown) else NodeText("cib.xml", cib),
    }
    return NodeSnapshot(name, node.now(), texts, facts)


def snapshots_of(cluster, local: str, unreached: str = "") -> Snapshots:
    members = (
        make_member(name, snapshot_of(node), DEFAULT_TARGETS)
        for name, node in cluster.nodes.items()
        if node.daemons.strip() and name not in unreached
    )
    return Snapshots(tuple(members), local_member_name=local)


def with_findings(snapshots: Snapshots, *findings) -> Diagnosis:
    return Diagnosis(Report("", DEFAULT_TARGETS, (), tuple(findings), (), (), 0, 0, ()), snapshots)


def given_preview(cluster, node, handover, kind=StopKind.DRILL) -> DrillPreview:
    """Returns the real answer about a standby, for this prediction of the scheduler."""
    answer = judge_stop(cluster, [node], kind, lambda quorate: handover)
    return DrillPreview(f"preview of {node}", cluster.state, answer)


def settled(cluster, edit=lambda cib: cib):
    """Lets the real scheduler bring a cluster to rest. Its nodes then answer with that state."""
    running = [node for node in cluster.nodes.values() if node.runs(PACEMAKER)]
    with Scheduler(60.0) as scheduler:
        cib = settle(scheduler, edit(live_cib(running[0]).decode()).encode()).cib
    with NamedTemporaryFile(suffix=".xml") as file:
        file.write(cib)
        file.flush()
        status = subprocess.check_output(CRM_MON, env={**os.environ, "CIB_file": file.name})
    for node in running:
        node.answers |= {"cibadmin --query": cib.decode(), " ".join(CRM_MON): status.decode()}
    return cluster
