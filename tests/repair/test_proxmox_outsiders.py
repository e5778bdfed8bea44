"""On Proxmox VE, a person may let hadoctor bring back a node without quorum, and nothing else."""

from __future__ import annotations

from hadoctor.repair.choose.copies import proposals
from hadoctor.repair.permit.outage_order import OutageOrder
from hadoctor.repair.plan.cluster import cluster_procedures
from hadoctor.repair.verify.verification import added_errors
from hadoctor.repair.work.actions import Require, flatten
from tests.proxmox_facts import both, conf, database, diagnosed, fact, hosts_of, key, pmxcfs

from .decisions import fakes
from .tables import table

OTHER_KEY = key("0123456789abcdef")
ALONE = both(conf("name: n1", "name: a"), conf("name: n2", "name: b"))
ONE_VOTE = fact("QuorumState", total=1, expected=1, quorum=1)


def databases(members, outsider):
    return {
        "n1": database(members),
        "n2": None,
        "n3": database(outsider),
    }


def work(diagnosis):
    hosts, findings = hosts_of(diagnosis), diagnosis.report.findings
    copies = [copy for file in proposals(hosts) for copy in file.transfers]
    planned = cluster_procedures(copies, hosts, findings, {item.code for item in findings})
    assert all(work.is_proposed for work in (*copies, *planned)), "a script must not get it"
    actions = (action for item in planned for action in flatten(item.rollouts[0].actions))
    return [
        *(f"{'key' if copy.is_key else 'file'} to {copy.node}" for copy in copies),
        *(
            f"{type(item).__name__} {' '.join(item.nodes)}"
            for item in actions
            if type(item) is not Require
        ),
    ]


OUTSIDERS = {
    "a missed edit": ("old-version", {}, ["file to n3", "Start n3"]),
    "a wrong key": ("key-copied", {"n3": OTHER_KEY}, ["key to n3", "WhileStopped n3"]),
    "an old key": ("key-copied", {}, ["WhileStopped n3"]),
    "both": ("old-version", {"n3": OTHER_KEY}, ["key to n3", "file to n3", "Start n3"]),
}


@table("name, changes, expected", OUTSIDERS | {
    "its /etc/pve has a higher version": ("old-version", {"n3": pmxcfs(version=5)}, []),
    "the same one": ("old-version", {"n3": pmxcfs(version=4)}, ["file to n3", "Start n3"]),
    "its own file has a higher one": ("old-version", {"n3": pmxcfs(local_version=5)}, []),
    "its database is older": ("old-version", databases(89, 80), ["file to n3", "Start n3"]),
    "it is newer": ("old-version", databases(89, 93), []),
    "and its key is old": ("key-copied", databases(89, 93), []),
    "its /etc/pve is separate": ("old-version", {"n3": pmxcfs(is_separate=True)}, []),
    "and its key is wrong": ("key-copied", {"n3": both(OTHER_KEY, pmxcfs(is_separate=True))}, []),
    "its /etc/pve is down": ("key-copied", {"n3": pmxcfs(down=True)}, []),
    "another cluster's name": ("old-version", {"n3": conf("cluster_name: ", "cluster_name: x")}, []),
    "another cluster's nodes": ("old-version", {"n3": ALONE}, []),
    "it has a quorum of its own": ("key-copied", {"n3": fact("QuorumState", quorate=True)}, []),
    "the members' copies differ": ("old-version", dict.fromkeys(("n1", "n2"), pmxcfs(differs=True)), []),
    "the member has lowered its votes": ("old-version", {"n1": ONE_VOTE, "n2": None}, []),
    "and the key is wrong": ("key-copied", {"n1": ONE_VOTE, "n2": None, "n3": OTHER_KEY}, []),
    "or old": ("key-copied", {"n1": ONE_VOTE, "n2": None}, []),
    "only one member was examined": ("old-version", {"n2": None}, ["file to n3", "Start n3"]),
    "no member was examined": ("old-version", {"n1": None, "n2": None}, []),
    "the last member has removed it": ("key-copied", {"n1": conf("name: n3", "name: x"), "n2": None}, []),
    "a new address needs all nodes": ("new-address", {}, []),
    "also if only its own file has it": ("new-address", {"n3": conf("10.10.0.3\n", "10.10.0.33\n")}, []),
    "so does a broken edit": ("broken-edit", {}, []),
})  # fmt: skip
def test_who_is_brought_back(name, changes, expected, tmp_path):
    assert work(diagnosed(tmp_path, name, **changes)) == expected


def test_the_source_has_two_copies_that_agree(tmp_path):
    hosts = hosts_of(diagnosed(tmp_path, "old-version", n1=pmxcfs(differs=True)))
    (file,) = proposals(hosts)
    assert [copy.order.origin.node for copy in file.transfers] == ["n2"]


@table("name, changes, is_postponed", {
    "an /etc/pve is read-only": ("old-version", {}, True),
    "a node is missing": ("key-copied", {"n3": None}, True),
    "the cluster works": ("sound", {}, False),
})  # fmt: skip
def test_the_mode_of_a_key_waits_during_an_outage(name, changes, is_postponed, tmp_path):
    jobs, diagnosis = [fakes.repair("mode", code="SEC003")], diagnosed(tmp_path, name, **changes)
    choice = OutageOrder().choose(jobs, diagnosis, has_selection=False)
    assert bool(choice.postponed) is is_postponed


def test_a_join_is_not_blamed_for_what_the_ha_manager_has_begun(tmp_path):
    before = diagnosed(tmp_path, "sound-with-ha").report
    for state, is_worse in (("fence", False), ("error", True)):
        waiting = fact("HaStatus", services=[{"id": "vm:103", "node": "n3", "state": state}])
        after = diagnosed(tmp_path, "sound-with-ha", n3=waiting).report
        assert "RUN292" in [item.code for item in after.findings]
        assert any(added_errors(before, after)) is is_worse
