"""Facts that older versions saved get what they lack."""

import pytest

from hadoctor.facts.migrations import migrated
from hadoctor.facts.node.identity import Identity
from hadoctor.facts.node.pings import Ping, Pings
from hadoctor.facts.node.services import Service, Services
from hadoctor.facts.node.shell import Shell, shell_of
from tests.scheduler.plan.votes import conf


@pytest.mark.parametrize(
    ("system", "crmsh", "shell"),
    [("rhel", None, Shell.PCS), ("rhel", "4.6", Shell.CRM), ("sles", None, Shell.NONE)],
)
def test_pcs_is_assumed_where_it_is_the_default(system, crmsh, shell):
    facts = migrated({Identity: Identity("n1", os_id=system, crmsh=crmsh)}, None)
    assert shell_of(facts[Identity]) is shell


def test_a_failed_requirement_becomes_a_blocker():
    unit = Service("pacemaker", True, "enabled", "inactive", failed_requirements=("srv.mount",))
    (unit,) = migrated({Services: Services((unit,))}, None)[Services].services
    assert unit.blocker_phrase == "requires srv.mount, which has failed"


def test_a_ping_gets_the_name_of_its_node():
    pings = Pings((Ping(0, "192.0.2.2", 1500, True),))
    assert migrated({Pings: pings}, conf(2))[Pings].pings[0].node == "n2"


def test_current_facts_stay_the_same_objects():
    services = Services((Service("corosync", True, "enabled", "active"),))
    assert migrated({Services: services}, conf(2))[Services] is services
