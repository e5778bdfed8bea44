"""Procedures for resources, nodes and fencing."""

from functools import partial

from ..repairs import POWER_KEY, WAIT
from .case import PACEMAKER, Case

_case = partial(Case, plan=PACEMAKER)
AS_RHEL = "cp -L /etc/os-release /tmp/os-release; sed -i 's/^ID=.*/ID=rhel/' /etc/os-release"
"""Both shells are installed, so the distribution decides."""
AS_BEFORE = "cp /tmp/os-release /etc/os-release"
_AGENT = "/usr/lib/ocf/resource.d/heartbeat/Dummy"
_SCHEDULER = "/usr/lib*/pacemaker/pacemaker-schedulerd"
_CMAP = "/usr/sbin/corosync-cmapctl"
"""If it hangs, hadoctor cannot count the votes of the other nodes."""
_REMOTE_KEY = "/etc/pacemaker/authkey"
_LOGIND = "/etc/systemd/logind.conf.d"
_WATCHDOG = "crm_attribute --name stonith-watchdog-timeout"
_REJOINED = (
    "until ssh -o ConnectTimeout=2 root@n2 crm_mon -1 | grep 'Online:.* n1 n2'; do sleep 1; done"
)
"""Asks n2 itself: just after the reboot, n1 may still show its old state."""
_NO_DEVICES = (
    "crm_attribute --name stonith-enabled --update false;"
    " cibadmin --delete-all --force --xpath //rsc_location;"
    f" cibadmin --delete-all --force --xpath '//primitive[@class=\"stonith\"]'; {WAIT}"
)
_SLOW = (
    "crm configure primitive slow ocf:pacemaker:Dummy params op_sleep=15"
    " op monitor interval=600s timeout=60s"
)
"""Keeps the cluster busy while it is probed."""
CASES = (
    _case(
        "plan.planners.cib._manual_procedure",
        "startup-fencing",
        "crm_attribute --name startup-fencing --update false",
        ("--delete",),
    ),
    _case(
        "plan.planners.cib.end_transient_pauses",
        "end the standby of 'n2'",
        f"{AS_RHEL}; crm_standby --node n2 --lifetime reboot --update on; {_SLOW}",
        ("standby",),
        told={
            "healthy and idle": "crm_resource -r slow --delete-parameter op_sleep; crm_resource --wait"
        },
        clear=f"{AS_BEFORE}; crm_resource --delete -r slow -t primitive",
    ),
    _case(
        "plan.planners.failures._cleanup_procedure",
        "get 'app' running again",
        f"sed -i '1a test $1 = start && exit 5 # lab' {_AGENT}; crm_resource --move -r web -N n1;"
        f" {WAIT}; crm_resource --fail -r app -N n1; sleep 1; {WAIT}; crm_resource --clear -r web",
        ("--cleanup",),
        told={"cause is fixed": f"sed -i '/# lab$/d' {_AGENT}"},
    ),
    _case(
        "plan.planners.cluster_files.repair_remote_key",
        "copy the Pacemaker Remote key to all nodes",
        f"rm -f {_REMOTE_KEY}; ssh root@n2 rm -f {_REMOTE_KEY}; crm -F configure primitive far"
        " ocf:pacemaker:remote params server=10.10.0.9 meta target-role=Stopped",
        told={"remote nodes": "crm -F configure delete far; crm_node --force --remove far"},
        fails=("scp -p root@n2",),
        check=f"ssh root@n2 runuser -u hacluster cat {_REMOTE_KEY} | cmp - {_REMOTE_KEY}",
        clear="stonith_admin --cleanup --history far",
        peers=("file /etc/pacemaker",),
        options=("--select", "SEC"),
    ),
    _case(
        "plan.planners.fencing.ignore_power_key",
        "make systemd-logind ignore the power button",
        f"mkdir -p {_LOGIND}; printf '[Login]\\nHandlePowerKey=poweroff\\n' > {_LOGIND}/zzz.conf;"
        + POWER_KEY.inject,
        edit="s/poweroff/ignore/",
        clear=POWER_KEY.clear,
    ),
    _case(
        "plan.planners.forgotten_nodes.purge_node",
        "remove the node ghost from Pacemaker, if it is gone for good",
        f'{AS_RHEL}; cibadmin -C -o nodes -X \'<node id="77" uname="ghost"/>\'',
        ("pcs cluster node clear",),
        fails=("ping", "grep"),
        clear=AS_BEFORE,
    ),
    _case(
        "plan.planners.forgotten_nodes.purge_node",
        "remove the node x$(touch /run/hit) y from Pacemaker",
        """cibadmin -C -o nodes -X '<node id="78" uname="x$(touch /run/hit) y"/>'""",
        ("crm_node --force --remove",),
        fails=("ping", "grep"),
        check="test ! -e /run/hit && ssh root@n2 test ! -e /run/hit",
    ),
    _case(
        "plan.planners.daemons.restart_node",
        "restart the cluster services on n1",
        f"systemctl stop pacemaker; mount --bind /bin/false {_SCHEDULER}; systemctl start pacemaker;"
        f" until journalctl -u pacemaker | grep 'respawn count'; do sleep 1; done; umount {_SCHEDULER}",
    ),
    _case(
        "plan.planners.daemons.restart_node",
        "restart the cluster services",
        f"printf '#!/bin/sh\\nexec sleep 60\\n' > /tmp/h; chmod +x /tmp/h; mount --bind /tmp/h {_CMAP}",
        told={"must have a fence device": f"umount --lazy {_CMAP}"},
    ),
    _case(
        "plan.planners.daemons.resume_daemons",
        "let pacemaker-schedulerd continue",
        "kill -STOP $(pidof pacemaker-schedulerd)",
        ("--signal=CONT",),
    ),
    _case(
        "plan.planners.sbd.decide_on_sbd",
        "decide whether the cluster uses SBD",
        f"{_WATCHDOG} --update 10s; while pidof pacemakerd; do sleep 1; done",
        ("--delete", "systemctl start"),
        peers=("processes",),
    ),
    _case(
        "plan.planners.fencing.fence_by_hand",
        "fence n2",
        "crm_resource -r fence-n2 --set-parameter pcmk_reboot_action --parameter-value wink;"
        f" {WAIT}; ssh root@n2 systemctl kill -s STOP corosync",
        ("--reboot",),
        told={"works again": "crm_resource -r fence-n2 --delete-parameter pcmk_reboot_action"},
        peers=("processes",),
        clear="stonith_admin --cleanup --history n2",
    ),
    *(
        _case(
            "plan.planners.fencing.set_up_fencing",
            "set up fencing",
            f"{system}; {_NO_DEVICES}",
            (f"  {shell} {create}", "pcmk_delay", "--keep-standby n2 && ", "stonith-enabled"),
            {"AGENT": "fence_lab", "PARAMETERS": "pcmk_delay_max=1", "drill": "drill --yes"},
            told={"n2 has rejoined": _REJOINED},
            peers=("processes",),
            options=("--select", "FEN,QUO"),
            clear=clear,
        )
        for shell, create, system, clear in (
            ("crm", "configure primitive", "true", "true"),
            ("pcs", "stonith create", AS_RHEL, AS_BEFORE),
        )
    ),
)
