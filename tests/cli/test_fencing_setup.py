"""The fix for missing fencing has the commands for the actual nodes, in a safe order."""

import json
from pathlib import Path

import pytest

FIXTURES = Path(__file__).parents[2] / "fixtures"
OFF = "property stonith-enabled=false\n"
WEB = "primitive web Dummy\n"
ENABLE = "crm configure property stonith-enabled=true"


def nodes(count):
    return "".join(f"node n{number}\n" for number in range(1, count + 1))


@pytest.fixture
def fix(cli, tmp_path):
    """Returns the rows of the fix that `check` prints for a text."""

    def rows(text, name="cluster.crm", code="FEN001"):
        (tmp_path / name).write_text(text)
        out = cli(f"check --no-config --select {code} {tmp_path / name}").out
        return [row.strip() for row in out.partition("= fix: ")[2].partition("\n\n")[0].split("\n")]

    return rows


def created(rows):
    return [row.split()[3] for row in rows if "AGENT pcmk_host_list" in row]


def rebooted(rows):
    return [row.split()[-1] for row in rows if "stonith_admin --reboot" in row]


def test_each_node_is_emptied_and_fenced_from_the_other_before_fencing_is_enabled(fix):
    rows = fix(nodes(2) + WEB + OFF)
    assert created(rows) == ["fence-n1", "fence-n2"]
    assert "crm resource param fence-n1 set pcmk_delay_base 10s" in rows
    first = rows.index("hadoctor drill --keep-standby n1 && stonith_admin --reboot n1")
    assert "really reboots" in rows[first - 1]
    assert rows[first - 1].endswith("on n2:")
    assert rows[first + 2] == "crm_attribute --node n1 --name standby --lifetime reboot --delete"
    assert rows[first + 3].endswith("Reboot n2, on n1:")
    assert rows[first + 4] == "hadoctor drill --keep-standby n2 && stonith_admin --reboot n2"
    assert rows[-1] == ENABLE


def test_fencing_that_is_enabled_stays_enabled(fix):
    rows = fix(nodes(2) + WEB + "property no-quorum-policy=stop\n", code="FEN002")
    assert rebooted(rows) == ["n1", "n2"]
    assert not any("stonith-enabled" in row for row in rows)
    assert "will start its services and fence any lost node" in rows[3]


def test_a_node_with_a_replica_is_only_emptied_after_a_check(fix):
    database = "primitive db ocf:pacemaker:Stateful\nclone dbs db meta promotable=true\n"
    rows = fix(nodes(2) + database + OFF)
    reboot = next(number for number, row in enumerate(rows) if row.endswith("--reboot n2"))
    assert rows[reboot].startswith(
        "hadoctor plan --stop=n2 --all --fail-on unsafe && hadoctor drill"
    )
    assert not any("plan --stop" in row for row in fix(nodes(2) + WEB + OFF))


def test_three_nodes_need_no_delay(fix):
    rows = fix(nodes(3) + WEB + OFF)
    assert rebooted(rows) == ["n1", "n2", "n3"]
    assert not any("pcmk_delay" in row for row in rows)


def test_a_large_cluster_gets_one_example(fix):
    rows = fix(nodes(32) + WEB + OFF)
    assert (created(rows), rebooted(rows)) == (["fence-n1"], ["n1"])
    assert sum("Do the same for n2, n3, n4, n5 and 27 more" in row for row in rows) == 2


def test_a_file_without_nodes_gets_a_placeholder(fix):
    rows = fix(OFF)
    assert (created(rows), rebooted(rows)) == (["fence-NODE"], ["NODE"])


@pytest.mark.parametrize(
    ("device", "wanted"),
    [
        ("params pcmk_host_list=N1", ["fence-n2"]),
        ("params pcmk_host_list=n1,n2", []),
        ("", []),
        ("params pcmk_host_list=n1 meta target-role=Stopped", ["fence-n1-new", "fence-n2"]),
    ],
)
def test_only_missing_devices_are_created(fix, device, wanted):
    rows = fix(f"{nodes(2)}primitive fence-n1 stonith:fence_virsh {device}\n{OFF}")
    assert created(rows) == wanted
    assert rebooted(rows) == ["n1", "n2"]
    assert rows[-1] == ENABLE


def test_a_remote_node_is_tested_from_a_member(fix):
    rows = fix(f"{nodes(2)}primitive far ocf:pacemaker:remote params server=10.0.0.9\n{OFF}")
    assert created(rows) == ["fence-n1", "fence-n2", "fence-far"]
    assert any(row.endswith("reboot far, on n2:") for row in rows)
    assert "&& hadoctor diagnose --wait 120 && stonith_admin --reboot far" in "\n".join(rows)
    assert not any(row.endswith("on far:") for row in rows)


@pytest.mark.parametrize(
    ("operation", "command"),
    [("web-monitor-interval-10s", "pcs property set"), ("web-monitor-10s", "crm configure")],
)
def test_a_cib_gets_the_shell_that_has_written_it(fix, operation, command):
    cib = f"""<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration>
<crm_config><cluster_property_set id="set"><nvpair id="off" name="stonith-enabled" value="false"/>
</cluster_property_set></crm_config><nodes/><resources>
<primitive id="web" class="ocf" provider="heartbeat" type="Dummy"><operations>
<op id="{operation}" name="monitor" interval="10s"/></operations></primitive>
</resources><constraints/></configuration></cib>"""
    assert fix(cib, "cib.xml")[-1].startswith(command)


def test_the_variables_of_a_script_become_plain_words(fix):
    script = "#!/bin/sh\npcs cluster setup lab $one $two\npcs property set stonith-enabled=false\n"
    rows = fix(script, "setup.sh")
    assert "pcs stonith create fence-ONE AGENT pcmk_host_list=ONE PARAMETERS" in rows
    assert rows[-1] == "pcs property set stonith-enabled=true"


def test_an_unusual_name_is_quoted_or_left_out(fix):
    rows = fix(f'node 1: "a;b"\nnode 2: n2\n{WEB}{OFF}')
    assert created(rows) == ["fence-1", "fence-n2"]
    assert rebooted(rows) == ["'a;b'", "n2"]


def test_the_steps_leave_room_for_the_other_findings(cli):
    out = cli(f"check --no-config {FIXTURES}/tutorial/crm.sh").out
    assert ENABLE in out
    assert "= fix: let the cluster manage the service" in out


def test_a_diagnosis_prints_the_steps_once(cli):
    paste = FIXTURES / "pasted/crm-with-a-stray-backslash/paste.txt"
    assert cli(f"diagnose --no-config {paste}").out.count(ENABLE) == 1
    findings = json.loads(cli(f"diagnose --no-config --format json {paste}").out)["findings"]
    assert ENABLE in findings[0]["fix"]["title"]
