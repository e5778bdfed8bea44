"""Finding and reaching the nodes. tests/lab/test_remote.py does that with the real ssh."""

import json
import shutil
import subprocess
import sys
import threading

import pytest

from hadoctor.collect.probe.node import probe_node
from hadoctor.collect.remote import connection
from hadoctor.collect.remote.agent_source import PROBE_AGENT
from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.collect.remote.kept_agents import KEPT_AGENTS, connect_to_read
from hadoctor.collect.remote.route import READY, SshRoute
from hadoctor.collect.remote.survey import survey
from hadoctor.collect.remote.world import RemoteWorld
from hadoctor.facts.unreachable import ConnectionFailure
from tests.collect.remote.standin import ROOT, conf, hadoctor

pytestmark = pytest.mark.real
SUDO = """#!/bin/sh
[ $1 = -n ] && echo "sudo: a password is required" >&2 && exit 1
until [ "$said" = "right one" ]; do printf $4 >&2; read said || exit; echo >> $folder/tries; done
shift 4; exec "$@"
"""


def files(count):
    return {"/etc/corosync/corosync.conf": conf(count)}


def outcome(found):
    return [one.name for one in found.node_results], {
        one.name: one.kind for one in found.unreachable
    }


def test_other_routes_to_a_node(ssh):
    only = 'case "$options" in *%s*) exec {};; esac; echo Connection refused >&2'
    busy = "mkdir $folder/once || exec {}; echo kex_exchange_identification: closed >&2"
    ssh.node(1, files(3), busy)
    ssh.node(2, files(3), only % "HostName=10.0.0.2?-oHostKeyAlias=n2")
    ssh.node(3, files(3), only % "ProxyJump=admin@n1")
    found = survey(["admin@n1"])
    assert outcome(found) == (["n1", "n2", "n3"], {})
    assert found.node_results[2].route.destination == "admin@n3"


def test_no_node_waits_for_the_work_of_the_caller(ssh, monkeypatch):
    for number in (1, 2):
        ssh.node(number, files(2))
    both = threading.Barrier(3, timeout=30)

    def probing(world, **options):
        both.wait()
        return probe_node(world, **options)

    monkeypatch.setattr("hadoctor.collect.probe.node.probe_node", probing)
    assert outcome(survey(["n1"], meanwhile=both.wait)) == (["n1", "n2"], {})


def test_addresses_help_where_names_fail(ssh):
    ssh.node(1, files(3))
    ssh.node(2, files(3), 'case "$options" in *HostName*) exec {};; esac; node=n1; . $folder/n1.sh')
    ssh.node(3, files(3), '[ "$known" ] && exec {}; echo Host key verification failed. >&2')
    ssh.script("10.0.0.3", "known=yes node=n3; . $folder/n3.sh")
    assert outcome(survey(["n1"])) == (["n1", "n2", "n3"], {})


def test_aliases_and_names_of_the_wrong_host(ssh):
    ssh.node(1, files(3))
    for name in ("alias", "n2"):
        ssh.script(name, "node=n1; . $folder/n1.sh")
    ssh.node(9, {"/etc/corosync/corosync.conf": conf(1).replace("test", "other")})
    ssh.script("n3", "node=n9; . $folder/n9.sh")
    assert outcome(survey(["alias", "n1"])) == (
        ["n1"],
        dict.fromkeys(("n2", "n3"), ConnectionFailure.WRONG_HOST),
    )


def test_management_names(ssh):
    for number, alias in (1, "web-a"), (2, "web-b"):
        ssh.node(number, files(2), '[ "$named" ] && exec {}; echo Connection timed out >&2')
        ssh.script(alias, f"named=yes node=n{number}; . $folder/n{number}.sh")
    assert outcome(survey(["web-a", "web-b"])) == (["n1", "n2"], {})
    ssh.script("web-b", "echo Connection refused >&2")
    assert outcome(survey(["web-a", "web-b"])) == (["n1"], {"n2": ConnectionFailure.REFUSED})
    assert len(ssh.calls) == 4
    (missed,) = survey(["admin@web-a"]).unreachable
    assert missed.hint.endswith("--on admin@web-a,admin@HOST")


