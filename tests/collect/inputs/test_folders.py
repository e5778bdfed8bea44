"""Which files in a folder are read, reported as skipped, or silently ignored."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from hadoctor import check
from tests.collect.inputs.test_language import CIB, CONF, CRM, FACTS

TEMPLATE = b"totem {\n    version: 2\n    cluster_name: {{ name }}\n}\n"
READ = {
    "corosync.conf": CONF,
    "corosync.conf.node2": CONF,
    "corosync.conf.txt": CONF,
    "empty/corosync.conf": b"",
    "damaged/corosync.conf": b"totme\n    version 2\n",
    "damaged/typo.crm": b"primtive a Dummy\n",
    "CIB.XML": CIB,
    "cib.xml": b"$ cibadmin -Q\n" + CIB,
    "pacemaker.txt": CRM,
    "node1.json": json.dumps(FACTS, sort_keys=True, indent=2).encode(),
}
UNREAD = {
    "corosync.conf.bak": (CONF, "a copy"),
    "corosync.conf.20250131": (CONF, "a copy"),
    "corosync.conf.example": (CONF, "example"),
    "cib-5.raw": (CIB, "earlier state"),
    "pe-input-7.bz2": (b"BZh9", "earlier state"),
    "corosync.conf.gz": (b"\x1f\x8b\x08", "compressed"),
    "uidgid.d/admin.j2": (b"uidgid {\n    uid: {{ user }}\n}\n", "a template"),
    "checks/corosync.conf": (b'# smoke test\ncheck "up" systemctl is-active corosync\n', "named"),
    "checks/smoke.crm": (b"#!/bin/sh\nping -c1 192.0.2.1\n", "named"),
}
NOT_PLAIN = {
    "corosync.conf.j2": TEMPLATE,
    "salt/corosync.conf": TEMPLATE,
    "resources.txt": b"primitive vip IPaddr2 params ip={{ vip }}\n",
    "web.crm": b"{% for n in nodes %}\nnode {{ n }}\n{% endfor %}\n",
    "corosync.cfg": CONF,
    "crm.config": CRM,
    "drbd_cfg": CIB,
    "RUNBOOK.md": b"```sh\n$ sudo pcs resource create a Dummy\n```\n",
    "tasks.yml": b"- name: x\n  command: crm configure primitive a Dummy\n",
}
UNRELATED = {
    "README.md": b"Write this:\n" + CONF,
    "NEWS.md": b"We use pcs and crm on both nodes, with stonith.\n",
    "corosync.log": b"totem {\n",
    "package.json": b'{"name": "x"}',
    "haproxy.conf": b"frontend a {\n}\n",
    "pom.xml": b"<project/>",
    "notes.txt": b"The order of the nodes\n",
    "main.py": CONF,
}


def test_a_folder(tmp_path: Path) -> None:
    unread = {name: data for name, (data, _) in UNREAD.items()}
    for name, data in {**READ, **unread, **NOT_PLAIN, **UNRELATED}.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_bytes(data)
    report = check([str(tmp_path)])
    inputs = (*report.inputs, *report.uncounted.inputs)
    read = {item.path.removeprefix(f"{tmp_path}/").partition(":")[0] for item in inputs}
    assert read == {*READ, *NOT_PLAIN}
    assert not report.unreadable
    said = {os.path.relpath(one.path, tmp_path): one.why for one in report.unread}
    assert said.keys() == UNREAD.keys()
    for name, (_, word) in UNREAD.items():
        assert word in said[name]


def as_ordinary_user(folder: Path) -> subprocess.CompletedProcess[str]:
    drop = ("setpriv", "--bounding-set=-dac_override,-dac_read_search") if os.geteuid() == 0 else ()
    command = (sys.executable, "-m", "hadoctor", "check", "--no-config", "--format", "prometheus")
    return subprocess.run([*drop, *command, "--exit-zero", folder], capture_output=True, text=True)


@pytest.mark.real
@pytest.mark.parametrize(
    ("file", "closed", "mode", "complete"),
    [
        ("b/corosync.conf", "b", 0o000, False),
        ("b/cib.xml", "b", 0o400, False),
        ("b/corosync.conf.node2", "b/corosync.conf.node2", 0o000, False),
        ("qdevice/key4.db", "qdevice", 0o000, True),
        ("service.d/pcmk", "service.d", 0o000, False),
    ],
)
def test_what_cannot_be_read(tmp_path: Path, file, closed, mode, complete) -> None:
    (tmp_path / "corosync.conf").write_bytes(CONF)
    (tmp_path / file).parent.mkdir()
    (tmp_path / file).write_bytes(CONF)
    (tmp_path / closed).chmod(mode)
    done = as_ordinary_user(tmp_path)
    (tmp_path / closed).chmod(0o700)
    assert done.returncode == (0 if complete else 3), done.stderr
    assert f"hadoctor_complete {int(complete)}" in done.stdout


def test_a_link_that_leaves_the_folder_is_named(tmp_path: Path) -> None:
    for name in ("here/a", "there"):
        (tmp_path / name).mkdir(parents=True)
        (tmp_path / name / "corosync.conf").write_bytes(CONF)
    (tmp_path / "here/same").symlink_to("a")
    (tmp_path / "here/other").symlink_to("../there")
    assert [one.path for one in check(str(tmp_path / "here")).unread] == [f"{tmp_path}/here/other"]


def test_prose_between_commands_is_not_checked(tmp_path: Path) -> None:
    (tmp_path / "notes.txt").write_text(
        "Configure the guests\nconfigure both hosts\nOrder a second switch\nNotes from Monday\n"
        "crm configure primitive vip IPaddr2 params ip=192.0.2.5 cidr_netmaks=24\n"
    )
    found = check(str(tmp_path)).findings
    assert {one.finding.at.line for one in found} == {5}
    assert "RES003" in {one.code for one in found}
