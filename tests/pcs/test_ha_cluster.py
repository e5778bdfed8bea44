"""The variables of the Ansible role ha_cluster."""

import textwrap

import pytest

import hadoctor
from hadoctor.collect.inputs import embedded
from hadoctor.finding import Severity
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
