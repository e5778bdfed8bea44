"""When a stopped daemon is started, and when not."""

from __future__ import annotations

import pytest

from hadoctor.collect.probe.conf_test import quiet_check_command
from hadoctor.command import commands_in
from hadoctor.facts import Facts
from hadoctor.facts.node.processes import Process, Stack
from hadoctor.facts.node.services import Retest, Service, Services
from hadoctor.repair.plan.healthy_peers import HealthyPeers, Peer
from hadoctor.repair.plan.planners import start_overrides
from hadoctor.repair.work.step import Disruption, WriteFile
from hadoctor.target import DEFAULT_TARGETS
from tests.collect.probe.worlds import CONF, world
from tests.repair.tables import table

from .planned import commands, only, planned

TEST = "\0".join(quiet_check_command(DEFAULT_TARGETS.corosync))
FINE = world({}, {TEST: ""})
QUORATE = CONF + "quorum {\n    provider: corosync_votequorum\n    two_node: 1\n}\n"
COROSYNC = Process("corosync", 7)
DOWN = ("RUN017", "RUN018")


def services(**changes: object) -> Services:
    """A node on which nothing was started yet; `corosync`, `pacemaker`: their ActiveState."""
    found = [
        Service("corosync", True, "enabled", str(changes.pop("corosync", "inactive"))),
        Service("pacemaker", True, "enabled", str(changes.pop("pacemaker", "inactive"))),
    ]
    return Services((*found, *(one for one in changes.values() if isinstance(one, Service))))


def test_both_in_order() -> None:
    repair = only(planned(FINE, Stack(), services(), conf=QUORATE))
    assert repair.disruption is Disruption.FAILOVER
    assert commands(repair) == [
        ("systemctl", "start", "corosync"),
        ("systemctl", "start", "pacemaker"),
    ]
    assert not any(getattr(step, "undo", ()) for step in repair.steps)


def test_pacemaker_alone() -> None:
    stack = Stack((COROSYNC,))
    repair = only(planned(FINE, stack, services(corosync="active"), conf=QUORATE))
    assert commands(repair) == [("systemctl", "start", "pacemaker")]


@pytest.mark.parametrize(("required", "repairs"), [("corosync.service", 1), ("srv.mount", 0)])
def test_a_required_unit_has_failed(required: str, repairs: int) -> None:
    corosync, pacemaker = services(corosync="failed").services
    known = Services((corosync, pacemaker._replace(failed_requirements=(required,))))
    assert len(planned(FINE, Stack(), known, conf=QUORATE).repairs) == repairs


def test_after_too_many_starts() -> None:
    failed = Service("corosync", True, "enabled", "failed", result="start-limit-hit")
    known = Services((failed, Service("pacemaker", True, "enabled", "inactive")))
    repair = only(planned(FINE, Stack(), known, conf=QUORATE))
    assert commands(repair)[0] == ("systemctl", "reset-failed", "corosync")


SBD = Service("sbd", True, "enabled", "inactive")
MASKED = Services((Service("corosync", False, "masked", "inactive"), services().services[1]))
REFUSED = Services((Service("corosync", True, active_state="inactive", has_bad_setting=True),))
ALONE = QUORATE.replace("two_node: 1", "two_node: 1\n    wait_for_all: 0")


@pytest.mark.parametrize(
    ("why", "text", "stack", "known"),
    [
        ("QUO004", ALONE, Stack(), services()),
        ("this also starts SBD", QUORATE, Stack(), services(sbd=SBD)),
        ("corosync is masked", QUORATE, Stack(), MASKED),
        ("systemd cannot load corosync.service", QUORATE, Stack(), REFUSED),
        (
            "systemd reports corosync as activating",
            QUORATE,
            Stack(),
            services(corosync="activating"),
        ),
        ("was not started by systemd", QUORATE, Stack((COROSYNC,)), services()),
        (
            "without pacemakerd",
            QUORATE,
            Stack((COROSYNC, Process("pacemaker-based", 9))),
            services(corosync="active"),
        ),
        ("pacemakerd still runs", QUORATE, Stack((Process("pacemakerd", 9),)), services()),
        (
            "RUN023",
            QUORATE,
            Stack((COROSYNC._replace(state="T"),)),
            services(corosync="active"),
        ),
    ],
)
def test_not_where(why: str, text: str, stack: Stack, known: Services) -> None:
    found = planned(FINE, stack, known, conf=text)
    assert found.repairs == ()
    (protocol,) = (one for one in found.procedures if one.cures[0].code in DOWN)
    assert why in protocol.why


