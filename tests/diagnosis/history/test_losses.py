"""What became of a node, in constructed logs."""

import random

import pytest

from hadoctor.diagnosis.history.nodes.event_index import EventIndex
from hadoctor.diagnosis.history.nodes.losses import find_losses
from tests.diagnosis.history.constructed import (
    START,
    boot,
    fence,
    lose,
    ring,
    running,
    say,
    start,
    stop,
    token,
    told,
)
from tests.diagnosis.history.log_folder import read_log_folder
from tests.diagnosis.history.scenarios import ALONE, CASES, FENCED, NO_COROSYNC

TOLD = """\
interface down | cut-off oak | probably began when interface eth1 on oak went down
a guest's interface | cut-off oak | from ash and elm on the network
filter added | cut-off oak | probably began when alice ran 'iptables -A INPUT -p udp -j DROP' on oak
filter listed | cut-off oak | from ash and elm on the network
reset before its own ring | cut-off oak | alive but cut off from ash and elm on the network
soft lockup | stood-still oak | a CPU was stuck for 22 s (soft lockup)
pause without a message | stood-still oak | probably stalled: the node was running, but did not respond
short pause, then silence | went-silent oak | its log ends without a reason
out of memory | daemon-died oak | corosync on oak was killed by the kernel, which was out of memory
corosync killed | daemon-died oak | killed (signal KILL), after alice ran 'pkill -9 corosync'
corosync killed, and started again by systemd | daemon-died oak | corosync on oak was killed (signal KILL)
corosync crashed | daemon-died oak | corosync on oak crashed (signal ABRT)
corosync stopped first | shut-down oak | corosync on oak was stopped while Pacemaker was running
controller killed | daemon-died oak | fenced because pacemaker-controld on oak was killed (signal 9)
daemon respawned | daemon-died oak | pacemaker-attrd on oak crashed (signal 11)
fatal error | daemon-died oak | shut itself down: "stonith-watchdog-timeout (20) too short"
panic | crashed oak | the kernel on oak panicked ("Fatal exception")
forced reboot | command oak | went down, just after alice ran 'reboot -f'
reboot | shut-down oak | rebooted in an orderly way, after alice ran 'systemctl reboot'
whole cluster stopped | shut-down None | in an orderly way, after alice ran: pcs cluster stop --all
fenced by a person | command oak | oak was fenced because alice ran 'pcs stonith fence oak' on ash
asked for by DLM after a loss | cut-off oak | cut off from ash and elm on the network
start-up fencing | unknown oak | it was missing when the cluster started
no fence device | went-silent oak | ; fencing failed (no device can fence it)
confirmed by hand | went-silent oak | until it was confirmed manually after 7 min
fencing disabled | went-silent oak | ; the cluster continued without fencing it
back before the result | went-silent oak | back before the fencing was reported, and stopped Pacemaker again
fenced each other | cut-off None | then reset, so they probably fenced each other
split brain | cut-off None | both sides kept quorum, and neither was fenced (split brain)
race after a firewall reload | cut-off ash | probably began when the firewall (nftables) on ash was reloaded
switch failed | cut-off None | lost contact with each other over the network \
while they were running; quorum was lost
power cut | went-silent None | elm and oak stopped at the same time, and their logs end without a reason
two nodes down | went-silent None | their logs end without a reason; quorum was lost
flapping | cut-off oak | and lost quorum; it was lost 3 times
token ridden out | stood-still oak | corosync on oak stalled for 4 s; no node was lost
one of two links | cut-off oak | probably began when interface eth1 on oak went down; no node was lost
corosync 2 and Pacemaker 1.1 | stood-still oak | oak was fenced because corosync on oak stalled for 12 s
SBD with a disk | cut-off oak | fenced because it was alive but cut off from ash and elm on the network
SBD without disks | cut-off oak | cut off from ash and elm on the network, and lost quorum
SBD lost its disk | crashed oak | sbd on oak lost its disk and reset the node
Proxmox, cut off | cut-off oak | cut off from ash and elm on the network, and lost quorum
Proxmox, last words lost | cut-off oak | cut off from ash and elm on the network, and lost quorum
Proxmox, silent | went-silent oak | its log ends without a reason
Proxmox, stuck manager | crashed oak | oak was reset by its watchdog
Proxmox, all reset | cut-off None | quorum was lost; the watchdog reset ash, elm and oak
Proxmox, shutdown | shut-down oak | oak was shut down in an orderly way
Proxmox, migration | command oak | 'vm:100' was moved to elm because bob@pve requested it; nothing failed
"""
"""The case, its trigger and node, and the end of its cause."""
ENDS = {name: rest for name, *rest in (line.split(" | ") for line in TOLD.splitlines())}


