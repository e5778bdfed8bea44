"""Crosses random edits of a cluster's files with random states. The judge watches `hadoctor apply` and its
undo, and the CIB says whether the edits and the states are there.

    HADOCTOR_SEEDS=7,100-129 python -m pytest tests/lab/test_apply_seeded.py    # other seeds
"""

from __future__ import annotations

import json
import os
import re
import shlex
import xml.etree.ElementTree as ET
from collections.abc import Iterator

import pytest

from . import executed
from .administrator import sh
from .cluster import Cluster
from .faults import CONF
from .file_edits import (
    ADDITIONS,
    DURING_THE_PROMPT,
    EDITS,
    NEW_PASSWORD,
    NODE_OFF,
    PASSWORD,
    SITUATIONS,
    Case,
    draw,
)
from .fixtures import lab
from .judge import Observed, harm_on_a_terminal, observe
from .lab import Lab
from .layout import LIMIT, Layout, built
from .node import Node
from .terminal import UNDO_ROW, always_yes

__all__ = ["lab"]
pytestmark = [pytest.mark.lab, pytest.mark.harm, pytest.mark.debian13(exhaustive=True)]
RANGES = (part.split("-") for part in os.environ.get("HADOCTOR_SEEDS", "1,8").split(","))
SEEDS = [seed for ends in RANGES for seed in range(int(ends[0]), int(ends[-1]) + 1)]
FILES, SAVED = "/root/files", "/root/saved"
REFUSED = 3
WAIT = "crm_resource --wait"
_AS_XML = f"""
cd {FILES}; cibadmin --query > /root/copy.xml
sed -i 's/passwd="*[*][*]*"*/passwd={PASSWORD}/' cluster.crm
CIB_file=/root/copy.xml crm --force configure load replace cluster.crm
CIB_file=/root/copy.xml cibadmin --query --scope configuration > cluster.xml; rm cluster.crm
"""
"""crm gives new elements other IDs than hadoctor does."""


@pytest.fixture(scope="module")
def site(lab: Lab) -> Iterator[Cluster]:
    with built(lab, Layout(), ssh=True) as cluster:
        first = cluster.nodes[0]
        first.write("/root/more.crm", ADDITIONS)
        sh(first, "crm --force configure load update /root/more.crm", WAIT)
        exported = first.hadoctor("show", "files", "cluster.crm", "-o", SAVED)
        assert exported.code == 0, exported
        sh(first, "cibadmin --query --scope configuration > /root/first.xml")
        yield cluster


@pytest.fixture
def cluster(site: Cluster) -> Iterator[Cluster]:
    """Gives each case the same configuration."""
    yield site
    first, second = site.nodes
    site.left_off.clear()
    if not second.pid:
        second.power("on")
        second.wait_booted()
    conf = first.read(f"{SAVED}/corosync.conf")
    if first.read(CONF) != conf:
        for node in site.nodes:
            node.write(CONF, conf)
        sh(first, "corosync-cfgtool -R")
    sh(
        first,
        "cibadmin --replace --scope configuration --xml-file /root/first.xml",
        "crm_standby --node n2 --lifetime reboot --delete",
        WAIT,
        "crm_resource --cleanup",
        WAIT,
    )
    site.wait_sound(LIMIT)


def write_files(cluster: Cluster, case: Case, computer: Node) -> None:
    first = cluster.nodes[0]
    text, conf = (first.read(f"{SAVED}/{name}") for name in ("cluster.crm", "corosync.conf"))
    for name in case.edits:
        for pattern, replacement in EDITS[name].replacements.items():
            text, count = re.subn(pattern, replacement, text)
            assert count, f"{pattern} is not in\n{text}"
    if case.has_new_token:
        conf = re.sub(r"token: \d+", "token: 4000", conf)
    for machine in (first, computer):
        sh(machine, f"rm -rf {FILES}", f"mkdir {FILES}")
    name = "cluster.xml" if case.is_xml else "cluster.crm"
    if case.is_xml:
        first.write(f"{FILES}/cluster.crm", text)
        sh(first, _AS_XML.strip())
        text = first.read(f"{FILES}/{name}")
    computer.write(f"{FILES}/{name}", text, 0o600)
    computer.write(f"{FILES}/corosync.conf", conf)


def set_situation(cluster: Cluster, name: str) -> None:
    first, second = cluster.nodes
    if name == NODE_OFF:
        sh(second, "systemctl stop pacemaker corosync")
        second.power("off")
        cluster.left_off.add(second)
    elif name != DURING_THE_PROMPT and SITUATIONS[name].command:
        sh(first, SITUATIONS[name].command, WAIT)


def cib_of(cluster: Cluster) -> ET.Element:
    return ET.fromstring(cluster.nodes[0].run("cibadmin", "--query", check=True).out)


