"""What RES002 and RES003 say about fence devices and pcs commands."""

import pytest

import hadoctor


def findings(code, command):
    report = hadoctor.check(text=f"#!/bin/sh\n{command}\n", name="setup.sh")
    return [item.finding for item in report.findings if item.code == code]


@pytest.mark.parametrize(
    ("option", "why"),
    [("", "pcs rejects the command"), ("--force", "ocf:heartbeat:IPaddr2 ignores it")],
)
def test_pcs_stores_an_unknown_parameter_only_with_force(option, why):
    command = f"pcs resource create vip IPaddr2 ip=10.0.0.9 cidr_netmsk=24 {option}"
    assert [finding.why for finding in findings("RES003", command)] == [why]


@pytest.mark.parametrize(
    ("device", "missing"),
    [
        ("fence_apc ipadr=10.0.0.1 login=a", ["'ip'"]),
        ("fence_vmware_rest ip=10.0.0.1", ["'username'"]),
        ("fence_apc ipaddr=10.0.0.1 login=a", []),
        ("fence_apc ip=10.0.0.1 username=a", []),
        ("fence_sbd delay=5", []),
        ("fence_apc", []),
    ],
)
def test_a_fence_device_needs_its_address_and_user(device, missing):
    reported = findings("RES002", f"pcs stonith create power {device} pcmk_host_list=a")
    assert [finding.message.split()[-1] for finding in reported] == missing
