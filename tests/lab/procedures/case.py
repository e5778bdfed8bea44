"""Creates a fault, types the printed procedure, and checks the whole cluster."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any, NamedTuple

from ..by_hand import follow_lines, type_in
from ..cluster import Cluster
from ..faults import CONF, KEY
from ..fingerprint import changes
from ..node import Node
from ..polling import until
from .printed import Printed, printed
from .reader import Reader

COROSYNC = {"full": True, "ssh": True, "chrony": True, "links": 2}
PACEMAKER = {**COROSYNC, "pacemaker": True}
SCREEN = 24
"""Lines."""
EDITOR = "/usr/local/bin/vi"


class Case(NamedTuple):
    """The procedure is printed on n1, and a `Reader` follows it. Lines are named by a part of their text."""

    source: str
    """The function below hadoctor/repair that writes the procedure."""
    title: str
    """Or a part of it."""
    inject: str
    chosen: tuple[str, ...] = ()
    """The commands without `$` whose condition is true."""
    fill: Mapping[str, str] = {}
    """Values for placeholders."""
    told: Mapping[str, str] = {}
    """Sentences that ask for something, and the script that does it."""
    edit: str = ""
    """What the reader does in an editor, as a sed script."""
    fails: tuple[str, ...] = ()
    """Commands that may fail: they show the fault, or their precondition is not met."""
    check: str = "true"
    """Must succeed afterwards."""
    clear: str = "true"
    """Removes the rest of the set-up."""
    peers: tuple[str, ...] = ()
    """The beginnings of fingerprint keys that may change on the other nodes."""
    options: tuple[str, ...] = ()
    plan: Mapping[str, Any] = COROSYNC
    packages: tuple[str, ...] = ()
    """What apt can install on n1."""
    typical: bool = False


def followed(cluster: Cluster, case: Case) -> None:
    one, *others = cluster.nodes
    # The last argument is the file.
    one.write(EDITOR, '#!/bin/bash\nsed -i -f /run/edit.sed "${@: -1}"\n', 0o755)
    one.write("/run/edit.sed", case.edit)
    print(type_in(cluster, one, [case.inject]))
    offered = until(
        lambda: printed(one, *case.options),
        lambda found: any(case.title in title for title in found),
    )
    assert any(case.title in title for title in offered), list(offered)
    procedure = next(offered[title] for title in offered if case.title in title)
    assert len(procedure.lines) <= SCREEN
    before = {node: _state(node) for node in others if node.pid}
    _type(cluster, procedure, case)
    cluster.wait_sound(60)
    one.sh(case.check, check=True, timeout=30)
    assert not until(lambda: procedure.codes & _codes(one), lambda left: not left)
    for path in (CONF, KEY):
        assert len({node.run("sha256sum", path, check=True).out for node in cluster.nodes}) == 1
    for node, was in before.items():
        now = _state(node)
        changed = [key for key in changes(was, now) if not key.startswith(case.peers)]
        assert not changed, {key: (was.get(key), now.get(key)) for key in changed}
    one.sh(case.clear, check=True, timeout=90)


def _state(node: Node) -> dict[str, str]:
    """Its files, firewall and cluster daemons. The rest changes with the cluster, or with each login."""
    shared = ("cib", "cmap", "list-units")
    own = {key: value for key, value in node.fingerprint().items() if key not in shared}
    return own | {"processes": node.run("pidof", "corosync", "pacemakerd").out}


def _type(cluster: Cluster, procedure: Printed, case: Case) -> None:
    one = cluster.nodes[0]
    for part in (*case.chosen, *case.told, *case.fill):
        assert any(part in line for line in procedure.lines), part

    def do_as_told(line: str) -> None:
        for part, script in case.told.items():
            if part in line:
                one.run("bash", "-c", script, check=True, timeout=90)

    reader = Reader(cluster, one, case.chosen, case.fill, do_as_told, procedure.codes)
    for typed in follow_lines(reader, procedure.lines):
        print(typed)
        assert typed.is_as_expected or any(part in typed.command for part in case.fails), typed


def _codes(node: Node) -> set[str]:
    found = json.loads(node.hadoctor("diagnose", "--format", "json").out)["findings"]
    return {one["code"] for one in found if one["severity"] != "info"}
