"""`plan` with the files of a cluster, and `--fail-on change`. The facts were saved on a real pair."""

import json
import random
import shutil
import textwrap
from contextlib import nullcontext
from hashlib import sha512
from pathlib import Path
from types import SimpleNamespace

import pytest

from hadoctor.cli.cluster_input import ClusterInput
from hadoctor.cli.collector import Collector
from hadoctor.cli.plan_stop import cluster_views
from hadoctor.collect.inputs.snapshot import NodeSnapshot, NodeText
from hadoctor.collect.probe.world import CommandResult, DirectWorld
from hadoctor.collect.remote.route import SshRoute
from hadoctor.collect.remote.survey import NodeResult
from hadoctor.collect.snapshots import Snapshots, local_snapshots, make_member
from hadoctor.diagnosis.run import Diagnosis
from hadoctor.repair.apply import sessions
from hadoctor.scheduler import simulate
from hadoctor.target import DEFAULT_TARGETS
from hadoctor.util.masks import Masks
from tests.scheduler.plan.planning import VALIDATOR

DEMO = Path(__file__).parents[2] / "fixtures/demo"
CRM, CONF = ((DEMO / name).read_text() for name in ("cluster.crm", "corosync.conf"))
KEY = sha512(b"key").hexdigest()
PART = "primitive extra Dummy\n"
SCRIPT = "#!/bin/sh\npcs resource create extra Dummy\n"


@pytest.fixture(autouse=True)
def cluster(request, monkeypatch, write):
    """`git` has the files of the cluster whose facts are in `facts`. Only real tests have a scheduler."""
    if not request.node.get_closest_marker("real"):
        monkeypatch.setattr(simulate, "PROGRAM_FOLDERS", ())
    directory = write({"git/cluster.crm": CRM, "git/corosync.conf": CONF})
    shutil.copytree(DEMO / "before", directory / "facts")


@pytest.fixture
def drift(cli):
    def run(paths="git", against="facts"):
        done = cli(f"plan {paths} --against {against} --fail-on change --format json")
        document = json.loads(done.out)
        VALIDATOR.validate(document)
        assert document["failures"] == ["drift"] * (done.code == 1)
        return done.code, document["drift"]

    return run


def edit_facts(node, change):
    path = Path(f"facts/{node}.json")
    facts = json.loads(path.read_text())
    change(facts)
    path.write_text(json.dumps(facts))


def edit_text(node, name, old, new):
    def change(facts):
        assert old in facts["texts"][name]["text"]
        facts["texts"][name]["text"] = facts["texts"][name]["text"].replace(old, new, 1)

    edit_facts(node, change)


def places(result):
    return {(entry["in"], *entry["nodes"]) for entry in result["differences"]}


def node_with(password):
    """Returns n1, with its texts as it has them."""
    cib = json.loads((DEMO / "before/n1.json").read_text())["texts"]["cib.xml"]["text"]
    start = '<instance_attributes id="fence-n1-instance_attributes">'
    assert start in cib
    cib = cib.replace(start, f'{start}<nvpair id="secret" name="password" value="{password}"/>')
    return NodeSnapshot("n1", 0.0, {"cib.xml": NodeText("cibadmin --query", cib.encode())}, {})


def asked_with_all(node):
    """Returns what --all gets from the node that it runs on."""
    origin, cib = node.texts["cib.xml"]
    node = node._replace(texts={"cib.xml": NodeText(origin, Masks([cib]).text(cib))})
    results = [NodeResult("n1", node, SshRoute(), (3, 11))]
    member = make_member("n1", node, DEFAULT_TARGETS)
    return Snapshots((member,), local_member_name="n1", ssh_results=results)


@pytest.fixture
def live_drift(cli, write, monkeypatch):
    def run(snapshots, password):
        monkeypatch.setattr(Collector, "poll", lambda _: Diagnosis(None, snapshots))
        text = CRM.replace("pcmk_host_list=n1", f"pcmk_host_list=n1 password={password}")
        write({"git/cluster.crm": text})
        return cli("plan git/cluster.crm --fail-on change")

    return run


