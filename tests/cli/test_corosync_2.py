"""A file that was written for corosync 2, when nobody has named a target."""

import json
import subprocess
from pathlib import Path

import pytest

from hadoctor.collect.probe import local_releases

OLD = """\
totem {
    version: 2
    cluster_name: store
    transport: udpu
    rrp_mode: passive
    crypto_cipher: aes256
    crypto_hash: sha256
}
nodelist {
    node {
        ring0_addr: 10.0.0.1
        ring1_addr: 10.0.1.1
        nodeid: 1
    }
    node {
        ring0_addr: 10.0.0.2
        ring1_addr: 10.0.1.2
        nodeid: 2
    }
}
quorum {
    provider: corosync_votequorum
    two_node: 1
}
"""
THIRD = "node {\nring0_addr: 10.0.0.3\nring1_addr: 10.0.1.3\nnodeid: 3\n}"
NO_RRP = OLD.replace("    rrp_mode: passive\n", "")
NAMED = NO_RRP.replace("nodeid: 1", "nodeid: 1\nname: a").replace("nodeid: 2", "nodeid: 2\nname: b")


@pytest.fixture
def check(cli):
    def run(text, options=""):
        Path("corosync.conf").write_text(text)
        return cli(f"check corosync.conf {options}")

    return run


def findings(done):
    found = json.loads(done.out)["findings"]
    return {(one["code"], one["message"], one["blocks"], one["severity"]) for one in found}


@pytest.mark.real
def test_a_key_is_for_no_release(cli):
    subprocess.run(["git", "init", "--quiet"], check=True)
    Path("corosync.conf").write_text(OLD)
    Path("authkey").write_bytes(bytes(range(256)))
    assert cli("check . --full").out.count("Git tracks the authkey or would add it") == 1
    out = cli("check .").out
    assert "authkey are for" not in out
    assert "authkey:1" not in out


def severities(done):
    return {code: severity for code, _, _, severity in findings(done)}


def test_a_mistake_for_corosync_2_fails_without_the_objections_of_corosync_3(check):
    interface = "interface {\nringnumber: 0\nbindnetaddr: 10.0.0.0\n}\n"
    done = check(OLD.partition("}")[0] + interface + "}\n", "--format json")
    by_code = severities(done)
    assert (done.code, by_code["COR008"], by_code["TOT005"]) == (1, "error", "info")


@pytest.mark.parametrize("mistake", ["tokn: 3000", "token: 3s", "crypto_hash: sha257"])
def test_a_real_mistake_still_fails(check, mistake):
    assert check(OLD.replace("crypto_hash: sha256", f"crypto_hash: sha256\n{mistake}")).code == 1


def test_people_see_one_info_finding(check):
    done = check(OLD)
    first = done.out.splitlines()[0]
    assert "for corosync 2" in first
    assert "--target corosync=3.1" in first
    assert "no errors or warnings" in done.out
    assert "(target: guessed from the syntax: corosync 2.4)" in done.out
    for option in ("-v", "--full"):
        out = check(OLD, option).out
        assert out.count("corosync 3 would reject this file") == 1
        assert "info TOT005 corosync 3 would reject this file" in out
        assert "blocking" not in out
    assert (done.code, check(OLD, "--diff -v").code) == (0, 0)


def test_a_chosen_severity_stays(check):
    Path("hadoctor.toml").write_text('severity = { TOT005 = "error" }\n')
    assert check(OLD).code == 1


def test_json_keeps_the_findings_for_corosync_3(check):
    done = check(OLD, "--format json")
    for_3 = findings(check(OLD, "--format json --target corosync=3.1"))
    assert {item[:3] for item in findings(done)} >= {item[:3] for item in for_3}
    blocking = [item for item in json.loads(done.out)["findings"] if item["blocks"]]
    assert {(item["upgrade"], item["severity"]) for item in blocking} == {(True, "info")}


def test_a_file_that_both_releases_can_run_gets_no_new_finding(check):
    interface = "interface {\nringnumber: 0\nbindnetaddr: 10.0.0.0\n}"
    text = NO_RRP.replace("crypto_cipher: aes256", interface).replace("crypto_hash: sha256", "")
    text = "\n".join(line for line in text.splitlines() if "ring1_addr" not in line) + "\n"
    assert severities(check(text, "--format json"))["TOT001"] == "info"
    assert check(text).code == 0
    check(text, "--target corosync=3.1 --write-baseline known.json")
    done = check(text, "--baseline known.json --fail-on info")
    assert (done.code, "gone" in done.out) == (0, False)
    newer = text.replace("ringnumber: 0", "ringnumber: 0\nlinknumber: 0")
    assert severities(check(newer, "--format json"))["TOT001"] == "warning"


COROSYNC_1 = """\
compatibility: whitetank
totem {
    version: 2
    interface {
        ringnumber: 0
        bindnetaddr: 10.0.0.0
        mcastaddr: 239.255.1.1
    }
}
event {
    max: 1
}
"""


@pytest.mark.parametrize("name", ["corosync.conf", "corosync.conf.j2"])
def test_what_was_right_for_corosync_1(cli, name):
    text = COROSYNC_1.replace("10.0.0.0", "{{ network }}") if name.endswith("j2") else COROSYNC_1
    Path(name).write_text(text)
    by_code = severities(cli(f"check {name} --format json"))
    assert (by_code["QUO006"], by_code["COR014"]) == ("info", "info")
    Path(name).write_text(text.replace("compatibility: whitetank", ""))
    by_code = severities(cli(f"check {name} --format json"))
    assert (by_code["QUO006"], by_code["COR014"]) == ("warning", "warning")


