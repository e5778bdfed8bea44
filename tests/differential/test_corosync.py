"""Our verdict against the real daemon's, on random files."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

import pytest
from hypothesis import HealthCheck, assume, given, settings
from hypothesis import strategies as st

from hadoctor.target import COROSYNC_TARGETS, Target
from tests.daemon import available
from tests.daemon.addresses import first_local
from tests.daemon.oracle import Oracle
from tests.differential.agreement import first_first, loads, needs_the_node, starts
from tests.differential.strategies import configurations
from tests.examples import check, codes
from tests.generated import EXPLORE, rounds

pytestmark = pytest.mark.real


class Daemon(NamedTuple):
    """A build of corosync, with its target."""

    target: Target
    oracle: Oracle


def examples(number: int) -> settings:
    return settings(
        max_examples=number,
        deadline=None,
        derandomize=not EXPLORE,
        database=None,
        suppress_health_check=list(HealthCheck),
    )


@pytest.fixture(scope="module", params=["3.1", *available.prefixes()])
def daemon(request: pytest.FixtureRequest) -> Iterator[Daemon]:
    """The system's corosync, and any other builds that the environment names."""
    available.require()
    if request.param not in COROSYNC_TARGETS:
        pytest.skip("no target of that name")
    prefix = available.prefixes().get(request.param)
    with Oracle(prefix=prefix) as oracle:
        yield Daemon(COROSYNC_TARGETS[request.param], oracle)


@examples(rounds(100))
@given(data=st.data())
def test_loads_exactly_what_the_daemon_loads(daemon: Daemon, data: st.DataObject) -> None:
    text = data.draw(configurations(daemon.target))
    report = check(text, target=daemon.target.name)
    assert not report.broken
    verdict = daemon.oracle.test(text, first_first(text))
    if verdict.accepted != loads(report):
        assert needs_the_node(report, verdict.messages), (codes(report), verdict)


@examples(EXPLORE // 10 or 20)
@given(data=st.data())
def test_starts_exactly_with_what_the_daemon_starts(daemon: Daemon, data: st.DataObject) -> None:
    text = data.draw(configurations(daemon.target))
    report = check(text, target=daemon.target.name)
    assume(loads(report))
    assume(b"send_join" not in text)  # the daemon waits up to that long before it forms a ring
    started = daemon.oracle.start(text, first_local(text))
    if started.started != starts(report):
        assert needs_the_node(report, started.messages), (codes(report), started)


def test_the_host_decides_which_node_needs_an_id() -> None:
    available.require()
    first = b"node {\nring1_addr: fd01::1\nnodeid: 1\nname: n1\n}\n"
    text = b"totem {\nversion: 2\n}\nnodelist {\n" + first + b"node {\nquorum_votes: 0\n}\n}\n"
    with Oracle() as oracle:
        started = oracle.start(text, first_local(text))
    assert "explicit nodeid" in " ".join(started.messages)
    assert needs_the_node(check(text), started.messages)


def test_the_host_decides_whether_a_name_yields_an_id() -> None:
    available.require()
    nodes = b"node {\nring0_addr: 10.0.0.1\n}\nnode {\nring0_addr: nowhere\n}\n"
    text = b"totem {\nversion: 2\ntransport: udpu\nip_version: ipv4\n}\nnodelist {\n%b}\n" % nodes
    with Oracle("10.0.0.2 known\n") as oracle:
        assert oracle.test(text.replace(b"nowhere", b"known"), ["10.0.0.1"]).accepted
        verdict = oracle.test(text, ["10.0.0.1"])
    assert "An IPV6 network" in " ".join(verdict.messages)
    assert needs_the_node(check(text), verdict.messages)
