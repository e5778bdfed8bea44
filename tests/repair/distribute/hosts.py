"""Nodes with given files and a given running configuration."""

from hashlib import sha256

from hadoctor.collect.inputs.corosync import corosync_subject
from hadoctor.facts import Facts, Missing, Unknown
from hadoctor.facts.node.files import AUTHKEY, Authkey, FileState
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.processes import Stack
from hadoctor.facts.node.running_corosync import RunningMap
from hadoctor.facts.node.votequorum import QuorumState
from hadoctor.model.corosync import CorosyncFile
from hadoctor.repair.observe.hosts import LiveHost
from hadoctor.source import Source
from hadoctor.target import DEFAULT_COROSYNC

KEY = bytes(range(256))
OTHER_KEY = KEY[::-1]
GONE = Unknown("does not exist", Missing.NO_FILE)


def conf(nodes=(1, 2, 3), **totem):
    settings = {"version": 2, "cluster_name": "shop", "secauth": "on", **totem}
    lines = "".join(f"  {key}: {value}\n" for key, value in settings.items())
    listed = "".join(
        f"  node {{\n    name: n{n}\n    nodeid: {n}\n    ring0_addr: 192.0.2.{n}\n  }}\n"
        for n in nodes
    )
    quorum = "quorum {\n  provider: corosync_votequorum\n}\n"
    return f"totem {{\n{lines}}}\nnodelist {{\n{listed}}}\n{quorum}".encode()


GOOD = conf()


def host(number, text=GOOD, *, key=KEY, runs=None, members=(1, 2, 3), python=(3, 11), also=()):
    """`runs`: the file that its corosync was started with. It has quorum unless it is alone."""
    known = {Identity: Identity(f"n{number}"), Authkey: GONE, CorosyncFile: GONE}
    if key is not None:
        digest = sha256(key).hexdigest()[:16] if len(set(key)) >= 128 else None
        known[Authkey] = Authkey(
            FileState(AUTHKEY, "file", 0o400, "root", "root", len(key), digest)
        )
    if runs is None:
        known[Stack] = Stack()
    else:
        entries = _facts(runs).get(CorosyncFile).cmap.entries
        joined = {f"runtime.members.{n}.status": "joined" for n in members}
        known[RunningMap] = RunningMap({k: one.text for k, one in entries.items()} | joined)
        known[QuorumState] = QuorumState(quorate=len(members) > 1)
    facts = Facts(known | {type(one): one for one in also})
    return LiveHost(
        f"n{number}",
        facts if text is None else _facts(text).merged(facts),
        DEFAULT_COROSYNC,
        python,
    )


def cluster(*texts, **options):
    return [host(number, text, **options) for number, text in enumerate(texts, 1)]


def _facts(text):
    return corosync_subject(Source("corosync.conf", text), DEFAULT_COROSYNC).facts
