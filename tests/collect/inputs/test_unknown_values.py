"""An unknown value hides only the findings that it could change."""

import pytest

import hadoctor

PCS = [
    "pcs property set stonith-enabled=false",
    "pcs property set no-quorum-policy=ignore",
    "pcs resource create data Filesystem device=/dev/vg0/data directory=/srv fstype=xfs",
    "pcs resource create vip IPaddr2 ip=10.0.0.9 cidr_netmask=24",
    "pcs resource create web apache meta migration-threshold=3",
    "pcs resource create other Dummy",
    "pcs constraint order vip then web",
]
CRM = [
    "property stonith-enabled=false no-quorum-policy=ignore",
    "primitive data Filesystem params device=/dev/vg0/data directory=/srv fstype=xfs",
    "primitive vip IPaddr2 params ip=10.0.0.9 cidr_netmask=24",
    "primitive web apache meta migration-threshold=3",
    "primitive other Dummy op monitor interval=10s timeout=20s",
    "order vip-first Mandatory: vip web",
]
PCS_COMMANDS = [
    "pcs node standby VALUE",
    "pcs resource cleanup VALUE",
    "pcs status nodes VALUE",
    "pcs resource move other VALUE",
    "pcs resource enable VALUE",
    "pcs cluster cib VALUE",
    "pcs resource update other state=VALUE",
    "pcs resource update other VALUE",
    "pcs alert create path=/bin/notify VALUE",
    "pcs node standy a",
    "pcs resource create probe azure-lb port=VALUE",
    "pcs constraint location other prefers VALUE",
    "pcs constraint location other prefers a=VALUE",
    "pcs constraint location other rule score=50 '#uname' eq VALUE",
]
CRM_STATEMENTS = [
    "primitive probe azure-lb params port=VALUE op monitor interval=10s timeout=20s",
    "location near other 100: VALUE",
    "location near other VALUE: a",
]
CRM_COMMANDS = ["crm node standby VALUE", "crm resource cleanup VALUE", "crm configure show VALUE"]


def script(commands):
    setup = "pcs cluster setup web a b\n" if commands[0].startswith("pcs") else ""
    return "a.sh", "#!/bin/sh\n" + setup + "\n".join(commands).replace("VALUE", "$1") + "\n"


def playbook(commands):
    tasks = "".join(f"- shell: {command}\n" for command in commands)
    return "a.yml", tasks.replace("VALUE", "{{ value }}")


def crm_text(statements):
    return "a.crm.j2", "\n".join(["node a", "node b", *statements, ""]).replace("VALUE", "{{ x }}")


def findings(name, text):
    report = hadoctor.check(text=text, name=name)
    assert not report.broken
    return {(item.code, item.finding.at.line) for item in report.findings}


@pytest.mark.parametrize(
    ("write", "lines", "additions"),
    [
        (script, PCS, PCS_COMMANDS),
        (playbook, PCS, PCS_COMMANDS[:-1]),
        (crm_text, CRM, CRM_STATEMENTS),
        (script, [f"crm configure {statement}" for statement in CRM], CRM_COMMANDS),
    ],
)
def test_an_unrelated_command_removes_no_finding(write, lines, additions):
    before = findings(*write(lines))
    assert {"FEN027", "RES007"} & {code for code, _ in before}
    lost = {line: before - findings(*write([*lines, line])) for line in additions}
    assert not {line: gone for line, gone in lost.items() if gone}


def test_unknown_options_hide_only_what_their_resource_lacks():
    lines = [PCS[0], "pcs resource create vip IPaddr2", "pcs resource create data Filesystem"]
    before, after = (
        findings(*script([*lines, *more])) for more in ([], ["pcs resource update vip $1"])
    )
    assert {("RES002", 4), ("RES002", 5)} <= before
    assert {line for code, line in after if code == "RES002"} == {5}


@pytest.mark.parametrize(
    ("addition", "hidden", "kept"),
    [
        ("colocation together inf: web VALUE", "RES007", "OPS001"),
        ("rsc_defaults VALUE", "RES023", "FEN027"),
    ],
)
def test_a_related_statement_hides_what_it_could_change(addition, hidden, kept):
    before, after = (
        {code for code, _ in findings(*crm_text(lines))} for lines in (CRM, [*CRM, addition])
    )
    assert {hidden, kept} <= before
    assert (hidden in after, kept in after) == (False, True)
