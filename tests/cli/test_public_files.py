"""Results that were wrong for files of public repositories."""

import pytest

from hadoctor import check
from hadoctor.report.entry import format_repeats
from hadoctor.report.fold import ShownFinding
from hadoctor.util.secrets import secret_places

NO_NODELIST = """\
totem {
    version: 2
    cluster_name: {{ name }}
    interface {
        ringnumber: 0
        bindnetaddr: {{ network }}
    }
}
quorum {
    provider: corosync_votequorum
    expected_votes: 2
}
"""


@pytest.mark.parametrize(
    ("device", "is_valid"),
    [
        ("fence_ipmilan auth=PASSWORD", True),
        ("fence_ipmilan privlvl=Operator method=OnOff", True),
        ("fence_apc_snmp snmp_auth_prot=sha", True),
        ("fence_ipmilan auth=nonsense", False),
    ],
)
def test_the_choices_of_a_fence_agent_have_no_case(cli, write, device, is_valid):
    write({"fence.sh": f"#!/bin/sh\npcs stonith create bmc {device} ip=192.0.2.11\n"})
    assert cli("check --select RES010 fence.sh").code == (0 if is_valid else 1)


def test_a_variable_does_not_hide_the_missing_nodelist(cli, write):
    write({"corosync.conf.j2": NO_NODELIST})
    assert "COR008" in cli("check --target corosync=3.1 corosync.conf.j2").out
    guessed = cli("check corosync.conf.j2").out
    assert "QUO001" in guessed
    assert "error COR008" not in guessed


def test_the_service_of_firewalld_does_not_open_another_port(cli, write):
    node = "  node {\n    ring0_addr: 192.0.2.1\n    nodeid: 1\n  }\n"
    totem = "totem {\n  version: 2\n  interface {\n    linknumber: 0\n    mcastport: 6405\n  }\n}\n"
    script = "#!/bin/sh\nfirewall-cmd --permanent --add-service=high-availability\n"
    write({"corosync.conf": f"{totem}nodelist {{\n{node}}}\n", "ports.sh": script})
    assert "6405" in cli("check --select FW .").out


def test_a_place_in_a_loop_is_named_once(write):
    folder = write({"a.sh": "#!/bin/sh\npcs property set stonith-enable=true\n"})
    (reported,) = (one for one in check(str(folder)).findings if one.code == "PCM002")
    rounds = [ShownFinding(reported, repeats=(reported,))] * 3
    assert format_repeats(rounds, 5) == f"{folder}/a.sh:2"


def test_a_tag_for_a_password_is_masked_as_a_whole():
    text = b"pcs host auth a -p {{ password }} -u hacluster"
    assert [text[start:end] for start, end in secret_places(text)] == [b"{{ password }}"]
