"""Which corosync.conf a Pacemaker configuration is checked with."""

from __future__ import annotations

import pytest

from hadoctor.collect.inputs.files import subjects_at_paths
from hadoctor.facts.pairing import pair_configurations
from hadoctor.target import DEFAULT_TARGETS
from tests.rules.fleets import conf


def corosync(name, prefix, net=0):
    return conf(name, f"10.0.{net}.1", f"10.0.{net}.2", prefix=prefix)


def crm(name="", prefix=""):
    nodes = f"node 1: {prefix}1\nnode 2: {prefix}2\n" if prefix else ""
    return f"{nodes}property stonith-enabled=false {f'cluster-name={name}' if name else ''}\n"


A, B = corosync("a", "a"), corosync("b", "b", 1)
DEBIAN, DEBIAN_TOO = corosync("debian", "node"), corosync("debian", "node", 1)
CASES = {
    # The partner of x.crm comes first; "-" stands for none. Names in brackets are not given.
    "same folder, wrong nodes": {"a/corosync.conf": A, "a/x.crm": crm("", "z")},
    "same folder, wrong name": {"a/corosync.conf": A, "a/x.crm": crm("z", "a")},
    "same folder, another cluster": {"-": "", "a/corosync.conf": A, "a/x.crm": crm("b", "b")},
    "by name": {"b/corosync.conf": B, "a/corosync.conf": A, "c/x.crm": crm("b", "z")},
    "by nodes": {"b/corosync.conf": B, "a/corosync.conf": A, "c/x.crm": crm("", "b")},
    "the only cluster": {"a/corosync.conf": A, "c/x.crm": crm()},
    "another name": {"-": "", "a/corosync.conf": A, "c/x.crm": crm("b")},
    "other nodes": {"-": "", "a/corosync.conf": A, "c/x.crm": crm("", "b")},
    "either cluster": {"-": "", "a/corosync.conf": A, "b/corosync.conf": B, "c/x.crm": crm()},
    "the nearer one": {
        "b/etc/corosync.conf": DEBIAN_TOO,
        "a/etc/corosync.conf": DEBIAN,
        "b/cib/x.crm": crm("debian", "node"),
    },
    "a part in a subfolder": {"a/corosync.conf": A, "a/y.crm": crm(), "a/parts/x.crm": crm()},
    "has its own CIB": {"-": "", "a/corosync.conf": A, "a/y.crm": crm(), "c/x.crm": crm()},
    "its own is left out": {
        "-": "",
        "a/corosync.conf": DEBIAN,
        "[b/corosync.conf]": DEBIAN_TOO,
        "b/x.crm": crm("debian", "node"),
    },
    "its own is damaged": {
        "-": "",
        "a/etc/corosync.conf": A,
        "b/etc/corosync.conf": "totem {\n",
        "b/cib/x.crm": crm(),
    },
}


@pytest.mark.parametrize("case", CASES)
def test_partner(case, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    files = CASES[case]
    for name, text in files.items():
        path = tmp_path / name.strip("[]")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    given = sorted(name for name in files if name[0] not in "-[")
    found = [
        partner.input.path if partner else "-"
        for partner, cib in pair_configurations(subjects_at_paths(given, DEFAULT_TARGETS))
        if cib and cib.input.path.endswith("x.crm")
    ]
    assert found == [next(iter(files))]