def settings(cluster: Cluster) -> set[str]:
    """Returns what the files can change, apart from the IDs of name-value pairs and their sets."""
    found = {node.read(CONF) for node in cluster.nodes if node.pid}
    for owner in cib_of(cluster).iterfind("configuration//*"):
        if owner.tag == "nvpair":
            found.add(f"{owner.get('name')}={owner.get('value')}")
        elif not owner.tag.endswith("_attributes"):
            members = [child.get("id") for child in owner.iterfind("primitive")]
            found.add(f"{owner.tag} {sorted(owner.items())} {members * (owner.tag == 'group')}")
    return found


def harm_apart_from(gone: set[str], observed: Observed) -> list[str]:
    """The resources in `gone` are meant to stop, but their stop must have been predicted too."""
    meant = {f"lost {name}" for name in gone}
    removal = re.compile(r"lost the configuration of (.*)")
    harm = [
        what
        for what in harm_on_a_terminal(observed)
        if what not in meant
        and not ((lost := removal.match(what)) and set(lost[1].split(", ")) <= gone)
    ]
    # The judge calls "verified" false because of any loss, which the rest of the list names.
    return [what for what in harm if what != "false 'verified'"]


def watch(cluster: Cluster, computer: Node, *arguments: str, **options: object) -> Observed:
    logs = executed.logs(cluster)
    observed = observe(cluster, computer, *arguments, **options)
    news = "".join(log.removeprefix(logs[name]) for name, log in executed.logs(cluster).items())
    orphans = re.findall(r"Detected (?:orphan|removed) resource (\S+).* (?:running|active)", news)
    assert [name for name in orphans if not name.startswith("fence-")] == []
    assert PASSWORD not in observed.said
    assert NEW_PASSWORD not in observed.said
    return observed


@pytest.mark.parametrize("seed", SEEDS)
def test_a_change_and_its_undo_do_no_harm(cluster: Cluster, seed: int) -> None:
    case, first = draw(seed), cluster.nodes[0]
    print(case)
    edits, situation = [EDITS[name] for name in case.edits], SITUATIONS[case.situation]
    computer, where = (cluster.desk, "--on=n1,n2") if case.from_the_desk else (first, "--all")
    write_files(cluster, case, computer)
    if seed % 3 == 0:
        # A probe that finds a resource running leaves other entries in the history than a start.
        sh(first, "crm_resource --refresh", "sleep 2", WAIT)
    set_situation(cluster, case.situation)
    before, asked = settings(cluster), []

    def agree(question: str) -> bool:
        if case.situation == DURING_THE_PROMPT and not asked:
            sh(first, situation.command)
            before.add("migration-limit=9")
        asked.append(question)
        return True

    applied = watch(cluster, computer, "apply", FILES, where, policy=agree)
    print(f"seed {seed}: exit code {applied.ran.code}, {case}")
    gone = {name for edit in edits for name in edit.leaves} | {"fence-n1"}
    assert harm_apart_from(gone, applied) == []
    cib = cib_of(cluster)
    is_set = situation.present and (asked or case.situation != DURING_THE_PROMPT)
    if is_set and not (applied.ran.code == 0 and situation.resource in gone):
        assert cib.find(situation.present) is not None

    must_refuse = (
        any(edit.is_refused for edit in edits)
        or case.situation == DURING_THE_PROMPT
        or (case.situation == NODE_OFF and case.has_new_token)
    )
    if must_refuse or applied.ran.code:
        assert must_refuse or situation.drift, "nothing stands in the way of this change"
        assert (applied.ran.code, settings(cluster)) == (REFUSED, before)
        return

    # The status of a node in standby keeps the history of a removed resource.
    (configuration,) = cib.findall("configuration")
    assert all(configuration.find(edit.present) is not None for edit in edits if edit.present)
    assert all(configuration.find(edit.absent) is None for edit in edits if edit.absent)
    token = first.run("corosync-cmapctl", "-g", "runtime.config.totem.token").out
    assert ("4000" in token) == case.has_new_token
    plan = computer.hadoctor("plan", FILES, where, "--fail-on=change", "--format=json")
    for difference in json.loads(plan.out)["drift"]["differences"]:
        assert situation.drift
        assert re.search(situation.drift, difference["message"])

    if case.is_undone:
        (arguments,) = UNDO_ROW.findall("\n".join(applied.session.lines))
        added = applied.after.configuration.resources - applied.before.configuration.resources
        undone = watch(cluster, computer, *shlex.split(arguments), policy=always_yes)
        print(f"seed {seed}: exit code {undone.ran.code} of the undo")
        assert harm_apart_from(set(added), undone) == []
        assert undone.ran.code == 0 or situation.drift
        assert undone.ran.code or settings(cluster) == before
