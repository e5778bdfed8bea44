"""Where location constraints ban a resource, and which nodes exist."""

from __future__ import annotations

from hadoctor.collect.inputs.files import from_bytes
from hadoctor.facts.subject import Subject
from hadoctor.model.pacemaker.bans import banned_from, bans
from hadoctor.model.pacemaker.node_names import NodeNames
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.target import DEFAULT_TARGETS

TEXT = """node alice
node bob
node carol
primitive A Dummy
primitive B Dummy
group G A B
primitive far ocf:pacemaker:remote
primitive vm VirtualDomain params config=/x meta remote-node=guest
location l1 G -inf: Alice
location l2 A rule -inf: #uname ne bob
location l3 B rule -inf: #uname eq bob and date lt 2030-01-01
location l4 B role=Master -inf: bob
location l5 B -1000: bob
property stonith-enabled=true
"""


def model() -> Pacemaker:
    subject = from_bytes("x.crm", TEXT.encode(), DEFAULT_TARGETS)
    assert isinstance(subject, Subject)
    found = subject.facts.get(Pacemaker)
    assert isinstance(found, Pacemaker)
    return found


def test_bans() -> None:
    pacemaker = model()
    nodes = NodeNames(pacemaker)
    known = bans(pacemaker, nodes.all)
    assert set(banned_from(pacemaker.resources["A"], known)) == {"alice", "carol", "far", "guest"}
    assert set(banned_from(pacemaker.resources["B"], known)) == {"alice"}


def test_node_names() -> None:
    nodes = NodeNames(model())
    assert nodes.knows_all_nodes
    assert nodes.has("ALICE")
    assert nodes.has("far")
    assert nodes.has("guest")
    assert not nodes.has("vm")
    assert set(nodes.remote_without_guests) == {"far"}
    assert nodes.similar_name("alcie") == "alice"
    assert nodes.similar_name("alice.example.com") == "alice"


def test_numbers_tell_nodes_apart() -> None:
    text = b"node db1\nnode node-a\nproperty a=b\n"
    subject = from_bytes("x.crm", text, DEFAULT_TARGETS)
    assert isinstance(subject, Subject)
    found = subject.facts.get(Pacemaker)
    assert isinstance(found, Pacemaker)
    nodes = NodeNames(found)
    assert nodes.similar_name("db2") is None
    assert nodes.similar_name("node-b") is None
