"""The quoted error of a replica is that of its running process."""

import time

import pytest

from hadoctor.collect.probe.replicas import with_logged_failures
from hadoctor.collect.probe.system import System
from hadoctor.collect.probe.tasks.replication_errors import read_replication_error
from hadoctor.facts.node.replication import CopyState, ReplicaReport

REFUSED = "Error condition on socket for SYNC: Connection refused"
FORKED = "new timeline 3 forked off current database system timeline 2"
UNKNOWN = "Failed to write the received file: No space left on device"
READY = "LOG:  database system is ready to accept read-only connections"
REDIS, POSTGRESQL = "1305:S %d %b %Y %H:%M:%S.148 ", "%Y-%m-%d %H:%M:%S.275 [1016] "


@pytest.mark.parametrize(
    ("stamp", "lines_by_age", "quote"),
    [
        (REDIS, {9: f"# {REFUSED}"}, REFUSED),
        (REDIS, {900: f"# {REFUSED}", 1: "* DB saved on disk"}, ""),
        (REDIS, {9: f"# {REFUSED}", 8: "* Ready to accept connections"}, ""),
        (REDIS, {40: f"# {REFUSED}", 1: f"# {UNKNOWN}"}, UNKNOWN),
        (
            REDIS,
            {2: "* Connecting to MASTER n1:6380", 1: f"# {REFUSED}"},
            f"{REFUSED} (Connecting to MASTER n1:6380)",
        ),
        (POSTGRESQL, {2: f"LOG:  {FORKED}", 1: "LOG:  restarted WAL streaming at 0/6"}, FORKED),
        (POSTGRESQL, {2: f"LOG:  {FORKED}", 1: "LOG:  started streaming WAL from primary"}, ""),
        (POSTGRESQL, {1: READY}, ""),
        (POSTGRESQL, {30: f"LOG:  {FORKED}", 1: READY}, FORKED),
        (POSTGRESQL, {1: 'ERROR:  invalid input syntax for type integer: "private"'}, ""),
    ],
)
def test_only_a_current_error_is_quoted(tmp_path, stamp, lines_by_age, quote):
    log = tmp_path / "server.log"
    log.write_text(
        "".join(
            f"{time.strftime(stamp, time.localtime(time.time() - age))}{line}\n"
            for age, line in lines_by_age.items()
        )
    )
    log.chmod(0o644)
    lines = read_replication_error(System(), {"usual_paths": [str(log)]})
    assert "".join(line.text for line in lines) == quote


@pytest.mark.parametrize(
    ("line", "state"), [(FORKED, CopyState.BROKEN), ("could not open file", CopyState.CATCHING_UP)]
)
def test_a_replica_whose_replication_fails_is_not_catching_up(line, state):
    report = ReplicaReport("db", "n2", CopyState.CATCHING_UP)
    (judged,) = with_logged_failures([report], [report._replace(line=line)])
    assert judged.state is state