@pytest.fixture
def over_ssh(monkeypatch):
    """Returns the snapshots of a node, which answers a further query of its CIB with `result`."""
    monkeypatch.setattr(ClusterInput, "scheduler", lambda _, limit: simulate.Scheduler(limit))

    def snapshots(password, result=None):
        node = node_with(password)
        world = DirectWorld()
        cib = CommandResult(0, node.texts["cib.xml"].data.decode(), "")
        world.run = lambda *_, **__: result or cib
        access = SimpleNamespace(world=lambda _: world)
        monkeypatch.setattr(sessions, "read_only_access", lambda _: nullcontext(access))
        return asked_with_all(node)

    return snapshots


@pytest.mark.parametrize(
    ("stored", "wanted", "code"),
    [("Plugh7x", "Plugh7x", 0), ("x7", "x7", 0), ("Xyzzy9q", "Plugh7x", 1), ("y8", "x7", 1)],
)
def test_a_password_is_compared_on_the_node(live_drift, over_ssh, stored, wanted, code):
    done = live_drift(over_ssh(stored), wanted)
    assert done.code == code
    assert "is masked" not in done.out
    assert not any(secret in done.out + done.err for secret in (stored, wanted))


@pytest.mark.parametrize("password", ["Plugh7x", "x7"])
def test_a_password_that_the_node_cannot_compare_is_not_drift(live_drift, over_ssh, password):
    done = live_drift(over_ssh(password, CommandResult(1, "", "failed")), password)
    assert done.code == 0
    assert "not compared: password of 'fence-n1' is masked" in done.out


def test_the_mask_in_a_file_is_not_drift(live_drift, over_ssh):
    done = live_drift(over_ssh("Plugh7x"), '"******"')
    assert done.code == 0
    assert "not compared: password of 'fence-n1' is masked" in done.out


@pytest.mark.parametrize(("stored", "code"), [("Plugh7x", 0), ("Xyzzy9q", 1), ("******", 1)])
def test_a_password_that_was_read_unmasked_is_compared(live_drift, stored, code):
    assert live_drift(local_snapshots(node_with(stored), DEFAULT_TARGETS), "Plugh7x").code == code


def test_a_masked_cib_is_simulated_by_the_agent_that_knows_the_passwords():
    (masked,) = cluster_views(asked_with_all(node_with("Plugh7x")))
    (plain,) = cluster_views(asked_with_all(node_with("")))
    assert (masked.route, plain.route) == (SshRoute(), None)


@pytest.mark.parametrize(
    ("key", "wanted", "code", "gaps"),
    [
        (KEY, KEY, 0, []),
        (KEY, KEY[::-1], 1, []),
        ("k" * 128, "k" * 128, 0, ["totem.key is masked"]),
    ],
    ids=["same digest", "other digest", "stars"],
)
def test_a_masked_key_is_only_drift_if_its_digest_differs(drift, write, key, wanted, code, gaps):
    masked = Masks(()).text(CONF.replace("token: 3000", f"token: 3000\nkey: {key}").encode())
    assert key.encode() not in masked
    for node in ("n1", "n2"):
        edit_facts(node, lambda saved: saved["texts"]["corosync.conf"].update(text=masked.decode()))
    write({"git/corosync.conf": CONF.replace("token: 3000", f"token: 3000\nkey: {wanted}")})
    found, result = drift()
    assert (found, [gap["message"] for gap in result["not_compared"]]) == (code, gaps)


@pytest.mark.parametrize("name", ["standby", "maintenance"])
@pytest.mark.parametrize(("value", "count"), [("on", 1), ("off", 0)])
def test_a_temporary_standby_or_maintenance_is_drift(drift, name, value, count):
    start = '<instance_attributes id="status-1">'
    edit_text("n1", "cib.xml", start, f'{start}<nvpair id="t" name="{name}" value="{value}"/>')
    code, result = drift()
    command = (
        f"{name} applies to it, run this on a node: hadoctor diagnose --all --fix --select RUN014"
    )
    assert code == count
    assert [command in entry["message"] for entry in result["differences"]] == [True] * count


