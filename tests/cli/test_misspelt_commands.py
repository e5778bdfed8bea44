"""The hook stops for a command that pcs or crm rejects, whatever the values of its variables."""

import json
import os
import subprocess

import pytest

from tests.pcs.fixtures import host_pcs
from tests.shell import available

__all__ = ["host_pcs"]

REJECTED = {
    "pcs resource creat $A ocf:heartbeat:IPaddr2 ip=$B": "create",
    "pcs resorce create $A ocf:heartbeat:Dummy": "resource",
    "pcs noed standby $A": "node",
    "pcs node stanby $A": "standby",
    "pcs constraint location $A prefer $B=50": "prefers",
    "pcs constraint order strat $A then $B": "start",
    "pcs constraint colocation add $A wiht $B": "with",
    "pcs resource create $A ocf:heartbeat:Dummy --grup $B": "--group",
    "pcs host auht $A -u hacluster": "auth",
    "pcs resource create $A ocf:systemd:nginx": "systemd:nginx",
    "pcs resource create $A ocf:lsb:shop": "lsb:shop",
    "crm configure primitvie $A Dummy": "primitive",
    "crm configure order $A Mandatroy: $B a": "Mandatory",
    'crm resource migarte "$A" "$B"': "migrate",
    "crm -w res stpo $A": "stop",
    "crm node stnadby $A": "standby",
    "crm cluster strat $A": "start",
    "crm cofnigure property maintenance-mode=$A": "configure",
    # crm only completes a word that fits one command.
    "crm configure grop $A a": "group",
    "crm configure coloction $A inf: a b": "colocation",
    "crm configure delte $A": "delete",
    "crm configure dleete $A": "delete",
    "crm resource clea $A": "clear",
    "crm configure location $A a rul 100: defined pingd": "rule",
    "crm configure location $A a rule 100: defined x adn defined y": "and",
    "crm configure location $A $B rule 100: definde pingd": "defined",
    "crm configure location $A $B rule 100: pingd le 0": "lte",
    "crm configure location $A $B roel=Started 100: n1": "role",
    "crm configure order o-$A Mandatory: $B:strat a": "start",
    "crm configure colocation c-$A inf: a $B:Sarted": "Started",
    "crm configure order o Mandatory: a b symetrical=$A": "symmetrical",
    "crm configure primitive v Dummy; crm confgure primitvie $A Dummy": "primitive",
    "crm configure alert $A /bin/true atributes a=1": "attributes",
}
"""Each command, and the word that was meant."""
MAY_BE_ACCEPTED = (
    "pcs resource creat$A a ocf:heartbeat:Dummy",
    "pcs resource $A a",
    "pcs $A create a ocf:heartbeat:Dummy",
    "pcs constraint order net $A",
    "pcs constraint order net $A web",
    "crm configure primtive $A Dummy",
    "crm configure fencingtopology $A",
    "crm configure location $A rule 100: defined pingd",
    "crm configure location l a rule 100: $A and defined pingd",
    "crm configure order $A b symmetrical=false",
    "crm configure primitive $A state=x",
    "crm configure primitive v Dummy; crm confgure primtive $A Dummy",
    "crm configure order o Mandatory: a:sta$A b",
    "crm configure order o Mandatory: a:$A $B:start",
    "crm configure colocation c inf: a $B:Start${A}",
    "crm configure order o Mandatory: a b sym${A}etrical=true",
    "crm configure primitive v Dummy op monitor $A timeout=20s OCF_CHECK_LEVEL=10",
    "crm configure collocaton $A inf: a b",
    "crm configure primtive v ocf:heartbeat:Dummy",
    "crm configure primtive $A IPaddr2 params ip=10.0.0.300",
    "crm configure primitive v Dummy; crm configure comit",
    "crm configure primitive v Dummy; crm node stanby $A",
    "crm configure primitive v Dummy; crm resorce mig $A",
    "crm configure primitive v Dummy; crm resource stpo$A",
    "crm configure primitive v Dummy; crm --cib nodes status",
    "pcs host $A n1",
    "pcs host auth $A -u hacluster",
    "pcs host deauth $A",
    "pcs resource create $A ocf:shop:nginx",
    "crm configure primitive $A stonith:fence_xvm op monitor interval=60s pcmk_delay_max=10",
)
WRONG_VALUES = (
    "crm configure order $A Mandatory: a $B symmetrical=flase",
    "crm configure location $A $B role=Sarted 100: n1",
    "crm configure primitive $A Dummy op monitor intervla=10s",
    "crm configure primitive $A ofc:heartbeat:Dummy",
)
ON_STANDARD_INPUT = {
    "crm configure <<END\nprimtive $A Dummy\ngroup g a\ncommit\nEND": True,
    "crm configure <<END\ncoloction $A inf: a b\ngroup g a\ncommit\nEND": False,
    "crm configure load update - <<END\nprimtive $A Dummy\ngroup g a\nEND": False,
}
"""Each command, and whether crm accepts it."""
SHELL = "#!/bin/bash\n"
TASK = "- hosts: all\n  tasks:\n  - shell: "
SURROUNDINGS = {
    "a Jinja comment": ("a.sh.j2", SHELL + "{# Old:\nCOMMAND\n#}", 0),
    "a long Jinja comment": ("a.sh.j2", SHELL + "{#" + " old\n" * 500 + "COMMAND\n#}", 0),
    "after a Jinja comment": ("a.sh.j2", SHELL + "{# Old:\n#}\nCOMMAND\n{# End #}", 1),
    "a Jinja comment in a task": ("a.yml", TASK + "|\n      {#\n      COMMAND\n      #}", 0),
    "an ERB comment": ("a.sh.erb", SHELL + "<%#\nCOMMAND\n%>", 0),
    "Jinja's if false": ("a.sh.j2", SHELL + "{% if false %}\nCOMMAND\n{% endif %}", 0),
    "Jinja's else": ("a.sh.j2", SHELL + "{% if false %}\n{% else %}\nCOMMAND\n{% endif %}", 1),
    "when: false": ("a.yml", TASK + "COMMAND\n    when: false", 0),
    "if false": ("a.sh", SHELL + "if false; then\nCOMMAND\nfi", 0),
    "else": ("a.sh", SHELL + "if false; then\n:\nelse\nCOMMAND\nfi", 1),
    "a here-document": ("a.sh", SHELL + ": <<'END'\nCOMMAND\nEND", 0),
    "a help text": ("a.sh", SHELL + "cat <<END\nCOMMAND\nEND", 0),
    "a negative test": ("a.sh", SHELL + "! COMMAND", 0),
    "a handled error": ("a.sh", SHELL + "if ! COMMAND; then exit 1; fi", 1),
    "an error that && handles": ("a.sh", SHELL + "! COMMAND && exit 1", 1),
    "Bats": ("a.bats", '#!/usr/bin/env bats\n@test "typo" {\n  run COMMAND\n}', 0),
}
"""The name and the text of a file with a misspelt command, and the exit code of the hook."""
NO_FENCE_DEVICE = "property stonith-enabled=true\nprimitive a IPaddr2 params ip=<%= @address %>\n"
ADDS_DEVICE = "crm configure primitive fence stonith:external/sbd"
OTHER_FILES = {
    "none": ({}, "mistake"),
    "a program": ({"fencing.rb": f'system("{ADDS_DEVICE}")\n'}, "advice"),
    "an unknown helper": (
        {"fencing.sh": "#!/bin/sh\nmust pcs stonith create f fence_xvm\n"},
        "advice",
    ),
    "Puppet": ({"fencing.pp": "cs_primitive { 'fence': }\n"}, "advice"),
    "a backup": ({"cluster.crm.bak": f"{ADDS_DEVICE}\n"}, "mistake"),
    "test data": ({"tests/fencing.sh": f"#!/bin/sh\n{ADDS_DEVICE}\n"}, "mistake"),
    "a guide": ({"guide.xml": f"<chapter><screen>{ADDS_DEVICE}</screen></chapter>"}, "mistake"),
    "an edit of corosync.conf": (
        {"a.sh": "#!/bin/sh\nsed -i s/a/b/ /etc/corosync.conf\n"},
        "mistake",
    ),
}
"""The files next to a template without a fence device, and the kind of its finding."""


