"""Which lines of a service's logs are quoted for an action that has logged no error."""

import os
import time

import pytest

from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.probe.tasks import gained_lines as task
from hadoctor.collect.probe.tasks.service_sources import ServiceQuestion
from hadoctor.facts.logs.failed_actions import LogRecords


@pytest.fixture
def quoted(tmp_path, monkeypatch):
    """Returns a function that writes a log, which the agent's configuration names, and returns its quotes."""
    monkeypatch.setattr(task, "_journal_records", lambda *_: LogRecords("journal", ()))

    def quote(lines, name="run.log", age=0, mode=0o644):
        log, config, agent = tmp_path / "logs" / name, tmp_path / "app.conf", tmp_path / "agent"
        log.parent.mkdir(exist_ok=True)
        log.write_text("\n".join(lines) + "\n")
        log.chmod(mode)
        now = time.time()
        os.utime(log, (now - age, now - age))
        config.write_text(f"logs = {log.parent}\n")
        agent.write_text(f"#!/bin/sh\napp --config {config}\n")
        question = ServiceQuestion("no-such-app", script=str(agent))
        found = task.gained_lines(Machine(), [*question], {}, [], [now - 20, now + 5])
        return [line.text for line in found]

    return quote


def stamp(age):
    return time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(time.time() - age))


def test_the_last_three_lines_of_the_period_count(quoted):
    lines = [f"{stamp(600)} yesterday", *(f"{stamp(3)} step {name}" for name in "abcd")]
    assert quoted(lines) == ["step b", "step c", "step d"]
    assert quoted(lines[:2]) == ["step a"]


def test_a_log_without_times_counts_if_it_was_written_meanwhile(quoted):
    assert quoted(["licence ends today"]) == ["licence ends today"]
    assert quoted(["licence ends today"], age=600) == []


def test_an_error_outlasts_the_lines_of_the_shutdown(quoted):
    assert quoted(["cannot lock", "closing a", "closing b", "bye"])[0] == "cannot lock"


def test_a_repeated_line_is_quoted_once(quoted):
    assert quoted(["starting", *(f"waiting, try {n}" for n in range(5))]) == [
        "starting",
        "waiting, try 4",
    ]


@pytest.mark.parametrize("name", ["access.log", "slow-query.log", "general.log", "audit.log"])
def test_the_logs_of_clients_are_not_read(quoted, name):
    assert quoted(["alice"], name) == []


@pytest.mark.parametrize(
    "line",
    [
        '10.0.0.9 - - "GET /reset?user=alice HTTP/1.1" 200 5',
        "LOG:  statement: TABLE alice",
        "running select name from people where name = 'alice'",
        "DETAIL:  Key (name)=(alice) already exists.",
        "+ echo alice",
        "\tAND name = 'alice'",
    ],
)
def test_nor_are_their_lines_in_another_log(quoted, line):
    assert quoted(["starting", line]) == ["starting"]


@pytest.mark.parametrize("path", ["/srv/catalog.csv", "/srv/login-tokens", "/var/log/auth.log"])
def test_a_file_is_no_log_of_the_service_just_because_its_name_has_that_word(path):
    assert not task._is_own_log(path)


def test_a_secret_is_masked(quoted):
    (line,) = quoted(["connecting with password=hunter2secret"])
    assert "hunter2secret" not in line


@pytest.mark.parametrize("is_of_root", [True, False])
def test_only_a_file_of_root_may_name_a_private_log(quoted, monkeypatch, is_of_root):
    monkeypatch.setattr(task, "_is_written_by_root", lambda *_: is_of_root)
    assert quoted(["starting"], mode=0o640) == ["starting"] * is_of_root


@pytest.mark.parametrize(("mode", "expected"), [(0o600, []), (0o644, ["line"])])
def test_a_configuration_from_the_cib_names_no_private_log(tmp_path, monkeypatch, mode, expected):
    monkeypatch.setattr(task, "_journal_records", lambda *_: LogRecords("journal", ()))
    log, config = tmp_path / "other.log", tmp_path / "chosen.conf"
    log.write_text("line\n")
    log.chmod(mode)
    config.write_text(f"log = {log}\n")
    question = ServiceQuestion("no-such-app", config=str(config), parameters=[f"config={config}"])
    found = task.gained_lines(Machine(), [*question], {}, [], [0, time.time() + 5])
    assert [line.text for line in found] == expected


def test_a_link_to_a_private_file_is_not_followed(quoted, tmp_path):
    private = tmp_path / "private.log"
    private.touch()
    (tmp_path / "logs").mkdir()
    (tmp_path / "logs" / "run.log").symlink_to(private)
    assert quoted(["secret"], mode=0o600) == []