PACEMAKERD = Stack((Process("pacemakerd", 9),))
AGAIN, START = "hadoctor diagnose --fix", "systemctl start corosync pacemaker"
NO_LIBRARY = world({}, {TEST: "", "pacemakerd --version": (127, "", "libcib.so.27")})
BAD_UNIT = services().services[0]._replace(has_bad_setting=True)
STILL_FAILS = services().services[0]._replace(retest=Retest(True, "'beta' does not resolve"))


def with_corosync(unit: Service) -> Services:
    return Services((unit, services().services[1]))


def printed_commands(where, stack: Stack, known: Services, conf: str = QUORATE) -> list[str]:
    found = planned(where, stack, known, conf=conf)
    (procedure,) = (one for one in found.procedures if one.cures[0].code in DOWN)
    return [command for step in procedure.steps for command in commands_in(step)]


@table("where, stack, known, first", {
    "pacemakerd has survived corosync": (FINE, PACEMAKERD, services(), ["systemctl stop pacemaker"]),
    "behind a mask": (FINE, PACEMAKERD, MASKED, ["systemctl stop pacemaker"]),
    "a library is missing": (NO_LIBRARY, Stack(), services(), []),
    "the last error persists": (FINE, Stack(), with_corosync(STILL_FAILS), []),
    "systemd is starting it":
        (FINE, Stack(), services(corosync="activating"), ["systemctl status corosync"]),
    "systemd rejects the unit": (
        FINE, Stack(), with_corosync(BAD_UNIT),
        ["systemd-analyze verify corosync.service", "systemctl daemon-reload"],
    ),
    "corosync rejects its file, and SBD is enabled":
        (world({}, {TEST: (1, "", "parse error")}), Stack(), services(sbd=SBD), ["corosync -t"]),
})  # fmt: skip
def test_a_start_that_cannot_work_is_not_printed(where, stack, known, first) -> None:
    assert printed_commands(where, stack, known) == [*first, AGAIN]


@table("known, conf", {
    "its steps remove the mask": (MASKED, QUORATE),
    "a person accepts the watchdog": (services(sbd=SBD), QUORATE),
    "a person looks at the other nodes": (services(), ALONE),
    "corosync accepts the file despite an error":
        (services(), QUORATE.replace("_votequorum", "_votequorum\n two_node: 1\n auto_tie_breaker: 1")),
})  # fmt: skip
def test_a_start_that_only_needs_a_decision_is_printed(known, conf) -> None:
    assert START in printed_commands(FINE, Stack(), known, conf)


def test_the_watchdog_does_not_hide_another_reason_against_a_start() -> None:
    conf = QUORATE.replace("_votequorum", "_votequorum\n two_node: 1\n auto_tie_breaker: 1")
    found = planned(FINE, Stack(), services(sbd=SBD), conf=conf)
    (procedure,) = (one for one in found.procedures if one.cures[0].code in DOWN)
    assert ("SBD" in procedure.why, "QUO" in procedure.why) == (True, True)


def test_not_before_its_cause_is_gone() -> None:
    """Two nodes with the same id: corosync does not start with this file."""
    twice = QUORATE.replace("nodeid: 2", "nodeid: 1")
    plans = [planned(FINE, Stack(), services(), conf=conf) for conf in (QUORATE, twice)]
    assert [len(one.repairs) for one in plans] == [1, 0]
    assert [
        c.code for p in plans for one in p.procedures for c in one.cures if c.code == "RUN001"
    ] == []


def test_not_with_a_file_that_is_refused() -> None:
    refuses = world({}, {TEST: (1, "", "parse error")})
    found = planned(refuses, Stack(), services(), conf=QUORATE)
    assert found.repairs == ()
    assert "corosync rejects" in found.procedures[-1].why


@pytest.mark.parametrize(("code", "repairs"), [(127, 0), (0, 1)])
def test_not_without_a_library(code: int, repairs: int) -> None:
    error = "pacemakerd: error while loading shared libraries: libcib.so.27"
    where = world({}, {TEST: "", "pacemakerd --version": (code, "", error)})
    found = planned(where, Stack(), services(), conf=QUORATE)
    assert len(found.repairs) == repairs
    assert (error in [procedure.why for procedure in found.procedures]) is not bool(repairs)


def failed(**fields: object) -> Services:
    corosync, pacemaker = services(corosync="failed").services
    return Services((corosync._replace(**fields), pacemaker))


