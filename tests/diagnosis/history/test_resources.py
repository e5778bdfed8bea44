"""Chains that no recorded incident has, in the words of Pacemaker's sources."""

from datetime import datetime, timedelta
from pathlib import Path

import pytest

from hadoctor.diagnosis.history.run import build_history
from tests.diagnosis.history.log_folder import read_log_folder

BEGIN = datetime(2025, 3, 1, 2, 0)


@pytest.fixture
def told(tmp_path):
    """Takes lines as (second, node, text), and gives the incidents."""

    def tell(*lines):
        for second, node, text in sorted(lines, key=lambda one: one[0]):
            (tmp_path / node).mkdir(exist_ok=True)
            with (tmp_path / node / "journal.log").open("a") as file:
                stamp = (BEGIN + timedelta(seconds=second)).isoformat(timespec="microseconds")
                file.write(f"{stamp}+0000 {node} {text}\n")
        return build_history(read_log_folder(tmp_path)).incidents

    return tell


def controld(second, text, node="a"):
    return second, node, f"pacemaker-controld[8]:  notice: {text}"


def schedulerd(second, text):
    return second, "a", f"pacemaker-schedulerd[7]:  notice: {text}"


def attrd(second, text):
    return second, "a", f"pacemaker-attrd[6]:  notice: Setting {text}"


def sudo(second, command, node="a"):
    return (
        second,
        node,
        f"sudo[5]:    bob : TTY=pts/0 ; PWD=/ ; USER=root ; COMMAND=/sbin/{command}",
    )


def result(second, task, resource, node, said="ok"):
    return controld(second, f"Result of {task} operation for {resource} on {node}: {said}", node)


def fails(second, resource, node, count=1):
    was = count - 1 or "(unset)"
    yield result(second, "monitor", resource, node, "not running")
    yield attrd(second + 0.01, f"fail-count-{resource}#monitor_10000[{node}]: {was} -> {count}")


def plan(second, actions, *operations):
    """Node a is the DC. Each operation, "start db b", takes a second."""
    number = int(second)
    yield from (schedulerd(second, f"Actions: {one}") for one in actions)
    yield schedulerd(
        second + 0.01, f"Calculated transition {number}, saving inputs in /pe-input-1.bz2"
    )
    for one in operations:
        task, resource, node, *said = one.split(" ", 3)
        yield controld(second + 0.1, f"Initiating {task} operation {resource}_{task}_0 on {node}")
        second += 1
        yield result(second, task, resource, node, *said)
    counts = "Complete=1, Pending=0, Fired=0, Skipped=0, Incomplete=0, Source=/pe-input-1.bz2"
    yield controld(second + 0.1, f"Transition {number} ({counts}): Complete")


def moves(second, source="a", target="b"):
    return plan(
        second, [f"Move db ( {source} -> {target} )"], f"stop db {source}", f"start db {target}"
    )


def restarts(second):
    return plan(second, ["Recover db ( a )"], "stop db a", "start db a")


def test_an_orderly_start_is_no_incident(told):
    assert not told(
        controld(0, "Node a state is now member"),
        result(1, "probe", "db", "a", "not running"),
        result(1, "probe", "other", "a", "not installed"),
        *plan(2, ["Start db ( a )"], "start db a"),
        controld(9, "Node b state is now member"),
        attrd(9.5, "fail-count-old#monitor_10000[b]: (unset) -> 2"),
        *moves(10),
    )


def test_commands_that_disturb_nothing_are_no_incident(told):
    assert not told(
        sudo(0, "pcs resource create new Dummy"),
        *plan(2, ["Start new ( a )", "Move fence-x ( a -> b )"], "stop fence-x a", "start new a"),
    )


def test_a_command_that_only_reads_is_not_blamed(told):
    (found,) = told(sudo(0, "pcs resource status db"), sudo(1, "pcs resource config db"), *moves(2))
    assert found.trigger.value == "unknown"


def test_an_unrelated_command_is_not_blamed_for_a_failure(told):
    (found,) = told(sudo(0, "pcs resource update db x=1"), *fails(2, "db", "a"), *restarts(3))
    assert found.trigger.value == "failure"
    assert "bob" not in found.cause
    assert found.advice[-1].endswith("crm_resource --cleanup --resource=db --node=a")


def test_standby(told):
    (found,) = told(sudo(0, "pcs node standby a", "b"), *moves(2))
    assert "because bob ran `pcs node standby a` on b" in found.cause
    assert found.node == "a"
    assert found.advice[0].endswith("pcs node unstandby a")


