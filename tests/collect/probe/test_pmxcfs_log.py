"""What the log of pmxcfs shows about its synchronisation. The lines are those of pmxcfs 9.1.17."""

from __future__ import annotations

from hadoctor.collect.probe.declarations import is_declared_command
from hadoctor.collect.probe.files.pmxcfs_log import SYNC_QUERY, synchronisation
from hadoctor.collect.probe.world import CommandResult
from hadoctor.facts.node.files import Synchronisation
from hadoctor.facts.node.proxmox_ve import DATABASE
from tests.repair.tables import table

from .worlds import world

NOW = 1_700_000_000
PEERS = {1: "n1", 3: "n3", 4: "n4"}
"""The log is n2's."""
START, END = "starting data syncronisation", "all data is up to date"
REQUEST = "received sync request (epoch 1/71/00000004)"
ALL, WITHOUT_N4 = "members: 1/71, 2/72, 3/73, 4/74", "members: 1/71, 2/72, 3/73"
SOUND = (ALL, START, REQUEST, "leader is 1/71", END)
FINISHED = Synchronisation(is_finished=True)


def journal(lines, age):
    return "".join(f"{NOW - age}.0 n2 pmxcfs[72]: [dcdb] notice: {line}\n" for line in lines[::-1])


def node(lines, age=30, **more):
    return world(commands={"\0".join(SYNC_QUERY): journal(lines, age)}, now=NOW, **more)


def waiting(*names):
    return Synchronisation(False, 30, names)


@table("lines, expected", {
    "it has finished": (SOUND, FINISHED),
    "only the hourly check is left": (["data verification successful"], FINISHED),
    "the journal is empty": ([], None),
    "n4 has left": ([*SOUND, WITHOUT_N4, START, REQUEST], waiting("n3")),
    "n4 has restarted": ([*SOUND, WITHOUT_N4, START, REQUEST, f"{WITHOUT_N4}, 4/99", REQUEST], waiting("n3")),
    "n4 has joined": ([WITHOUT_N4, START, END, ALL, START, REQUEST], waiting("n3")),
    "this node has restarted": ([*SOUND, ALL.replace("72", "99"), START, REQUEST], waiting("n3", "n4")),
    "no request comes": ([*SOUND, WITHOUT_N4, START], waiting("n1")),
    "the leader sends nothing": ([ALL, START, REQUEST, "leader is 4/74"], waiting("n4")),
    "the members are not logged": ([START], waiting("n1", "n3", "n4")),
    "corosync has refused messages earlier": ([*SOUND, "cpg_send_message retry 10"], FINISHED),
})  # fmt: skip
def test_the_last_synchronisation(lines, expected):
    assert synchronisation(node(lines), PEERS) == expected


def test_nothing_is_confirmed_while_corosync_refuses_messages():
    assert synchronisation(node([*SOUND, "cpg_send_message retry 10"], age=1), PEERS) is None


def test_a_later_write_shows_that_the_journal_has_lost_a_line():
    stats = {f"{DATABASE}-wal": ("file", 0o600, "root", "root", 1, NOW - 2.0)}
    assert synchronisation(node([ALL, START], stats=stats), PEERS) is None


def test_a_synchronisation_gets_time_to_finish():
    machine, answers = node([]), [journal(SOUND, 0), journal([ALL, START], 1)]
    machine.run = lambda *_: CommandResult(0, answers.pop(), "")
    assert (synchronisation(machine, PEERS), answers) == (FINISHED, [])


def test_a_probe_may_read_the_log():
    assert is_declared_command(" ".join(SYNC_QUERY))
