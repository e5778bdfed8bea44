"""Mistakes of the kinds that public repositories have later fixed, each beside its sound neighbour."""

import pytest

from tests.repair.tables import table

SETUP = """#!/bin/sh
pcs cluster setup shop n1 n2 --start --wait
pcs resource create vip ocf:heartbeat:IPaddr2 ip=192.0.2.80 cidr_netmask=24
pcs constraint order vip then balancer
"""
NODELIST = """totem {
    version: 2
    cluster_name: shop
}
nodelist {
{% for host in hosts %}
    node {
        name: {{ host }}
LINES
    }
{% endfor %}
}
quorum {
    provider: corosync_votequorum
}
"""
NUMBERED = "nodeid: {{ loop.index }}\n"


@pytest.mark.parametrize("nodes", ["n1 n2", '"$1" "$2"'])
@table("other, stops", {
    "alone": ("true", True),
    "beside a property": ("pcs property set maintenance-mode=true", True),
    "beside another resource": ("pcs resource create mail systemd:postfix", True),
    "another cluster's": ("pcs cluster setup b $1 $2\npcs resource create balancer systemd:haproxy", True),
    "another script creates it": ("pcs resource create balancer systemd:haproxy", False),
    "another script may create it": ('pcs resource create "$1" systemd:haproxy', False),
})  # fmt: skip
def test_a_name_that_a_new_cluster_lacks(cli, write, nodes, other, stops):
    write({"setup.sh": SETUP.replace("n1 n2", nodes), "more.sh": f"#!/bin/sh\n{other}\n"})
    done = cli("check --pre-commit --select CON001 setup.sh more.sh")
    assert done.code == int(stops), done


@table("end, stops", {
    "a parameter after op": ("op monitor interval=10s cidr_netmask=24", True),
    "a misspelt interval": ("op monitor intervall=10s", True),
    "a wrong on-fail": ("op monitor interval=10s on-fail=reboot", True),
    "a variable on-fail": ("op monitor interval=10s on-fail={{ reaction }}", False),
    "sound": ("cidr_netmask=24 op monitor interval=10s", False),
})  # fmt: skip
def test_a_variable_hides_no_mistake_in_another_command(cli, write, end, stops):
    commands = (
        f"resource create vip IPaddr2 ip=192.0.2.80 {end}",
        "constraint order vip then {{ app }}",
    )
    write(
        {"tasks/main.yml": "".join(f"- name: step\n  command: pcs {text}\n" for text in commands)}
    )
    assert cli("check --pre-commit tasks/main.yml").code == int(stops)


@table("lines, stops", {
    "one variable": (NUMBERED + "ring0_addr: {{ address }}", True),
    "that of this host": (NUMBERED + "ring0_addr: {{ hostvars[inventory_hostname]['ip'] }}", True),
    "one address": (NUMBERED + "ring0_addr: 192.0.2.1", True),
    "one ID": ("nodeid: 1\nring0_addr: {{ host }}", True),
    "that of each host": (NUMBERED + "ring0_addr: {{ hostvars[host].address }}", False),
    "a common prefix": (NUMBERED + "ring0_addr: {{ network }}.{{ loop.index }}", False),
    "a common domain": (NUMBERED + "ring0_addr: {{ host }}.{{ domain }}", False),
    "the loop sets it": (NUMBERED + "{% set ip = ips[host] %}\nring0_addr: {{ ip }}", False),
    "a call": (NUMBERED + "ring0_addr: {{ addresses.pop() }}", False),
    "in one round": (
        NUMBERED + "{% if mine %}\nring0_addr: {{ own }}\n{% else %}\nring0_addr: {{ peer }}\n{% endif %}",
        False,
    ),
    "a choice within the line":
        (NUMBERED + "ring0_addr: {% if host == me %}{{ own }}{% else %}{{ peer }}{% endif %} ", False),
    "a choice of the last part":
        (NUMBERED + "ring0_addr: 192.0.2.{% if host == me %}1{% else %}2{% endif %} ", False),
})  # fmt: skip
def test_a_loop_that_gives_each_node_the_same_value(cli, write, lines, stops):
    write({"corosync.conf.j2": NODELIST.replace("LINES", lines)})
    done = cli("check --pre-commit corosync.conf.j2")
    assert (done.code, "every node" in done.out) == (int(stops), stops), done


def test_one_misplaced_meta_is_one_mistake(cli, write):
    command = "resource create db ocf:pacemaker:Stateful promotable meta notify=true clone-max=2"
    write({"a.sh": f"#!/bin/sh\npcs {command} promoted-max=1\n"})
    said = cli("check --pre-commit --target pcs=0.11 a.sh").out
    assert "the same for clone-max and promoted-max" in said
    assert "1 mistake blocks" in said


def test_also_does_not_repeat_its_finding(cli, write):
    write({"a.crm": "property stonith-enabled=false no-quorum-policy=ignore\n"})
    assert "also: FEN001; PCM010\n" in cli("check a.crm").out


def test_an_unknown_command_gets_no_long_list(cli, write):
    write(
        {
            "a.sh": "#!/bin/sh\npcs resource create a ocf:heartbeat:Dummy\npcs resource frobnicate a b=c\n"
        }
    )
    assert "'pcs resource --help'" in cli("check a.sh").out


@table("line, hint", {
    "--json": ("check --json", "--format json"),
    "--dry-run": ("check --fix --dry-run", "--diff"),
    "lint": ("lint", "hadoctor check"),
})  # fmt: skip
def test_the_words_of_other_tools_get_ours(cli, line, hint):
    done = cli(f"{line} corosync.conf")
    assert (done.code, hint in done.err) == (2, True)
