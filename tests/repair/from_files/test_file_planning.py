"""What was approved is what is applied, whether at a prompt or in a saved plan."""

from pathlib import Path

import pytest

from hadoctor.repair.work.actions import CONF
from tests.model.versions.building import value_of
from tests.repair.fake_cluster import Resource
from tests.repair.gate.scripted_scheduler import containing, react
from tests.repair.tables import table

from .command import apply, write_files, yes_after
from .site import EDIT, MAINTENANCE, OTHER_EDIT, RECORD, SECRET, STANDBY, STOPPED

MOVE = Resource("app", "2", "ocf:pacemaker:Dummy")
SAVE, APPROVE = "--all --dry-run --output plan=saved.json", "--all --approve saved.json"


def with_token(site, token):
    return site.conf.replace(b"token: 3000", b"token: %d" % token)


def edit_conf(site):
    site.nodes["n2"].write(CONF, with_token(site, 7000))


def make_it_move(site):
    site.on("2", attributes={"attraction": "1"}).tick()


def moves_if_attracted(cib):
    return b"attraction" in cib and b"45s" in cib


EVENTS = table(
    "event, is_applied",
    {
        "nothing happens": (lambda _: None, True),
        "an agent writes a record": (lambda site: site.load(RECORD), True),
        "another resource is edited": (lambda site: site.load(OTHER_EDIT), False),
        "a standby is set": (lambda site: site.load(STANDBY), False),
        "maintenance begins": (lambda site: site.load(MAINTENANCE), False),
        "a resource is stopped": (lambda site: site.load(STOPPED), False),
        "a corosync.conf is edited": (edit_conf, False),
        "a node no longer answers": (lambda site: site.on("2", reachable=False).tick(), False),
        "the effects are different": (make_it_move, False),
    },
)


@pytest.fixture
def site(make_site):
    site = make_site(script=[react(moves_if_attracted, MOVE)])
    write_files(EDIT, conf=site.conf)
    return site


@EVENTS
def test_after_the_yes_the_cluster_is_read_again(site, event, is_applied):
    done = apply(site, answers=[yes_after(lambda: event(site))])
    assert (done.code, len(site.commits)) == ((0, 1) if is_applied else (3, 0))


@EVENTS
def test_a_saved_plan_is_for_one_state(site, event, is_applied):
    apply(site, SAVE)
    event(site)
    done = apply(site, APPROVE)
    assert (done.code == 0, len(site.commits)) == (is_applied, int(is_applied))


def test_a_password_that_changes_during_the_prompt_is_noticed(site):
    done = apply(site, answers=[yes_after(lambda: site.load(f"{SECRET} => Xyzzy9q"))])
    assert (done.code, value_of(site.pacemaker, "password")) == (3, "Xyzzy9q")


def test_the_files_are_read_once(site):
    done = apply(
        site, answers=[yes_after(lambda: write_files(OTHER_EDIT, conf=with_token(site, 7000)))]
    )
    assert (done.code, site.has(EDIT), site.nodes["n1"].files[CONF]) == (0, True, site.conf)


@table(
    "edits, is_applied",
    {
        "a comment": ([EDIT, "# reviewed"], True),
        "another value": ([EDIT, "45s => 46s"], False),
        "a further edit": ([EDIT, OTHER_EDIT], False),
    },
)
def test_a_saved_plan_is_for_the_files_that_were_reviewed(site, edits, is_applied):
    apply(site, SAVE)
    write_files(*edits)
    assert (apply(site, APPROVE).code, len(site.commits)) == ((0, 1) if is_applied else (5, 0))


def test_approving_a_plan_again_changes_nothing(site):
    apply(site, SAVE)
    assert [apply(site, APPROVE).code for _ in range(2)] == [0, 0]
    assert len(site.commits) == 1


def test_a_stale_plan_does_not_drop_its_start_silently(make_site):
    site, started = make_site(STOPPED), STOPPED.replace("Stopped", "Started")
    write_files(started)
    apply(site, SAVE)
    write_files(started, OTHER_EDIT)
    site.load(STOPPED, OTHER_EDIT)
    done = apply(site, f"{APPROVE} --format json")
    assert (done.code, done.refused, site.commits) == (5, ["changed"], [])


def test_a_refusal_does_not_replace_a_saved_plan(site):
    apply(site, SAVE)
    saved = Path("saved.json").read_text()
    write_files("node 3: n3")
    assert (apply(site, SAVE).code, Path("saved.json").read_text()) == (3, saved)


def test_corosync_conf_is_activated_before_the_cib_changes(site):
    new, loaded = with_token(site, 5000), []
    write_files(EDIT, conf=new)
    site.before("patch", lambda: loaded.extend(node.loaded for node in site.nodes.values()))
    assert apply(site, "--all --yes --allow reload").code == 0
    assert (loaded, site.has(EDIT)) == ([new, new], True)


@table("options", {"corosync.conf": "--all --yes", "the CIB": "--all --yes --allow reload"})
def test_a_script_makes_no_part_unless_all_are_allowed(make_site, options):
    site = make_site(script=[react(containing("45s"), MOVE)])
    write_files(EDIT, conf=with_token(site, 5000))
    assert apply(site, options).code == 1
    assert (site.commits, site.nodes["n1"].files[CONF]) == ([], site.conf)


@table(
    "has_new_conf, expected",
    {"a new corosync.conf": (True, (3, ["node-missing"], 0)), "only the CIB": (False, (0, [], 1))},
)
def test_while_a_node_is_off(site, has_new_conf, expected):
    site.on("2", daemons="", reachable=False).tick()
    site.settle()
    write_files(EDIT, conf=with_token(site, 5000) if has_new_conf else site.conf)
    done = apply(site, "--all --yes --allow failover --format json")
    assert (done.code, done.refused, len(site.commits)) == expected
    assert site.nodes["n1"].files[CONF] == site.conf


@table(
    "edit, conf_edit, reason",
    {
        "a mask without a value": ('fake=one += passwd="******"', (b"", b""), "mask"),
        "a node that joins": ("node 3: n3", (b"", b""), "membership"),
        "an undefined resource": ("location l gone 5: n1", (b"", b""), "invalid"),
        "the corosync.conf of another cluster": (
            EDIT,
            (b"name: test", b"name: shop"),
            "other-cluster",
        ),
        "one that corosync rejects": (EDIT, (b"token: 5000", b"token: many"), "invalid"),
    },
)
def test_a_refusal_of_one_file_comes_before_the_other_is_applied(site, edit, conf_edit, reason):
    write_files(edit, conf=with_token(site, 5000).replace(*conf_edit))
    done = apply(site, "--all --yes --allow failover --format json")
    assert (done.code, done.refused) == (3, [reason])
    assert (site.commits, site.nodes["n1"].files[CONF]) == ([], site.conf)
