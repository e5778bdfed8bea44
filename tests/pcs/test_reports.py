"""The reports and other commands on a script, a document and a playbook with pcs commands."""

import json

import pytest

import hadoctor
from hadoctor.report import FORMATS
from hadoctor.util.secrets import mask_secrets
from tests.cli.conftest import cli

__all__ = ["cli"]

SECRET = "Zq7Xw9Kv"
COMMANDS = f"""\
FIRST={SECRET}; LOGIN=$FIRST; pcs property set no-quorom-policy=stop stonith-enabled=true
pcs host auth n1 n2 -p {SECRET}; pcs cluster setup web n1 addr=192.0.2.1 n2 addr=192.0.2.2
pcs stonith create f fence_virsh ip=h pcmk_host_list=n1,n2 password="$LOGIN" usernme=x
pcs resource create vip IPaddr2 ip=192.0.2.9 cidr_netmsk=24 --group g
"""
FILES = {
    "a.sh": f"#!/bin/sh\n{COMMANDS}",
    "a.md": f"# Guide\n\n```sh\n{COMMANDS}```\n",
    "a.sh.j2": "#!/bin/sh\n" + COMMANDS.replace("192.0.2.9", "{{ address }}"),
}


@pytest.fixture
def files(tmp_path):
    for name, text in FILES.items():
        (tmp_path / name).write_text(text)
    return " ".join(FILES)


@pytest.mark.parametrize(
    "line",
    [
        "pcs cluster auth n1 -u hacluster -p@ --force",
        "pcs host auth n1 \\\n  -p '@ @'",
        "command: >\n  pcs host auth n1\n  -u hacluster\n  -p @",
        "pcs stonith create f fence_virsh 'passwd=@ @' ip=h",
        "pcs stonith update f ip=h password @",
        "echo @ | sudo passwd --stdin hacluster",
        'echo "hacluster:@" | ssh n1 chpasswd',
        "chpasswd <<< hacluster:@",
        "export P='@ @'\npcs host auth n1 -p ${P}",
        "vars:\n  p: @\ntasks:\n- command: pcs stonith update f passwd={{ p }}",
        "- name: password\n  value: @",
    ],
)
def test_a_password_in_a_command_is_masked(line):
    assert SECRET.encode() not in mask_secrets(line.replace("@", SECRET).encode())


def test_what_is_no_password_stays():
    text = b"T=5000\npcs host auth n1\nmkdir -p /a\npcs cluster setup c n1 totem token=$T\n"
    assert mask_secrets(text).replace(b"**", b"$T") == text
    assert mask_secrets(b"pcs stonith create f x passwd=a --group g").endswith(b"=* --group g")


@pytest.mark.real
@pytest.mark.parametrize("form", FORMATS)
def test_no_format_shows_a_password(cli, files, form):
    result = cli(f"check {files} --format {form}" + " --full" * (form == "human"))
    assert result.code == (2 if form == "nagios" else 1)
    assert SECRET not in result.out + result.err


def test_the_places_are_those_of_the_file(cli, files):
    (run,) = json.loads(cli(f"check {files} --format sarif").out)["runs"]
    marked = {name: set() for name in FILES}
    for result in run["results"]:
        place = result["locations"][0]["physicalLocation"]
        name, region = place["artifactLocation"]["uri"], place["region"]
        line = FILES[name].splitlines()[region["startLine"] - 1]
        marked[name].add(line[region["startColumn"] - 1 : region["endColumn"] - 1])
    assert all(one >= {"no-quorom-policy", "usernme", "cidr_netmsk"} for one in marked.values())


def test_a_baseline_survives_new_lines(cli, files, tmp_path):
    cli(f"check {files} --write-baseline known.json")
    assert SECRET not in (tmp_path / "known.json").read_text()
    for name, text in FILES.items():
        (tmp_path / name).write_text(text.replace("FIRST=", "\necho start\nFIRST="))
    assert cli(f"check {files} --baseline known.json").code == 0


@pytest.mark.real
def test_the_verdict_or_why_there_is_none(cli, files):
    out = cli(f"check {files} --verdict").out
    assert "a.sh: verdict of crm_simulate" in out
    assert "a.md: verdict: not checked: this is only a part" in out
    assert "a.sh.j2: verdict: not checked: it has placeholders" in out


def test_a_description_from_a_script(cli, files):
    out = cli("generate --from a.sh --describe").out
    assert all(word in out for word in ('"192.0.2.2"', '"192.0.2.9"', "fence device 'f'"))
    assert SECRET not in out
    assert "it has placeholders" in cli("generate --from a.sh.j2 --describe").err


@pytest.mark.parametrize(
    ("command", "advice"),
    [
        ("constraint location add cli-ban-a-on-n a n -- -INFINITY", "'pcs resource clear a'"),
        ("property set resource-stickiness=1", "'pcs resource defaults'"),
    ],
)
def test_advice_names_commands_of_pcs(command, advice):
    (found,) = hadoctor.check(text=f"pcs {command}\n", name="a.pcs").findings
    assert advice in found.finding.message + found.finding.why