def as_script(command):
    return "setup.sh", f"#!/bin/bash\n{command}\n"


def as_task(command):
    command = command.replace("$A", "{{ a }}").replace("$B", "{{ b }}")
    return "setup.yml", f"- hosts: all\n  tasks:\n  - shell: |\n      {command}\n"


@pytest.mark.parametrize("form", [as_script, as_task])
@pytest.mark.parametrize("command", REJECTED)
def test_a_misspelt_command_stops_the_commit(cli, write, command, form):
    name, text = form(command)
    write({name: text})
    done = cli(f"check --pre-commit {name}")
    assert done.code == 1
    assert f"did you mean '{REJECTED[command]}'?" in done.out


@pytest.mark.real
@pytest.mark.parametrize("command", [line for line in REJECTED if line.startswith("pcs ")])
def test_pcs_rejects_it(host_pcs, command):
    resources = [f"resource create {name} ocf:heartbeat:Dummy" for name in "ab"]
    literal = command.removeprefix("pcs ").replace("create $A", "create c")
    assert not host_pcs.run([*resources, literal.replace("$A", "a").replace("$B", "b")]).accepted


@pytest.mark.parametrize("form", [as_script, as_task])
@pytest.mark.parametrize("command", WRONG_VALUES)
def test_a_misspelt_value_stops_the_commit(cli, write, command, form):
    name, text = form(command)
    write({name: text})
    assert cli(f"check --pre-commit {name}").code == 1


