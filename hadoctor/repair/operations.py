"""The ways in which the repair loop and the undo reach live nodes."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from hadoctor.collect.probe.world import World
from hadoctor.collect.remote.connection import Connection
from hadoctor.collect.remote.lock_out import force_new_connection
from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.remote.survey import NodeResult
from hadoctor.facts import Facts
from hadoctor.repair.apply import run, sessions
from hadoctor.repair.apply.key_relay import relay_for_transfer
from hadoctor.repair.apply.precautions import losses_after_waiting
from hadoctor.repair.apply.sessions import RepairHistory, Sessions
from hadoctor.repair.choose.transfer import Transfer
from hadoctor.repair.gate.gate import Gate
from hadoctor.repair.gate.jobs import Job
from hadoctor.repair.gate.prediction import Prediction
from hadoctor.repair.observe import status
from hadoctor.repair.observe.health import Approval
from hadoctor.repair.observe.run_record import RolloutRun, RunOutcome, merge_records
from hadoctor.repair.observe.status import ClusterStatus, NodeAccess
from hadoctor.repair.observe.waiting import Notify
from hadoctor.repair.on_node.journal import Unreadable
from hadoctor.repair.on_node.rollback import EntryInfo
from hadoctor.repair.on_node.store import Store
from hadoctor.repair.permit.cautions import Caution, find_cautions
from hadoctor.repair.verify.verification import Baseline
from hadoctor.repair.work.actions import Rollout
from hadoctor.repair.work.step import Repair


class Operations(NamedTuple):
    """The code that decides calls these only through this value, so that it also runs without a cluster."""

    lock: Callable[[Sequence[NodeResult], NodeAccess | None], Sessions]
    poll: Callable[[NodeAccess, Iterable[str]], ClusterStatus]
    is_reacting: Callable[[Repair, Facts, World], bool]
    gate: Callable[[NodeAccess, Iterable[str]], Gate]
    baseline: Callable[[NodeAccess, Notify], Baseline]
    read_journal: Callable[[Connection], Sequence[EntryInfo | Unreadable]]
    read_history: Callable[[Sequence[NodeResult]], RepairHistory]
    read_runs: Callable[[Sessions], Sequence[RolloutRun]]
    run_rollout: Callable[[str, Rollout, Sessions, Approval, Notify, Callable[[], str]], RunOutcome]
    resume_run: Callable[[RolloutRun, Sessions, Approval, Notify], RunOutcome]
    predict_undo: Callable[[RolloutRun, Sessions], Prediction]
    undo_run: Callable[[RolloutRun, Sessions, Approval, Notify], RunOutcome]
    read_local_runs: Callable[[], Sequence[RolloutRun]]
    find_cautions: Callable[[Job, NodeAccess], Iterable[Caution]]
    losses_after_waiting: Callable[[NodeAccess], Iterable[str]]
    relay_key: Callable[[Transfer, Sessions, Sequence[NodeResult]], None]
    force_new_connection: Callable[[SshRoute], str]


def _read_local_runs() -> Sequence[RolloutRun]:
    """Returns the rollouts that this machine has recorded. It takes no lock, and raises RefusedError."""
    return tuple(merge_records({os.uname().nodename: Store().records()}))


REAL_OPERATIONS = Operations(
    lock=Sessions,
    poll=status.poll,
    is_reacting=status.is_reacting,
    gate=Gate,
    baseline=Baseline,
    read_journal=sessions.read_journal,
    read_history=sessions.read_history,
    read_runs=run.read_runs,
    run_rollout=run.run_rollout,
    resume_run=run.resume,
    predict_undo=run.predict_undo,
    undo_run=run.undo_run,
    read_local_runs=_read_local_runs,
    find_cautions=find_cautions,
    losses_after_waiting=losses_after_waiting,
    relay_key=relay_for_transfer,
    force_new_connection=force_new_connection,
)
