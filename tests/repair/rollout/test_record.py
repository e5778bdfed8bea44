"""The record of a run, which comes from nodes that are not trusted, and the way back."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from shutil import copytree

import pytest

from hadoctor.repair.observe.run_record import (
    RolloutRun,
    RunProgress,
    RunState,
    encode_record,
    merge_records,
    read_record,
)
from hadoctor.repair.on_node import disk
from hadoctor.repair.on_node.store import Store
from hadoctor.repair.work.actions import (
    Action,
    Execute,
    InMaintenance,
    Install,
    Need,
    NewKey,
    OnStandby,
    PeerCopy,
    Reload,
    Require,
    Rollout,
    SetProperty,
    Start,
    TextEdit,
    WhileStopped,
)
from hadoctor.repair.work.step import Disruption
from hadoctor.repair.work.tasks import all_tasks, reverse_tasks, tasks_of
from tests.repair.tables import table

RELEASED = Path(__file__).parents[3] / "fixtures" / "released" / "ad235615"
ID = "20260101T000000Z-all-00ff"
NODES, UNITS = ("n1", "n2"), ("corosync", "pacemaker")
CONF = Install(NODES, "/etc/corosync/corosync.conf", TextEdit(b"old \xff", b"new"))
KEY = Install(NODES, "/etc/corosync/authkey", NewKey("n1"))
RESTARTS = tuple(WhileStopped((one,), UNITS) for one in NODES)
TIMEOUT = SetProperty("stonith-timeout", "90s")


def run_of(*actions: Action) -> RolloutRun:
    return RolloutRun(ID, "a title", Rollout(NODES, actions, Disruption.RELOAD), {})


def test_each_action_is_read_as_what_it_was() -> None:
    run = run_of(
        Require(Need.MEMBERS, NODES),
        InMaintenance((OnStandby("n1", ()), WhileStopped(NODES, UNITS, (CONF, KEY)), *RESTARTS)),
        KEY._replace(content=PeerCopy(("n2",))),
        Start(NODES, UNITS),
        Reload("n1"),
        TIMEOUT,
        Execute(NODES, ("corosync-quorumtool", "-e", "2")),
    )
    assert repr(read_record(ID, encode_record(run))) == repr(run)


@pytest.mark.parametrize(
    "action",
    [
        CONF._replace(path="/etc/motd"),
        CONF._replace(path="/etc/corosync/authkey"),
        CONF._replace(check=("true",)),
        CONF._replace(content=NewKey("n1")),
        CONF._replace(content=TextEdit(b"", b"totem {\n key: 0123456789abcdef\n}\n")),
        KEY._replace(path="/etc/corosync/../key"),
        KEY._replace(content=PeerCopy(("stranger",))),
        Start(NODES, ("cron",)),
        WhileStopped(NODES, UNITS[::-1]),
        SetProperty("stonith-enabled", "false"),
        InMaintenance((Execute(NODES, ("true",)),)),
        Execute(NODES, ("corosync-quorumtool", "-e", "2"), ("true",)),
        Execute(NODES, ("corosync-quorumtool -e", "2")),
    ],
)
def test_what_is_not_on_the_lists(action: Action) -> None:
    with pytest.raises(ValueError, match=r"hadoctor does not|secret|not a node"):
        read_record(ID, encode_record(run_of(action)))


@pytest.mark.parametrize("data", [b"", b"[]", b"{}", b"[" * 9999, encode_record(run_of())[:-9]])
def test_a_damaged_record(data: bytes) -> None:
    (run,) = merge_records({"n1": {ID: data}})
    assert (run.is_unfinished, run.rollout.actions) == (False, ())
    assert run.why_blocked.startswith("the record on n1 cannot be used")


@table("fields, is_usable", {
    "ordinary values":
        ({"maintenance": "false", "properties": {"a": "60s"}, "dependents": {"n1": ("a.service",)}}, True),
    "an odd maintenance mode": ({"maintenance": "1;2", "properties": {"a": "60s"}}, False),
    "one odd property": ({"properties": {"a": "60s", "b": "1;2"}}, False),
    "one unit is an option": ({"dependents": {"n1": ("a.service", "--force")}}, False),
    "it is the record of another run": ({"identity": ID.replace("ff", "aa")}, False),
})  # fmt: skip
def test_a_record_is_only_used_if_all_its_values_are_safe(fields, is_usable) -> None:
    record = encode_record(run_of(CONF)._replace(**fields))
    (run,) = merge_records({node: {ID: record} for node in NODES})
    assert (run.is_unfinished, not run.why_blocked) == (is_usable, is_usable)


def test_a_newer_record() -> None:
    with pytest.raises(ValueError, match="upgrade hadoctor"):
        read_record(ID, encode_record(run_of()).replace(b"rollout-1", b"rollout-2"))


def test_a_run_of_an_earlier_release_can_be_reversed(tmp_path: Path, monkeypatch) -> None:
    (folder,) = (RELEASED / "rollouts").iterdir()
    copytree(RELEASED / "rollouts", tmp_path / "rollouts")
    store = Store(str(tmp_path))
    (run,) = merge_records(dict.fromkeys(NODES, store.records()))
    assert (run.state, run.why_blocked) == (RunState.DONE, "")
    install, reload = reverse_tasks(tasks_of(run.rollout), run.forward.begun)
    assert reload.action == Reload("n1")

    file, written = tmp_path / "corosync.conf", []
    file.write_bytes((folder / "1.after").read_bytes())
    # Only root could give the file its recorded owner.
    monkeypatch.setattr(disk, "put_file", lambda *arguments: written.append(arguments[2:]))
    store.put_back(run.identity, install.number, str(file))
    ((text, attributes),) = written
    assert (text, attributes[:3]) == ((folder / "1.before").read_bytes(), (0o644, 0, 0))


def test_the_latest_copy_counts() -> None:
    old = run_of(CONF)
    new = old._replace(serial=2, forward=RunProgress((0,)))
    assert list(
        merge_records({"n1": {ID: encode_record(old)}, "n2": {ID: encode_record(new)}})
    ) == [new]


@pytest.mark.parametrize("other", [{}, {ID: encode_record(run_of(CONF))}])
def test_one_node_cannot_order_anything(other: dict[str, bytes]) -> None:
    forged = run_of(KEY)._replace(serial=9, forward=RunProgress((0,)))
    (run,) = merge_records({"n1": {ID: encode_record(forged)}, "n2": other})
    assert (run.state, run.why_blocked) == (RunState.STUCK, "n2 does not have the same record")


@pytest.mark.parametrize("claimed", [RunState.RUNNING, RunState.UNDOING])
def test_one_node_cannot_open_a_finished_run(claimed: RunState) -> None:
    done = run_of(KEY)._replace(state=RunState.DONE)
    forged = done._replace(state=claimed, serial=9)
    (run,) = merge_records({"n1": {ID: encode_record(forged)}, "n2": {ID: encode_record(done)}})
    assert run.state is RunState.DONE


def test_a_run_that_ended_before_all_nodes_had_its_record() -> None:
    (run,) = merge_records({"n1": {ID: encode_record(run_of(KEY))}, "n2": {}})
    assert run.state is RunState.UNDONE


def back(*actions: Action, begun: Iterable[int] = range(99)) -> list[int]:
    tasks = tasks_of(run_of(*actions).rollout)
    return [one.number for one in all_tasks(reverse_tasks(tasks, set(begun)))]


def test_files_are_restored_before_they_are_activated() -> None:
    assert back(Require(Need.MEMBERS, NODES), KEY, CONF, Reload("n1"), *RESTARTS) == [2, 1, 3, 5, 4]
    assert back(InMaintenance((WhileStopped(NODES, UNITS, (KEY, CONF)),))) == [0, 1, 3, 2]
    assert back(KEY, Reload("n1"), CONF, Reload("n1")) == [2, 3, 0, 1]


def test_a_property_is_restored_in_the_order_in_which_it_took_effect() -> None:
    assert back(TIMEOUT, CONF, RESTARTS[0]) == [1, 2, 0]
    assert back(CONF, TIMEOUT, RESTARTS[0]) == [0, 2, 1]
    assert back(CONF, RESTARTS[0], TIMEOUT) == [2, 0, 1]


def test_nothing_restarts_without_a_reason() -> None:
    assert back(InMaintenance(RESTARTS), Start(NODES, UNITS)) == []
    assert back(CONF._replace(content=TextEdit(b"same", b"same")), Reload("n1")) == []
    assert back(CONF, InMaintenance(RESTARTS), begun=(0, 1)) == [0]
    assert back(CONF, InMaintenance(RESTARTS), begun=(0, 1, 2)) == [0, 1, 2]
    assert back(WhileStopped(NODES, UNITS, (CONF,)), begun=(0,)) == []


def test_what_remains_of_an_interrupted_run() -> None:
    run = run_of(CONF, InMaintenance(RESTARTS))._replace(forward=RunProgress((0, 1, 2, 3), (0, 2)))
    assert [one.number for one in all_tasks(run.remaining)] == [1, 3]
    back = run._replace(state=RunState.UNDOING, backward=RunProgress((0, 1, 3), (0, 3)))
    assert [one.number for one in all_tasks(back.remaining)] == [1, 2]


@table("held, before, expected", {
    "it has turned the mode on": ((0,), "", True),
    "it has also stopped a node": ((0, 1), "", True),
    "the mode was set to false before": ((0,), "false", True),
    "somebody had turned it on before": ((0,), "true", False),
    "only a node is still stopped": ((1,), "", False),
    "it has ended the mode": ((), "", False),
})  # fmt: skip
def test_whether_a_run_holds_maintenance_mode(held, before, expected) -> None:
    run = run_of(InMaintenance(RESTARTS))._replace(held=held, maintenance=before)
    assert run.holds_maintenance is expected