def test_one_sign_is_enough_in_a_template(cli):
    Path("corosync.conf.j2").write_text(NAMED.replace("store", "{{ name }}"))
    assert severities(cli("check corosync.conf.j2 --format json"))["TOT005"] == "info"


def test_a_baseline_for_corosync_3_still_applies(check):
    check(OLD, "--target corosync=3.1 --write-baseline known.json")
    assert check(OLD, "--baseline known.json").code == 0


def test_the_rules_use_the_defaults_of_corosync_2(check):
    text = OLD.replace("version: 2", "version: 2\n    consensus: 1500").replace("two_node: 1", "")
    text = text.replace("nodelist {", "nodelist {\n" + THIRD)
    for_2 = findings(check(text, "--format json --target corosync=2.4"))
    only_2 = for_2 - findings(check(text, "--format json --target corosync=3.1"))
    (short,) = (one for one in only_2 if one[0] == "TOT017")
    assert short in findings(check(text, "--format json"))


def test_a_template_can_be_for_corosync_2_too(cli):
    Path("corosync.conf.j2").write_text(OLD.replace("store", "{{ name }}"))
    assert "for corosync 2" in cli("check corosync.conf.j2 -v").out.splitlines()[0]


@pytest.mark.parametrize(
    "text",
    [
        NAMED,
        NO_RRP.replace("    transport: udpu\n", ""),
        OLD.replace("version: 2", "version: 2\n    link_mode: passive"),
        OLD.replace("version: 2", "version: 3"),
    ],
    ids=["udpu by mistake", "names forgotten", "a newer key", "corosync 2 rejects it"],
)
def test_other_files_are_for_corosync_3(check, text):
    assert check(text).out.startswith("corosync will not start with this file")


def test_a_chosen_target_counts(check):
    assert check(OLD, "--target corosync=3.1").out.startswith("corosync will not start")


@pytest.mark.parametrize("target", ["corosync=3.1", "corosync=3.1 -v", "debian13 -v"])
def test_corosync_2_is_not_suggested_instead_of_a_chosen_target(check, target):
    leftovers = "rrp_mode: none\ninterface {\nringnumber: 0\nbindnetaddr: 10.0.0.0\n}"
    text = NAMED.replace("transport: udpu", leftovers)
    # corosync 2 rejects this file too, so it is no candidate even without a target.
    out = check(text, "-v").out
    assert ("default corosync 3.1" in out, "corosync=2.4" in out) == (True, False)
    assert "corosync=2.4" not in check(text, f"--target {target}").out


@pytest.fixture
def corosync_3(monkeypatch):
    monkeypatch.delenv(local_releases.IGNORE_INSTALLED, raising=False)
    monkeypatch.setattr(local_releases, "_installed", lambda: {"corosync": "3.1.7"})


@pytest.mark.usefixtures("corosync_3")
def test_the_installed_release_beats_a_guess(check):
    done = check(OLD)
    assert (done.code, done.out.startswith("corosync will not start")) == (1, True)
    assert "installed corosync 3.1.7" in done.out
    assert check(OLD, "--target corosync=2.4").code == 0


@pytest.mark.usefixtures("corosync_3")
def test_only_the_file_of_this_node_is_migrated_to_its_release(check, monkeypatch, tmp_path):
    check(OLD, "--fix --unsafe-fixes -v")
    assert Path("corosync.conf").read_text() == OLD
    monkeypatch.setattr(
        "hadoctor.collect.inputs.local_files.LOCAL_CONFS", (str(tmp_path / "corosync.conf"),)
    )
    monkeypatch.setattr("hadoctor.collect.own_host.host_subject", lambda _: None)
    assert check(OLD).out.startswith("corosync will not start")
    check(OLD, "--fix --unsafe-fixes -v")
    assert "rrp_mode" not in Path("corosync.conf").read_text()


RINGS = """\
# corosync-cfgtool -s
Printing ring status.
Local node ID 1
RING ID 0
\tid\t= 10.0.0.1
\tstatus\t= ring 0 active with no faults
RING ID 1
\tid\t= 10.0.1.1
\tstatus\t= Marking ringid 1 interface 10.0.1.1 FAULTY
"""


def test_diagnose_needs_evidence_for_corosync_2(cli):
    one_ring = (line for line in NO_RRP.splitlines(keepends=True) if "ring1" not in line)
    Path("corosync.conf").write_text("".join(one_ring))
    assert cli("check corosync.conf").code == 0
    done = cli("diagnose corosync.conf")
    assert (done.code, "corosync 3 rejects" in done.out) == (1, True)
    Path("paste.txt").write_text(f"{RINGS}# cat /etc/corosync/corosync.conf\n{OLD}")
    assert "TOT005" not in cli("diagnose -v paste.txt").out
    assert "TOT005" in cli("diagnose -v paste.txt --target corosync=3.1").out


def test_only_a_target_lets_fixes_migrate_the_file(check):
    check(OLD, "--fix --unsafe-fixes -v")
    assert Path("corosync.conf").read_text() == OLD
    check(OLD, "--fix --unsafe-fixes --target corosync=3.1")
    assert "rrp_mode" not in Path("corosync.conf").read_text()