@pytest.mark.parametrize("name", CASES)
def test_each_case_is_one_incident_with_its_cause(tmp_path, name):
    found = told(tmp_path, CASES[name])
    (incident,) = found.incidents
    assert f"{incident.trigger.value} {incident.node}" == ENDS[name][0]
    assert incident.cause.endswith(ENDS[name][1])
    assert -10 <= incident.start - START <= 0
    assert any(step.shows_cause and step.lines for step in incident.steps)
    assert not found.skews


@pytest.mark.sweep
@pytest.mark.parametrize("name", CASES)
def test_without_the_victims_log_no_other_cause_is_told(tmp_path, name):
    for incident in told(tmp_path, CASES[name], only=("ash", "elm")).incidents:
        assert incident.trigger.value in ("unknown", ENDS[name][0].split()[0])
        if incident.trigger.value == "unknown" and incident.fenced and "start-up" not in name:
            assert "oak" in incident.logs_wanted_from


@pytest.mark.sweep
@pytest.mark.parametrize("name", CASES)
def test_the_victims_log_alone_does_not_blame_the_others(tmp_path, name):
    incidents = told(tmp_path, CASES[name], only=("oak",)).incidents
    assert len(incidents) <= 1
    assert {one.node for one in incidents} <= {"oak", None}


def test_a_guest_is_down_until_it_has_started_on_another_node(tmp_path):
    ((outage,),) = (one.outages for one in told(tmp_path, CASES["Proxmox, cut off"]).incidents)
    assert outage == ("vm:100", START, START + 72, START + 140, "oak", "elm")


def test_an_orderly_start_is_no_incident(tmp_path):
    parts = boot(0, "ash"), boot(5, "elm", "ash"), boot(9, "oak", "ash elm")
    assert told(tmp_path, *parts).incidents == ()


def test_an_excerpt_does_not_prove_that_all_was_well(tmp_path):
    both = "corosync[8]:  [TOTEM ] A new membership (10.0.0.1:12) was formed. Members joined: 2 left: 2"
    first, second = told(tmp_path, say(0, "ash", both), token(5000, "ash")).incidents
    assert first.trigger.value == "unknown"
    assert second.cause == "corosync lost the token; the logs do not show what followed"


@pytest.mark.slow
def test_any_part_of_the_logs_gives_a_consistent_result(tmp_path):
    chance = random.Random(1)
    for number, entries in enumerate(CASES.values()):
        (tmp_path / str(number)).mkdir()
        told(tmp_path / str(number), entries)
        logs = read_log_folder(tmp_path / str(number))
        for _ in range(4):
            kept = [[one for one in log.events if chance.random() < 0.6] for log in logs]
            part = [log._replace(events=tuple(one)) for log, one in zip(logs, kept, strict=True)]
            for loss in find_losses(EventIndex(part)):
                assert loss.earliest <= loss.latest
                assert loss.incident.start <= loss.incident.end
                assert loss.incident.steps


