"""The saved facts of Proxmox VE clusters, and changes that make further states of them."""

from __future__ import annotations

import json

from hadoctor.diagnosis.bundles import snapshots_of_captures
from hadoctor.diagnosis.input_files import read_inputs
from hadoctor.diagnosis.run import diagnose
from hadoctor.engine.registry import select_rules
from hadoctor.engine.settings import Settings
from hadoctor.repair.observe.hosts import LiveHost
from hadoctor.target import DEFAULT_TARGETS
from tests.distributions import FIXTURES

OUTAGES = FIXTURES / "proxmox-outages"
GUEST = {"services": [{"id": "vm:100", "node": "n1", "state": "started"}]}


def saved(folder, name, **changes):
    """Writes a set of facts into a folder. `changes` has a function for the facts of a node, or None to
    leave that node out."""
    for path in (OUTAGES / name).iterdir():
        node = json.loads(path.read_text())
        change = changes.get(path.stem, lambda _: None)
        if change:
            change(node)
            (folder / path.name).write_text(json.dumps(node))
    return folder


def diagnosed(folder, name, **changes):
    inputs = read_inputs([str(saved(folder, name, **changes))], b"")
    snapshots = snapshots_of_captures(inputs.captures, (), lambda *_: DEFAULT_TARGETS)
    return diagnose(snapshots, select_rules(), Settings())


def hosts_of(diagnosis):
    members = diagnosis.snapshots.members
    return [LiveHost(node.name, node.facts, node.targets.corosync) for node in members]


def pmxcfs(**fields):
    return lambda node: node["facts"]["ClusterFiles"]["pmxcfs"].update(fields)


def waits_for(*names):
    return pmxcfs(synchronisation={"is_finished": False, "seconds": 30, "awaited": names})


def daemon(name, **fields):
    def change(node):
        daemons = node["facts"]["ClusterFiles"]["pmxcfs"]["daemons"]
        next(item for item in daemons if item["name"] == name).update(fields)

    return change


def database(version, guests=3):
    return pmxcfs(database={"version": version, "guests": guests})


def fact(name, **fields):
    return lambda node: node["facts"][name].update(fields)


def replaced(name, value):
    return lambda node: node["facts"].update({name: value})


def conf(old, new):
    def change(node):
        text = node["texts"]["corosync.conf"]
        assert old in text["text"]
        text["text"] = text["text"].replace(old, new)

    return change


def key(digest):
    return lambda node: node["facts"]["Authkey"]["file"].update(digest=digest)


def both(*changes):
    return lambda node: [change(node) for change in changes]
