"""`--target` with a distribution: what blocks an upgrade, and when it can be fixed."""

import json
import re
import shutil
from pathlib import Path

import jsonschema
import pytest

from hadoctor.cli.collector import Collector
from hadoctor.cli.options import Options
from hadoctor.collect.probe import machine
from hadoctor.engine import fix_files
from hadoctor.model.pacemaker.dropped_features import dropped_features
from hadoctor.target import DEFAULT_TARGETS, DISTRIBUTIONS
from tests.daemon import available
from tests.daemon.oracle import Oracle
from tests.distributions import FIXTURES, Constructed
from tests.report.test_json import SCHEMA
from tests.required import require
from tests.stacks.stack import DEBIAN_13, HOST

SLES = FIXTURES / "upgrade" / "sles15"
CONVERT = "check --target sles16 --fix --unsafe-fixes corosync.conf"


@pytest.fixture
def sles(tmp_path):
    shutil.copytree(SLES, tmp_path, dirs_exist_ok=True)
    return tmp_path / "corosync.conf"


def answer(done):
    report = json.loads(done.out)
    jsonschema.validate(report, SCHEMA)
    return report["upgrade"]


def codes(upgrade, when):
    return sorted(one["finding"]["code"] for one in upgrade["changes"] if one["when"] == when)


@pytest.mark.parametrize("command", ["check", "diagnose"])
def test_what_blocks_sles_16_and_when_to_change_it(cli, sles, command):
    line = f"{command} --target sles16 corosync.conf cib.xml"
    done = cli(f"{line} --format json")
    upgrade = answer(done)
    assert (done.code, upgrade["ready"], upgrade["needs_stop"]) == (1, False, True)
    assert codes(upgrade, "before") == ["COR024", *2 * ["PCM019"], *2 * ["RES018"], *2 * ["RES041"]]
    assert codes(upgrade, "during") == ["COR012", "TOT001", "TOT005", "TOT012"]
    assert "upgrade to SLES 16: not ready, 9 blockers" in cli(line).out.splitlines()[-1]
    other = cli(f"{line} --format sarif")
    assert "RES041" in other.out
    assert "upgrade to SLES 16: not ready" in other.err


@pytest.mark.real
def test_rings_become_links_that_corosync_3_accepts(cli, sles, each_stack):
    available.require()
    before = sles.read_bytes()
    assert cli(CONVERT).code == 0
    text = sles.read_text()
    assert (
        re.findall(r"(?:transport|linknumber|\tname): (\w+)", text) == "0 1 knet alice bob".split()
    )
    with Oracle(stack=each_stack) as oracle:
        assert not oracle.test(before, ["10.0.0.1", "10.0.1.1"]).accepted
        assert oracle.test(text.encode(), ["10.0.0.1", "10.0.1.1"]).accepted


def test_names_do_not_come_from_another_cluster(cli, sles):
    cib = sles.with_name("cib.xml")
    cib.write_text(cib.read_text().replace('<node id="2"', '<node id="3"'))
    assert cli(CONVERT).code == 1
    assert "alice" not in sles.read_text()


@pytest.mark.parametrize(("version", "changed"), [("2.4.6", False), (None, False), ("3.1.9", True)])
def test_the_own_file_is_converted_only_after_the_upgrade(cli, sles, monkeypatch, version, changed):
    installed = DEFAULT_TARGETS.with_found({"corosync": version}, "installed")
    monkeypatch.setattr("hadoctor.collect.inputs.local_files.LOCAL_CONFS", (str(sles),))
    monkeypatch.setattr(fix_files, "with_installed_releases", lambda _: installed)
    done = cli(CONVERT)
    assert ("knet" in sles.read_text(), "convert a copy" in done.err) == (changed, not changed)


def test_a_live_node_is_diagnosed_and_repaired_for_its_own_releases(monkeypatch):
    monkeypatch.setattr(machine, "Machine", lambda **_: Constructed("sles"))
    today, asked = (Collector(Options(no_config=True, target=t)).poll() for t in ((), ("sles16",)))
    assert list(map(str, asked.report.findings)) == list(map(str, today.report.findings))
    assert asked.snapshots.members[0].targets == today.snapshots.members[0].targets
    upgrade = asked.report.upgrade
    assert [one.code for one in upgrade.blockers] == ["TOT005"]
    assert not any(change.can_precede_upgrade for change in upgrade.changes)


def test_an_answer_names_its_limits(cli):
    done = cli(f"diagnose --target rhel10 --format json {FIXTURES}/bundles/healthy-sos.tar.xz")
    upgrade = answer(done)
    assert (upgrade["ready"], upgrade["changes"]) == (True, [])
    assert "node1 is in no bundle" in upgrade["not_checked"]
    assert any("no complete list" in one for one in upgrade["not_checked"])


def test_an_error_of_today_is_not_a_blocker(cli):
    upgrade = answer(cli(f"check --target debian13 --format json {FIXTURES}/tutorial/crm.sh"))
    assert (upgrade["ready"], upgrade["other_errors"] > 0) == (True, True)


def test_no_answer_without_the_input(cli):
    assert answer(cli("check --target pve9 --format json missing.conf"))["ready"] is None


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("target", "resource", "blocked"),
    [
        ("rhel9", "ocf:pacemaker:controld", False),
        ("rhel10", "ocf:pacemaker:controld", True),
        ("rhel10", "Filesystem params device=/dev/vg/a directory=/a fstype=gfs2", True),
        ("rhel10", "lsb:apache2", False),
        ("debian13", "ocf:pacemaker:SystemHealth", True),
        ("ubuntu24.04", "upstart:web", False),
        ("ubuntu26.04", "upstart:web", True),
        ("sles16", "service:web", True),
        ("sles16", "stonith:external/ipmi", True),
        ("sles16", "ocf:suse:SAPHana", True),
        ("sles16", "ocf:suse:SAPHanaController", False),
        ("sles16", "ocf:heartbeat:LVM params volgrpname=vg", False),
    ],
)
def test_resources(cli, write, target, resource, blocked):
    write({"a.crm": f"primitive a {resource}\n"})
    assert answer(cli(f"check --target {target} --format json a.crm"))["ready"] is not blocked


@pytest.mark.sweep
@pytest.mark.parametrize("name", DISTRIBUTIONS)
def test_a_good_file_suits_every_distribution_with_corosync_3(cli, name):
    done = cli(f"check --target {name} --format json {FIXTURES}/good/pcs-two-nodes.conf")
    assert answer(done)["ready"] is (name != "sles15")


def agents_of(root: Path):
    """Returns the agents of the main packages. Others, such as PAF, install theirs into the same folders."""
    lists = root.glob("var/lib/dpkg/info/*.list")
    main = (one for one in lists if re.fullmatch("resource-agents|pacemaker.*", one.stem))
    paths = (Path(line) for one in main for line in one.read_text().splitlines())
    found = (path for path in paths if path.match("/usr/lib/ocf/resource.d/*/[!.]*"))
    names = {f"ocf:{one.parent.name}:{one.name}" for one in found}
    return {name for name in names if name.startswith(("ocf:heartbeat:", "ocf:pacemaker:"))}


@pytest.mark.real
def test_the_lists_for_debian_agree_with_its_packages():
    require(HOST.why_not() or DEBIAN_13.why_not())
    old, new = agents_of(Path("/")), agents_of(DEBIAN_13.root)
    assert {"ocf:heartbeat:IPaddr2", "ocf:pacemaker:ping"} <= old & new
    earlier = set(dropped_features("debian12").agents)
    assert not earlier & (old | new)
    assert set(dropped_features("debian13").agents) - earlier == old - new