def run_crm(command, folder):
    """Runs a command on a CIB file with the resources a and b, and returns whether crm accepts it."""
    available.require()
    script = f"""
        cibadmin --empty >cib.xml
        crm() {{ command crm --force "$@"; }}
        agent='class="ocf" provider="heartbeat" type="Dummy"'
        for name in a b; do
            cibadmin -C -o resources -X "<primitive id='$name' $agent/>"
        done
        {command}
    """.replace("\n        ", "\n")
    env = os.environ | {"CIB_file": str(folder / "cib.xml"), "A": "c", "B": "b"}
    done = subprocess.run(["bash", "-c", script], cwd=folder, env=env, input="", text=True)
    return done.returncode == 0


@pytest.mark.real
@pytest.mark.parametrize(
    "command", [line for line in (*REJECTED, *WRONG_VALUES) if line.startswith("crm configure")]
)
def test_crm_rejects_it(command, tmp_path):
    assert not run_crm(command, tmp_path)


@pytest.mark.parametrize(("command", "is_accepted"), ON_STANDARD_INPUT.items())
def test_only_a_typed_keyword_may_lack_letters(cli, write, command, is_accepted):
    write(dict([as_script(command)]))
    assert cli("check --pre-commit setup.sh").code == (0 if is_accepted else 1)


@pytest.mark.real
@pytest.mark.parametrize(("command", "is_accepted"), ON_STANDARD_INPUT.items())
def test_crm_agrees_about_its_standard_input(command, is_accepted, tmp_path):
    assert run_crm(command, tmp_path) == is_accepted


@pytest.mark.parametrize("form", [as_script, as_task])
@pytest.mark.parametrize("value", ["false", "$A"])
def test_a_command_line_continues_no_other(cli, write, form, value):
    name, text = form(f"crm configure maintenance-mode={value}")
    write({name: text})
    done = cli(f"check --pre-commit {name}")
    assert done.code == 1
    assert "'property' is missing" in done.out
    assert "line above" not in done.out


def test_a_setting_in_a_here_document_may_have_lost_its_backslash(cli, write):
    write(dict([as_script("crm configure <<END\nproperty a=1\n  maintenance-mode=false\nEND")]))
    assert "line above" in cli("check --pre-commit setup.sh").out


@pytest.mark.parametrize("form", [as_script, as_task])
@pytest.mark.parametrize("command", MAY_BE_ACCEPTED)
def test_a_command_that_may_be_right_stops_no_commit(cli, write, command, form):
    name, text = form(command)
    write({name: text})
    assert cli(f"check --pre-commit {name}").code == 0


@pytest.mark.parametrize("command", ["pcs resource creat $A Dummy", "crm node stnadby $A"])
@pytest.mark.parametrize(("name", "text", "code"), SURROUNDINGS.values(), ids=SURROUNDINGS)
def test_only_a_command_that_is_meant_to_work_counts(cli, write, command, name, text, code):
    write({name: text.replace("COMMAND", command) + "\n"})
    assert cli(f"check --pre-commit {name}").code == code


def test_a_crm_command_that_lacks_letters_is_not_passed_in_silence(cli, write):
    write(dict([as_script("crm configure primtive v Dummy")]))
    assert "not checked: line 2" in cli("check --pre-commit setup.sh").out


def test_a_keyword_that_lacks_letters_is_an_error_in_loaded_text(cli, write):
    write(dict([as_script("crm configure load update - <<END\nprimtive v Dummy\ngroup g v\nEND")]))
    assert "did you mean 'primitive'?" in cli("check --pre-commit setup.sh").out


def test_prose_in_a_guide_is_no_misspelt_crm_command(cli, write):
    write({"a.md": "```\ncrm configure primitive v Dummy\ncrm resources are listed below\n```\n"})
    assert "unknown word" not in cli("check a.md").out


def test_a_command_that_ruby_continues_is_listed_as_not_read(cli, write):
    command = "pcs resource create vip IPaddr2 ip=10.0.0.9 \\\\\n  cidr_netmask=24"
    write({"Vagrantfile": f'config.vm.provision "shell", inline: <<-SHELL\n{command}\nSHELL\n'})
    done = cli("check --pre-commit Vagrantfile")
    assert done.code == 0
    assert "not read: Vagrantfile" in done.out


def test_a_login_without_the_word_host_is_not_passed_in_silence(cli, write):
    write(dict([as_script("pcs auth n1 n2\npcs cluster setup shop n1 n2")]))
    assert "not checked: line 2" in cli("check --pre-commit setup.sh").out


@pytest.mark.parametrize(("files", "kind"), OTHER_FILES.values(), ids=OTHER_FILES)
def test_a_file_that_is_not_read_may_add_the_fence_device(cli, write, files, kind):
    write({"templates/cluster.crm.erb": NO_FENCE_DEVICE} | files)
    report = json.loads(cli("check --count all --format json .").out)
    assert [file["path"].removeprefix("./") for file in report.get("unread", ())] == list(files)
    assert [found["kind"] for found in report["findings"] if found["code"] == "FEN002"] == [kind]