def test_silence_in_a_selection_of_lines_means_nothing(tmp_path):
    told(tmp_path, FENCED)
    (loss,) = find_losses(
        EventIndex([log._replace(covered_periods=()) for log in read_log_folder(tmp_path)])
    )
    assert (loss.incident.trigger.value, loss.incident.logs_wanted_from) == ("unknown", ("oak",))


def test_a_log_that_begins_with_the_boot_does_not_show_the_cause(tmp_path):
    since_the_boot = [entry for entry in FENCED if entry[1] != "oak" or entry[0] > 0]
    (incident,) = told(tmp_path, since_the_boot, say(-5000, "ash", "cron[2]: hello")).incidents
    assert (incident.trigger.value, incident.logs_wanted_from) == ("unknown", ("oak",))


def test_a_restart_of_journald_is_no_boot(tmp_path):
    assert not told(
        tmp_path, running(), say(0, "oak", "systemd-journald[9]: Journal started")
    ).incidents


def test_a_remote_node_that_is_stopped_is_not_lost(tmp_path):
    controller = "pacemaker-controld[9]:  notice: "
    stopped = f"{controller}Result of stop operation for guest on ash: ok"
    found = told(
        tmp_path, running(), say(0, "ash", stopped, f"{controller}Node guest state is now lost")
    )
    assert not [
        one for one in found.incidents if one.trigger.value == "unknown" and one.node == "guest"
    ]


def test_a_second_fault_of_the_same_node_has_its_own_cause(tmp_path):
    again = lose(90, "ash elm", "oak") + fence(98, "ash elm", "oak") + boot(150, "oak", "ash elm")
    found = told(tmp_path, FENCED, ALONE, again).incidents
    assert [one.trigger.value for one in found] == ["cut-off", "went-silent"]


def test_a_daemon_that_died_last_week_is_not_the_cause(tmp_path):
    died = say(
        -500_000,
        "oak",
        "systemd[1]: pacemaker.service: Main process exited, code=killed, status=9/KILL",
    )
    found = told(tmp_path, died, start(-499_999, "oak", ""), FENCED, ALONE).incidents
    assert [one.trigger.value for one in found] == ["daemon-died", "cut-off"]


KILLED = "systemd[1]: corosync.service: Main process exited, code=killed, status=9/KILL"
STOPPED = running() + stop(0, "oak") + ring(3, "ash elm", left="oak", orderly=True)


@pytest.mark.parametrize("lines", [(KILLED,), (NO_COROSYNC, KILLED)])
def test_a_kill_between_a_restart_and_the_return_is_told(tmp_path, lines):
    after = start(5, "oak", "") + say(9, "oak", *lines) + start(40, "oak", "ash elm")
    assert [one.cause for one in told(tmp_path, STOPPED, after).incidents] == [
        "corosync on oak was restarted in an orderly way",
        "corosync on oak was killed (signal KILL)",
    ]


def test_a_kill_that_ends_a_slow_stop_belongs_to_it(tmp_path):
    after = say(9, "oak", KILLED) + start(9, "oak", "ash elm")
    (incident,) = told(tmp_path, STOPPED, after).incidents
    assert incident.trigger.value == "shut-down"


def test_the_links_of_a_missing_node_are_no_incident_of_their_own(tmp_path):
    down = say(200, "ash", "corosync[80]:   [KNET  ] link: host: 3 link: 0 is down")
    (incident,) = told(tmp_path, running(), lose(0, "ash elm", "oak"), down).incidents
    assert incident.absent == ("oak",)


def test_the_stop_of_corosync_after_a_fatal_error_is_not_orderly(tmp_path):
    fatal = "Shutting cluster down because pacemaker-based[181] had fatal failure"
    parts = (
        say(0, "oak", f"pacemakerd[7]:  warning: {fatal}"),
        ring(2, "ash elm oak", joined="oak"),
        say(28, "oak", "corosync[80]:   [SERV  ] Unloading all Corosync service engines."),
    )
    assert told(tmp_path, running(), *parts).incidents[-1].trigger.value == "daemon-died"
