"""Features that releases of distributions have dropped. The comment above a row names its source."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from hadoctor.target import DISTRIBUTIONS


class DroppedFeatures(NamedTuple):
    """The agents, resource classes and file systems that a release of a distribution no longer has.

    Each table maps a name to its replacement, which may be empty."""

    agents: Mapping[str, str] = {}
    """The keys are full names; a key that ends with `/` matches all agents that begin with it."""
    classes: Mapping[str, str] = {}
    file_systems: Mapping[str, str] = {}
    uncertain_agents: Mapping[str, str] = {}
    """The agents for which the name alone does not tell whether they work, each with the condition."""
    unlisted_agent_kinds: str = ""
    """The kinds of agents, as words for a message, for which hadoctor has no complete list of what the
    release has dropped; empty if the lists are complete."""

    def replacement_for(self, agent: str) -> str | None:
        """Returns the replacement of a dropped agent, which may be empty; None if the agent is not known to
        be dropped."""
        folder, slash, _ = agent.partition("/")
        return self.agents.get(agent, self.agents.get(folder + slash))


def _without_replacement(prefix: str, names: str) -> dict[str, str]:
    """Returns a table of the space-separated `names`, each with `prefix` before it and an empty
    replacement."""
    return {prefix + name: "" for name in names.split()}


_ALL_AGENT_KINDS = "resource and fence agents"
_DROPPED = {
    # crmsh 5.1: migration.py and migration-unsupported-resource-agents.txt
    "sles16": DroppedFeatures(
        agents={
            **_without_replacement(
                "ocf:heartbeat:",
                """AoEtarget AudibleAlarm EvmsSCC Evmsd ICP IPaddr IPv6addr LinuxSCSI ManageRAID
                ManageVE Pure-FTPd ServeRAID SphinxSearchDaemon SysInfo VIPArip WinPopup Xen
                asterisk clvm conntrackd dnsupdate dovecot eDir88 fio gcp-vpc-move-route ids ipsec
                iscsi jboss jira kamailio lxc lxd-info machine-info minio nagios ocivip
                openstack-cinder-volume openstack-floating-ip openstack-info openstack-virtual-ip
                pingd pound proftpd rkt rsyslog scsi2reservation smb-share sybaseASE syslog-ng
                varnish vdo-vol vmware vsftpd zabbixserver""",
            ),
            **_without_replacement(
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
        uncertain_agents={
            "ocf:suse:SAPHanaController": "it must come from SAPHanaSR-angi, not from the"
            " classic SAPHanaSR-ScaleOut"
        },
    ),
    # fence-agents.spec of OpenELA: el9 has every agent of el8.
    "rhel9": DroppedFeatures(unlisted_agent_kinds="resource agents"),
    # "Considerations in adopting RHEL 10": the Resilient Storage Add-On is removed.
    "rhel10": DroppedFeatures(
        agents={"ocf:pacemaker:controld": "", "ocf:heartbeat:lvmlockd": ""},
        file_systems={"gfs2": ""},
        unlisted_agent_kinds=_ALL_AGENT_KINDS,
    ),
    # The files in the packages resource-agents, pacemaker-resource-agents, cluster-glue and
    # fence-agents*, compared with the release before.
    "debian12": DroppedFeatures(_without_replacement("ocf:pacemaker:", "SystemHealth pingd")),
    "debian13": DroppedFeatures(
        _without_replacement("ocf:pacemaker:", "o2cb"),
        uncertain_agents={
            "stonith:fence_zvmip": "it needs the package fence-agents-zvm, which fence-agents does"
            " not install"
        },
    ),
    "ubuntu24.04": DroppedFeatures(unlisted_agent_kinds=_ALL_AGENT_KINDS),
    "ubuntu26.04": DroppedFeatures(unlisted_agent_kinds=_ALL_AGENT_KINDS),
}
_BASED_ON = {"pve8": "debian12", "pve9": "debian13"}
"""The Debian release whose agents each release of Proxmox VE has."""


def dropped_features(name: str) -> DroppedFeatures:
    """Returns what the distribution release `name` has dropped. This includes what earlier releases
    dropped, as an upgrade may skip a release."""
    if not name:
        return DroppedFeatures()
    latest = _DROPPED.get(_BASED_ON.get(name, name), DroppedFeatures())
    earlier = dropped_features(DISTRIBUTIONS[name].previous_release)
    return latest._replace(
        agents={**earlier.agents, **latest.agents},
        classes={**earlier.classes, **latest.classes},
        file_systems={**earlier.file_systems, **latest.file_systems},
    )
