"""Scripts, batches and parts of a configuration: no claims about what is not in the text."""

import subprocess

import pytest

import hadoctor
from hadoctor.finding import Severity
from tests.collect.inputs.test_forms import fixed, said

VIP = "primitive vip IPaddr2 params ip=10.0.0.9 cidr_netmask=24 op monitor interval=10s"
SCRIPT = f"""\
#!/bin/sh
# ---- a new address ----
set -e
crm configure property maintenance-mode=true || exit 1
/usr/sbin/crm configure \\
    {VIP} >/dev/null 2>&1
if ! crm configure group g vip web; then
    echo failed
fi
crm configure location l g rule \\$role=Started -inf: \\#uname eq a # not there
crm configure order o Mandatory: db g; crm configure property maintenance-mode=false
"""
FRAGMENTS = {
    "script": SCRIPT,
    "batch": f"configure\nproperty maintenance-mode=true\n{VIP}\nproperty maintenance-mode=false\ncommit\n",
    "replaced": f"delete vip\n{VIP}\nverify\ncommit\n",
    "constraints": "colocation c inf: web vip\norder o Mandatory: vip web\n",
    "sibling": f"{VIP}\ncolocation c -100: vip vip2\n",
    "members": "group g vip web\nclone c db\n",
    "template": "primitive web @webserver\n",
    "defaults": "primitive web systemd:nginx op monitor interval=10s\n",
    "section": '<constraints><rsc_order id="o" first="vip" then="web"/></constraints>',
    "object": '<rsc_location id="l" rsc="web" node="a" score="5"/>',
}


@pytest.mark.parametrize("name", FRAGMENTS)
def test_nothing_is_wrong(name):
    report = hadoctor.check(text=FRAGMENTS[name])
    assert not report.unreadable
    assert not report.broken
    assert [str(r) for r in report.findings if r.severity > Severity.INFO or r.finding.blocks] == []


def test_foreign_names_are_listed_as_not_checked():
    report = hadoctor.check(text=FRAGMENTS["constraints"])
    assert {one.at.text for one in report.skipped if one.code == "CON001"} == {"web", "vip"}


@pytest.mark.parametrize(
    ("code", "text"),
    [
        ("RES005", SCRIPT.replace("10.0.0.9", "10.0.0.999")),
        ("PCM004", SCRIPT.replace("=false", "=true")),
        ("PCM001", SCRIPT.replace("\\$role", "$role")),
        ("PCM001", SCRIPT.replace("\\#uname", "#uname")),
        ("PCM001", "crm configure <<E\nlocation l g rule $role=Started 5: #uname eq a\nE\n"),
        ("PCM001", f"{VIP}\n  meta priority=1\ncommit\n"),
        ("CON001", f"{VIP}\nlocation l vpi 5: a\n"),
        ("CON001", f"node a\n{VIP}\nlocation l web 5: a\n"),
        ("PCM023", f"node a\n{VIP}\ngroup g vip web\n"),
        ("PCM022", FRAGMENTS["object"].replace("5", "high")),
    ],
    ids=range(10),
)
def test_what_is_visible_is_judged(code, text):
    assert code in {found for found, *_ in said(text)}


@pytest.mark.real
def test_a_fixed_script_runs_the_same_commands():
    def commands(text):
        script = b'crm() { echo "$2 $3" >&3; }; exec 3>&1\n' + text.replace(b"/usr/sbin/", b"")
        return subprocess.run(["sh"], input=script, capture_output=True, check=True).stdout

    text = SCRIPT.replace(" op monitor interval=10s", "").replace("=false", "=true").encode()
    assert b" op monitor " in fixed(text)
    assert commands(fixed(text)) == commands(text)
