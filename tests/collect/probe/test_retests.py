"""What a daemon logged as the reason of its failed start is compared with the present state."""

import pytest

from hadoctor.collect.probe.systemd.retests import retest_failures
from hadoctor.collect.probe.tasks.paths import FILE, PathState
from hadoctor.collect.probe.world import Mounts
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.log import FailedExit, Log
from hadoctor.facts.node.name_resolution import Names
from hadoctor.facts.node.processes import COROSYNC_CONF, Stack
from hadoctor.facts.node.services import Service, Services

from .worlds import ADDRESSES, CONF, world

FAILED_AT = 1000.0
KEY = "/etc/corosync/authkey"
NAME = "corosync: [MAIN  ] failed to parse bindnet address 'beta'"
NO_KEY = f"corosync: [MAIN  ] Could not open {KEY}: No such file or directory"
LOG_FILE = "corosync: parse error in config: Can't open logfile '/logs/c.log' for reason: "
REJECTED = "corosync: [MAIN  ] parse error in config: Invalid cipher type"
NO_VOTES = "corosync: [SERV  ] failed to load for reason 'configuration error: votes is too high'"
IN_USE = "corosync: [KNET  ] udp: Unable to bind listener socket: Address already in use"
NOT_HERE = "corosync: [MAIN  ] parse error in config: No valid name found for local host"
NO_ADDRESS = "corosync-qnetd: Can't bind {}:5403: Cannot assign requested address"
LOGS = {"/logs": ("folder", 0o755, "root", "root", 0, 0.0)}
HEADING = "sl local_address rem_address st\n"
SOCKET = "0: 00000000:151D 00000000:0000 07 0:0 0:0 0 0 0 4711\n"


def node(conf_written=FAILED_AT - 1, files=(), stats=(), addresses=ADDRESSES, **answers):
    conf = {COROSYNC_CONF: ("file", 0o644, "root", "root", 9, conf_written)}
    return world(
        {COROSYNC_CONF: CONF, **dict(files)},
        {"ip -j addr": addresses, **answers.pop("commands", {})},
        stats={**conf, **dict(stats)},
        **answers,
    )


def retested(machine, *lines, name="corosync", log=None, conf_error=None, **fields):
    fields = {"active_state": "failed", "last_lines": lines, "logged_at": FAILED_AT, **fields}
    facts = {
        Services: Services((Service(name, **fields),)),
        Identity: Identity("other"),
        Names: Names(()),
        Log: log,
        Stack: Stack(conf_error=conf_error),
    }
    (unit,) = retest_failures(machine, facts).services
    return unit


def space(free=2**30, inodes_free=9, read_only=False):
    return node(stats=LOGS, spaces={"/logs": (2**30, free, 99, inodes_free, read_only)})


UNRESOLVED = {"beta": {"unknown": "beta does not resolve"}}


def edited(address):
    """Returns a node whose corosync.conf has got this address for 'beta' after the failure."""
    return node(FAILED_AT + 1, {COROSYNC_CONF: CONF.replace("10.0.0.2", address)}, names=UNRESOLVED)


