"""What a first export writes, and when it writes nothing."""

from __future__ import annotations

import json
import stat

import pytest

from hadoctor.facts.node.proxmox_ve import Proxmox
from hadoctor.facts.unreachable import ConnectionFailure, Unreachable

from .cluster import COROSYNC, KEY, LIVE_CIB, PASSWORD, SPARE, Site, meta, params


def test_secrets_records_and_temporary_states_are_left_out(site: Site, name: str) -> None:
    assert site.export(name).returncode == 0
    files = site.files()
    assert set(files) == {"corosync.conf", name}
    assert files["corosync.conf"] == COROSYNC.replace(KEY, "******")
    absent = (
        "dc-version last-lrm-refresh maintenance standby cli-prefer Started is-managed _defaults"
    )
    assert [word for word in (PASSWORD, *absent.split()) if word in files[name]] == []
    present = ('"******"', "Stopped", "west", "/etc/ha/password", "${HOME}/abc", "web-on-n1")
    assert [word for word in present if word not in files[name]] == []


def test_the_files_are_private(site: Site) -> None:
    site.export(to="a/b")
    paths = (site.root / "a/b", *(site.root / "a/b").iterdir())
    assert [stat.S_IMODE(path.stat().st_mode) for path in paths] == [0o700, 0o600, 0o600]


def test_free_text_is_listed_without_its_value(site: Site, name: str) -> None:
    site.change("quorum {", "# call Kim\nquorum {")
    done = site.export(name)
    lines = site.files()[name].splitlines()
    number = next(number for number, line in enumerate(lines, 1) if "/abc" in line)
    places = [line.strip() for line in done.stdout.splitlines() if line.startswith("  ")]
    assert places == ["out/corosync.conf:21: a comment", f"out/{name}:{number}: cmdline_options"]
    assert "abc" not in done.stdout + done.stderr


def test_a_setting_that_overrides_a_state_stays(site: Site, name: str) -> None:
    site.change('<meta_attributes id="empty"/>', meta("defaults", "target-role", "Stopped"))
    site.export(name)
    assert "Started" in site.files()[name]


def test_a_secret_in_a_stored_file_is_no_mask(site: Site, name: str) -> None:
    site.change(PASSWORD, "lrm://")
    site.export(name)
    assert "lrm://" in site.files()[name]


def test_the_xml_does_not_depend_on_the_version_of_the_cib(site: Site) -> None:
    site.export("cluster.xml")
    for old, new in (('"41"', '"77"'), ('"7"', '"0"'), ("10:00", "11:11"), ("1799", "1800")):
        site.change(old, new)
    site.export("cluster.xml", to="later")
    assert site.files("later") == site.files()


def test_the_export_is_no_drift_and_passes_the_hook(site: Site, name: str) -> None:
    site.change('"maintenance-mode" value="true"', '"maintenance-mode" value="false"')
    site.change('name="standby" value="on"', 'name="standby" value="off"')
    site.change("cli-prefer-web", "web-on-n2")
    site.export(name)
    site.commit()
    report = json.loads(site.run("check", "--pre-commit", "--format", "json").stdout)
    assert [one["code"] for one in report["findings"] if one["code"][:3] in ("SEC", "PCM")] == []
    (site.root / "live.xml").write_text(site.cib or "")
    done = site.run("plan", f"out/{name}", "--against", "live.xml", "--fail-on", "change")
    assert done.returncode == 0, done.stdout + done.stderr


def test_a_value_that_looks_like_a_placeholder(site: Site, name: str) -> None:
    site.change("${HOME}", "{{ home }}")
    done = site.export(name)
    assert (done.returncode, f"out/{name}:" in done.stderr) == (0, True)
    site.edit(name, "-x {{ home }}/abc", "******")
    assert site.export(name).stderr == ""


def test_what_crm_text_cannot_express(site: Site) -> None:
    site.change('"-x ${HOME}/abc"', '"two  blanks and \\&quot; a backslash"')
    done = site.export("cluster.crm")
    assert (done.returncode, site.files()) == (3, {})
    assert site.export("cluster.xml").returncode == 0


def test_a_password_within_an_id(site: Site, name: str) -> None:
    site.change('id="spare"', f'id="spare-{PASSWORD}"')
    done = site.export(name)
    assert (done.returncode, site.files(), PASSWORD in done.stderr) == (3, {}, False)


@pytest.mark.parametrize(("old", "new"), [("3000", "5000"), (KEY, KEY[::-1]), ("}\n", "")])
def test_nodes_with_different_files(site: Site, old: str, new: str) -> None:
    site.confs["n2"] = COROSYNC.replace(old, new, 1)
    done = site.export()
    assert (done.returncode, "n2" in done.stderr) == (3, True)
    assert not (site.root / "out").exists()


def test_nodes_whose_files_only_differ_in_a_comment(site: Site) -> None:
    site.confs["n2"] += "# copied\n"
    assert site.export().returncode == 0


def test_a_node_that_was_not_read(site: Site) -> None:
    site.unreachable = (Unreachable("n3", ConnectionFailure.OFF, "no answer"),)
    done = site.export()
    assert (done.returncode, len(site.files()), "n3" in done.stderr) == (3, 2, True)


def test_without_a_running_pacemaker(site: Site) -> None:
    site.cib = None
    assert (site.export().returncode, site.files()) == (3, {})


def test_proxmox_has_only_a_corosync_conf(site: Site) -> None:
    site.cib, site.facts = None, {Proxmox: Proxmox(present=True)}
    assert (site.export().returncode, set(site.files())) == (0, {"corosync.conf"})


@pytest.mark.parametrize(
    ("quorum", "code", "is_written"), [("10", 0, True), ("00", 3, False), ("11", 3, False)]
)
def test_partitions(site: Site, quorum: str, code: int, *, is_written: bool) -> None:
    other = LIVE_CIB.replace(SPARE, "").replace('"41"', '"99"').replace('uuid="1"', 'uuid="2"')
    site.cib_by_node = {
        node: cib.replace('have-quorum="1"', f'have-quorum="{flag}"')
        for node, cib, flag in zip(site.confs, (LIVE_CIB, other), quorum, strict=True)
    }
    assert site.export().returncode == code
    assert ("spare" in site.files().get("cluster.crm", "")) is is_written


def test_a_node_without_quorum_may_be_outdated(site: Site) -> None:
    site.change('have-quorum="1"', 'have-quorum="0"')
    assert (site.export().returncode, len(site.files())) == (3, 2)


def test_sets_with_rules_and_references(site: Site, name: str) -> None:
    rule = '<rule id="r" score="0"><expression id="e" attribute="site" operation="defined"/></rule>'
    sets = params("x", fake="1").replace("<nvpair", rule + "<nvpair") + params("y", fake="2")
    reference = '<instance_attributes id-ref="y-instance_attributes"/>'
    site.change(SPARE, SPARE.replace("/>", f">{sets}</primitive>"))
    site.change(meta("batch", "target-role", "Stopped"), reference)
    assert site.export(name).returncode == 0
    assert site.export(name).stdout.count("unchanged") == 2


@pytest.mark.parametrize(
    "line",
    ["", "a.txt -o d", "a/b.crm -o d", "a.crm b.xml -o d", "-o d --probe", "-o d --select A"],
)
def test_wrong_usage(site: Site, line: str) -> None:
    assert site.run("show", "files", *line.split()).returncode == 2
