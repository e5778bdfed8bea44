"""A command with a no-break space never passes in silence, whichever file runs it."""

import pytest

FIRST = "pcs property set stonith-enabled=true"
CREATE = "pcs resource create shop ocf:heartbeat:Dummy"
FILES = {
    "Vagrantfile": f'config.vm.provision "shell", inline: <<-SHELL\n  {FIRST}\n  COMMAND\nSHELL\n',
    "Dockerfile": f"FROM debian\nRUN {FIRST}\nRUN COMMAND\n",
    "Makefile": f"all:\n\t{FIRST}\n\tCOMMAND\n",
    "tasks.yml": f"---\n- shell: {FIRST}\n- shell: COMMAND\n",
    "setup.sh": f"#!/bin/sh\n{FIRST}\nCOMMAND\n",
}
DAMAGED = (
    CREATE.replace(" ", "\xa0"),
    CREATE.replace(" ", "\xa0 "),
    CREATE.replace(" shop", "\xa0shop"),
    "crm\xa0configure\xa0primitive\xa0shop\xa0Dummy",
)


@pytest.mark.parametrize("name", FILES)
@pytest.mark.parametrize("command", DAMAGED)
def test_the_report_names_the_spaces(cli, write, name, command):
    write({name: FILES[name].replace("COMMAND", command)})
    out = cli(f"check --pre-commit {name}").out
    is_named = "no-break space" in out and (f"{name}:3:" in out or "line 3" in out)
    assert is_named or f"not read: {name}" in out


@pytest.mark.parametrize("name", ["Dockerfile", "tasks.yml", "setup.sh"])
def test_a_description_may_have_one(cli, write, name):
    write({name: FILES[name].replace("COMMAND", f'{CREATE} meta description="the\xa0shop"')})
    assert "no-break space" not in cli(f"check --pre-commit {name}").out
