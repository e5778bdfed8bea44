"""What the facts keep of a unit: the settings of its drop-ins, and why it is down."""

import json

from hadoctor.collect.probe.systemd.cluster_units import with_overrides
from hadoctor.collect.probe.systemd.unit_failures import (
    DETAILS,
    explain_services,
    explain_unit,
    lines_to_quote,
)
from hadoctor.facts.node.cluster import ClusterState
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.services import Service, Services

from .frozen import Recorder
from .test_clock import SYSTEMD
from .worlds import world

DROP_IN = """\
[Service]
# Nice=5
LimitNOFILE = 12
ExecStartPre=
ExecStartPre=/usr/bin/unlock hunter2
Environment=A=hunter2 \\
    B=hunter2
"""


def test_free_text_is_left_out():
    unit = Service("corosync", active_state="active", drop_ins=("/a.conf",))
    found = with_overrides(world({"/a.conf": DROP_IN}), unit)
    assert [one.line for one in found.overrides] == [
        "LimitNOFILE=12",
        "ExecStartPre=…",
        "Environment=…",
    ]


SHOW = f"systemctl show --no-pager --property=LoadState,{','.join(DETAILS)} corosync.service"
JOURNAL = "journalctl -o json --output-fields=MESSAGE,SYSLOG_IDENTIFIER --no-pager -q -r -n 200"


def journal(*entries):
    return "\n".join(
        json.dumps(
            {"__REALTIME_TIMESTAMP": time * 10**6, "SYSLOG_IDENTIFIER": program, "MESSAGE": text}
        )
        for time, program, text in reversed(entries)
    )


def test_the_kernel_says_why_a_daemon_was_killed():
    """The error that corosync logged long before is not the reason."""
    commands = {
        SHOW: "LoadState=loaded\nInvocationID=ab12\nExecMainPID=77\nExecMainCode=2\n",
        f"{JOURNAL} --since=@0 _SYSTEMD_INVOCATION_ID=ab12 + _UID=0 INVOCATION_ID=ab12": journal(
            (100, "corosync", "[KNET  ] pmtud: cannot send"),
            (899, "corosync", "[VOTEQ ] Waiting for all cluster members. Current votes: 1"),
            (900, "systemd", "corosync.service: Main process exited, code=killed, status=9/KILL"),
        ),
        f"{JOURNAL} --since=@840 --until=@905 _TRANSPORT=kernel": journal(
            (899, "kernel", "Out of memory: Killed process 77 (corosync) total-vm:898872kB"),
            (900, "kernel", "Out of memory: Killed process 770 (java) total-vm:1kB"),
        ),
    }
    unit = Service("corosync", active_state="failed", result="signal", exit_status=9)
    found = explain_unit(world(commands=commands, stats=SYSTEMD), unit)
    assert (found.signal, found.out_of_memory, found.last_lines) == ("KILL", True, ())
    assert "77 (corosync)" in found.kernel_line


def test_a_healthy_node_is_asked_nothing():
    units = (
        Service("corosync", True, active_state="active"),
        Service("pacemaker", True, active_state="active"),
        Service("sbd", False, active_state="inactive"),
        Service("corosync-qdevice", True, active_state="inactive"),
    )
    stack = Stack((Process("corosync", 7), Process("pacemakerd", 8)))
    facts = {Services: Services(units), Stack: stack, ClusterState: ClusterState(dc="a")}
    recorder = Recorder(world(stats=SYSTEMD))
    explain_services(recorder, facts)
    assert set(recorder.answers) == {"now", "root"}
    explain_services(recorder, {**facts, ClusterState: ClusterState(dc="")})
    assert "run" in recorder.answers


def test_repeated_lines_count_once_and_secrets_are_masked():
    tries = [f"try {number} with password=hunter2" for number in range(9)]
    first, last = lines_to_quote(["starting", "the moon is full", *tries])
    assert first == "the moon is full"
    assert last.startswith("try 8")
    assert "hunter2" not in last
