"""Pairs of agents of which one needs the other, in each way of tying them together."""

import pytest

import hadoctor

ADDRESS = "IPaddr2 params ip=10.0.0.9"
PORT = "portblock params ip=10.0.0.9 portno=3260 protocol=tcp action"
DLM = "ocf:pacemaker:controld"
PAIRS = [
    ("iSCSILogicalUnit params target_iqn=t lun=1", "iSCSITarget params iqn=t"),
    ("nvmet-port params nqns='s t'", "nvmet-subsystem params nqn=t"),
    ("exportfs params directory=/srv", "nfsserver"),
    ("nfsnotify", "systemd:nfs-server.service"),
    ("IPsrcaddr params ipaddress=10.0.0.9", ADDRESS),
    ("Route params destination=default source=10.0.0.9", ADDRESS),
    (f"{ADDRESS} nic=br0", "iface-bridge params bridge_name=br0"),
    (f"{PORT}=unblock", f"{PORT}=block"),
    ("lvmlockd", DLM),
    ("Filesystem params fstype=gfs2", DLM),
    ("LVM-activate params vg_access_mode=lvmlockd", "lvmlockd"),
    ("Filesystem params device=/dev/mapper/data", "crypt params crypt_dev=data"),
    ("VirtualDomain params config=/vms/a.xml", "Filesystem params directory=/vms"),
]
WHOLE = "node a\nnode b\nproperty stonith-enabled=true\n"


def codes(text, name="cluster.crm"):
    return {reported.code for reported in hadoctor.check(text=text, name=name).findings}


def faults(user, provider, ties):
    text = f"primitive user {user}\nprimitive provider {provider}\n{ties}\n"
    return codes(text) & {"CON006", "CON180"}


@pytest.mark.parametrize(("user", "provider"), PAIRS)
def test_the_provider_starts_first(user, provider):
    assert faults(user, provider, "group g user provider") == {"CON180"}
    assert not faults(user, provider, f"{WHOLE}group g provider user")


@pytest.mark.parametrize(
    ("ties", "wanted"),
    [
        ("order o Mandatory: user provider", {"CON180"}),
        ("colocation c -inf: user provider", {"CON006"}),
        ("colocation c inf: user provider", set()),
        (f"{WHOLE}colocation c inf: user provider", {"CON006"}),
        (f"{WHOLE}order o Mandatory: provider user", {"CON006"}),
        (f"{WHOLE}order o Mandatory: provider user\ncolocation c -100: user provider", {"CON006"}),
        (f"{WHOLE}order o Mandatory: provider user\ncolocation c inf: user provider", set()),
    ],
)
def test_constraints_count_like_a_group(ties, wanted):
    assert faults(*PAIRS[0], ties) == wanted


@pytest.mark.parametrize(
    "user", ["azure-lb", "mysql params additional_parameters=--bind-address=10.0.0.9"]
)
def test_some_need_only_the_node_of_the_address(user):
    assert faults(user, ADDRESS, WHOLE) == {"CON006"}
    assert not faults(user, ADDRESS, f"{WHOLE}colocation c inf: user provider")


def test_unrelated_and_cloned_providers_are_left_alone():
    assert not faults(PAIRS[0][0], "iSCSITarget params iqn=other", "group g user provider")
    assert not faults("exportfs", "systemd:nfs-server", f"{WHOLE}clone servers provider")


def test_a_script_that_orders_an_address_also_needs_its_colocation():
    script = (
        "#!/bin/sh\npcs resource create vip IPaddr2 ip=10.0.0.9\npcs resource create web nginx\n"
        "pcs constraint order vip then web\n"
    )
    assert "RES007" in codes(script, "setup.sh")
    assert "RES007" not in codes(script, "02-resources.sh")
    assert "RES007" not in codes(
        f"{script}pcs constraint colocation add web with vip\n", "setup.sh"
    )
