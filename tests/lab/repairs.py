"""Faults that `hadoctor diagnose --fix` repairs, and what must be unchanged afterwards."""

from __future__ import annotations

from typing import NamedTuple

from tests.tiers import typical

from .faults import CONF, KEY


class Mend(NamedTuple):
    """`inject` and `clear` are shell scripts that run on n1. `code` is the finding to repair."""

    name: str
    inject: str
    clear: str
    code: str
    allow: str = ""
    """The level that --allow must grant; nothing may happen without it."""
    notes: tuple[str, ...] = ()
    """Keys of the fingerprint that the cluster changes itself in the meantime."""
    persistent: bool = False
    """Whether it needs netfilter-persistent, which the lab does not use itself."""
    hidden: bool = False
    """Whether `diagnose` shows the finding only with -v."""
    select: str = ""
    """A person may have wanted the state, so nothing may happen unless these codes are selected."""
    every_link: bool = False
    """Whether it closes the firewall for both links of a cluster that has two."""
    needs_approval: bool = False
    """Whether the other node may have a second instance, so that --yes without ssh does nothing."""
    typical: bool = False


FILES = (
    Mend("key-readable", f"chmod 644 {KEY}", f"chmod 400 {KEY}", "SEC003"),
    Mend(
        "folder-of-root",
        "chown root:root /var/lib/pacemaker/pengine; chmod 755 /var/lib/pacemaker/pengine",
        "chown hacluster:haclient /var/lib/pacemaker/pengine; chmod 750 /var/lib/pacemaker/pengine",
        "SYS008",
    ),
    Mend(
        "cib-of-root",
        "cd /var/lib/pacemaker/cib; chown root:root cib.xml.sig; chmod 644 cib.xml.sig",
        "cd /var/lib/pacemaker/cib; chown hacluster:haclient cib.xml.sig; chmod 600 cib.xml.sig",
        "SYS008",
    ),
    Mend("conf-writable", f"chmod 666 {CONF}", f"chmod 644 {CONF}", "SEC014"),
    Mend(
        "dead-plugin",
        "mkdir -p /etc/corosync/service.d; printf 'service {\\n name: pacemaker\\n ver: 1\\n}\\n'"
        " > /etc/corosync/service.d/pcmk",
        "rm -r /etc/corosync/service.d",
        "COR011",
        hidden=True,
    ),
    Mend(
        "two-plugins",
        "mkdir -p /etc/corosync/service.d; cd /etc/corosync/service.d;"
        " printf 'service {\\n name: pacemaker\\n ver: 0\\n}\\n' | tee a > b",
        "rm -r /etc/corosync/service.d",
        "COR011",
        hidden=True,
    ),
    Mend(
        "nobody-passes",
        "chown root:root /var/lib/pacemaker; chmod 700 /var/lib/pacemaker",
        "chown hacluster:haclient /var/lib/pacemaker; chmod 750 /var/lib/pacemaker",
        "SYS008",
    ),
    Mend(
        "start-line",
        "cp -a /etc/default/corosync /tmp/kept; echo START=yes >> /etc/default/corosync",
        "cp -a /tmp/kept /etc/default/corosync",
        "SYS001",
        hidden=True,
    ),
    Mend("key-of-a-user", f"chown nobody {KEY}", f"chown root {KEY}", "SEC003"),
    Mend(
        "folders-missing",
        "cd /var/lib/pacemaker; mv blackbox /tmp/kept.b; mv cores /tmp/kept.c",
        "cd /var/lib/pacemaker; rmdir blackbox cores; mv /tmp/kept.b blackbox; mv /tmp/kept.c cores",
        "SYS008",
    ),
    Mend(
        "log-folder-missing",
        "mv /var/log/corosync /var/log/kept",
        "rmdir /var/log/corosync; mv /var/log/kept /var/log/corosync",
        "COR029",
    ),
)
CONFIGURATION = tuple(
    Mend(name, f"cp -a {CONF} /tmp/kept; sed -i '{change}' {CONF}", f"cp -a /tmp/kept {CONF}", code)
    for name, change, code in (
        ("text-behind-a-value", "s/token: 1000/token: 1000 # ms/", "COR004"),
        ("two-node-misspelt", "s/two_node:/two_nodes:/", "COR005"),
        ("two-node-gone", "/two_node:/d", "QUO001"),
        ("not-an-integer", "s/token: 1000/token: 1s/", "COR006"),
        ("udpu-with-crypto", "s/transport: knet/transport: udpu/", "TOT005"),
        ("cipher-alone", "/crypto_hash:/d", "SEC011"),
        ("unclosed", "$d", "COR001"),
        ("cipher-misspelt", "s/aes256/aes-256/", "COR018"),
    )
)
"""Mistakes in a file that must be the same on all nodes, so no repair writes it."""
WAIT = "crm_resource --wait --timeout=30s"
_UNIT = "[Service]\\nExecStart=/bin/sleep infinity\\n[Install]\\nWantedBy=multi-user.target\\n"
_WEB = (
    f"printf '{_UNIT}' > /etc/systemd/system/lab-web.service; systemctl daemon-reload;"
    " systemctl enable lab-web; printf 'primitive lw systemd:lab-web"
    " op monitor interval=60s timeout=100s op stop timeout=100s interval=0"
    " op start timeout=100s interval=0\\n"
    "location lw-here lw resource-discovery=exclusive inf: n1\\n' > /tmp/lw.crm;"
    " crm -F configure load update /tmp/lw.crm"
)
_LSB = (
    "printf '[Service]\\nExecStart=/bin/sleep infinity\\nRestart=always\\n'"
    " > /etc/systemd/system/lab-app.service; systemctl daemon-reload;"
    " printf '#!/bin/sh\\ncase $1 in start|stop) systemctl $1 lab-app.service;;"
    " status) systemctl is-active -q lab-app.service || exit 3;; esac\\n' > /etc/init.d/lab-app;"
    " chmod +x /etc/init.d/lab-app; printf 'primitive la lsb:lab-app op monitor interval=60s timeout=30s"
    " op start timeout=30s interval=0 op stop timeout=30s interval=0\\n"
    "location la-here la resource-discovery=exclusive inf: n1\\n' > /tmp/la.crm;"
    f" crm -F configure load update /tmp/la.crm; {WAIT}"
)
_MOUNT = (
    # The agent requires a program that loads modules.
    "command -v modprobe || ln -s /bin/true /usr/sbin/modprobe;"
    " mkdir -p /srv/lab-source /srv/lab; printf 'primitive fs ocf:heartbeat:Filesystem params"
    " device=/srv/lab-source directory=/srv/lab fstype=none options=bind op monitor interval=60s"
    " timeout=40s op start timeout=60s interval=0 op stop timeout=60s interval=0\\n"
    "location fs-here fs resource-discovery=exclusive inf: n1\\n' > /tmp/fs.crm;"
    f" crm -F configure load update /tmp/fs.crm; {WAIT}; "
)
_MOUNT_GONE = (
    f"crm resource stop fs; {WAIT}; crm -F configure delete fs-here fs; rmdir /srv/lab-source /srv/lab;"
    " systemctl daemon-reload"
)
_DROP_IN = "/etc/systemd/system/pacemaker.service.d"
HOST = (
    Mend(
        "link-taken-by-hand",
        "cd /etc/systemd/system; rm multi-user.target.wants/chrony.service chronyd.service;"
        " systemctl daemon-reload",
        "systemctl enable --now chrony",
        "TIM001",
    ),
    Mend(
        "two-time-services",
        "cp /bin/sleep /usr/local/bin/ntpd; printf '[Service]\\nExecStart=/usr/local/bin/ntpd 9999\\n"
        "[Install]\\nWantedBy=multi-user.target\\nAlias=lab-time.service\\n'"
        " > /etc/systemd/system/ntpd.service; systemctl daemon-reload; systemctl enable --now ntpd",
        "systemctl disable --now ntpd; rm /etc/systemd/system/ntpd.service /usr/local/bin/ntpd;"
        " systemctl daemon-reload",
        "TIM002",
    ),
    Mend(
        "time-service-by-an-alias",
        "printf '[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n"
        "Alias=ntp.service ntpd.service\n' > /etc/systemd/system/ntpsec.service;"
        " systemctl daemon-reload; systemctl enable ntpsec",
        "systemctl disable ntpsec; rm /etc/systemd/system/ntpsec.service; systemctl daemon-reload",
        "TIM002",
    ),
    Mend(
        "clock-may-jump",
        "cp -a /etc/chrony/chrony.conf /tmp/kept; sed -i '/makestep/d' /etc/chrony/chrony.conf;"
        " echo 'makestep 0.5 -1' >> /etc/chrony/chrony.conf",
        "cp -a /tmp/kept /etc/chrony/chrony.conf",
        "TIM004",
        "reload",
    ),
    Mend(
        "pacemaker-not-at-boot",
        "systemctl disable pacemaker",
        "systemctl enable pacemaker",
        "SYS003",
    ),
    Mend(
        "another-name-at-boot",
        "cp -a /etc/hostname /tmp/kept; printf '# the host\\ndebian\\n' > /etc/hostname",
        "cp -a /tmp/kept /etc/hostname",
        "SYS006",
    ),
    Mend(
        "drop-in-kills",
        f"mkdir {_DROP_IN}; printf '[Service]\\nKillMode=control-group\\nNice=0\\n"
        f"TimeoutStopSec=20s' > {_DROP_IN}/lab.conf; systemctl daemon-reload",
        f"rm -r {_DROP_IN}; systemctl daemon-reload",
        "SYS007",
        "reload",
    ),
    Mend(
        "corosync-waits-for-nothing",
        "sed /network-online/d /lib/systemd/system/corosync.service"
        " > /etc/systemd/system/corosync.service; systemctl daemon-reload",
        "rm /etc/systemd/system/corosync.service; systemctl daemon-reload",
        "SYS002",
    ),
    Mend(
        "service-binds-the-address",
        f"printf '{_UNIT}' > /etc/systemd/system/nginx.service; systemctl daemon-reload;"
        " systemctl enable nginx; mkdir -p /etc/nginx;"
        " echo 'http { server { listen 10.10.0.100:80; } }' > /etc/nginx/nginx.conf",
        "systemctl disable nginx; rm -r /etc/systemd/system/nginx.service /etc/nginx;"
        " systemctl daemon-reload",
        "RES028",
        "reload",
    ),
    Mend(
        "boot-waits-for-nothing",
        "printf '[Match]\\nName=eth0\\n[Network]\\nAddress=10.10.0.1/24\\nKeepConfiguration=yes\\n'"
        " > /etc/systemd/network/lab.network; systemctl unmask systemd-networkd;"
        " systemctl start systemd-networkd",
        "systemctl stop systemd-networkd.socket systemd-networkd; rm /etc/systemd/network/lab.network;"
        " ln -sf /dev/null /etc/systemd/system/systemd-networkd.service; systemctl daemon-reload",
        "SYS002",
    ),
    Mend(
        "upgrades-by-night",
        "printf '#!/bin/sh\\n' > /usr/bin/unattended-upgrade; chmod +x /usr/bin/unattended-upgrade;"
        " echo 'APT::Periodic::Unattended-Upgrade \"1\";' > /etc/apt/apt.conf.d/20lab;"
        " systemctl enable apt-daily-upgrade.timer",
        "rm /usr/bin/unattended-upgrade /etc/apt/apt.conf.d/20lab;"
        " systemctl disable apt-daily-upgrade.timer",
        "SYS005",
    ),
    Mend(
        "stack-is-down",
        "systemctl stop pacemaker corosync",
        "systemctl start pacemaker",
        "RUN001",
        "failover",
        ("cib", "cmap", "processes", "list-units"),
        select="RUN001",
        needs_approval=True,
    ),
    Mend(
        "corosync-given-up",
        f"cp -a {CONF} /tmp/kept; systemctl stop pacemaker corosync; echo 'a {{' >> {CONF};"
        f" for n in 1 2 3 4 5 6 7; do systemctl start corosync; done; cp -a /tmp/kept {CONF}",
        "systemctl reset-failed corosync; systemctl start pacemaker",
        "RUN001",
        "failover",
        ("cib", "cmap", "processes", "list-units"),
        needs_approval=True,
    ),
)
_METAL = "/usr/bin/systemd-detect-virt"
"""Makes the node look like a physical machine."""
_AGENT = "/usr/sbin/fence_ipmilan"
_BOARD = (
    "primitive board stonith:fence_ipmilan params pcmk_host_list=n1 ip=10.10.0.9"
    " op monitor interval=60s\\n"
    "location board-here board -inf: n2\\n"
)
POWER_KEY = Mend(
    "power-key-shuts-down",
    f"cp -a {_METAL} /tmp/kept; printf '#!/bin/sh\\necho none\\nexit 1\\n' > {_METAL};"
    f" cp -a {_AGENT} /tmp/kept.a; cp /usr/sbin/fence_lab {_AGENT};"
    f" printf '{_BOARD}' > /tmp/b.crm; crm -F configure load update /tmp/b.crm; {WAIT}",
    f"crm resource stop board; {WAIT}; crm -F configure delete board-here board;"
    f" cp -a /tmp/kept {_METAL}; cp -a /tmp/kept.a {_AGENT}",
    "FEN024",
    "reload",
)
SBD_DISK = "/dev/lab-sbd"
_DOG = "/sys/class/watchdog"
SBD = Mend(
    "sbd-not-at-boot",
    f"mkdir -p /run/lab-dog/watchdog0; echo iTCO_wdt > /run/lab-dog/watchdog0/identity;"
    f" mount --bind /run/lab-dog {_DOG}; cp -a /etc/default/sbd /tmp/kept;"
    f" echo SBD_DEVICE={SBD_DISK} >> /etc/default/sbd;"
    f" crm -F configure primitive by-sbd stonith:fence_sbd params devices={SBD_DISK};"
    f" {WAIT}",
    f"crm resource stop by-sbd; {WAIT}; crm -F configure delete by-sbd;"
    f" cp -a /tmp/kept /etc/default/sbd; umount {_DOG}",
    "FEN035",
    "restart",
    select="FEN035",
)
_SBD_DROP_IN = "/etc/systemd/system/sbd.service.d"
SBD_DELAY = Mend(
    "sbd-waits-too-long",
    f"cp -a /etc/default/sbd /tmp/kept; echo SBD_DELAY_START=yes >> /etc/default/sbd;"
    f" mkdir {_SBD_DROP_IN}; printf '[Service]\\nTimeoutStartSec=9\\n' > {_SBD_DROP_IN}/sbd.conf;"
    " systemctl enable sbd",
    f"systemctl disable sbd; rm -r {_SBD_DROP_IN}; cp -a /tmp/kept /etc/default/sbd;"
    " systemctl daemon-reload",
    "FEN022",
)
FULL = (
    Mend("no-time-service", "systemctl stop chrony", "systemctl start chrony", "TIM001"),
    Mend(
        "time-service-off",
        "systemctl disable --now chrony",
        "systemctl enable --now chrony",
        "TIM001",
    ),
    Mend(
        "service-of-the-cluster-at-boot",
        _WEB,
        "systemctl disable lab-web; crm resource stop lw; sleep 2;"
        " crm -F configure delete lw-here lw;"
        " rm /etc/systemd/system/lab-web.service; systemctl daemon-reload",
        "RES008",
    ),
    Mend(
        "cluster-mount-in-fstab",
        _MOUNT
        + "cp -a /etc/fstab /tmp/kept; printf '# of the host\\n/srv/lab-source\\t/srv/lab/ none"
        " bind,_netdev\\t0 0' >> /etc/fstab; systemctl daemon-reload",
        f"cp -a /tmp/kept /etc/fstab; {_MOUNT_GONE}",
        "RES038",
        "reload",
    ),
    Mend(
        "cluster-mount-as-a-unit",
        _MOUNT + "printf '[Mount]\\nWhat=/srv/lab-source\\nWhere=/srv/lab\\nOptions=bind\\n"
        "[Install]\\nWantedBy=multi-user.target\\n' > /etc/systemd/system/srv-lab.mount;"
        " systemctl daemon-reload; systemctl enable srv-lab.mount",
        "systemctl disable srv-lab.mount; rm /etc/systemd/system/srv-lab.mount; " + _MOUNT_GONE,
        "RES038",
        "reload",
    ),
    Mend(
        "restarted-behind-the-cluster",
        _LSB,
        f"crm resource stop la; {WAIT}; crm -F configure delete la-here la; rm /etc/init.d/lab-app"
        " /etc/systemd/system/lab-app.service; systemctl daemon-reload",
        "RES016",
        "reload",
    ),
    typical(
        Mend(
            "stale-unit",
            "mkdir -p /etc/systemd/system/corosync.service.d; printf '[Service]\\n#\\n'"
            " > /etc/systemd/system/corosync.service.d/lab.conf",
            "rm -r /etc/systemd/system/corosync.service.d; systemctl daemon-reload",
            "SYS007",
        )
    ),
    Mend(
        "pacemaker-is-down",
        "systemctl stop pacemaker",
        "systemctl start pacemaker",
        "RUN001",
        "failover",
        ("cib", "processes", "list-units"),
        select="RUN001",
        needs_approval=True,
    ),
)
__all__ = [
    "CONF",
    "CONFIGURATION",
    "FILES",
    "FULL",
    "HOST",
    "KEY",
    "POWER_KEY",
    "SBD",
    "SBD_DELAY",
    "SBD_DISK",
    "WAIT",
    "Mend",
]
