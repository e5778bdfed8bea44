"""Agents and parameters of other releases are not reported as mistakes."""

from __future__ import annotations

import pytest

from hadoctor.model.pacemaker import agents
from hadoctor.model.pacemaker.agent_history import accepts_parameter, required_parameters
from hadoctor.model.pacemaker.misspellings import correct_agent_name, suggest_parameter


@pytest.mark.parametrize(
    ("written", "meant"),
    [
        ("ocf:heartbeat:IPAddr2", "ocf:heartbeat:IPaddr2"),
        ("ocf:heartbeat:filesystem", "ocf:heartbeat:Filesystem"),
        ("ocf:heartbeat:ping", "ocf:pacemaker:ping"),
        ("ocf:pacemaker:IPaddr2", "ocf:heartbeat:IPaddr2"),
        ("ocf:hearbeat:IPaddr2", "ocf:heartbeat:IPaddr2"),
        ("ocf:suse:SAPHanaTopologi", "ocf:suse:SAPHanaTopology"),
        ("ocf:heartbeat:ngnix", "ocf:heartbeat:nginx"),
        ("ocf:heartbeat:fence_ipmilan", "stonith:fence_ipmilan"),
        ("ocf:linbit:drdb", "ocf:linbit:drbd"),
        ("ocf:linbit:drbdd", "ocf:linbit:drbd"),
        ("ocf:pacemaker:pnig", "ocf:pacemaker:ping"),
        ("ocf:hearbeat:IPadr2", "ocf:heartbeat:IPaddr2"),
        ("ocf:rabbitmq:rabitmq-server", "ocf:rabbitmq:rabbitmq-server"),
        ("ocf:percnoa:mysql_prm", "ocf:percona:mysql_prm"),
        ("stonith::fnece_ipmilan", "stonith:fence_ipmilan"),
        ("stonith::fence_ipmlan", "stonith:fence_ipmilan"),
    ],
)
def test_slips(written: str, meant: str) -> None:
    assert correct_agent_name(*written.split(":")) == meant


@pytest.mark.parametrize(
    "own",
    [
        "ocf:heartbeat:SAPHana",
        "ocf:heartbeat:IPaddr3",
        "ocf:heartbeat:mysql2",
        "ocf:heartbeat:haproxy",
        "ocf:heartbeat:ganesha-nfs",
        "ocf:heartbeat:apache-site",
        "ocf:acme:SAPHanaTopologi",
        "ocf:acme:IPaddr2",
        "ocf:heartbeat:glusterd",
        "stonith::fence_ilo9",
        "stonith::fence_ovm",
        "stonith::external/ipmi",
        "ocf:heartbeat:nfs",
        "ocf:ceph:rgw",
        "ocf:linbit:drbd9",
        "ocf:openstack:cinder-scheduler",
    ],
)
def test_what_may_be_an_agent_of_its_own(own: str) -> None:
    assert correct_agent_name(*own.split(":")) is None


def test_a_short_name_is_a_slip_with_a_parameter_that_the_agent_requires() -> None:
    assert correct_agent_name("ocf", "linbit", "drb", ["drbd_resource"]) == "ocf:linbit:drbd"
    assert correct_agent_name("ocf", "linbit", "drb", ["name"]) is None


def test_parameters_of_other_releases() -> None:
    filesystem = agents.agent("ocf", "heartbeat", "Filesystem")
    assert filesystem is not None
    assert accepts_parameter(filesystem, "term_signals")
    assert accepts_parameter(filesystem, "device")
    assert not accepts_parameter(filesystem, "devise")
    assert suggest_parameter(filesystem, "devise") == "device"
    assert suggest_parameter(filesystem, "fast-stop") == "fast_stop"


def test_what_only_some_releases_require() -> None:
    assert required_parameters("ocf", "heartbeat", "exportfs") == ("clientspec", "directory")
    assert required_parameters("ocf", "heartbeat", "IPaddr2") == ("ip",)
    assert not required_parameters("ocf", "heartbeat", "nobody")
