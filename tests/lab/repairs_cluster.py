"""Leftover settings and failures in a running cluster that `hadoctor diagnose --fix` repairs."""

from __future__ import annotations

from .repairs import WAIT, Mend

_APP = "--resource app --node $(crm_resource -W -r app | sed 's/.*: *//')"
_X = (
    "primitive x ocf:heartbeat:Dummy params state=/lab-x/state op monitor interval=10s timeout=20s"
    " op start interval=0 timeout=20s op stop interval=0 timeout=20s\\n"
    "location x-here x resource-discovery=exclusive inf: n1\\n"
)
_DUMMY = "/usr/lib/ocf/resource.d/pacemaker/Dummy"
MARKED = ("cib",)
"""The cluster records in its CIB when failures were cleared, and they stay cleared."""
LEFTOVERS = (
    Mend(
        "banned-among-others",
        "crm resource ban app n2; crm -F configure location z app 1: n1",
        "crm resource clear app; crm -F configure delete z",
        "CON002",
        select="CON002",
    ),
    Mend(
        "moved",
        f"crm resource move app n2; {WAIT}",
        "crm resource clear app",
        "CON002",
        select="CON002",
    ),
    Mend(
        "node-maintenance",
        "crm node maintenance n2",
        "crm node ready n2",
        "PCM004",
        "failover",
        select="PCM004",
        needs_approval=True,
    ),
    Mend(
        "all-stopped",
        f"crm configure property stop-all-resources=true; crm configure property cluster-delay=61s;"
        f" {WAIT}",
        "for name in stop-all-resources cluster-delay;"
        " do crm_attribute --type crm_config --name $name --delete; done",
        "PCM004",
        "restart",
        select="PCM004",
        needs_approval=True,
    ),
    Mend(
        "group-stopped",
        f"crm resource stop web; {WAIT}",
        "crm resource start web",
        "RES022",
        "restart",
        select="RES022",
        needs_approval=True,
    ),
    Mend(
        "closed-to-a-node",
        f"crm_resource --resource app --meta --set-parameter migration-threshold"
        f" --parameter-value 1; crm_resource --fail {_APP}; sleep 1; {WAIT}",
        "crm_resource --cleanup --resource app;"
        " crm_resource --resource app --meta --delete-parameter migration-threshold",
        "RUN006",
        "failover",
        MARKED,
    ),
    Mend(
        "could-not-start",
        f"printf '{_X}' > /tmp/x.crm; crm -F configure load update /tmp/x.crm; {WAIT};"
        " mkdir /lab-x",
        "crm resource stop x; sleep 1; crm -F configure delete x-here x; rm -r /lab-x",
        "RUN006",
        "restart",
        MARKED,
        needs_approval=True,
    ),
    Mend(
        "device-has-failed",
        "crm_resource --fail --resource fence-n1 --node n2",
        "crm_resource --cleanup --resource fence-n1",
        "RUN008",
        "restart",
        MARKED,
    ),
    Mend(
        "fencing-has-failed",
        "crm_resource -r fence-n2 --set-parameter pcmk_reboot_action --parameter-value wink;"
        f" {WAIT}; stonith_admin --reboot n2 --timeout 10;"
        f" crm_resource -r fence-n2 --delete-parameter pcmk_reboot_action; {WAIT}",
        "stonith_admin --cleanup --history n2",
        "RUN008",
        "reload",
    ),
    Mend(
        "address-holds-another",
        "printf 'primitive x ocf:heartbeat:IPaddr2 params ip=10.77.0.9 cidr_netmask=24 nic=eth0"
        " op monitor interval=10s timeout=20s op start interval=0 timeout=20s op stop interval=0"
        " timeout=20s\\nlocation x-here x resource-discovery=exclusive inf: n1\\n' > /tmp/x.crm;"
        f" crm -F configure load update /tmp/x.crm; {WAIT}; ip addr add 10.77.0.10/24 dev eth0",
        "ip addr del 10.77.0.10/24 dev eth0; crm resource stop x; sleep 1;"
        " crm -F configure delete x-here x",
        "RES029",
    ),
    Mend(
        "banned-everywhere",
        f"crm resource ban web n1; crm resource ban web n2; {WAIT}",
        "crm resource clear web",
        "CON002",
        "restart",
        select="CON002",
        needs_approval=True,
    ),
    Mend(
        "fence-device-stopped",
        f"crm resource stop fence-n2; {WAIT}",
        "crm resource start fence-n2",
        "FEN008",
        "restart",
        select="FEN008,RES022",
    ),
    Mend(
        "standby-until-the-next-start",
        f"crm node standby n2 reboot; {WAIT}",
        "crm node online n2",
        "RUN014",
        "restart",
        select="RUN014",
    ),
    Mend(
        "maintenance-until-the-next-start",
        "crm_attribute --node n1 --name maintenance --lifetime reboot --update true",
        "crm_attribute --node n1 --name maintenance --lifetime reboot --delete",
        "RUN014",
        "failover",
        select="RUN014",
        needs_approval=True,
    ),
    Mend(
        "agent-not-executable",
        "crm -F configure primitive x ocf:pacemaker:Dummy op monitor interval=1h timeout=20s;"
        # Where the resource runs, no script may undo this repair.
        f" crm -F configure location x-there x inf: n2; {WAIT}; chmod 644 {_DUMMY}",
        f"chmod 755 {_DUMMY}; crm -F configure delete x-there;"
        f" crm_resource --delete --resource x --resource-type primitive; {WAIT}",
        "RUN100",
        "restart",
    ),
    Mend("banned", "crm resource ban app n2", "crm resource clear app", "CON002", select="CON002"),
    Mend(
        "monitor-off",
        'cibadmin --modify --scope resources --xml-text \'<op id="app-monitor" enabled="false"/>\'',
        'cibadmin --modify --scope resources --xml-text \'<op id="app-monitor" enabled="true"/>\'',
        "RES022",
        "restart",
        select="RES022",
    ),
    Mend(
        "standby", "crm node standby n2", "crm node online n2", "PCM005", "restart", select="PCM005"
    ),
    Mend(
        "maintenance",
        "crm configure property maintenance-mode=true",
        "crm_attribute --type crm_config --name maintenance-mode --delete",
        "PCM004",
        "failover",
        select="PCM004",
        needs_approval=True,
    ),
    Mend(
        "stopped",
        "crm resource stop app",
        "crm resource start app",
        "RES022",
        "restart",
        select="RES022",
        needs_approval=True,
    ),
    Mend(
        "unmanaged",
        "crm resource unmanage app",
        "crm resource manage app",
        "RES022",
        "failover",
        select="RES022",
        needs_approval=True,
    ),
    Mend(
        "standby-after-a-failure",
        "crm -F configure primitive y Dummy op monitor interval=1s timeout=20s on-fail=standby;"
        f" {WAIT}; crm resource move y n1; {WAIT}; crm resource clear y; {WAIT};"
        f" rm /run/resource-agents/Dummy-y.state; sleep 2; {WAIT}",
        f"crm resource stop y; {WAIT}; crm -F configure delete y",
        "RUN110",
        "failover",
        MARKED,
    ),
    Mend(
        "has-failed",
        f"crm_resource --fail {_APP}",
        "crm_resource --cleanup --resource app",
        "RUN006",
        "restart",
        MARKED,
        hidden=True,
    ),
)
