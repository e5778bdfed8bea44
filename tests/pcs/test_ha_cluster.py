"""The variables of the Ansible role ha_cluster."""

import textwrap

import pytest

import hadoctor
from hadoctor.collect.inputs import embedded
from hadoctor.collect.inputs.embedded import ha_cluster
from hadoctor.finding import FindingKind, Severity
from hadoctor.model.pcs.load import load
from hadoctor.source import Source

VARIABLES = """\
ha_cluster_cluster_properties:
  - attrs:
      - {name: no-quorum-policy, value: stop}
ha_cluster_resource_defaults:
  meta_attrs:
    - id: sticky
      attrs: [{name: resource-stickiness, value: 100}]
ha_cluster_resource_primitives:
  - id: fence
    agent: 'stonith:fence_dummy'
    instance_attrs:
      - attrs: [{name: pcmk_host_list, value: "a b"}]
  - id: db
    agent: ocf:pacemaker:Stateful
    copy_operations_from_agent: false
    operations:
      - action: monitor
        attrs: [{name: interval, value: 10s}]
  - id: web
    agent: ocf:pacemaker:Dummy
    instance_attrs:
      - attrs: [{name: fake, value: "it's"}]
    meta_attrs:
      - attrs: [{name: migration-threshold, value: 3}]
ha_cluster_resource_groups:
  - {id: site, resource_ids: [web]}
ha_cluster_resource_clones:
  - {resource_id: db, id: dbs, promotable: true}
ha_cluster_stonith_levels:
  - {level: 1, target_pattern: 'n.*', resource_ids: [fence]}
ha_cluster_constraints_location:
  - {id: home, resource: {id: site}, node: a, options: [{name: score, value: 20}]}
  - {resource: {id: site}, rule: '#uname eq b'}
ha_cluster_constraints_colocation:
  - {resource_follower: {id: site}, resource_leader: {id: dbs, role: Promoted}}
ha_cluster_constraints_order:
  - {resource_first: {id: dbs, action: promote}, resource_then: {id: site}}
  - resource_sets: [{resource_ids: [fence, site]}]
    options: [{name: kind, value: Optional}]
"""
COMMANDS = """\
pcs property set no-quorum-policy=stop
pcs resource defaults set create id=sticky meta resource-stickiness=100
pcs stonith create fence fence_dummy pcmk_host_list='a b'
pcs resource create db ocf:pacemaker:Stateful op monitor interval=10s --no-default-ops
pcs resource create web ocf:pacemaker:Dummy fake='it'\\''s' meta migration-threshold=3
pcs resource group add site web
pcs resource promotable db dbs
pcs stonith level add 1 regexp%'n.*' fence
pcs constraint location add home site a 20
pcs constraint location site rule '#uname eq b'
pcs constraint colocation add site with Promoted dbs INFINITY
pcs constraint order promote dbs then site
pcs constraint order set fence site setoptions kind=Optional
"""
PLAY = "- hosts: all\n  roles: [linux-system-roles.ha_cluster]\n  vars:\n"


@pytest.mark.parametrize("text", [VARIABLES, PLAY + textwrap.indent(VARIABLES, "    ")])
def test_the_commands_of_the_role(text):
    (part,) = embedded.parts(Source("cluster.yml", text.encode()))
    assert part.source.text == COMMANDS
    assert not load(part.source).not_understood


def test_findings_point_into_the_variables():
    text = VARIABLES.replace("migration-threshold", "migration-treshold")
    report = hadoctor.check(text=text, name="group_vars/all.yml")
    assert "migration-treshold" in {one.finding.at.text for one in report.findings}


def test_what_a_template_supplies_is_not_missing():
    text = 'ha_cluster_resource_primitives: "{{ ours }}"\n' + VARIABLES.replace("_primitives", "_x")
    assert not hadoctor.check(text=text, name="vars.yml").count(Severity.ERROR)


COROSYNC = """\
ha_cluster_cluster_name: web
ha_cluster_node_options:
  - {node_name: a, corosync_addresses: [192.0.2.1, 198.51.100.1]}
  - {node_name: b, pcs_address: b.example.com}
ha_cluster_transport:
  options: [{name: link_mode, value: passive}]
  links:
    - [{name: linknumber, value: 1}, {name: link_priority, value: 5}]
    - [{name: transport, value: udp}]
  compression: [{name: model, value: zlib}]
  crypto: [{name: cipher, value: aes256}, {name: hash, value: sha256}]
ha_cluster_totem:
  options: [{name: token, value: 5000}]
ha_cluster_quorum:
  options: [{name: wait_for_all, value: 1}]
  device:
    model: net
    model_options:
      - {name: host, value: judge}
      - {name: algorithm, value: lms}
      - {name: pcs-address, value: judge}
ha_cluster_sbd_options: [{name: startmode, value: always}]
ha_cluster_acls:
  acl_roles: [{id: viewer, permissions: [{kind: read, xpath: /cib}]}]
  acl_users: [{id: alice, roles: [viewer]}]
"""


def problems(text):
    findings = hadoctor.check(text=text, name="group_vars/all.yml").findings
    return [item for item in findings if item.severity > Severity.INFO]


@pytest.mark.parametrize(
    "text",
    [
        COROSYNC,
        COROSYNC + "ha_cluster_token: 1\nha_cluster_tags: []\nha_cluster_ssh_options: a\n",
        COROSYNC + "ha_cluster_totem2: {}\nha_cluster_alert: a\nmail: '{{ ha_cluster_alert }}'\n",
        COROSYNC.replace("  device:", "  added_later: true\n  device:"),
        "ha_cluster_totem:\n  options: [{name: transport, value: udpu}, {name: version, value: 2}]",
        "ha_cluster_transport: {type: '{{ kind }}', crypto: [{name: cipher, value: '{{ c }}'}]}",
        "ha_cluster_totem: {options: '{{ ours }}'}\nha_cluster_quorum: {options: '{{ more }}'}",
        "ha_cluster_quorum:\n  options: [{name: last_man_standing, value: 1}]",
        *(f"ha_cluster_{name}: '{{{{ ours }}}}'" for name in ha_cluster._COMMAND_BY_VARIABLE),
    ],
)
def test_valid_variables_pass(text):
    assert [item.code for item in problems(text) if item.kind is FindingKind.MISTAKE] == []


@pytest.mark.parametrize(
    ("right", "wrong"),
    [
        ("passive", "pasive"),
        ("link_priority", "link_prority"),
        ("zlib", "zlip"),
        ("aes256", "aes265"),
        ("5000", "5s"),
        ("wait_for_all", "wait_for_al"),
        ("lms", "lsm"),
        ("198.51.100.1", "198.51.100.256"),
        ("read", "raed"),
        ("startmode", "start-mode"),
        ("ha_cluster_totem", "ha_cluster_totme"),
        ("ha_cluster_sbd_options", "ha_cluster_options_sbd"),
        ("ha_cluster_quorum", "hacluster_quorum"),
        ("model_options", "model-options"),
        ("compression", "compresion"),
    ],
)
def test_a_slip_is_reported_in_its_line(right, wrong):
    line = COROSYNC[: COROSYNC.index(right)].count("\n") + 1
    assert line in {item.finding.at.line for item in problems(COROSYNC.replace(right, wrong))}
