"""Fence devices, resources and pcs commands that mean the same thing, each beside the nearest good case."""

import pytest

import hadoctor


def count(code, text, name="cluster.crm"):
    findings = hadoctor.check(text=text, name=name).findings
    return sum(reported.code == code for reported in findings)


def devices(agent, first, second, rest=""):
    return (
        f"primitive f1 stonith:{agent} params {first}\n"
        f"primitive f2 stonith:{agent} params {second}\n{rest}"
    )


A, B = "pcmk_host_list=alpha", "pcmk_host_list=beta"
IP = "ip=10.0.1.1"
LEVELS = "fencing_topology alpha: f1 beta: f2\n"
VIRSH = "primitive f stonith:fence_virsh params ip=10.0.1.1"


@pytest.mark.parametrize(
    ("text", "wanted"),
    [
        (devices("fence_ipmilan", f"{IP} {A}", f"ipaddr=10.0.1.1 {B}"), 1),
        (devices("fence_ipmilan", f"{IP} {A}", f"{IP} {A}"), 0),
        (devices("fence_ipmilan", f"{IP} {A}", f"{IP} {A}.example.org"), 0),
        (devices("fence_ipmilan", f"{IP} ipport=6230 {A}", f"{IP} ipport=6231 {B}"), 0),
        (devices("fence_ipmilan", f"{IP} target=0x82 {A}", f"{IP} target=0x84 {B}"), 0),
        (devices("fence_redfish", f"{IP} systems_uri=/1 {A}", f"{IP} systems_uri=/2 {B}"), 0),
        (devices("fence_ipmilan", f"ip=x.x.x.x {A}", f"ip=x.x.x.x {B}"), 0),
        (devices("fence_ipmilan", f"ip=BMC_IP {A}", f"ip=BMC_IP {B}"), 0),
        (devices("fence_ipmilan", f"ip=127.0.0.1 {A}", f"ip=127.0.0.1 {B}"), 0),
        (devices("fence_ipmilan", f"{IP} {A}", f"{IP} {B} meta target-role=Stopped"), 0),
        (devices("fence_ipmilan", IP, IP, LEVELS), 1),
        (devices("fence_ipmilan", IP, IP, LEVELS.replace(": ", ": vm ")), 0),
        (devices("external/ipmi", "ipaddr=bmc1 hostname=a", "ipaddr=bmc1 hostname=b"), 1),
        (devices("fence_vmware_rest", f"{IP} {A}", f"{IP} {B}"), 0),
        (devices("fence_apc", f"{IP} plug=1 {A}", f"{IP} plug=1 {B} pcmk_delay_base=5"), 1),
        (devices("fence_apc", f"{IP} plug=1 {A}", f"{IP} plug=2 {B}"), 0),
        (devices("fence_apc", f"{IP} plug=1 {A}", f"ip=10.0.1.2 plug=1 {B}"), 0),
        (f'{VIRSH} pcmk_host_map="n1:vm1;n2:vm1"', 1),
        (f'{VIRSH} pcmk_host_map="n1:vm1;n2:vm2"', 0),
        (f'{VIRSH} pcmk_host_map="n1:vm1;n1-priv:vm1;n1.example.org:vm1"', 0),
        (f'node left\nnode right\n{VIRSH} pcmk_host_map="left:1,2;right:2,3"', 1),
        (f'{VIRSH} plug=vm1 pcmk_host_list="n1 n2"', 1),
        (f'primitive f stonith:fence_ilo4 params {IP} pcmk_host_list="n1 n2"', 1),
    ],
)
def test_one_machine_for_two_nodes(text, wanted):
    assert count("FEN055", text) == wanted


def pair(agent, first, second, rest="group g r1 r2\n"):
    return f"primitive r1 {agent} params {first}\nprimitive r2 {agent} params {second}\n{rest}"


WHOLE = "node a\nnode b\nproperty stonith-enabled=true\n"
MOUNTS = "Filesystem", "device=/dev/a directory=/srv", "device=/dev/b directory=/srv/"


@pytest.mark.parametrize(
    ("text", "wanted"),
    [
        (pair(*MOUNTS), 1),
        (pair(*MOUNTS, WHOLE), 1),
        (pair(*MOUNTS, ""), 0),
        (pair(*MOUNTS, f"{WHOLE}location l r1 -inf: a\n"), 0),
        (pair(*MOUNTS, f"{WHOLE}colocation c -inf: r1 r2\n"), 0),
        (pair("exportfs", "directory=/a fsid=1", "directory=/b fsid=1"), 1),
        (
            pair(
                "exportfs", "directory=/a fsid=1 clientspec=*", "directory=/a fsid=1 clientspec=*"
            ),
            1,
        ),
        (
            pair(
                "exportfs", "directory=/a fsid=1 clientspec=c", "directory=/a fsid=1 clientspec=d"
            ),
            0,
        ),
        (pair("iSCSILogicalUnit", "target_iqn=t lun=1", "target_iqn=t lun=1"), 1),
        (pair("iSCSILogicalUnit", "target_iqn=t lun=1", "target_iqn=u lun=1"), 0),
        (pair("iSCSITarget", "iqn=t", "iqn=t"), 1),
        (pair("LVM-activate", "vgname=VG", "vgname=VG"), 1),
        (pair("LVM-activate", "vgname=vg lvname=a", "vgname=vg lvname=b"), 0),
        (pair("azure-lb", "port=61000", "port=61000"), 1),
        (pair("anything", "pidfile=/run/a", "pidfile=/run/a"), 1),
        (pair("IPaddr2", "ip=2001:db8::1", "ip=2001:db8:0::1"), 1),
        (pair("IPaddr2", "ip=fe80::1 nic=eth0", "ip=fe80::1 nic=eth1"), 0),
        ("primitive a IPaddr params ip=10.0.0.9\nprimitive b IPaddr2 params ip=10.0.0.9\n", 1),
    ],
)
def test_two_resources_for_one_thing(text, wanted):
    assert count("RES011", text) == wanted


