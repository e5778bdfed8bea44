"""When a login is offered, and what each answer does. tests/lab/test_tutorial.py has the real sshd."""

import io
import os
import subprocess
import sys
from pathlib import Path

import pytest

from hadoctor.cli import COMMANDS, logins
from hadoctor.collect.remote import lock_out, masters
from hadoctor.collect.remote.connection import connect
from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.remote.simulator import SIMULATION_AGENT
from hadoctor.collect.remote.survey import Survey
from hadoctor.collect.sudo_user import as_typed, without_sudo
from hadoctor.command import sh
from hadoctor.facts.unreachable import ConnectionFailure
from tests.docs.words import options

DENIED = ConnectionLostError(ConnectionFailure.LOGIN, "denied")
ROUTES = {name: SshRoute(name) for name in ("n1", "n2")}
SURVEY = Survey((), tuple(map(DENIED.as_unreachable, ROUTES)), 0, ROUTES)


class Terminal(io.StringIO):
    def isatty(self):
        return True


@pytest.fixture
def tried(monkeypatch):
    """Returns the logins that some answers lead to. The account `bad` is denied."""

    def run(answers, stdin=Terminal, stdout=Terminal, usual="me", **parameters):
        attempts = []

        def log_in(route, account):
            attempts.append(f"{account}@{route.host}")
            return DENIED if account == "bad" else None

        with monkeypatch.context() as patch:
            patch.setattr(logins.MASTERS, "log_in", log_in)
            patch.setattr(logins, "default_account", lambda _: usual)
            patch.setattr(logins, "print_text", print)
            patch.setattr(sys, "stdin", stdin(answers))
            patch.setattr(sys, "stdout", stdout())
            with logins.LOGINS.during_command(parameters):
                assert logins.LOGINS.offer(SURVEY) == bool(attempts)
                assert attempts or not logins.LOGINS.offer(SURVEY)
        return attempts

    return run


@pytest.mark.parametrize(
    ("answers", "attempts"),
    [
        ("y\n", ["me@n1", "me@n2"]),
        ("\n", []),
        ("n\ny\n", []),
        ("", []),
        ("-oX=y\nops\n", ["ops@n1", "ops@n2"]),
        ("bad\nn\n", ["bad@n1"]),
        ("bad\ny\n", ["bad@n1", "me@n2", "me@n1"]),
    ],
)
def test_one_answer_holds_until_a_login_fails(tried, answers, attempts):
    assert tried(answers, format_="human", wait=None, yes=False) == attempts


QUESTION = "Connect to n1 and n2 with SSH, as me or as another USER? [y/N/USER]"
FOR_N2 = "Connect to n2 and n1 with SSH, as me or as another USER? [y/N/USER]"


@pytest.mark.parametrize(
    ("sudo_user", "answers", "said"),
    [
        pytest.param(None, "y\n", f"n1: denied {QUESTION}", id="the user's own ssh was denied"),
        pytest.param("me", "y\n", QUESTION, id="only root's ssh was denied"),
        pytest.param(
            "me",
            "bad\nbad\nn\n",
            f"{QUESTION} {FOR_N2} n1: denied {QUESTION}",
            id="the offered logins are denied",
        ),
    ],
)
def test_only_a_failure_of_the_users_own_ssh_is_shown(tried, monkeypatch, sudo_user, answers, said):
    screen = Terminal()
    monkeypatch.setattr(logins, "sudo_account", lambda: sudo_user)
    tried(answers, stdout=lambda: screen)
    assert " ".join(screen.getvalue().split()) == said


@pytest.mark.parametrize(
    "how",
    [
        {"yes": True},
        {"approve": "plan"},
        {"wait": 0},
        {"watch": True},
        {"format_": "json"},
        {"stdin": io.StringIO},
        {"stdout": io.StringIO},
    ],
)
def test_a_script_is_offered_nothing(tried, how):
    assert tried("y\n", **how) == []


class ScopeEnteredError(BaseException):
    """Ends a command before it looks at any machine."""


WITH_ON = [name for name in COMMANDS if ["--on"] in options(name)]


