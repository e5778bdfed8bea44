"""Which service sets the clock, from the real output of the daemons."""

from __future__ import annotations

import pytest

from hadoctor.collect.probe.clock import time_services
from hadoctor.collect.probe.clock.chrony import chrony_config_error, read_sources, read_tracking
from hadoctor.collect.probe.clock.ntpd import read_ntp_peers, read_ntp_variables
from hadoctor.collect.probe.clock.time_services import clock
from hadoctor.collect.probe.clock.timesyncd import SYNCHRONIZED_FILE, timesyncd_state
from hadoctor.collect.probe.world import ProcessInfo
from hadoctor.facts import Unknown
from hadoctor.facts.node.time_sync import Clock, Synchronization
from tests.collect.probe.worlds import world

TRACKING = (
    "C0000201,192.0.2.1,3,1700000000.123456789,-0.000021000,0.000012,0.000030,-12.5,0.001,0.03,"
    "0.0012,0.0008,64.2,Normal\n"
)
LOST = "00000000,,0,0.000000000,0.000000000,0.0,0.0,0.0,0.0,0.0,1.0,1.0,0.0,Not synchronised\n"
SOURCES = (
    "^,*,192.0.2.1,2,6,377,12,-0.00001,-0.00002,0.0012\n^,?,192.0.2.9,0,6,0,4294967295,0,0,0\n"
)
SYSTEMD = {"/run/systemd/system": ("folder", 0o755, "root", "root", 0, 0.0)}


def test_tracking() -> None:
    found = read_tracking(TRACKING)
    assert isinstance(found, Synchronization)
    assert (found.synchronized, found.source, found.stratum) == (True, "192.0.2.1", 3)
    assert found.offset == pytest.approx(0.000021)
    found = read_tracking(LOST)
    assert isinstance(found, Synchronization)
    assert (found.synchronized, found.source) == (False, "")
    assert [one[:3] for one in read_sources(SOURCES)] == [
        ("192.0.2.1", True, "*"),
        ("192.0.2.9", False, "?"),
    ]
    for nonsense in ("", "a,b\n", "," * 13 + "\n"):
        assert isinstance(read_tracking(nonsense), Unknown)


def test_ntp() -> None:
    said = "associd=0 status=0615 leap_none, sync_ntp,\nleap=00, stratum=2, offset=-3.5,\nrefid=192.0.2.1\n"
    found = read_ntp_variables(said)
    assert isinstance(found, Synchronization)
    assert (found.synchronized, found.stratum, found.source) == (True, 2, "192.0.2.1")
    assert found.offset == pytest.approx(0.0035)
    lost = read_ntp_variables("leap=11, stratum=16, offset=0.0, refid=INIT")
    assert isinstance(lost, Synchronization)
    assert not lost.synchronized
    peers = (
        "     remote           refid      st t when poll reach   delay   offset  jitter\n"
        "==============================================================================\n"
        " 0.pool.ntp.org  .POOL.          16 p    -   64    0    0.000    0.000   0.000\n"
        "*192.0.2.1       192.0.2.200      2 u   33   64  377    0.226   -0.101   0.041\n"
        " 192.0.2.9       .INIT.          16 u    -   64    0    0.000    0.000   0.000\n"
    )
    assert [one[:3] for one in read_ntp_peers(peers)] == [
        ("192.0.2.1", True, "*"),
        ("192.0.2.9", False, ""),
    ]


def test_clock_of_a_host_with_chrony() -> None:
    files = {
        "/etc/chrony/chrony.conf": "pool 2.debian.pool.ntp.org iburst\n# makestep 1 -1\nmakestep 1 -1\n",
        "/etc/crontab": "0 3 * * * root test -x /usr/sbin/ntpdate\n5 3 * * * root ntpdate -u 192.0.2.1\n",
    }
    commands = {
        "chronyc -n -c tracking": TRACKING,
        "chronyc -n -c sources": SOURCES,
        "systemd-detect-virt": "kvm\n",
    }
    found = clock(world(files, commands, processes=[ProcessInfo("chronyd", 7)]))
    assert isinstance(found, Clock)
    assert [d.kind for d in found.running] == ["chrony"]
    assert found.virtual
    assert found.state is not None
    assert (found.state.sources, found.state.reachable) == (2, 1)
    assert [(s.kind, s.line) for s in found.steps] == [("makestep", 3), ("job", 2)]


def test_a_source_that_is_offline_but_still_selected() -> None:
    commands = {
        "chronyc -n -c tracking": TRACKING,
        "chronyc -n -c sources": SOURCES.replace(",377,", ",0,"),
        "chronyc activity": "200 OK\n0 sources online\n2 sources offline\n",
    }
    assert clock(world({}, commands, processes=[ProcessInfo("chronyd", 7)])).state.offline


def test_clock_of_a_host_without_any() -> None:
    found = clock(world({}, {"systemd-detect-virt": "none\n"}))
    assert isinstance(found, Clock)
    assert not found.daemons
    assert found.state is None


@pytest.mark.parametrize(
    ("capabilities", "drop_in", "unmet"),
    [
        ("000001fffdffffff", "[Service]", "ConditionCapability=CAP_SYS_TIME"),
        ("000001fffdffffff", "[Unit]\nConditionCapability=", None),
        ("000001ffffffffff", "[Service]", None),
    ],
)
def test_a_start_that_systemd_would_skip_in_a_container(monkeypatch, capabilities, drop_in, unmet):
    unit = {"LoadState": "loaded", "UnitFileState": "disabled", "ActiveState": "inactive"}
    shown = {"chrony.service": unit | {"FragmentPath": "/lib/unit", "DropInPaths": "/etc/drop-in"}}
    monkeypatch.setattr(time_services, "show_units", lambda *_: shown)
    files = {
        "/proc/1/status": f"Name:\tsystemd\nCapBnd:\t{capabilities}\n",
        "/lib/unit": "[Unit]\nConditionCapability=CAP_SYS_TIME\n",
        "/etc/drop-in": drop_in,
    }
    (chrony,) = clock(world(files, {"systemd-detect-virt": "lxc\n"})).daemons
    assert (chrony.service and chrony.service.unmet_setting) == unmet


def test_why_chrony_has_failed() -> None:
    said = "2026-01-01T00:00:00Z Fatal error : Invalid directive at line 6 in file /etc/chrony/chrony.conf"
    assert chrony_config_error(world({}, {"chronyd -p": (1, "server 192.0.2.1\n", said)})).endswith(
        "chrony.conf"
    )
    assert (
        chrony_config_error(world({}, {"chronyd -p": (1, "", "chronyd: invalid option -- 'p'")}))
        == ""
    )


@pytest.mark.parametrize(
    ("age", "longest_poll", "synchronized"),
    [
        (5000, "34min 8s", True),
        (9000, "34min 8s", False),
        (-9000, "34min 8s", False),
        (200, "32s", False),
        (200_000, "1d", True),
        (2_000_000, "1w", True),
        (5000, None, True),
        (9000, None, False),
    ],
)
def test_timesyncd_needs_a_recent_answer(age, longest_poll, synchronized) -> None:
    shown = f"PollIntervalMaxUSec={longest_poll}\n" if longest_poll else (1, "", "no bus")
    now = 1_700_000_000.0
    where = world(
        commands={"timedatectl show-timesync --all": shown},
        stats={SYNCHRONIZED_FILE: ("file", 0o644, "root", "root", 0, now - age)},
        now=now,
    )
    state = timesyncd_state(where)
    assert (state.synchronized, state.answer_age) == (synchronized, age)