def test_the_command_for_a_temporary_standby_has_its_own_row(cli):
    start = '<instance_attributes id="status-1">'
    edit_text("n1", "cib.xml", start, f'{start}<nvpair id="t" name="standby" value="on"/>')
    out = cli("plan git --against facts --fail-on change").out
    rows = [row.strip() for row in out.splitlines()]
    assert "hadoctor diagnose --all --fix --select RUN014" in rows


def test_a_cluster_matches_its_files(drift):
    code, result = drift()
    assert (code, result["differences"], result["not_compared"]) == (0, [], [])
    assert {entry["in"]: entry["nodes"] for entry in result["compared"]} == {
        layer: ["n1", "n2"] for layer in ("cib", "corosync.conf", "running-corosync")
    }


@pytest.mark.parametrize("form", ["human", "markdown"])
def test_the_report_says_which_node_differs(cli, write, form):
    edit_text("n2", "corosync.conf", "token: 3000", "token: 9000")
    write({"git/cluster.crm": CRM.replace("deadtime=4s", "deadtime=5s")})
    done = cli(f"plan git --against facts --fail-on change --format {form}")
    out = done.out.replace("`", "")
    assert done.code == 1
    assert out.count("totem.token is 9000 on n2, and 3000 in git/corosync.conf:") == 1
    assert out.count("dc-deadtime is 4s in the cluster, and 5s in git/cluster.crm:") == 1


def test_a_setting_that_only_a_node_has_is_listed_once(cli, write):
    write({"git/corosync.conf": CONF.replace("token: 3000", "").replace("debug: off", "")})
    out = cli("plan git --against facts --fail-on change").out
    assert "  logging.debug is 'off' on n1 and n2, and not set in the file\n" in out
    assert out.count("totem.token is") == 1


@pytest.mark.real
@pytest.mark.parametrize("option", ["", "--fail-on change"])
def test_the_plan_for_one_timeout_fits_a_small_terminal(cli, write, option):
    write({"git/cluster.crm": CRM.replace("timeout=30s", "timeout=45s")})
    out = cli(f"plan git --against facts {option}").out
    assert out.startswith("The cluster differs" if option else "1 edit")
    assert (out.count("30s"), out.count("45s")) == (1, 1)
    assert out.endswith("  hadoctor apply git --all\n")
    assert sum(len(textwrap.wrap(line, 80)) or 1 for line in out.splitlines()) <= 15


CONF_EDITS = [
    ("token: 3000", "token: {n}"),
    ("    token: 3000\n", ""),
    ("token: 3000", "token: 3000\nconsensus: {n}0"),
    ("token: 3000", "token: 3000\njoin: many"),
    ("token: 3000", "token: 3000\ntokn: {n}"),
    ("token: 3000", "token: 3000\ninterface {{\nlinknumber: 0\nmcastport: {n}\n}}"),
    ("aes256", "aes128"),
    ("10.10.0.1", "10.10.0.77"),
    ("nodeid: 1", "nodeid: {n}"),
    ("name: n1", "name: n1\nquorum_votes: 2"),
    ("nodelist {", "nodelist {{\nnode {{\nname: n3\nnodeid: 3\nring0_addr: 10.10.0.3\n}}"),
    ("two_node: 1", "two_node: 0"),
    ("debug: off", "debug: off\nlogger_subsys {{\nsubsys: QUORUM\ndebug: on\n}}"),
    ("logging {", "uidgid {{\nuid: {n}\n}}\nlogging {{"),
    ("logging {", "service {{\nname: pacemaker\nver: 1\n}}\nlogging {{"),
    ("logging {", "system {{\nsched_rr: no\n}}\nlogging {{"),
    ("quorum {", "quorum"),
]


@pytest.mark.parametrize("seed", range(len(CONF_EDITS)))
def test_each_edit_of_one_nodes_file_is_found(drift, seed):
    chance, (old, new) = random.Random(seed), CONF_EDITS[seed]
    node = chance.choice(("n1", "n2"))
    edit_text(node, "corosync.conf", old, new.format(n=chance.randrange(4000, 5000)))
    code, result = drift()
    assert (code, places(result)) == (1, {("corosync.conf", node)})


