"""`hadoctor plan` for corosync.conf. tests/lab/test_plan_corosync.py compares it with real daemons."""

import json
from pathlib import Path
from textwrap import indent

import pytest

from tests.scheduler.plan.planning import VALIDATOR

DEVICE = "device {\nmodel: net\nvotes: 1\nnet {\nhost: q\nalgorithm: ffsplit\n}\n}"
KEY = "0123456789abcdef" * 16


def conf(totem="", quorum="", nodes=(1, 2, 3), links=1, rest=""):
    listed = "".join(
        f"node {{\nname: n{n}\nnodeid: {n}\n"
        + "".join(f"ring{link}_addr: 10.0.{link}.{n}\n" for link in range(links))
        + "}\n"
        for n in nodes
    )
    return (
        f"totem {{\nversion: 2\ncluster_name: shop\n{totem}\n}}\nnodelist {{\n{listed}}}\n"
        f"quorum {{\nprovider: corosync_votequorum\n{quorum}\n}}\n{rest}"
    )


@pytest.fixture
def plan(cli):
    def run(old, new, options="--format json", name="new.conf"):
        Path("old.conf").write_text(old)
        Path(name).write_text(new)
        done = cli(f"plan {name} --against old.conf {options}")
        if "json" not in options:
            return done.code, done.out
        found = json.loads(done.out)
        VALIDATOR.validate(found)
        return done.code, found["corosync"]

    return run


UDPU = "transport: udpu\n"
AES = "crypto_hash: sha256\ncrypto_cipher: aes"
MOVED = conf(links=2).replace("10.0.1.2", "10.0.1.9")
PAIR = {"nodes": (1, 2)}


@pytest.mark.parametrize(
    ("old", "new", "release", "needs", "code"),
    [
        (conf(), conf(nodes=(3, 1, 2)) + "# text\n", "3.1", "nothing", 0),
        (conf(), conf("token: 3000"), "3.1", "nothing", 0),
        (conf(), conf("token: 3000"), "3.0", "reload", 0),
        (conf("secauth: on"), conf(f"{AES}256"), "3.1", "nothing", 0),
        (conf(f"{AES}128"), conf(f"{AES}256"), "3.1", "reload", 0),
        (conf(f"{AES}128"), conf(f"{AES}256"), "3.0", "full-stop", 1),
        (conf(f"{UDPU}{AES}128"), conf(f"{UDPU}{AES}256"), "2.4", "full-stop", 1),
        (conf(), conf(links=2), "3.1", "reload", 0),
        (conf(UDPU), conf(f"{UDPU}rrp_mode: passive", links=2), "2.4", "full-stop", 1),
        (conf(links=2), MOVED, "3.1", "rolling-restart", 1),
        (conf(links=2), MOVED.replace("shop", f"shop\n{AES}256"), "3.1", "full-stop", 1),
        (conf(), conf().replace("name: n2", "name: other"), "3.1", "reload", 1),
        (conf(quorum="two_node: 1", **PAIR), conf(quorum=DEVICE, **PAIR), "3.1", "device-restart", 0),
        (conf(quorum="two_node: 1", **PAIR), conf(quorum="wait_for_all: 1"), "3.1", "rolling-restart", 1),
    ],
)  # fmt: skip
def test_what_a_change_needs(plan, old, new, release, needs, code):
    found, part = plan(old, new, f"--format json --target corosync={release}")
    assert (part["rejected"], part["needs"], found) == (None, needs, code)


@pytest.mark.parametrize(
    ("quorum", "holds"),
    [("", False), ("two_node: 1", True), (DEVICE, True), ("auto_tie_breaker: 1", False)],
)
def test_quorum_while_two_nodes_restart_in_turn(plan, quorum, holds):
    _, part = plan(conf("", quorum, **PAIR), conf("netmtu: 1400", quorum, **PAIR))
    assert [step["action"] for step in part["steps"]] == ["copy", "restart"]
    assert part["steps"][-1]["quorum"]["holds"] is holds


def test_a_file_that_corosync_rejects(plan):
    code, out = plan(conf(), conf("token: 5s"), "")
    assert code == 3
    assert "Corosync would not start with this file" in out


NEW_TOKEN = conf("token: 5000")


@pytest.mark.parametrize(
    ("data", "code"),
    [
        pytest.param(NEW_TOKEN.encode("utf-16"), 3, id="UTF-16"),
        pytest.param(NEW_TOKEN.encode("utf-8-sig"), 3, id="byte order mark"),
        pytest.param(indent(NEW_TOKEN, "> ").encode(), 3, id="quoted in a mail"),
        pytest.param(NEW_TOKEN.replace("\n", "\r\n").encode(), 0, id="CRLF"),
    ],
)
def test_the_new_file_is_judged_as_it_was_saved(cli, data, code):
    Path("old.conf").write_text(conf())
    Path("new.conf").write_bytes(data)
    done = cli("plan new.conf --against old.conf")
    assert (done.code, "Copy the new file" in done.out) == (code, code == 0), done.out


def test_the_old_file_may_be_a_quotation(plan):
    code, part = plan(indent(conf(), "> "), NEW_TOKEN)
    assert (code, part["needs"]) == (0, "reload")


@pytest.mark.parametrize("form", ["human", "json", "markdown"])
def test_keys_stay_secret(plan, form):
    old, new = (conf(f"secauth: on\nkey: {key}") for key in (KEY, KEY[::-1]))
    code, out = plan(old, new, f"--format {form}")
    assert code == 0
    assert "totem.key" in str(out)
    assert KEY[:16] not in str(out)
    assert KEY[::-1][:16] not in str(out)


def test_a_lower_config_version(plan):
    _, out = plan(conf("config_version: 7"), conf("config_version: 6"), "")
    assert "config_version goes down from 7 to 6" in out


def test_pcs_commands_are_applied_to_the_file(plan):
    old = conf("token: 2000", "two_node: 1", **PAIR, rest="logging {\ndebug: on\n}\n")
    script = "pcs cluster node add n3 addr=10.0.0.3\npcs cluster config update totem token=4000\n"
    code, part = plan(old, script, name="change.sh")
    assert {(one["key"], one["place"]) for one in part["edits"]} == {
        ("nodelist.node", "change.sh:1"),
        ("totem.token", "change.sh:2"),
        ("quorum.two_node", "old.conf:20"),
    }
    assert code == 0


def test_a_pcs_command_that_only_removes_a_node(plan):
    code, part = plan(conf(), "pcs cluster node remove n3\n", name="change.sh")
    assert [step["action"] for step in part["steps"]] == ["stop", "copy", "reload"]
    assert code == 1


@pytest.mark.parametrize(
    ("old", "new", "reminders"),
    [(conf(**PAIR), conf(), 1), (conf(), conf(**PAIR), 0), (conf(), conf(links=2), 0)],
    ids=["added", "removed", "only a link"],
)
def test_a_new_node_needs_more_than_corosync(plan, old, new, reminders):
    _, part = plan(old, new)
    texts = [note["text"] for note in part["notes"] if note["kind"] == "new-node"]
    assert len(texts) == reminders
    for text in texts:
        assert all(words in text for words in ("n3", "firewalls", "disable", "fence device"))
