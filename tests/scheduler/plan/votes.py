"""Builds the facts from which votes are counted. Node n1 has the id 1, and so on."""

from __future__ import annotations

import pytest

from hadoctor.facts.node.cluster import ClusterState, NodeState
from hadoctor.facts.node.votequorum import QuorumState, Voter
from hadoctor.model.corosync import Corosync
from hadoctor.source import Source
from hadoctor.syntax.corosync import parse
from hadoctor.target import DEFAULT_COROSYNC


def table(rows):
    """Runs a test for each named row."""
    return pytest.mark.parametrize("row", rows.values(), ids=list(rows))


def read(text, target=DEFAULT_COROSYNC):
    return Corosync(parse(Source("corosync.conf", text.encode()), target), target)


def conf(nodes, *options, without="", provider="corosync_votequorum"):
    """`nodes` is their number, or a list of their votes. `without` names keys that they lack."""
    lines = ["quorum {", f"provider: {provider}", *options, "}", "nodelist {"]
    for number, votes in enumerate([1] * nodes if isinstance(nodes, int) else nodes, 1):
        keys = {
            "name": f"n{number}",
            "nodeid": number,
            "ring0_addr": f"192.0.2.{number}",
            "quorum_votes": votes,
        }
        pairs = (f"{key}: {value}" for key, value in keys.items() if key not in without.split())
        lines += ["node {", *pairs, "}"]
    return read("\n".join([*lines, "}", ""]))


def device(algorithm, host="arbiter", votes=None):
    """ffsplit has one vote. lms has one less than the nodes, which corosync calculates."""
    if votes is None and algorithm == "ffsplit":
        votes = 1
    line = "" if votes is None else f"votes: {votes}\n"
    return f"device {{\nmodel: net\n{line}net {{\nhost: {host}\nalgorithm: {algorithm}\n}}\n}}"


def cluster(size, offline="", remote=0, quorate=True):
    members = (
        NodeState(f"n{number}", f"n{number}" not in offline.split(), id=str(number))
        for number in range(1, size + 1)
    )
    remotes = (NodeState(f"r{number}", True, type="remote") for number in range(remote))
    return ClusterState("n1", quorate, nodes=(*members, *remotes))


def running(votes, expected, needed, *flags, device_votes=0, sees=(), quorate=True):
    """`votes` are those of the members from n1 on. `sees` has each member's flags for the device."""
    views = sees or ["A,V,NMW" if device_votes else ""] * len(votes)
    voters = [
        Voter(number, own, view)
        for number, (own, view) in enumerate(zip(votes, views, strict=True), 1)
    ]
    if device_votes:
        voters.append(Voter(0, device_votes))
    return QuorumState(quorate, expected=expected, quorum=needed, flags=flags, voters=tuple(voters))