def test_sudo_speaks_english(ssh, monkeypatch):
    monkeypatch.setenv("LANGUAGE", "de")
    ssh.program("id", "#!/bin/sh\necho 1000")
    ssh.program("sudo", '#!/bin/sh\necho "sudo: ${LANGUAGE:-a password is required}" >&2')
    ssh.script("n1")
    assert outcome(survey(["n1"])) == ([], {"n1": ConnectionFailure.SUDO_PASSWORD})


def test_guessed_peers_must_belong_to_the_cluster(ssh):
    """Only the nodelist of n2 shows that n3 belongs."""
    ssh.node(1, {})
    ssh.node(2, files(3))
    ssh.node(3, {})
    ssh.node(9, {"/etc/corosync/corosync.conf": conf(2).replace("10.0.0.", "10.9.0.")})
    assert outcome(survey(["n1"], guessed=["n2", "n3", "n9"])) == (
        ["n1", "n2", "n3"],
        {"n9": ConnectionFailure.WRONG_HOST},
    )
    assert "n9" in outcome(survey(["n1", "n9"]))[0]


@pytest.mark.parametrize(
    ("text", "missing"),
    [(conf(2).replace("}", "", 1), "n2"), ("", "other nodes")],
    ids=["brace", "empty"],
)
def test_a_broken_configuration(ssh, text, missing):
    ssh.node(1, {"/etc/corosync/corosync.conf": text})
    assert [one.name for one in survey(["n1"]).unreachable] == [missing]


def test_nodes_that_hang(ssh, monkeypatch):
    monkeypatch.setattr(connection, "LOGIN_TIMEOUT", 2)
    monkeypatch.setattr(connection, "START_TIMEOUT", 3)
    monkeypatch.setattr(connection, "HEARTBEAT_TIMEOUT", 1)
    ssh.script("a", "sleep 99")
    ssh.script("b", f"echo {READY}; sleep 99")
    assert outcome(survey(["a", "b"])) == (
        [],
        {"a": ConnectionFailure.HANGS, "b": ConnectionFailure.LOST},
    )


def test_the_start_of_an_agent_may_take_longer_than_a_heartbeat(ssh, monkeypatch):
    """The node is slow to start, answers once, and then hangs."""
    monkeypatch.setattr(connection, "HEARTBEAT_TIMEOUT", 1)
    ssh.script("slow", f"echo {READY}; sleep 2; echo '[0,true,42]'; sleep 99")
    with connection.connect(SshRoute("slow"), PROBE_AGENT) as agent:
        assert agent.ask("first", limit=1) == 42
        with pytest.raises(ConnectionLostError, match="stopped answering"):
            agent.ask("second")


def test_a_node_does_not_give_up_a_slow_start_before_hadoctor_does():
    """The bootstrap runs this line instead of the agent. It prints the seconds that are left."""
    ran = subprocess.run(
        SshRoute().command(), input=b"print(signal.alarm(0))\n", capture_output=True, check=True
    )
    assert int(ran.stdout.split()[-1]) > connection.START_TIMEOUT


def test_no_node_waits_for_another(ssh, tmp_path):
    """n2 stalls in the middle of its probes until n1 is done, and is then lost."""
    ssh.node(1, files(2))
    ssh.node(
        2, files(2), "(sed -u 40q; until [ -e $folder/n1.done ]; do echo; sleep 0.1; done) | {}"
    )
    ended = []

    def progress(name, _total):
        ended.append(name)
        (tmp_path / f"{name}.done").touch()

    assert outcome(survey(["n2"], progress=progress)) == (["n1"], {"n2": ConnectionFailure.LOST})
    assert ended == ["n1", "n2"]


@pytest.mark.parametrize(("password", "tries"), [("right one", 2), ("wrong one", 1), (None, 0)])
def test_the_password_for_sudo(ssh, tmp_path, password, tries):
    ssh.program("id", "#!/bin/sh\necho 1000")
    ssh.program("sudo", SUDO)
    (tmp_path / "tries").touch()
    ssh.node(1, files(2))
    ssh.node(2, files(2))
    found = survey(["n1", "n2"], [password].pop)
    assert [one.kind for one in found.unreachable] == (
        [] if tries == 2 else [ConnectionFailure.SUDO_PASSWORD] * 2
    )
    assert (tmp_path / "tries").read_text() == "\n" * tries
    assert "right one" not in repr((ssh.calls, found))


