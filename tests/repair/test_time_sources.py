"""One repair gives each of the three time daemons sources that it can use."""

from __future__ import annotations

from types import SimpleNamespace

from hadoctor.collect.inputs.snapshot import NodeSnapshot
from hadoctor.collect.probe.clock import configuration
from hadoctor.collect.probe.clock.files import files_in_use
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.time_sync import (
    Clock,
    RejectedLine,
    Synchronization,
    TimeDaemon,
    TimeSource,
)
from hadoctor.model.time_services import TIME_SERVICES
from hadoctor.repair.plan.context import symptoms_of
from hadoctor.repair.plan.healthy_peers import HealthyPeers
from hadoctor.repair.plan.planners.time_sources import steps_at_start
from hadoctor.repair.verify.verification import _remaining_problem
from hadoctor.repair.work.step import FINDS_TIME, WriteFile
from hadoctor.repair.work.step_events import work_events
from tests.collect.probe.worlds import ADDRESSES, CONF, world
from tests.diagnosis.recorded import alone

from .planned import only, planned
from .tables import table
from .test_healthy_peers import SYNCHRONISED, peer, written

HOST = "10.9.0.1"
SERVER = f"server {HOST} iburst"
LOST = Synchronization("status", synchronized=False)
NONE = LOST.with_sources([])
ANSWERS, SILENT = (LOST.with_sources([TimeSource(HOST, answers)]) for answers in (True, False))
DISAGREE = LOST.with_sources([TimeSource(HOST, True, "x"), TimeSource("10.9.0.2", True, "x")])
IGNORE, ADMIT = "restrict default ignore", f"restrict {HOST} nomodify noquery"


def daemon(kind: str) -> TimeDaemon:
    return TimeDaemon(kind, TIME_SERVICES[kind].units[0], True, True)


def repaired(kind, text, state, *peers, rejected=False) -> str | None:
    """Returns the lines of the repaired file that are not comments. `;` separates lines."""
    path = TIME_SERVICES[kind].files[0]
    where = world({path: text.replace(";", "\n")})
    found = configuration.with_mistakes(where, daemon(kind), state)
    found = found._replace(rejected_lines=(RejectedLine(path, 1, "error"),) if rejected else ())
    plan = planned(
        where,
        Clock((found,), state=state),
        addresses=ADDRESSES,
        conf=CONF,
        peers=HealthyPeers(peers),
    )
    if not plan.repairs:
        return None
    assert (only(plan).is_proposed, work_events(only(plan))) == (True, {*FINDS_TIME})
    return ";".join(line for line in written(only(plan))[0].splitlines() if line[:1] != "#")


@table("kind, text, state, expected", {
    "minsane": ("ntp", f"tos minclock 4 minsane 3;{SERVER}", ANSWERS, f"tos minclock 4 minsane 1;{SERVER}"),
    "minsources": ("chrony", f"minsources 2;{SERVER}", ANSWERS, f"minsources 1;{SERVER}"),
    "the minimum is met": ("chrony", f"minsources 1;{SERVER}", ANSWERS, None),
    "nothing answers": ("ntp", f"tos minsane 3;{SERVER}", SILENT, None),
    "the sources disagree": ("ntp", f"tos minsane 3;{SERVER}", DISAGREE, None),
    "noselect": ("chrony", f"{SERVER} noselect", ANSWERS, SERVER),
    "another may be selected": ("chrony", f"{SERVER};server b noselect", ANSWERS, None),
    "all are ignored": ("ntp", f"{IGNORE};{SERVER}", SILENT, f"{IGNORE};{ADMIT};{SERVER}"),
    "a pool is ignored":
        ("ntp", f"{IGNORE};pool a", NONE, f"{IGNORE};restrict source nomodify noquery;pool a"),
    "the source is ignored": ("ntp", f"restrict {HOST} ignore;{SERVER}", SILENT, f"{ADMIT};{SERVER}"),
    "its network is admitted": ("ntp", f"{IGNORE};restrict 10.9.0.0 mask 255.255.0.0;{SERVER}", SILENT, None),
    "others are ignored":
        ("ntp", f"restrict 10.8.0.0/16 ignore;restrict -6 default ignore;{SERVER}", SILENT, None),
})  # fmt: skip
def test_a_setting_is_corrected_without_peers(kind, text, state, expected):
    assert repaired(kind, text, state) == expected


