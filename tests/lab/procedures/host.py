"""Procedures for the clock, systemd, disks and updates."""

from ..repairs import HOST
from .case import PACEMAKER, Case

MENDS = {one.name: one for one in HOST}
CHRONY = "/etc/chrony/chrony.conf"
UNITS = "/etc/systemd/system"
RELOAD = "systemctl daemon-reload"
_KEEP = f"cp -a {CHRONY} /tmp/kept"
_NETWORKD, _UPGRADES = MENDS["boot-waits-for-nothing"], MENDS["upgrades-by-night"]
_APT = "/etc/apt/apt.conf.d/52hadoctor-cluster"
_STATE = "/var/lib/corosync"
_LIMIT = (
    f"systemctl stop corosync; mkdir {UNITS}/corosync.service.d;"
    f" printf '[Service]\\nLimitNOFILE=12\\n' > {UNITS}/corosync.service.d/lab.conf; {RELOAD}"
)
_DETECT = "/usr/bin/systemd-detect-virt"
VIRTUAL = (
    f"printf '#!/bin/sh\\necho kvm\\n' > /run/v; chmod +x /run/v; mount --bind /run/v {_DETECT}"
)
"""A container is not expected to set the clock."""
CASES = (
    Case(
        "plan.planners.clock.start_time_service",
        "start chrony to synchronize the clock",
        f"echo nonsense >> {CHRONY}; systemctl restart chrony",
        edit="/nonsense/d",
    ),
    Case(
        "plan.planners.clock.start_time_service",
        "start an NTP service",
        f"{VIRTUAL}; systemctl mask --now chrony",
        ("unmask", "enable"),
        clear=f"umount {_DETECT}",
    ),
    Case(
        "plan.planners.clock._manual_stop",
        "let only chrony set the clock",
        "cp /bin/sleep /usr/local/bin/ntpd; echo ntpd > /etc/cron.lab; systemd-run -u other ntpd 999",
        told={"grep": "systemctl stop other; rm /usr/local/bin/ntpd /etc/cron.lab"},
        fails=("grep",),
    ),
    Case(
        "plan.planners.clock.correct_clock",
        "correct the clock",
        f"{_KEEP}; sed -i /^server/d {CHRONY}; systemctl restart chrony",
        ("add server",),
        {"ADDRESS": "10.10.0.254"},
        edit="1i server 10.10.0.254 iburst",
        clear=f"cp -a /tmp/kept {CHRONY}; systemctl restart chrony",
    ),
    Case(
        "plan.planners.clock.prevent_jumps",
        "prevent clock jumps while the cluster runs",
        "echo '0 3 30 2 * root chronyc makestep' >> /etc/crontab",
        edit="/makestep/d",
        options=("-v",),
        check="! grep makestep /etc/crontab",
    ),
    Case(
        "plan.planners.services._enable_wait_online",
        "wait for the network at boot (systemd-networkd-wait-online.service)",
        f"{_NETWORKD.inject}; systemctl mask systemd-networkd-wait-online",
        ("unmask", "enable"),
        clear=f"systemctl disable systemd-networkd-wait-online; {_NETWORKD.clear}",
    ),
    Case(
        "plan.planners.services._interface_procedure",
        "wait for the cluster's network interface at boot",
        f"{_NETWORKD.inject}; systemctl enable systemd-networkd-wait-online;"
        " printf '[Link]\\nRequiredForOnline=no\\n' >> /etc/systemd/network/lab.network",
        edit="/RequiredForOnline/d",
        clear=f"systemctl disable systemd-networkd-wait-online; {_NETWORKD.clear}",
    ),
    Case(
        "plan.planners.storage.free_disk_space",
        f"free disk space on {_STATE}",
        f"mount -t tmpfs -o size=200m lab {_STATE}; fallocate -l 200m {_STATE}/big",
        ("vacuum",),
        told={"safe to delete": f"rm {_STATE}/big"},
        clear=f"umount {_STATE}",
    ),
    Case(
        "plan.planners.storage.free_disk_space",
        f"make {_STATE} writable again",
        f"mount -t tmpfs -o ro,size=200m lab {_STATE}",
        ("remount",),
        clear=f"umount {_STATE}",
    ),
    Case(
        "plan.planners.daemons._start_procedure",
        "start corosync on this node",
        f"{_LIMIT}; systemctl start corosync",
        ("corosync -t", "systemctl"),
        told={"the reason above is resolved": f"rm -r {UNITS}/corosync.service.d"},
        fails=("quorumtool",),
    ),
    Case(
        "plan.planners.daemons.start_daemons",
        "prepare the start of corosync",
        "systemctl kill --signal=KILL corosync",
        ("systemctl stop pacemaker",),
        told={
            "check the start again": "systemctl reset-failed; systemctl start corosync pacemaker"
        },
        fails=("diagnose --fix",),
        plan={**PACEMAKER, "fencing": False},
    ),
    Case(
        "plan.failed_before._retry_procedure",
        "start corosync",
        f"{_LIMIT}; hadoctor diagnose --fix-cluster --yes --allow failover --select RUN001;"
        " systemctl reset-failed",
        ("systemctl",),
        told={"fix the cause": f"rm -r {UNITS}/corosync.service.d; {RELOAD}"},
        clear="rm -r /var/lib/hadoctor",
    ),
    Case(
        "plan.planners.services._unmask",
        "start pacemaker at boot",
        "systemctl mask pacemaker",
        ("unmask", "enable"),
        plan=PACEMAKER,
    ),
    Case(
        "plan.planners.services.restore_unit_settings",
        "restore the package's KillMode for pacemaker.service",
        "sed '/^KillMode/a KillMode=control-group' /lib/systemd/system/pacemaker.service"
        f" > {UNITS}/pacemaker.service; {RELOAD}",
        edit="/KillMode=control-group/d",
        clear=f"rm {UNITS}/pacemaker.service; {RELOAD}",
        plan=PACEMAKER,
    ),
    Case(
        "plan.planners.sysctl._enable_sysctl",
        "let services bind an IPv4 address that is on another node (net.ipv4.ip_nonlocal_bind)",
        MENDS["service-binds-the-address"].inject
        + "; echo net.ipv4.ip_nonlocal_bind=0 > /etc/sysctl.d/lab.conf",
        ("sysctl -w",),
        told={"in that file": "sed -i s/=0/=1/ /etc/sysctl.d/lab.conf"},
        clear=MENDS["service-binds-the-address"].clear,
        plan=PACEMAKER,
    ),
    Case(
        "plan.planners.upgrades.hold_packages",
        "exclude the cluster's packages from automatic upgrades",
        f"{_UPGRADES.inject}; echo > {_APT}",
        ("UPGRADE",),
        {"UPGRADE": 'test -z "$(pidof corosync)"'},
        edit='1i Unattended-Upgrade::Package-Blacklist { ".*"; };',
        clear=_UPGRADES.clear,
        plan=PACEMAKER,
    ),
    Case(
        "plan.planners.storage._create_account",
        "create Pacemaker's user and group",
        "systemctl stop pacemaker; usermod -l former hacluster; groupmod -n former haclient",
        told={
            "again": "hadoctor diagnose --fix-cluster --yes --allow failover --select RUN001 || test $? = 1"
        },
        plan=PACEMAKER,
    ),
    Case(
        "plan.planners.hostname.keep_hostname",
        "correct the hostname",
        "hostname localhost",
        ("NAME",),
        {"NAME": "n1"},
        plan=PACEMAKER,
    ),
)