def test_saving_all_nodes(ssh, tmp_path):
    for number in (1, 2):
        key = {"/etc/corosync/authkey": bytes(range(number, number + 128))}
        ssh.node(number, {"/etc/corosync/corosync.conf": conf(3, "    secauth: on\n"), **key})
    saved = hadoctor("show", "facts", "--on", "n2", "-o", tmp_path / "out")
    assert saved.returncode == 3
    assert "n3: its name does not resolve" in saved.stderr
    assert sorted(one.name for one in (tmp_path / "out").iterdir()) == ["n1.json", "n2.json"]
    report = json.loads(hadoctor("check", "--format", "json", tmp_path / "out").stdout)
    assert "CLU002" in {one["code"] for one in report["findings"]}


def test_requests_do_not_grow_with_the_processes(ssh, tmp_path):
    idle = "for n in $(seq 300); do sleep 99 >&- 2>&- & done; tee $folder/asked | {}; kill 0"
    ssh.node(1, files(1), idle)
    assert survey(["n1"]).node_results
    assert 50 < (tmp_path / "asked").read_text().count("]]\n") < 400


@pytest.mark.parametrize(
    "words", ["diagnose --on=", "diagnose --on=-x", "diagnose --on a;b", "show facts --on a"]
)
def test_wrong_usage(ssh, words):
    assert hadoctor(*words.split()).returncode == 2
    assert ssh.calls == []


WATCHED = """
import sys
import threading
def watch(event, arguments):
    remote = event == "import" and arguments[0].startswith("hadoctor.collect.remote")
    # A repair of this node uses the agent too, as a child process.
    remote = remote and "--fix" not in sys.argv
    sends = event == "subprocess.Popen" and arguments[0].endswith(("ssh", "ping"))
    if remote or sends or event in ("socket.connect", "socket.sendto"):
        print("CONNECTS", file=sys.stderr)
sys.addaudithook(watch)
from hadoctor.cli import main
main()
"""


@pytest.mark.parametrize(
    "words", ["diagnose", "diagnose --fix --dry-run", "show facts", "check", "diagnose --all"]
)
def test_no_connection_unless_asked_for(ssh, tmp_path, words):
    ssh.node(1, files(2))
    (tmp_path / "watched").write_text(WATCHED)
    command = f"{sys.executable} - {words} < {tmp_path}/watched"
    done = subprocess.run(["ssh", "--", "n1", command], cwd=ROOT, capture_output=True, text=True)
    assert done.stdout
    assert ("CONNECTS" in done.stderr) == (len(ssh.calls) > 1) == ("--all" in words)


@pytest.mark.parametrize(
    ("script", "tries", "said"),
    [("echo wrong one", 1, "rejected the password"), ("echo right one; false", 0, "exit code 1")],
)
def test_a_wrong_askpass_is_tried_once_in_a_wait(ssh, tmp_path, monkeypatch, script, tries, said):
    ssh.program("id", "#!/bin/sh\necho 1000")
    ssh.program("sudo", SUDO)
    ssh.program("askpass", f"#!/bin/sh\n{script}")
    monkeypatch.setenv("SUDO_ASKPASS", str(tmp_path / "askpass"))
    (tmp_path / "tries").touch()
    ssh.script("n1")
    ssh.script("n2")
    done = hadoctor("diagnose", "--on", "n1,n2", "--wait", "6")
    assert (tmp_path / "tries").read_text() == "\n" * tries
    assert said in done.stdout + done.stderr


def test_a_kept_agent_saves_logins_until_it_is_logged_out(ssh):
    ssh.node(1, files(1))
    with KEPT_AGENTS.keeping():
        for _ in range(2):
            assert survey(["n1"]).node_results
        first = connect_to_read(SshRoute("n1"), PROBE_AGENT)
        assert len(ssh.calls) == 1
        KEPT_AGENTS.log_out()
        second = connect_to_read(SshRoute("n1"), PROBE_AGENT)
        assert len(ssh.calls) == 2
    assert first.lost
    assert second.lost


def test_a_kept_agent_sees_a_new_process(ssh, tmp_path):
    ssh.script("n1")

    def processes():
        with connect_to_read(SshRoute("n1"), PROBE_AGENT) as connection:
            return [process.pid for process in RemoteWorld(connection).processes(["newcomer"])]

    program = shutil.copy("/bin/cat", tmp_path / "newcomer")
    with KEPT_AGENTS.keeping():
        assert processes() == []
        with subprocess.Popen([program], stdin=subprocess.PIPE) as newcomer:
            assert processes() == [newcomer.pid]