START = [f"pcs resource create {name} ocf:pacemaker:Dummy op monitor interval=10s" for name in "ab"]
START.append("pcs stonith create f fence_xvm")
CREATE = "pcs resource create c ocf:pacemaker:Dummy"
SECOND_COMMANDS = [
    ("resource create c ocf:heartbeat:Dummy", "resource create c Stateful --force", 1),
    ("resource clone a", "resource clone a", 1),
    ("constraint order a then b", "constraint order start a then start b kind=Optional", 1),
    ("constraint order a then b", "constraint order a then b --force", 0),
    ("constraint order a then b", "constraint order stop a then stop b", 0),
    ("constraint colocation add a with b", "constraint colocation add a with Started b 5", 1),
    ("constraint colocation add a with b", "constraint colocation add b with a", 0),
    ("constraint order set a b", "constraint order set a b", 1),
    ("constraint order set a b", "constraint order set b a", 0),
    ("constraint location a prefers n", "constraint location a prefers n", 0),
    ("constraint location a rule score=5 x eq 1", "constraint location a rule score=6 x eq 1", 1),
    ("constraint location a rule x eq 1", "constraint location a rule x eq 2", 0),
    ("constraint ticket add t a", "constraint ticket add t a loss-policy=stop", 1),
    ("stonith level add 1 n f --force", "stonith level add 1 n f --force", 1),
    ("stonith level add 1 n f --force", "stonith level add 2 n f --force", 0),
    ("resource enable a", "resource op add a monitor interval=33s", 1),
    ("resource enable a", "resource op add a monitor interval=33s OCF_CHECK_LEVEL=10", 0),
]


@pytest.mark.parametrize(("first", "second", "wanted"), SECOND_COMMANDS)
def test_a_second_command(first, second, wanted):
    script = "\n".join(("#!/bin/sh", *START, f"pcs {first}", f"pcs {second}\n"))
    assert count("PCM273", script, "setup.sh") == wanted


@pytest.mark.real
def test_the_real_pcs_rejects_the_same_commands(host_pcs):
    start = host_pcs.run(START).cib
    for first, second, wanted in SECOND_COMMANDS:
        ran = host_pcs.run([first.replace("Dummy", "ocf:pacemaker:Dummy"), second], start)
        assert [result.code for result in ran.results] == [0, wanted], ran.errors


@pytest.mark.parametrize(
    ("script", "wanted"),
    [
        ("CREATE\nsleep 1\nsudo CREATE", 1),
        ("main() {\nCREATE\nCREATE\n}\nmain", 1),
        ("CREATE || true\nCREATE", 0),
        ("CREATE\nCREATE 2>/dev/null", 0),
        ("CREATE\nif test -e x; then CREATE; fi", 0),
        ("CREATE\npcs resource delete $old\nCREATE", 0),
        ("CREATE\ncibadmin --erase --force\nCREATE", 0),
        ("CREATE\nexit\nCREATE", 0),
        ("CREATE -f a.xml\nCREATE -f b.xml", 0),
        ("ssh east CREATE\nssh west CREATE", 0),
        ("for node in a b; do CREATE; done", 0),
        (
            "pcs resource create $name ocf:heartbeat:Dummy\nread name\n"
            "pcs resource create $name ocf:heartbeat:Dummy",
            0,
        ),
    ],
)
def test_only_commands_that_certainly_follow_each_other_count(script, wanted):
    text = f"#!/bin/sh\n{script.replace('CREATE', CREATE)}\n"
    assert count("PCM273", text, "setup.sh") == wanted


def test_a_document_may_show_alternatives():
    assert not count("PCM273", f"```\n{CREATE}\n```\n\nor\n\n```\n{CREATE}\n```\n", "guide.md")
    assert not count("PCM273", f"{CREATE}\n# or\n{CREATE}\n", "notes.txt")


def test_fence_devices_in_two_blocks_may_be_alternatives():
    first = f"pcs stonith create f1 fence_ilo4 {IP} {A}\n"
    second = f"pcs stonith create f2 fence_ilo4 {IP} {B}\n"
    assert count("FEN055", f"```\n{first}{second}```\n", "guide.md") == 1
    assert not count("FEN055", f"```\n{first}```\n\nor\n\n```\n{second}```\n", "guide.md")