@pytest.mark.parametrize(("holds", "repairs"), [(True, 0), (False, 1), (None, 1)])
def test_not_while_the_logged_reason_holds(holds: bool | None, repairs: int) -> None:
    known = failed(retest=Retest(holds, "'beta' does not resolve"))
    assert len(planned(FINE, Stack(), known, conf=QUORATE).repairs) == repairs


DROP_IN = "/etc/systemd/system/corosync.service.d/limits.conf"
LIMIT = b"[Service]\nLimitNOFILE=12\n"
LIMITED = world({DROP_IN: LIMIT}, {TEST: ""})


@pytest.fixture
def nothing_has_changed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(start_overrides, "unchanged_since_failed_start", lambda *_: True)


@pytest.mark.usefixtures("nothing_has_changed")
class TestDropIn:
    def test_it_is_removed_for_the_start(self) -> None:
        repair = only(planned(LIMITED, Stack(), failed(drop_ins=(DROP_IN,)), conf=QUORATE))
        assert repair.is_proposed
        assert WriteFile(DROP_IN, LIMIT, None) in repair.steps
        assert commands(repair)[-1] == ("systemctl", "start", "pacemaker")

    @pytest.mark.parametrize(("text", "repairs"), [(LIMIT, 0), (b"[Service]\n", 1)])
    def test_not_if_a_peer_runs_with_it(self, text: bytes, repairs: int) -> None:
        running = Services((Service("corosync", active_state="active", drop_ins=(DROP_IN,)),))
        peer = Peer("beta", Facts({Services: running}), lambda: world({DROP_IN: text}))
        known = failed(drop_ins=(DROP_IN,))
        found = planned(LIMITED, Stack(), known, conf=QUORATE, peers=HealthyPeers((peer,)))
        assert len(found.repairs) == repairs

    def test_not_if_the_log_names_another_cause(self) -> None:
        known = failed(drop_ins=(DROP_IN,), retest=Retest(False, "'beta' resolves now"))
        assert planned(LIMITED, Stack(), known, conf=QUORATE).repairs == ()

    def test_not_if_the_node_could_fence_the_other(self) -> None:
        assert planned(LIMITED, Stack(), failed(drop_ins=(DROP_IN,)), conf=ALONE).repairs == ()


SCRIPT = "/usr/local/sbin/wait.sh"
RUNS_SCRIPT = f"[Service]\nExecStartPre={SCRIPT}\n".encode()


@pytest.mark.parametrize(
    ("files", "is_removed"),
    [
        ({DROP_IN: RUNS_SCRIPT}, True),
        ({DROP_IN: RUNS_SCRIPT, SCRIPT: "exit 1"}, False),
        ({DROP_IN: LIMIT}, False),
    ],
)
def test_a_drop_in_that_runs_a_missing_program(files: dict, is_removed: bool) -> None:
    retest = Retest(True, f"{SCRIPT} still fails")
    known = failed(drop_ins=(DROP_IN,), failed_command=SCRIPT, retest=retest)
    repairs = planned(world(files, {TEST: ""}), Stack(), known, conf=QUORATE).repairs
    assert len(repairs) == is_removed
    for repair in repairs:
        assert repair.is_proposed
        assert WriteFile(DROP_IN, RUNS_SCRIPT, None) in repair.steps


DEFAULTS = "/etc/default/corosync"


@pytest.mark.parametrize(("files", "is_removed"), [({}, True), ({"/etc/a.conf": ""}, False)])
def test_options_that_name_a_missing_file(files: dict[str, str], is_removed: bool) -> None:
    line = b'COROSYNC_OPTIONS="-c /etc/a.conf"\n'
    where = world({DEFAULTS: line, **files}, {TEST: ""})
    repair = only(planned(where, Stack(), failed(), conf=QUORATE))
    assert repair.is_proposed is is_removed
    assert (WriteFile(DEFAULTS, line, b"# hadoctor: " + line) in repair.steps) is is_removed


@pytest.mark.parametrize(("options", "repairs"), [("-x", 1), ("-x -c /etc/a.conf", 0)])
def test_an_unknown_option(options: str, repairs: int) -> None:
    line = f'COROSYNC_OPTIONS="{options}"\n'.encode()
    found = planned(world({DEFAULTS: line}), conf=QUORATE, defaults=line)
    assert [repair.is_proposed for repair in found.repairs] == [True] * repairs


def test_a_program_that_is_not_executable() -> None:
    program = "/usr/sbin/corosync"
    closed = world({}, stats={program: ("file", 0o644, "root", "root", 9, 0.0)})
    found = planned(closed, Stack(), services(), conf=QUORATE)
    assert found.repairs == ()
    assert any(f"$ chmod 755 {program}" in one.lines for one in found.procedures)
