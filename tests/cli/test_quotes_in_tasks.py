"""A quote that is not closed is an error in a task, as it is in a script."""

import subprocess

import pytest

CREATE = "pcs resource create shop ocf:heartbeat:Dummy"
UNCLOSED = (
    f"""{CREATE} op monitor interval=10s timeout="20s"'""",
    f'{CREATE} state="/run/shop op monitor interval=10s',
    f'{CREATE} state="{{{{ path }}}} op monitor interval=10s',
)
CLOSED = (
    f"""{CREATE} meta description="the shop's service\"""",
    f"{CREATE} meta description=shop\\'s",
    f"""{CREATE} state='{{{{ path | replace("'", "") }}}}'""",
    f"{CREATE} {{# it's new #}}",
    f'{CREATE} state={{% if a %}}"x{{% else %}}"y{{% endif %}}"',
    f"{CREATE} meta description=a'b\n    c'd",
)


def tasks(command, module="shell"):
    return f"- {module}: |\n    {command}\n- shell: echo 'done'\n"


@pytest.mark.parametrize("module", ["shell", "command", "raw"])
@pytest.mark.parametrize("command", UNCLOSED)
def test_an_open_quote_stops_the_commit(cli, write, command, module):
    write({"tasks.yml": tasks(command, module)})
    done = cli("check --pre-commit tasks.yml")
    assert done.code == 1
    assert "tasks.yml:2:" in done.out
    assert "PCM270 a quote is not closed" in done.out


@pytest.mark.parametrize("command", [*CLOSED, f"{CREATE} # it's new"])
def test_a_quote_that_the_shell_accepts_is_no_finding(cli, write, command):
    write({"tasks.yml": tasks(command)})
    assert "not closed" not in cli("check --pre-commit tasks.yml").out


def test_an_apostrophe_in_a_guide_is_no_finding(cli, write):
    write({"a.md": f"```\n{UNCLOSED[0]}\n```\n"})
    assert "not closed" not in cli("check --pre-commit a.md").out


@pytest.mark.real
@pytest.mark.parametrize("command", UNCLOSED)
def test_bash_rejects_it(command):
    assert subprocess.run(["bash", "-nc", command], capture_output=True).returncode