@table("kind, text, expected", {
    "typos": ("ntp", f"sever {HOST} ibrust;tos minsane 3", f"{SERVER};tos minsane 1"),
    "a key": ("timesyncd", "NPT=a b", "[Time];NTP=a b"),
    "no section": ("timesyncd", "NTP=a", "[Time];NTP=a"),
    "another daemon's form": ("timesyncd", SERVER, f"[Time];NTP={HOST}"),
    "not a source": ("ntp", "restrict default noquery nonsense", None),
    "a peer": ("ntp", "peer a nonsense", None),
})  # fmt: skip
def test_a_rejected_source_is_respelt(kind, text, expected):
    assert repaired(kind, text, NONE, rejected=True) == expected


@table("kind, text, their_kind, theirs, expected", {
    "Debian's file": ("ntp", "tos minsane 3;pool a", "chrony", f"{SERVER} xleave", f"tos minsane 1;{SERVER}"),
    "enough sources": ("ntp", "tos minsane 3", "ntp", "pool b prefer", "tos minsane 3;pool b iburst prefer"),
    "to timesyncd": ("timesyncd", "NTP=a b;NTP=", "ntp", "pool b\nserver 127.127.1.0", "[Time];NTP=b"),
    "from timesyncd": ("chrony", "", "timesyncd", "NTP=a b", "server a iburst;server b iburst"),
    "it would lose NTS": ("timesyncd", "", "chrony", "server a nts", None),
})  # fmt: skip
def test_the_sources_of_a_peer_are_translated(kind, text, their_kind, theirs, expected):
    clock = Clock((daemon(their_kind),), state=SYNCHRONISED)
    other = peer(
        clock,
        files={TIME_SERVICES[their_kind].files[0]: theirs},
        names={"a": (HOST,), "b": (HOST,)},
    )
    assert repaired(kind, text, NONE, other) == expected


def test_a_daemon_that_has_just_started_proves_nothing():
    before, young, working = (
        alone(
            NodeSnapshot(
                "node", 0.0, {}, {Clock: Clock((daemon("ntp"),), state=state, daemon_age=age)}
            )
        ).report
        for state, age in ((SILENT, 99.0), (SILENT, 2.0), (SYNCHRONISED, 2.0))
    )
    assert _remaining_problem(symptoms_of(before.findings), before, young)
    assert not _remaining_problem(symptoms_of(before.findings), before, working)


@table("logged_at, lines", {"the file is older": (101.0, [4]), "it has changed since": (99.0, [])})
def test_a_logged_line_number_must_be_current(monkeypatch, logged_at, lines):
    where = world({"/etc/ntp.conf": ""}, now=100.0)
    record = SimpleNamespace(line="syntax error in /etc/ntp.conf line 4, column 0", time=logged_at)
    monkeypatch.setattr(
        configuration, "show_units", lambda *_: {"ntp.service": {"InvocationID": "a"}}
    )
    monkeypatch.setattr(configuration, "LogExcerpt", SimpleNamespace)
    monkeypatch.setattr(where, "on_node", lambda *_: SimpleNamespace(records=[record]))
    found = configuration.with_mistakes(where, daemon("ntp"), NONE)
    assert [item.line for item in found.rejected_lines] == lines


@table("query, why, expected", {
    "no file": ("read", Missing.NO_FILE, False),
    "an unreadable file": ("read", Missing.NO_PERMISSION, True),
    "an unreadable folder": ("names", Missing.NO_PERMISSION, True),
})  # fmt: skip
def test_an_unknown_file_may_step_the_clock(monkeypatch, query, why, expected):
    where = world({"/etc/chrony.conf": "confdir /etc/chrony.d"})
    monkeypatch.setattr(where, query, lambda *_: Unknown("", why))
    assert steps_at_start(where) is expected


def report_on(clock: Clock):
    return alone(NodeSnapshot("node", 0.0, {}, {Clock: clock})).report