@pytest.mark.parametrize(
    "line",
    [
        *(f"{name} --on n1" for name in WITH_ON),
        *(f"{name} --all" for name in WITH_ON if name != "drill"),
        *("diagnose --fix", "diagnose --fix-cluster", "drill"),
    ],
)
def test_each_command_that_uses_ssh_says_so(cli, monkeypatch, line):
    def enter(_parameters):
        raise ScopeEnteredError

    monkeypatch.setattr(logins.LOGINS, "during_command", enter)
    operand = {"show": "facts", "why": "web", "plan": "new.crm", "apply": "new.crm"}.get(
        line.split()[0], ""
    )
    with pytest.raises(ScopeEnteredError):
        cli(f"{line} {operand}")


def test_a_command_without_ssh_opens_no_login(cli, monkeypatch):
    monkeypatch.setattr(logins.LOGINS, "during_command", None)
    assert cli("show config").code == 0


@pytest.mark.parametrize(
    ("said", "is_open"),
    [
        ("Welcome\nme@n1: Permission denied (password).\n", True),
        ("ssh: connect to host n1 port 22: Connection refused\n", False),
        (
            "me@jump: Permission denied (password).\nConnection closed by UNKNOWN port 65535\n",
            False,
        ),
    ],
)
def test_only_the_denial_of_the_node_shows_that_its_port_is_open(monkeypatch, said, is_open):
    def ssh(command, **_):
        assert next(word for word in command if "ControlPath" in word) == "-oControlPath=none"
        return subprocess.CompletedProcess(command, 255, "", said)

    monkeypatch.setattr(subprocess, "run", ssh)
    assert (masters.try_new_connection(SshRoute("n1", socket="/s")) is None) == is_open


REFUSED = (255, "ssh: connect to host n1 port 22: Connection refused")
ASKS_FOR_LOGIN = (255, "me@n1: Permission denied (password).")


def answer_ssh(monkeypatch, new_connection, *, has_master=False):
    def ssh(command, **_):
        code, said = (0 if has_master else 255, "") if "check" in command else new_connection
        return subprocess.CompletedProcess(command, code, "", said)

    monkeypatch.setattr(subprocess, "run", ssh)


@pytest.mark.parametrize(
    ("route", "has_master", "new_connection", "is_locked_out"),
    [
        pytest.param(SshRoute("n1", socket="/s"), False, REFUSED, True, id="our master"),
        pytest.param(SshRoute("n1"), True, REFUSED, True, id="the user's master"),
        pytest.param(SshRoute("n1"), False, REFUSED, False, id="the next login will show it"),
        pytest.param(SshRoute(), True, REFUSED, False, id="this machine"),
        pytest.param(SshRoute("n1"), True, ASKS_FOR_LOGIN, False, id="sshd answers"),
        pytest.param(SshRoute("n1"), True, (0, ""), False, id="it needs no credentials"),
    ],
)
def test_a_shared_connection_hides_no_lock_out(
    monkeypatch, route, has_master, new_connection, is_locked_out
):
    answer_ssh(monkeypatch, new_connection, has_master=has_master)
    assert bool(lock_out.force_new_connection(route)) is is_locked_out


@pytest.mark.parametrize(
    ("new_connection", "kind"),
    [(REFUSED, ConnectionFailure.REFUSED), (ASKS_FOR_LOGIN, ConnectionFailure.LOGIN)],
)
def test_a_failed_login_leaves_no_route(monkeypatch, tmp_path, new_connection, kind):
    answer_ssh(monkeypatch, new_connection)
    opened = masters.Masters()
    monkeypatch.setattr(opened._sockets, "new_path", lambda: f"{tmp_path}/socket")
    monkeypatch.setattr(opened, "_start", lambda _: False)
    assert opened.log_in(ROUTES["n1"], "me").kind is kind
    assert opened.find([ROUTES["n1"]]).kind is kind