@pytest.mark.parametrize(
    ("line", "machine", "holds", "words"),
    [
        (NAME, node(names={"beta": ("10.0.0.2",)}), False, "'beta' resolves now"),
        (NAME, node(names=UNRESOLVED), True, "still does not resolve"),
        (NAME, edited("beta"), True, "still does not resolve"),
        (NAME, edited("10.0.0.2"), None, "has been changed since"),
        (NAME, edited("10.0.0.2\n# ring0_addr: beta"), None, "has been changed since"),
        (NAME, edited("beta.example.org"), None, "has been changed since"),
        (NAME, edited("ring-beta"), None, "has been changed since"),
        (NO_ADDRESS.format("10.0.0.9"), edited("10.0.0.9"), True, "still lacks"),
        (NO_ADDRESS.format("10.0.0.9"), edited("10.0.0.90"), None, "has been changed since"),
        (NAME.replace("beta", "gamma"), node(FAILED_AT + 1), None, "has been changed since"),
        (NO_KEY, node(files={KEY: "key"}), False, "exists now"),
        (NO_KEY, node(), True, "is still missing"),
        (f"{LOG_FILE}No such file or directory (2).", node(), True, "/logs is still missing"),
        (f"{LOG_FILE}No such file or directory (2).", space(), False, "/logs is writable"),
        (f"{LOG_FILE}No space left on device (28).", space(free=0), True, "still full"),
        (f"{LOG_FILE}No space left on device (28).", space(inodes_free=0), True, "still full"),
        (f"{LOG_FILE}Read-only file system (30).", space(read_only=True), True, "read-only"),
        (f"{LOG_FILE}Permission denied (13).", space(), None, "only a start shows"),
        (REJECTED, node(), True, "has not been changed since"),
        (REJECTED, node(FAILED_AT + 0.1), None, "has been changed since"),
        (NO_VOTES, node(), True, "has not been changed since"),
        (NO_VOTES, node(FAILED_AT + 0.1), None, "has been changed since"),
        (IN_USE, node(files={"/proc/net/udp": HEADING + SOCKET}), True, "udp/5405 is still"),
        (IN_USE, node(files={"/proc/net/udp": HEADING}), False, "port 5405 is free"),
        (IN_USE, node(), None, "/proc/net/udp"),
        (NO_ADDRESS.format("10.0.0.1"), node(), False, "eth1 has the address"),
        (NO_ADDRESS.format("10.0.0.9"), node(), True, "still lacks"),
        (NOT_HERE, node(), False, "this host is 'alpha'"),
        (NOT_HERE, node(addresses="[]"), None, ""),
    ],
)
def test_the_reason_is_tested_again(line, machine, holds, words):
    unit = retested(machine, line)
    assert unit.retest.holds is holds
    assert words in unit.retest.text
    assert bool(unit.lasting_failure) is bool(holds)


@pytest.mark.parametrize(
    "line",
    [
        "corosync: [MAIN  ] something has failed",
        "corosync: [MAIN  ] failed to parse bindnet address '10.0.0.1 # lan'",
        "corosync: parse error in config: Nodes for link 0 have different IP families",
        "corosync: parser error: /root/test.conf:3: Missing closing brace",
        "/usr/sbin/x: error while loading shared libraries: libx.so: cannot open shared object file:"
        " No such file or directory",
    ],
)
def test_other_reasons_get_no_verdict(line):
    assert retested(node(), line).retest is None


@pytest.mark.parametrize(("conf_error", "holds"), [("", False), ("Invalid hash type", True)])
def test_corosync_itself_says_whether_it_still_rejects_its_configuration(conf_error, holds):
    assert retested(node(), REJECTED, conf_error=conf_error).retest.holds is holds
    untestable = f"{LOG_FILE}Is a directory (21)."
    assert retested(node(), untestable, conf_error=conf_error).retest is None


def test_only_the_reason_counts_among_the_errors():
    harmless = "corosync: [WD    ] error: /dev/watchdog: No such file or directory"
    assert retested(node(names={"beta": ("10.0.0.2",)}), harmless, NAME).retest.holds is False


@pytest.mark.parametrize("fields", [{"signal": "SEGV"}, {"active_state": "active"}])
def test_a_daemon_that_did_not_give_up_is_not_tested(fields):
    assert retested(node(), NO_KEY, **fields).retest is None


def test_the_log_has_the_reason_after_systemd_has_forgotten_it():
    log = Log(failed_exit=FailedExit((NO_KEY,), "journalctl", FAILED_AT))
    assert retested(node(), log=log, active_state="inactive").retest.holds


def test_a_missing_library():
    loads = node(commands={"corosync -v": "Corosync Cluster Engine"})
    assert retested(loads, exit_status=127).retest.holds is False
    assert retested(node(), exit_status=127, loader_error="libqb").lasting_failure == "libqb"


@pytest.mark.parametrize(("access", "holds"), [("", True), ("r", None), ("rw", False)])
def test_access_is_tested_for_the_user_of_the_daemon(access, holds):
    machine = node(measures=[Mounts({})])
    machine.on_node = lambda task, paths, hidden: (PathState(FILE, access),)
    line = (
        "pacemaker-based: error: Could not open /var/lib/pacemaker/cib/cib.xml: Permission denied"
    )
    assert retested(machine, line, name="pacemaker").retest.holds is holds
