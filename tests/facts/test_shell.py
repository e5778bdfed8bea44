"""The printed commands work with every version of pcs and crmsh."""

import shlex

import pytest

from hadoctor.facts.node.shell import Shell
from tests.repair.tables import table


@table("command, start", {
    "a score for pcs": (Shell.PCS.locate("db", "n1", "0"), "pcs constraint location db prefers n1=0"),
    "a node that pcs would take for a score": (Shell.PCS.locate("db", "n=1", "0"), "cibadmin --create"),
    "a cleanup on one node": (Shell.PCS.cleanup("db", "n1"), "crm_resource --cleanup"),
    "the end of maintenance": (Shell.CRM.end_node_maintenance("n1"), "crm_attribute --node n1"),
    "a forgotten node": (Shell.CRM.forget_node("n1"), "crm_node --force --remove n1"),
})  # fmt: skip
def test_no_syntax_depends_on_the_version(command, start):
    assert command.startswith(start)


def test_a_transient_standby_of_crmsh_is_also_deleted_from_the_cib():
    attribute, cib = map(shlex.split, Shell.CRM.end_transient("n1", "standby"))
    assert [attribute] == [*map(shlex.split, Shell.NONE.end_transient("n1", "standby"))]
    xpath = '//node_state[@uname="n1"]//nvpair[@name="standby"]'
    assert cib == ["cibadmin", "--delete", "--xpath", xpath]


@pytest.mark.parametrize("shell", Shell)
def test_a_standby_removes_a_transient_value_that_would_override_it(shell):
    _, *others = shell.standby_commands("n1")
    assert others == [*shell.end_transient("n1", "standby")]