def test_a_password_in_a_command_is_masked(told):
    found = told(sudo(0, "pcs resource update db password=hunter2"), *moves(2))
    assert "bob" in found[0].cause
    assert "hunter2" not in repr(found)


@pytest.mark.parametrize(
    ("line", "because"),
    [
        (
            (1, "a", "kernel: Out of memory: Killed process 7 (postgres) total-vm:1kB"),
            "killed postgres",
        ),
        (sudo(1, "systemctl stop postgresql"), "bob ran `systemctl stop postgresql`"),
    ],
)
def test_what_came_just_before_a_failure(told, line, because):
    (found,) = told(line, *fails(5, "db", "a"), *restarts(6))
    assert "probably because" in found.cause
    assert because in found.cause


def test_failures_on_different_days_are_different_incidents(told):
    found = told(*fails(0, "db", "a"), *restarts(1), *fails(86400, "db", "a", 2), *restarts(86401))
    assert [len(one.outages) for one in found] == [1, 1]


def test_a_failure_soon_after_a_move_is_another_incident(told):
    found = told(
        sudo(0, "crm resource move db a"), *moves(2, "b", "a"), *fails(30, "db", "a"), *restarts(31)
    )
    assert [one.trigger.value for one in found] == ["command", "failure"]


def test_a_failback_belongs_to_the_failure(told):
    (found,) = told(
        *fails(0, "db", "a"),
        *plan(1, ["Recover db ( a -> b )"], "stop db a", "start db b"),
        schedulerd(120, "Clearing failure of db on a because it expired"),
        *moves(120.1, "b", "a"),
    )
    assert found.cause.endswith("moved from a to b and back")
    assert len(found.outages) == 2
    assert "resource-stickiness" in found.advice[-1]


def test_a_service_that_is_still_down(told):
    (found,) = told(
        *fails(0, "db", "a"),
        *plan(1, ["Recover db ( a )"], "stop db a", "start db a error (no space left)"),
        *plan(4, ["Stop db ( a )  due to node availability"], "stop db a"),
    )
    assert "the start of 'db' on a failed" in found.cause
    assert "no space left" in found.cause
    assert [one.end for one in found.outages] == [None]


def test_the_logs_end_during_the_recovery(told):
    (found,) = told(*fails(0, "db", "a"), *list(restarts(1))[:3])
    assert "stopped" not in found.cause
    assert [one.end for one in found.outages] == [None]


def test_a_live_migration_has_no_outage(told):
    operations = "migrate_to vm a", "migrate_from vm b", "stop vm a"
    (found,) = told(
        sudo(0, "pcs resource move vm b"), *plan(2, ["Migrate vm ( a -> b )"], *operations)
    )
    assert found.cause.startswith("'vm' migrated live from a to b")
    assert not found.outages


def test_a_primary_changes_over_several_plans(told):
    (found,) = told(
        *fails(0, "pg", "a"),
        *plan(1, ["Recover pg:0 ( Promoted a )"], "demote pg a", "stop pg a", "start pg a"),
        attrd(20, "master-pg[b]: 100 -> 1000"),
        *plan(20.1, ["Promote pg:1 ( Unpromoted -> Promoted b )"], "promote pg b"),
    )
    assert found.cause.endswith("'pg' was promoted on b instead of a")
    ((_, earliest, _, end, before, after),) = found.outages
    assert (round(end - earliest), before, after) == (31, "a", "b")


def test_a_failed_replica_is_no_outage(told):
    (found,) = told(
        *fails(0, "pg", "b"), *plan(1, ["Recover pg:1 ( Unpromoted b )"], "stop pg b", "start pg b")
    )
    assert not found.outages


def test_node_health(told):
    (found,) = told(
        attrd(0, "#health-cpu[a]: green -> red"), attrd(3, "lpa_x[a]: 1 -> 2"), *moves(5)
    )
    assert found.cause.endswith("because the attribute #health-cpu of a changed from green to red")
    assert (found.trigger.value, found.node) == ("policy", "a")


def test_a_resource_that_runs_twice(told):
    (found,) = told(
        schedulerd(0, "ocf resource db might be active on 2 nodes (attempting recovery)"),
        *plan(0.1, ["Restart db ( a )"], "stop db a", "stop db b", "start db a"),
    )
    assert "'db' was found running on 2 nodes" in found.cause


