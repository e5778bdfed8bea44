"""Changes for `hadoctor plan`, and a cluster whose agent writes down what it is asked to do."""

from __future__ import annotations

from typing import NamedTuple

from tests.tiers import typical

from .plan import SERVERS

JOURNAL = "/run/asked"
AGENT_FOLDER = "/usr/lib/ocf/resource.d/lab"
AGENT_NAMES = ("Witness", "Twin")
_TEXTS = '<longdesc lang="en">-</longdesc><shortdesc lang="en">-</shortdesc>'
AGENT = f"""\
#!/bin/sh
name=$OCF_RESOURCE_INSTANCE
state=/run/witness-$name
score() {{
    [ -n "$OCF_RESKEY_CRM_meta_promoted_max" ] || return 0
    crm_attribute --lifetime reboot --name "master-$name" "$@"
}}
case $1 in
start | stop | promote | demote | reload-agent | migrate_to) echo "$1 $name" >> {JOURNAL} ;;
esac
case $1 in
start | migrate_from) echo 0 > "$state"; score --update 1 ;;
demote) echo 0 > "$state" ;;
promote) echo 8 > "$state" ;;
stop | migrate_to) rm -f "$state" ;;
monitor) exit "$(cat "$state" 2> /dev/null || echo 7)" ;;
meta-data) cat << EOF
<?xml version="1.0"?>
<resource-agent name="Witness"><version>1.1</version><parameters>
<parameter name="size">{_TEXTS}<content type="string" default="1"/></parameter>
<parameter name="level" reloadable="1">{_TEXTS}<content type="string"/></parameter>
<parameter name="password">{_TEXTS}<content type="string"/></parameter>
</parameters><actions>
$(for one in start stop monitor promote demote reload-agent migrate_to migrate_from meta-data
do echo "<action name='$one' timeout='20s'/>"; done)
</actions></resource-agent>
EOF
esac
exit 0
"""
NEW = "ocf:lab:Witness"
BASE = f"""\
primitive ip {NEW} params size=1 level=1 op monitor interval=60s
primitive fs {NEW} op monitor interval=60s
primitive web {NEW} params password=first-secret op monitor interval=60s
primitive app {NEW} params size=1 op monitor interval=60s
primitive solo {NEW} params size=1 op monitor interval=60s
primitive lock {NEW} params size=1 op monitor interval=60s
primitive db {NEW} params size=1 op monitor interval=60s op monitor interval=61s role=Promoted
group site ip fs web
clone locks lock
clone dbs db meta promotable=true
order app-last Mandatory: site app
colocation app-near inf: app site
location site-home site 50: n1
location solo-home solo 50: n2
location db-home dbs role=Promoted 50: n1
rsc_defaults resource-stickiness=0
"""
PING = f"primitive ping ocf:pacemaker:ping params host_list={SERVERS[0]} dampen=0 attempts=1"


class Change(NamedTuple):
    """`text` has a command in each line. With `old`, it replaces that in the whole configuration,
    which is crm text or `xml`."""

    code: str
    name: str
    text: str
    disturbs: bool = True
    old: str = ""
    remote: bool = False
    xml: bool = False
    typical: bool = False


def _batch(*statements: str) -> str:
    return "crm configure <<EOF\r" + "\r".join(statements) + "\rcommit\rEOF"


CHANGES = (
    typical(Change("parameter", "first-in-group", "pcs resource update ip size=2")),
    Change("parameter", "last-in-chain", "crm resource param app set size 2"),
    Change("parameter", "default-written-out", "pcs resource update fs size=1"),
    Change("parameter", "removed", "crm resource param solo delete size"),
    Change("parameter", "in-a-file", "size=2 level=1", old="size=1 level=1"),
    Change("parameter", "and-back", "crm configure set solo.size 2\ncrm configure set solo.size 1"),
    Change("parameter", "monitor", "pcs resource update ip op monitor interval=30s", False),
    Change("reload", "with-crm", "crm resource param ip set level 2", False),
    Change(
        "reload", "after-restart", "pcs resource update ip size=2\npcs resource update ip level=2"
    ),
    Change("password", "over-ssh", "pcs resource update web password=other-secret", remote=True),
    Change("password", "with-crm", "crm resource param web set password other-secret"),
    Change("password", "stars", 'password="******"', old="password=first-secret"),
    Change("agent", "another", "primitive fs ocf:lab:Twin", old=f"primitive fs {NEW}"),
    Change("group", "member-in-front", "group site solo ip fs web", old="group site ip fs web"),
    Change("group", "member-at-end", f"pcs resource create log {NEW} --group site"),
    Change("group", "member-between", f"pcs resource create log {NEW} --group site --before web"),
    Change("group", "member-leaves", "crm configure modgroup site remove web"),
    Change("group", "member-deleted", "pcs resource delete fs"),
    Change("constraint", "ban", "crm resource ban site n1"),
    Change("constraint", "move-and-clear", "crm resource move solo n1\ncrm resource clear solo"),
    Change(
        "constraint",
        "move-with-pcs",
        "pcs resource meta solo resource-stickiness=100\npcs resource move solo n1",
    ),
    Change("constraint", "apart", "pcs constraint colocation add app with solo INFINITY"),
    Change("constraint", "order", "crm configure order solo-first Mandatory: solo app", False),
    Change("constraint", "removed", "pcs constraint delete app-last", False),
    Change(
        "constraint",
        "live-migration",
        "pcs resource meta solo allow-migrate=true\npcs resource ban solo n2",
    ),
    Change(
        "constraint",
        "ping",
        _batch(PING, "clone pings ping", "location up solo rule -inf: not_defined pingd"),
    ),
    Change("rename", "resource", "single", old="solo", xml=True),
    Change("rename", "group", "crm configure rename site portal", False),
    Change(
        "rename",
        "recreated",
        f"crm -F configure delete solo\ncrm configure primitive solo {NEW} params size=1",
    ),
    Change(
        "maintenance",
        "cluster",
        "crm configure property maintenance-mode=true\ncrm resource param ip set size 2\n"
        "crm configure property maintenance-mode=false",
    ),
    Change(
        "maintenance",
        "unmanaged",
        "pcs resource unmanage solo\npcs resource update solo size=2\npcs resource manage solo",
    ),
    Change("maintenance", "nothing-changed", "crm node maintenance n1\ncrm node ready n1", False),
    Change("operation", "standby", "crm node standby n1"),
    Change("operation", "standby-and-back", "pcs node standby n2\npcs node unstandby n2"),
    Change("operation", "disable", "pcs resource disable fs"),
    Change("operation", "restart", "crm resource restart site"),
    Change("operation", "cleanup", "pcs resource cleanup", False),
    Change(
        "operation",
        "pushed",
        "pcs cluster cib /run/new.xml\npcs -f /run/new.xml resource update solo size=2\n"
        "pcs -f /run/new.xml resource update solo size=1\npcs cluster cib-push /run/new.xml",
        False,
    ),
    typical(Change("clone", "promoted-elsewhere", "pcs resource ban dbs n1 --promoted")),
    Change("clone", "parameter-of-promotable", "pcs resource update db size=2"),
    Change("clone", "parameter-of-clone", "crm resource param lock set size 2"),
    Change("clone", "cloned", "pcs resource clone solo", False),
    Change("clone", "demoted", "crm resource demote dbs"),
    Change(
        "clone",
        "new-promotable",
        _batch(
            f"primitive kv {NEW}",
            "clone kvs kv meta promotable=true",
            "location kv-home kvs role=Promoted 50: n2",
        ),
        False,
    ),
)
