"""A slow login ends early only if the node is gone. tests/lab/test_slow_login.py has the real sshd."""

import threading
from types import SimpleNamespace

import pytest

from hadoctor.collect.remote import connection
from hadoctor.collect.remote.errors import ConnectionLostError
from hadoctor.collect.remote.route import LOGIN_TIMEOUT, SshRoute
from hadoctor.facts.unreachable import ConnectionFailure

OFF, HANGS = ConnectionFailure.OFF, ConnectionFailure.HANGS


def test_ssh_waits_longer_than_hadoctor():
    options = dict(word[2:].split("=") for word in SshRoute("n1").ssh() if word.startswith("-o"))
    assert int(options["ServerAliveInterval"]) * int(options["ServerAliveCountMax"]) > LOGIN_TIMEOUT


@pytest.mark.parametrize(
    ("failure", "jump", "ready_since", "ends"),
    [
        pytest.param(None, "", "", False, id="the node answers"),
        pytest.param(OFF, "", "", True, id="it is silent"),
        pytest.param(OFF, "", "before", False, id="the login was quick"),
        pytest.param(OFF, "", "meanwhile", False, id="the login has ended meanwhile"),
        pytest.param(HANGS, "", "", False, id="its sshd is busy"),
        pytest.param(HANGS, "n2", "", True, id="it is silent behind a jump host"),
        pytest.param(ConnectionFailure.REFUSED, "n2", "", False, id="a firewall limits the rate"),
    ],
)
def test_what_ends_a_slow_login(monkeypatch, failure, jump, ready_since, ends):
    ready, errors = threading.Event(), []

    def try_new_connection(_route):
        assert not ready.is_set()
        if ready_since == "meanwhile":
            ready.set()
        return failure and ConnectionLostError(failure, "why")

    monkeypatch.setattr(connection, "SLOW_LOGIN", 0)
    monkeypatch.setattr(connection, "try_new_connection", try_new_connection)
    if ready_since == "before":
        ready.set()
    login = SimpleNamespace(route=SshRoute("n1", jump=jump), _ready=ready, end=errors.append)
    connection.Connection._watch_login(login)
    assert bool(errors) is ends