@table("state, text", {
    "its server has gone": (LOST._replace(answer_age=36000.0), "last accepted an answer 10 h ago"),
    "facts of an earlier release": (Synchronization("status"), "still gets answers"),
})  # fmt: skip
def test_timesyncd_is_not_healthy_without_a_recent_answer(state, text):
    assert text in repr(report_on(Clock((daemon("timesyncd"),), state=state)))


def test_chronyd_reads_the_files_that_its_main_file_names():
    used = {
        "/etc/chrony.conf": "Include /a/*.cfg\nconfdir /b /c/\n# include /a/off\nsourcedir /none",
        "/a/1.cfg": "include /etc/chrony.conf\nsourcedir /run/dhcp",
        "/b/1.conf": "",
        "/c/2.conf": "",
        "/run/dhcp/eth0.sources": SERVER,
    }
    unused = ("/a/off", "/a/.2.cfg", "/c/1.conf", "/etc/chrony.d/1.conf", "/usr/etc/chrony.conf")
    files = used | dict.fromkeys(unused, "")
    folders = {}
    for path in files:
        folder, _, name = path.rpartition("/")
        folders.setdefault(folder, []).append(name)
    assert files_in_use(world(files, folders=folders), TIME_SERVICES["chrony"]) == used


def test_only_files_in_etc_are_written():
    files = {
        "/usr/etc/chrony.conf": "include /etc/site\ninclude /run/dhcp\n",
        "/etc/site": "pool a",
        "/run/dhcp": "server b",
    }
    other = peer(Clock((daemon("chrony"),), state=SYNCHRONISED), files={"/etc/chrony.conf": SERVER})
    clock = Clock((daemon("chrony"),), state=NONE)
    plan = planned(
        world(files), clock, addresses=ADDRESSES, conf=CONF, peers=HealthyPeers((other,))
    )
    edits = {step.path: step.before for step in only(plan).steps if isinstance(step, WriteFile)}
    assert edits == {"/etc/chrony.conf": None, "/etc/site": b"pool a"}
    assert written(only(plan))[0].startswith(files["/usr/etc/chrony.conf"])


NAMED = {"commands": {"chronyc -N -c sources -a": "^,*,a,2,6,377,12,0,0,0\n"}}
POOLED = {"commands": {"ntpq -n -p": " a  .POOL.  16 p  -  64  0  0.000  0.000  0.000\n"}}


@table("kind, theirs, followed, answers, is_offered", {
    "a server that is not in the files": ("chrony", "pool a", HOST, {}, False),
    "a reference clock": ("chrony", "pool a", "PHC0", {}, False),
    "a server with a key": ("chrony", f"pool a\n{SERVER} key 1", HOST, {}, False),
    "a member of the pool": ("chrony", "pool a", HOST, NAMED, True),
    "a member of ntpd's pool": ("ntp", "pool a", HOST, POOLED, True),
    "ntpd runs with another file": ("ntp", "pool a", HOST, {}, False),
    "ntpd's reference clock": ("ntp", "pool a", "GPS", POOLED, False),
    "ntpd with IPv6": ("ntp", "server a", "207.64.77.200", {"names": {"a": ("::1",)}}, True),
    "timesyncd's server": ("timesyncd", "NTP=a", "a", {}, True),
    "timesyncd's server from DHCP": ("timesyncd", "NTP=a", HOST, {}, False),
})  # fmt: skip
def test_the_peer_must_follow_an_offered_source(kind, theirs, followed, answers, is_offered):
    clock = Clock((daemon(kind),), state=SYNCHRONISED._replace(source=followed))
    other = peer(clock, files={TIME_SERVICES[kind].files[0]: theirs}, **answers)
    assert bool(repaired("chrony", "", NONE, other)) is is_offered


@table("text, uses_nts", {"NTS": (f"{SERVER} nts", True), "plain": (SERVER, False)})
def test_the_advice_for_silent_sources(text, uses_nts):
    where = world({"/etc/chrony.conf": text})
    clock = Clock((configuration.with_mistakes(where, daemon("chrony"), SILENT),), state=SILENT)
    lines = " ".join(planned(where, clock).procedures[0].lines)
    assert ("TCP port 4460" in repr(report_on(clock).findings)) is uses_nts
    assert ("TCP port 4460" in lines) is uses_nts
    assert ("add server" in lines) is not uses_nts
