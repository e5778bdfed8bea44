"""A variable only hides a wrong word of a pcs command if one of its values could make the command valid."""

import pytest

from tests.cli.test_misspelt_commands import as_script, as_task
from tests.pcs.fixtures import host_pcs

__all__ = ["host_pcs"]

CREATE = "pcs resource create $A ocf:heartbeat:Dummy"
QUOTED = 'pcs resource create "$A" ocf:heartbeat:Dummy'
REJECTED = {
    f"{CREATE} op monitor 30s": "unexpected '30s'",
    f"{CREATE} state=$B op monitor 30s": "unexpected '30s'",
    f"{CREATE} op monitor interval=10s timeout = 20s": "unexpected",
    f'{QUOTED} state="$B" monitor interval=10s': "unexpected 'monitor'",
    f"{CREATE} params state=x": "unexpected 'params'",
    "pcs resource create $A $B op monitor 30s": "unexpected '30s'",
    "pcs resource group add shop $A --behind b": "unknown option --behind",
    f"{CREATE} --group g --before a --after b": "both --before and --after",
    f"{QUOTED} clone --group g": "only one of them",
    'pcs resource create "$A"': "incomplete",
    "pcs stonith create $A stonith:fence_xvm": "cannot contain ':'",
    "pcs resource create $A ocf:heartbeat:Dummy:x": "invalid name of an agent",
    "pcs resource make $A ocf:heartbeat:Dummy state=x": "unknown command",
    "pcs property set maintenance-mode=$B stonith-enabled = false": "unexpected",
}
"""Each command, and a part of its finding."""
CURED = {
    "pcs resource create $A op monitor interval=10s": "c ocf:heartbeat:Dummy",
    "pcs resource create $A": "c ocf:heartbeat:Dummy",
    "pcs resource create c ocf:heartbeat:Dummy $A monitor interval=10s": "op",
    'pcs resource create c ocf:heartbeat:Dummy "$A" monitor interval=10s': "op",
    "pcs resource create c ocf:heartbeat:Dummy $A timeout=30s monitor interval=10s": "op start",
    "pcs resource create $A start timeout=30s monitor interval=10s": "c ocf:heartbeat:Dummy op",
    "pcs resource create c ocf:heartbeat:Dummy op monitor $A start timeout=30s": "interval=10s",
    "pcs resource create c ocf:heartbeat:Dummy $A g": "--group",
    "pcs resource create $A ocf:heartbeat:Dummy --after a": "c --group g",
    "pcs resource defaults $A id=s meta priority=1": "set create",
    "pcs constraint order $A a then b": "start",
    "pcs constraint location $A l a n1 100": "add",
    "pcs constraint colocation add a $A b 100": "with",
}
"""Commands that seem to have a wrong word, and a value with which pcs accepts them."""
EXISTING = [
    "resource create a ocf:heartbeat:Dummy --group g",
    "resource create b ocf:heartbeat:Dummy",
]
HOOK = "check --pre-commit --target pcs=0.11"


@pytest.mark.parametrize("form", [as_script, as_task])
@pytest.mark.parametrize("command", REJECTED)
def test_a_word_that_no_value_can_cure_stops_the_commit(cli, write, command, form):
    name, text = form(command)
    write({name: text})
    done = cli(f"{HOOK} {name}")
    assert done.code == 1
    assert REJECTED[command] in done.out


@pytest.mark.parametrize("form", [as_script, as_task])
@pytest.mark.parametrize("command", CURED)
def test_a_word_that_a_value_can_cure_passes(cli, write, command, form):
    name, text = form(command)
    write({name: text})
    assert cli(f"{HOOK} {name}").code == 0


@pytest.mark.parametrize("variable", ['"$@"', '"${words[@]}"'])
def test_a_quoted_list_may_be_several_words(cli, write, variable):
    write(dict([as_script(f"pcs resource create {variable}")]))
    assert cli(f"{HOOK} setup.sh").code == 0


@pytest.mark.real
@pytest.mark.parametrize("command", REJECTED)
def test_pcs_rejects_it_with_each_value(host_pcs, command):
    values = {"c", "", *CURED.values()}
    commands = (command.replace("$A", a).replace("$B", b) for a in values for b in ("x", "op"))
    assert not any(host_pcs.run([*EXISTING, filled]).accepted for filled in set(commands))


@pytest.mark.real
@pytest.mark.parametrize(("command", "value"), CURED.items())
def test_pcs_accepts_it_with_that_value(host_pcs, command, value):
    ran = host_pcs.run([*EXISTING, command.replace("$A", value)])
    assert ran.accepted, ran.errors