@pytest.mark.parametrize("stops", [("stop db a", "stop db b"), ("stop db b", "stop db a")])
def test_the_stop_of_a_surplus_copy_is_not_a_move(told, stops):
    (incident,) = told(
        schedulerd(0, "ocf resource db might be active on 2 nodes (attempting recovery)"),
        *plan(0.1, ["Restart db ( a )"], *stops, "start db a"),
    )
    (outage,) = incident.outages
    assert (outage.node_before, outage.node_after) == ("a", "a")
    assert outage.end - outage.latest_start == pytest.approx(2 - stops.index("stop db a"), abs=0.2)


def test_a_remote_node_takes_its_resources_with_it(told):
    fenced = "Operation 'reboot' targeting far by a for pacemaker-controld.8@a: OK (complete)"
    (found,) = told(
        result(0, "monitor", "far", "a", "Error (Lost connection to remote executor)"),
        schedulerd(0.1, "Remote node far will be fenced: remote connection is unrecoverable"),
        *plan(0.2, ["Recover far ( a )", "Move db ( far -> b )"], "stop far a", "start db b"),
        (1, "a", f"pacemaker-fenced[4]:  notice: {fenced}"),
    )
    assert found.cause.startswith("the connection to the remote node far")
    assert (found.node, found.fenced) == ("far", ("far",))
    assert any(
        one.resource == "db" and one.earliest_start < found.start + 0.1 for one in found.outages
    )


def test_a_bundle_is_restarted_with_its_container(told):
    actions = ["Recover web-podman-0 ( a )", "Restart web-0 ( a )", "Restart httpd:0 ( web-0 )"]
    (found,) = told(
        *fails(0, "web-podman-0", "a"),
        result(0.05, "monitor", "web-0", "a", "Error"),
        schedulerd(
            0.1,
            "Guest node web-0 will be fenced (by recovering its guest resource web-podman-0): x",
        ),
        *plan(
            0.2,
            actions,
            "stop web-0 a",
            "stop web-podman-0 a",
            "start web-podman-0 a",
            "start web-0 a",
        ),
    )
    assert found.cause.startswith("'web-podman-0' was found not running on a")


def corosync(second, text, node="a"):
    return second, node, f"corosync[3]:   [TOTEM ] {text}"


def loses_b(second):
    yield corosync(
        second, "A processor failed, forming new configuration: token timed out (3000ms)"
    )
    yield corosync(second + 4, "A new membership (1.a) was formed. Members left: 2")
    yield controld(second + 4, "Node b state is now lost")


def fences_b(second):
    yield schedulerd(second, "Cluster node b will be fenced: peer is no longer part of the cluster")
    result = "Operation 'reboot' targeting b by a for pacemaker-controld.8@a: OK (complete)"
    yield second + 0.15, "a", f"pacemaker-fenced[4]:  notice: {result}"


def test_a_failback_belongs_to_the_loss_of_the_node(told):
    (found,) = told(
        *loses_b(0),
        *fences_b(4.9),
        *plan(5, ["Move db ( b -> a )"], "start db a"),
        controld(200, "Node b state is now member"),
        *plan(201, []),
        *moves(201.2),
    )
    assert found.cause.endswith("; 'db' moved from b to a and back")
    assert [(one.node_before, one.node_after) for one in found.outages] == [("b", "a"), ("a", "b")]
    assert "resource-stickiness" in found.advice[-1]


def test_a_lost_primary_is_down_until_the_promotion(told):
    (found,) = told(
        *loses_b(0),
        *fences_b(4.9),
        *plan(5, ["Stop pg:1 ( Promoted b )  due to node availability", "Stop dlm:1 ( b )"]),
        *plan(100, ["Promote pg:0 ( Unpromoted -> Promoted a )"], "promote pg a"),
    )
    assert [(one.resource, round(one.end - one.earliest_start)) for one in found.outages] == [
        ("pg", 104)
    ]
    assert found.steps[-1].text == "promoted 'pg'"


def test_without_quorum_nothing_is_recovered(told):
    actions = ["Stop db ( b )  blocked", "Stop web ( a )  due to no quorum"]
    (found,) = told(*loses_b(0), controld(4, "Quorum lost"), *plan(5, actions, "stop web a"))
    assert {(one.resource, one.end) for one in found.outages} == {("db", None), ("web", None)}


def test_a_start_that_fails_during_the_set_up(told):
    (found,) = told(*plan(0, ["Start db ( a )"], "start db a not configured (no such directory)"))
    assert found.cause.startswith("the start of 'db' on a failed (not configured")
    assert "no such directory" in found.cause