def test_comments_and_the_order_in_corosync_conf_are_not_drift(drift):
    edit_text("n1", "corosync.conf", "name: n1\n        nodeid: 1", "# first\nnodeid:  1\nname: n1")
    assert drift()[0] == 0


def test_a_daemon_that_runs_with_another_value(drift):
    edit_facts(
        "n1", lambda saved: saved["facts"]["RunningMap"]["keys"].update({"totem.token": "9"})
    )
    code, result = drift()
    assert (code, places(result)) == (1, {("running-corosync", "n1")})


def test_the_number_of_a_link_is_not_an_edit(cli, write):
    section = "token: 3000\ninterface {\nringnumber: 0\nmcastport: 5405\n}"
    for node in ("n1", "n2"):
        edit_text(node, "corosync.conf", "token: 3000", section.replace("3000", "9000"))
    write({"git/corosync.conf": CONF.replace("token: 3000", section)})
    assert "ringnumber" not in cli("plan git/corosync.conf --against facts").out


def test_an_unread_node_gives_3_unless_a_difference_is_known(drift):
    code, result = drift(against="facts/n1.json")
    assert (code, [gap["node"] for gap in result["not_compared"]]) == (3, ["n2"])
    edit_text("n1", "corosync.conf", "token: 3000", "token: 9000")
    assert drift(against="facts/n1.json")[0] == 1


def test_one_node_with_quorum_is_enough_for_the_cib(drift):
    assert drift("git/cluster.crm", "facts/n1.json")[0] == 0
    edit_text("n1", "cib.xml", 'have-quorum="1"', 'have-quorum="0"')
    assert drift("git/cluster.crm", "facts/n1.json")[0] == 3


def test_a_daemon_that_was_not_read_gives_3(drift):
    edit_facts("n2", lambda saved: saved["facts"].pop("RunningMap"))
    code, result = drift()
    assert (code, [gap["node"] for gap in result["not_compared"]]) == (3, ["n2"])


def test_a_cib_that_differs_on_one_node(drift):
    edit_text("n2", "cib.xml", 'value="4s"', 'value="9s"')
    assert places(drift()[1]) == {("cib", "n2")}


def test_a_directory_needs_both_files(drift):
    Path("git/corosync.conf").unlink()
    assert drift()[0] == 3
    code, result = drift("git/cluster.crm")
    assert (code, [gap["required"] for gap in result["not_compared"]]) == (0, [False])


def test_a_part_is_compared_as_far_as_it_goes(drift, write):
    write({"same.crm": "property dc-deadtime=4s\n", "other.crm": "property dc-deadtime=9s\n"})
    code, result = drift("same.crm")
    assert (code, result["differences"]) == (3, [])
    code, result = drift("other.crm")
    assert (code, len(result["differences"])) == (1, 1)
    assert drift("same.crm --load update")[0] == 0


@pytest.mark.parametrize(
    ("name", "old", "new"),
    [("cluster.crm", "group nginx", "gruop nginx"), ("corosync.conf", "3000", "many")],
)
def test_a_broken_file_is_not_a_match(cli, name, old, new):
    path = Path("git", name)
    path.write_text(path.read_text().replace(old, new))
    assert cli("plan git --against facts --fail-on change").code == 3


def test_a_secret_is_compared_but_not_printed(cli, write):
    with_password = CRM.replace("pcmk_host_list=n1", "pcmk_host_list=n1 password={}")
    write({"old.crm": with_password.format("Plugh7x"), "new.crm": with_password.format("Xyzzy9q")})
    done = cli("plan new.crm --against old.crm --fail-on change")
    assert done.code == 1
    assert "Plugh7x" not in done.out + done.err
    assert "Xyzzy9q" not in done.out + done.err
    write({"new.crm": with_password.format('"******"')})
    done = cli("plan new.crm --against old.crm --fail-on change")
    assert done.code == 0
    assert "not compared: password of 'fence-n1' is masked" in done.out


