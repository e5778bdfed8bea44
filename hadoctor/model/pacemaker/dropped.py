"""What a release of a distribution no longer has. The comment above a row is its source."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.target import DISTRIBUTIONS


class Dropped(NamedTuple):
    """Each table maps a name to its replacement, which may be empty."""

    agents: Mapping[str, str] = {}
    """By full name; a name that ends with `/` matches all that begin with it."""
    classes: Mapping[str, str] = {}
    file_systems: Mapping[str, str] = {}
    doubts: Mapping[str, str] = {}
    """Agents whose name does not tell whether they will work, with the reason."""
    unlisted: str = ""
    """The kind of agents for which there is no complete list, if any."""

    def instead_of(self, agent: str) -> str | None:
        """None if the agent is not known to be dropped."""
        folder, slash, _ = agent.partition("/")
        return self.agents.get(agent, self.agents.get(folder + slash))


def _all(prefix: str, names: str) -> dict[str, str]:
    return {prefix + name: "" for name in names.split()}


_ANY = "resource and fence agents"
_DROPPED = {
    # crmsh 5.1: migration.py and migration-unsupported-resource-agents.txt
    "sles16": Dropped(
        agents={
            **_all(
                "ocf:heartbeat:",
                """AoEtarget AudibleAlarm EvmsSCC Evmsd ICP IPaddr IPv6addr LinuxSCSI ManageRAID
                ManageVE Pure-FTPd ServeRAID SphinxSearchDaemon SysInfo VIPArip WinPopup Xen
                asterisk clvm conntrackd dnsupdate dovecot eDir88 fio gcp-vpc-move-route ids ipsec
                iscsi jboss jira kamailio lxc lxd-info machine-info minio nagios ocivip
                openstack-cinder-volume openstack-floating-ip openstack-info openstack-virtual-ip
                pingd pound proftpd rkt rsyslog scsi2reservation smb-share sybaseASE syslog-ng
                varnish vdo-vol vmware vsftpd zabbixserver""",
            ),
            **_all(
                "stonith:fence_",
                "amt compute docker evacuate ldom legacy openstack powerman rhevm xenapi zvm",
            ),
            "ocf:pacemaker:o2cb": "",
            "ocf:suse:SAPHana": "ocf:suse:SAPHanaController of SAPHanaSR-angi",
            "stonith:external/sbd": "stonith:fence_sbd",
            # Pacemaker runs all plugins of cluster-glue through fence_legacy.
            "stonith:external/": "a fence_* agent for the same device",
        },
        classes=dict.fromkeys(("lsb", "service"), "a systemd unit or an OCF agent"),
        file_systems={"ocfs2": "GFS2"},
        doubts={
            "ocf:suse:SAPHanaController": "it must come from SAPHanaSR-angi, not from the"
            " classic SAPHanaSR-ScaleOut"
        },
    ),
    # fence-agents.spec of OpenELA: el9 has every agent of el8.
    "rhel9": Dropped(unlisted="resource agents"),
    # "Considerations in adopting RHEL 10": the Resilient Storage Add-On is removed.
    "rhel10": Dropped(
        agents={"ocf:pacemaker:controld": "", "ocf:heartbeat:lvmlockd": ""},
        file_systems={"gfs2": ""},
        unlisted=_ANY,
    ),
    # The files in the packages resource-agents, pacemaker-resource-agents, cluster-glue and
    # fence-agents*, compared with the release before.
    "debian12": Dropped(_all("ocf:pacemaker:", "SystemHealth pingd")),
    "debian13": Dropped(
        _all("ocf:pacemaker:", "o2cb"),
        doubts={
            "stonith:fence_zvmip": "it needs the package fence-agents-zvm, which fence-agents does"
            " not install"
        },
    ),
    "ubuntu24.04": Dropped(unlisted=_ANY),
    "ubuntu26.04": Dropped(unlisted=_ANY),
}
_BASED_ON = {"pve8": "debian12", "pve9": "debian13"}


def dropped(name: str) -> Dropped:
    """Includes what earlier releases have dropped, as an upgrade may skip one."""
    if not name:
        return Dropped()
    own = _DROPPED.get(_BASED_ON.get(name, name), Dropped())
    earlier = dropped(DISTRIBUTIONS[name].follows)
    return own._replace(
        agents={**earlier.agents, **own.agents},
        classes={**earlier.classes, **own.classes},
        file_systems={**earlier.file_systems, **own.file_systems},
    )
