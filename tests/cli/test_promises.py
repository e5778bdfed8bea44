"""What 0.7 and 0.8 each did right with files of other languages, and with `check --diff`."""

import json
import shutil
import subprocess

import pytest

from tests.required import require

PCS = "pcs resource create vip ocf:heartbeat:IPaddr2 ip=192.0.2.9 cidr_netmsk=24"
CRM = "primitive vip ocf:heartbeat:IPaddr2 params ip=192.0.2.9 cidr_netmsk=24"
CONF = "totem {\n  version: 2\n  cluster_name: web\n  tokn: 3000\n}\n"
NODES = "nodelist {\n  node {\n    nodeid: 1\n    name: n1\n    ring0_addr: 10.0.0.1\n  }\n}\n"
LOGGING = "logging {\n  to_syslog: yes\n}\n"


def vagrantfile(script):
    return (
        f"$script = <<-SHELL\n{script}\nSHELL\n"
        'Vagrant.configure("2") do |config|\n  config.vm.provision "shell", inline: $script\nend\n'
    )


READ_BY_0_7 = {
    "a variable of Vagrant": ("Vagrantfile", vagrantfile(PCS), "RES003"),
    "beside a command with an operator": (
        "Vagrantfile",
        vagrantfile(f"pcs cluster start --all && sleep 9\npcs property set a=b || exit 1\n{PCS}"),
        "RES003",
    ),
    "a template": ("Vagrantfile.j2", vagrantfile(f"crm configure {CRM}"), "RES003"),
    "a here-document of Docker": ("Dockerfile", f"FROM debian\nRUN <<END\n{PCS}\nEND\n", "RES003"),
    "Perl": ("setup.pl", f"my $script = <<'END';\n{PCS}\nEND\n", "RES003"),
    "Jenkins": ("Jenkinsfile", f"sh '''\ncrm configure {CRM}\n'''\n", "RES003"),
    "a recipe": ("Makefile", f"cluster:\n\t{PCS}\n", "RES003"),
    "only the name, crm text": ("cluster.spec", f"node 1: n1\n{CRM}\n", "RES003"),
    "only the name, corosync.conf": ("vagrantfile.conf", LOGGING + CONF + NODES, "COR005"),
}
LISTED_BY_0_8 = {
    "a corosync.conf in Ruby": ("Vagrantfile", vagrantfile(CONF)),
    "one in Docker": ("Dockerfile", f"FROM debian\nCOPY <<END /etc/a\n{CONF}END\n"),
    "one in a recipe": ("Makefile", f"all:\n{CONF}"),
    "crm text in Perl": ("setup.pl", f"my $text = <<'END';\n{CRM}\nEND\n"),
    "crm text in a recipe": ("Makefile", f"all:\n\t{CRM}\n"),
    "commands that the reader takes for a string": ("Jenkinsfile", f"sh '''\n{PCS}\n'''\n"),
    "a command behind RUN": ("Dockerfile", f"FROM debian\nRUN {PCS}\n"),
}
SOUND = {
    "literal": PCS.replace("netmsk", "netmask"),
    "a value of Ruby": "pcs resource create vip ocf:heartbeat:IPaddr2 ip=#{address}",
    "a name of Ruby": "pcs resource create #{name} ocf:heartbeat:Dummy",
    "nodes of Ruby": 'pcs cluster setup web #{nodes.join(" ")}',
    "a variable of the shell": "pcs resource create $NAME ocf:heartbeat:IPaddr2 ip=$ADDRESS",
    "a redirection": "pcs property set maintenance-mode=false >/dev/null 2>&1 || true",
    "a semicolon": "pcs property set stonith-enabled=true;",
    "a list": "pcs property set maintenance-mode=false && pcs resource cleanup; echo done",
}


def hook(cli, name):
    """Returns the exit code, the codes of the mistakes, and the files that were not read."""
    done = cli(f"check --pre-commit --format json {name}")
    report = json.loads(done.out)
    mistakes = {finding["code"] for finding in report["findings"] if finding["kind"] == "mistake"}
    return done.code, mistakes, [file["path"] for file in report.get("unread", ())]


@pytest.mark.parametrize(("name", "text", "code"), READ_BY_0_7.values(), ids=READ_BY_0_7)
def test_a_file_that_0_7_read_correctly_is_read(cli, write, name, text, code):
    write({name: text})
    assert hook(cli, name) == (1, {code}, [])
    assert cli(f"check {name}").code == 1


@pytest.mark.parametrize(("name", "text"), LISTED_BY_0_8.values(), ids=LISTED_BY_0_8)
def test_a_file_on_which_the_reader_fails_is_listed(cli, write, name, text):
    write({name: text})
    assert hook(cli, name) == (0, set(), [name])
    assert cli(f"check {name}").code == 3


@pytest.mark.parametrize("script", SOUND.values(), ids=SOUND)
def test_a_sound_vagrantfile_stops_no_commit(cli, write, script):
    write({"Vagrantfile": vagrantfile(script)})
    assert hook(cli, "Vagrantfile")[:2] == (0, set())


def test_a_file_that_is_read_in_part_names_the_other_lines(cli, write):
    write({"Vagrantfile": vagrantfile(SOUND["literal"]) + 'run "pcs property set a=b"\n'})
    assert "not checked: line 7" in cli("check --pre-commit Vagrantfile").out


ONLY_SYNTAX = (
    "{} || exit 1",
    "{} || exit $?",
    "{} || true",
    "{} || :",
    "{} || return 2",
    "{} >/dev/null 2>&1",
    "{} 2> /dev/null </dev/null",
    "{} &>/dev/null || {{ exit 1; }}",
    "{} >&2",
    "if ! sudo {}; then exit 1; fi",
    "until {}; do continue; done",
)
MAY_HIDE_A_SECRET = (
    "{} # Tq24z",
    "sshpass -p Tq24z ssh n2 {}",
    "echo Tq24z | sudo -S {}",
    "{} <<< Tq24z",
    "{} || exit 1; login Tq24z",
    "{} >/dev/null/Tq24z",
    "{} passwd=Tq24z",
)


def diff_of(cli, write, form):
    folder = write({"setup.sh": f"#!/bin/bash\n{form.format(PCS)}\n"})
    return folder / "setup.sh", cli("check --diff --unsafe-fixes setup.sh")


@pytest.mark.parametrize("form", ONLY_SYNTAX)
def test_a_diff_has_the_whole_line_if_its_rest_is_only_syntax(cli, write, form):
    _, done = diff_of(cli, write, form)
    assert f"\n-{form.format(PCS)}\n" in done.out
    assert "patch" not in done.err


@pytest.mark.real
@pytest.mark.parametrize("form", ONLY_SYNTAX)
def test_patch_applies_such_a_diff(cli, write, form):
    require(None if shutil.which("patch") else "needs patch")
    script, done = diff_of(cli, write, form)
    expected = script.read_text().replace("netmsk", "netmask")
    subprocess.run(["patch", "-p0"], input=done.out, text=True, check=True)
    assert script.read_text() == expected


@pytest.mark.parametrize("form", MAY_HIDE_A_SECRET)
def test_any_other_diff_hides_the_rest_and_names_fix(cli, write, form):
    script, done = diff_of(cli, write, form)
    assert "Tq24z" not in done.out + done.err
    assert "setup.sh: patch cannot apply" in done.err
    assert "Use --fix instead" in done.err
    expected = script.read_text().replace("netmsk", "netmask")
    cli("check --fix --unsafe-fixes setup.sh")
    assert script.read_text() == expected