def test_a_master_that_has_ended_is_a_lost_connection(monkeypatch, tmp_path):
    opened = masters.Masters()
    monkeypatch.setattr(opened._sockets, "new_path", lambda: f"{tmp_path}/socket")
    monkeypatch.setattr(opened, "_start", lambda route: os.mkfifo(route.socket) is None)
    assert opened.log_in(ROUTES["n1"], "me") is None
    assert opened.find([ROUTES["n2"]]) is None
    os.unlink(opened.find([ROUTES["n1"]]).socket)
    assert opened.find([ROUTES["n1"]]).kind is ConnectionFailure.LOST


@pytest.mark.real
def test_the_sessions_of_one_route_share_a_login_with_a_key(monkeypatch):
    answer_ssh(monkeypatch, REFUSED)
    shared, first = masters.KeyMasters(), ROUTES["n1"]
    routes = (first, first._replace(password="x"), first._replace(proxmox=True), ROUTES["n2"])
    with shared.sharing():
        paths = [shared.options(route)[-1].removeprefix("ControlPath=") for route in routes]
        assert Path(paths[0]).parent.stat().st_mode & 0o077 == 0
    assert (paths[0], len(set(paths))) == (paths[1], 3)
    assert (shared.options(first), Path(paths[0]).parent.exists()) == ((), False)


@pytest.mark.real
@pytest.mark.parametrize(
    ("said", "is_still_shared"),
    [("Connection closed by UNKNOWN port 65535", False), ("sudo: a password is required", True)],
)
def test_a_failure_that_a_master_may_have_caused_ends_the_sharing(
    monkeypatch, said, is_still_shared
):
    answer_ssh(monkeypatch, REFUSED)
    monkeypatch.setattr(SshRoute, "command", lambda *_: ["sh", "-c", f"echo {said} >&2"])
    with masters.KEY_MASTERS.sharing():
        with pytest.raises(ConnectionLostError):
            connect(ROUTES["n1"], SIMULATION_AGENT)
        assert bool(masters.KEY_MASTERS.options(ROUTES["n1"])) is is_still_shared


@pytest.mark.parametrize(
    ("route", "has_master"),
    [
        pytest.param(SshRoute("n1", socket="/s"), False, id="our master"),
        pytest.param(SshRoute("n1"), True, id="the user's master"),
        pytest.param(SshRoute(), False, id="this machine"),
    ],
)
def test_no_second_master_is_started(monkeypatch, route, has_master):
    answer_ssh(monkeypatch, REFUSED, has_master=has_master)
    shared = masters.KeyMasters()
    with shared.sharing():
        assert shared.options(route) == ()


@pytest.mark.parametrize(("user", "prefix"), [("nobody", "sudo "), ("root", ""), ("", "")])
def test_a_printed_command_has_the_users_sudo(monkeypatch, user, prefix):
    monkeypatch.setenv("SUDO_USER", user)
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    assert as_typed(sh("hadoctor undo")) == f"{prefix}hadoctor undo"
    compound = as_typed(sh("true && false"))
    assert compound == ("sudo true && sudo false" if prefix else "true && false")


def test_only_root_acts_as_the_user_behind_sudo(monkeypatch):
    monkeypatch.setenv("SUDO_USER", "nobody")
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    assert without_sudo() == {}


@pytest.mark.real
def test_a_diagnosis_ends_with_the_users_sudo(cli, monkeypatch):
    monkeypatch.setattr("hadoctor.collect.sudo_user.sudo_account", lambda: "admin")
    bundle = Path(__file__).parents[2] / "fixtures/bundles/fenced-sos1.tar.xz"
    assert "\nnext, on node2:\n  $ sudo hadoctor diagnose\n" in cli(f"diagnose {bundle}").out


@pytest.mark.parametrize(
    ("answers", "attempts"),
    [
        ("y\ny\ny\ny\n", ["bad@n1", "bad@n2"]),
        ("y\ny\nops\n", ["bad@n1", "bad@n2", "ops@n1", "ops@n2"]),
    ],
)
def test_a_yes_does_not_repeat_a_login_that_has_failed(tried, answers, attempts):
    assert tried(answers, usual="bad") == attempts