def test_a_failure_that_is_ignored_explains_no_later_move(told):
    found = told(
        *fails(0, "db", "a"), *plan(0.1, []), sudo(60, "pcs resource move db b"), *moves(61)
    )
    assert [one.trigger.value for one in found] == ["failure", "command"]
    assert not found[0].outages or found[0].outages[0].end is not None


def test_a_restart_by_command_takes_two_plans(told):
    (found,) = told(
        sudo(0, "pcs resource restart db"),
        *plan(1, ["Stop db ( a )  due to node availability"], "stop db a"),
        *plan(4, ["Start db ( a )"], "start db a"),
    )
    assert found.cause.startswith(
        "'db' was restarted on a because bob ran `pcs resource restart db`"
    )


def test_resources_are_rearranged_while_they_are_set_up(told):
    started = list(plan(1, ["Start db ( a )"], "start db a"))
    assert not told(*started, sudo(20, "pcs constraint colocation add db with vip"), *moves(21))


def test_a_start_that_fails_everywhere(told):
    (found,) = told(
        *plan(0, ["Start db ( a )"], "start db a error"),
        *plan(2, ["Recover db ( a -> b )"], "stop db a", "start db b error"),
        *plan(5, ["Stop db ( b )  due to node availability"], "stop db b"),
    )
    assert found.cause == "the start of 'db' on a failed, and then on b; 'db' stayed stopped"


def test_a_later_change_is_not_put_down_to_an_earlier_command(told):
    added = "Transition 1 aborted by rsc_location.cli-prefer-db 'create': Configuration change"
    first, second = told(
        sudo(0, "pcs resource move db b"),
        controld(1, added),
        *moves(1.1),
        controld(40, added),
        *moves(40.1, "b", "a"),
    )
    assert "bob" in first.cause
    assert "because someone added the constraint 'cli-prefer-db'" in second.cause


def test_a_later_abort_does_not_hide_the_command(told):
    removed = "deletion of rsc_location[@id='cli-prefer-db']: Configuration change"
    (found,) = told(
        sudo(0, "crm_resource --move --resource db --node b"),
        *moves(0.1),
        controld(2, f"Transition 1 aborted by {removed}"),
    )
    assert "because bob ran" in found.cause


def test_a_probe_in_the_second_of_a_stop_does_not_end_the_outage(told):
    (incident,) = told(
        result(10, "probe", "db", "a"),
        schedulerd(10, "Actions: Move db ( a -> b )"),
        schedulerd(10, "Calculated transition 1, saving inputs in /pe-input-1.bz2"),
        controld(10, "Initiating stop operation db_stop_0 on a"),
        result(10, "stop", "db", "a"),
        controld(10, "Initiating start operation db_start_0 on b"),
        result(15, "start", "db", "b"),
    )
    assert [(one.end - one.earliest_start, one.node_after) for one in incident.outages] == [
        (5, "b")
    ]


@pytest.mark.parametrize(("second", "origins"), [(97, []), (103, ["b"])])
def test_only_a_start_after_a_loss_is_a_takeover(told, second, origins):
    """The lost node was the DC, and its log is missing."""
    totem = "corosync[4]:   [TOTEM ] "
    incidents = told(
        (0, "a", f"{totem}A new membership (1.9) was formed. Members joined: 1 2"),
        result(second, "start", "db", "a"),
        (
            100,
            "a",
            f"{totem}A processor failed, forming new configuration: "
            "token timed out (1000ms), waiting 1200ms for consensus.",
        ),
        (101.2, "a", f"{totem}A new membership (1.d) was formed. Members left: 2"),
        (101.2, "a", f"{totem}Failed to receive the leave message. failed: 2"),
        controld(101.3, "Node b state is now lost | nodeid=2 previous=member"),
    )
    assert [outage.node_before for incident in incidents for outage in incident.outages] == origins


def test_a_change_that_was_undone_is_not_blamed_for_a_failed_start(tmp_path):
    log = Path(__file__).parents[3] / "fixtures/services/nginx-enabled-and-fails.log"
    (tmp_path / "n1").mkdir()
    (tmp_path / "n1/pacemaker.log").write_text(log.read_text())
    stop, failure = build_history(read_log_folder(tmp_path)).incidents
    assert stop.cause.startswith(
        "'nginx' was stopped on n1 because someone set target-role=Stopped"
    )
    assert failure.cause.startswith("the start of 'nginx' on n1 failed")
    assert "'nginx-ip' moved" in failure.cause
    assert any("removed target-role" in step.text for step in failure.steps)
