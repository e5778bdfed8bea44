"""Whatever a node sends, the result is a short reason or valid facts."""

import os
import random
import shlex

import pytest

from hadoctor.cli import main
from hadoctor.collect.remote import connection
from hadoctor.collect.remote.agent_source import PROBE_AGENT
from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.collect.remote.route import READY, SshRoute
from hadoctor.collect.remote.survey import survey
from hadoctor.collect.remote.world import RemoteWorld
from hadoctor.facts import Unknown
from hadoctor.facts.unreachable import ConnectionFailure
from tests.collect.remote.standin import RUN, conf
from tests.generated import rounds

pytestmark = pytest.mark.real
ASKED = f"echo {READY}; grep -q '^.0,\"start\"'; "


@pytest.mark.parametrize(
    "script",
    [
        "yes",
        "yes >&2",
        "cat /dev/zero",
        ASKED + "yes ''",
        ASKED + "cat /dev/zero",
        ASKED + "yes [ | head -99999 | tr -d '\\n'; echo",
        ASKED + "printf '[0,false,['; yes [], | head -999999 | tr -d '\\n'; echo 1]]",
        *(
            ASKED + f"echo {shlex.quote(line)}"
            for line in (
                "no JSON",
                "7",
                "[7,true,1]",
                "[[],true,1]",
                '[0,true,"x"]',
                '[0,true,{"$base64":1}]',
                "[0,true,[true,[3,NaN]]]",
                "é",
            )
        ),
    ],
)
def test_nonsense_and_floods(ssh, script):
    ssh.script("n1", script + "; cat > /dev/null")
    assert [one.kind for one in survey(["n1"]).unreachable] == [ConnectionFailure.INVALID]


def test_its_words_cannot_control_the_terminal(ssh):
    ssh.script("n1", "printf '\\033[2J%09999d' 1 >&2")
    (lost,) = survey(["n1"]).unreachable
    assert lost.why == "?[2J".ljust(200, "0")


def test_more_than_was_asked_for(ssh):
    ssh.script("n1", f"sed -u 's/,4]]$/,400]]/' | {RUN}")
    with connection.connect(SshRoute("n1"), PROBE_AGENT) as line:
        assert RemoteWorld(line).read("/etc/passwd", 4) == Unknown("it sent an invalid answer")


def test_all_answers_together_are_limited(ssh, monkeypatch):
    monkeypatch.setattr(connection, "MAX_ANSWER_BYTES", 100_000)
    ssh.script("n1")
    with connection.connect(SshRoute("n1"), PROBE_AGENT) as line:
        line.ask("reads", ["/bin/sh"], 50_000)
        with pytest.raises(ConnectionLostError, match="too much"):
            line.ask("reads", ["/bin/sh"], 50_000)


def test_names_in_a_nodelist_are_no_options_or_paths(ssh):
    text = (
        conf(70).replace("n2\n", "-oUser=x\n").replace("n3\n", "../x\n").replace("n4\n", "$(x)\n")
    )
    ssh.node(1, {"/etc/corosync/corosync.conf": text})
    found = survey(["n1"])
    called = {call.partition(" -- ")[2].split()[0] for call in ssh.calls}
    assert called == {f"n{n}" for n in (1, *range(5, 65))}
    assert found.unreachable[-1].name == "other nodes"


def _garbled(value, dice):
    """Of the same type, so that it passes the validation."""
    if isinstance(value, dict):
        return {key: _garbled(one, dice) for key, one in value.items()}
    if isinstance(value, list):
        return [_garbled(one, dice) for one in value]
    if dice.random() < 0.7 or value is None or isinstance(value, bool):
        return value
    if isinstance(value, (int, float)):
        return type(value)(dice.choice((0, -1, 2**62)))
    junk = dice.choice(("\x1b[2J", "\0", "nan", "\n", "\udcff"))
    at = dice.randint(0, len(value))
    return (
        value[:at]
        + (junk if isinstance(value, str) else os.fsencode(junk))
        + value[at + len(junk) :]
        if at + len(junk) <= len(value)
        else value[:0]
    )


@pytest.mark.parametrize("seed", range(rounds(1)))
def test_lies_of_the_right_type(ssh, monkeypatch, capsys, seed):
    ask = connection.Connection.ask

    def lie(self, name, *arguments, **limit):
        said = ask(self, name, *arguments, **limit)
        return said if name == "now" else _garbled(said, random.Random(f"{seed}{arguments}"))

    monkeypatch.setattr(connection.Connection, "ask", lie)
    ssh.node(1, {"/etc/corosync/corosync.conf": conf(2)})
    with pytest.raises(SystemExit) as end:
        main(["diagnose", "--on", "n1", "-v"])
    printed = capsys.readouterr()
    assert end.value.code in (1, 3), printed
    assert "corosync" in printed.out
    assert "\x1b" not in printed.out + printed.err