@pytest.mark.parametrize("option", ["", "--fail-on change"])
@pytest.mark.parametrize(
    "files",
    [
        {"git/old.crm": CRM},
        {"git/n2/corosync.conf": CONF},
        {"git/corosync.conf": CONF.replace("name: n", "name: db").replace(": lab", ": other")},
    ],
    ids=["two versions", "two copies", "two clusters"],
)
def test_several_candidates_are_listed(cli, write, files, option):
    write(files)
    done = cli(f"plan git --against facts {option}")
    assert (done.code, done.out) == (2, "")
    assert all(path in done.err for path in (*files, "git/cluster.crm"))


@pytest.mark.parametrize("option", ["", "--fail-on change"])
@pytest.mark.parametrize(("name", "text"), [("extra.crm", PART), ("setup.sh", SCRIPT)])
def test_parts_and_scripts_are_not_a_whole_configuration(cli, write, name, text, option):
    Path("git/cluster.crm").unlink()
    write({f"git/{name}": text})
    done = cli(f"plan git --against facts {option}")
    said = " ".join((done.out + done.err).split())
    assert done.code == 3
    assert "not a whole configuration" in said
    assert "removed" not in said


def test_a_script_beside_the_configuration_is_only_listed(drift, write):
    write({"git/setup.sh": SCRIPT})
    code, result = drift()
    assert code == 0
    assert ["git/setup.sh" in gap["message"] for gap in result["not_compared"]] == [True]


def test_the_other_text_of_a_paste_is_not_drift(drift, write):
    status = "root@n1:~# crm status\nCluster Summary:\n  * Stack: corosync\n"
    write({"paste.txt": f"{status}root@n1:~# cat /etc/corosync/corosync.conf\n{CONF}"})
    assert drift("git/corosync.conf", "paste.txt")[0] == 0


def test_a_stop_has_no_drift(cli):
    assert cli("plan --stop n1 --against facts --fail-on change").code == 2


@pytest.mark.real
@pytest.mark.parametrize("paths", ["git", "git/cluster.crm git/corosync.conf"])
def test_both_programs_are_planned_together(cli, write, paths):
    write(
        {
            "git/cluster.crm": CRM.replace("deadtime=4s", "deadtime=5s"),
            "git/corosync.conf": CONF.replace("3000", "5000"),
        }
    )
    done = cli(f"plan {paths} --against facts --format json")
    document = json.loads(done.out)
    VALIDATOR.validate(document)
    assert (done.code, document["outcome"]) == (0, "harmless")
    assert [edit["key"] for edit in document["corosync"]["edits"]] == ["totem.token"]
    assert len(document["pacemaker"]["commits"][0]["harmless"]) == 1


@pytest.mark.real
@pytest.mark.parametrize("paths", ["git", "git/corosync.conf"])
def test_a_corosync_conf_that_ends_the_failover(cli, write, paths):
    write({"git/corosync.conf": CONF.replace("two_node: 1", "")})
    done = cli(f"plan {paths} --against facts --format json")
    assert done.code == 1
    document = json.loads(done.out)
    assert (document["failures"], document["broken_failovers"]) == (
        ["broken-failover"],
        ["n1", "n2"],
    )


@pytest.mark.real
@pytest.mark.parametrize(
    ("paths", "two_node", "is_added"),
    [("git/cluster.crm", "1", True), ("git", "1", True), ("git", "0", False)],
)
def test_new_findings_include_those_about_both_files(cli, write, paths, two_node, is_added):
    write(
        {
            "git/cluster.crm": CRM.replace("stonith-enabled=true", "stonith-enabled=false"),
            "git/corosync.conf": CONF.replace("two_node: 1", f"two_node: {two_node}"),
        }
    )
    document = json.loads(cli(f"plan {paths} --against facts --format json").out)
    codes = [finding["code"] for finding in document["findings"]["added"]]
    assert len(codes) == len(set(codes))
    assert ("QUO005" in codes, "new-error" in document["failures"]) == (is_added, is_added)
