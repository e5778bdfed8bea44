"""The agents and parameters of the releases that `agents` has no meta-data for."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import cache, lru_cache
from types import MappingProxyType
from typing import NamedTuple

from hadoctor.model.pacemaker import agents
from hadoctor.model.pacemaker.agents import Agent
from hadoctor.target import DISTRIBUTIONS

# From the sources of resource-agents 3.9.1 to 4.18.0 and of Pacemaker 1.1.5 to 3.0.2: all parameters that a
# release declares, or that the agent reads without declaring them.
_OTHER_RELEASE_PARAMETERS = """
    heartbeat:Filesystem kill_signals ocfs2_cluster ocfs2_configfs signal_delay term_signals
    heartbeat:IPaddr netmask
    heartbeat:IPaddr2 arp_mac check_link_status clusterip_chain clusterip_firewall
        clusterip_hash_seed clusterip_mac_mangle clusterip_table netmask proto
    heartbeat:IPsrcaddr broadcast ip nic pref
    heartbeat:LVM-activate degraded_activation majority_pvs volgrpname
    heartbeat:NodeUtilization pidfile
    heartbeat:SAPInstance IS_MINIMAL_PROBE
    heartbeat:Squid squid_confirm_trialcount squid_suspend_trialcount
    heartbeat:WAS6 profileName
    heartbeat:aliyun-vpc-move-ip ADDRESS INTERFACE ROUTING_TABLE
    heartbeat:aws-vpc-move-ip auth_type awscli_timeout curl_retries curl_sleep
    heartbeat:aws-vpc-route53 auth_type curl_retries curl_sleep region
    heartbeat:awseip auth_type curl_retries curl_sleep region
    heartbeat:awsvip auth_type curl_retries curl_sleep interface region
    heartbeat:azure-events-az request_timeout retry_count retry_wait
    heartbeat:azure-lb listen
    heartbeat:conntrackd conntrackd
    heartbeat:crypt use_clevis
    heartbeat:db2 monitor_retries monitor_retries_sleep monitor_retry_all_errors
        skip_basic_sql_health_check
    heartbeat:dnsupdate opts
    heartbeat:docker container daemon_pidfile
    heartbeat:docker-compose svcname
    heartbeat:ethmonitor check_level multiplicator
    heartbeat:galera evict_outdated_slaves max_slave_lag reader_attribute
        replication_master_ssl_ca replication_master_ssl_cert replication_master_ssl_key
        replication_passwd replication_port replication_require_ssl replication_user test_passwd
        test_table test_user
    heartbeat:iSCSILogicalUnit block_size scst_bstype write_cache
    heartbeat:iSCSITarget portal
    heartbeat:iface-bridge multicast_querier
    heartbeat:lvmlockd with_cmirrord
    heartbeat:mariadb evict_outdated_slaves max_slave_lag reader_attribute
        replication_master_ssl_ca replication_master_ssl_cert replication_master_ssl_key
        replication_require_ssl
    heartbeat:minio conffile volumnpaths
    heartbeat:mpathpersist mpathpersist_binary
    heartbeat:mysql-proxy group user
    heartbeat:named rootdir
    heartbeat:nfsserver lockd_tcp_port lockd_udp_port mountd_port nfs_notify_cmd nfsd_args
        rquotad_port statd_outgoing_port statd_port
    heartbeat:nginx client nginx testconffile testurl
    heartbeat:openstack-cinder-volume node_id_cache_file
    heartbeat:openstack-floating-ip delay
    heartbeat:openstack-virtual-ip delay
    heartbeat:oraasm monitor_resources
    heartbeat:oracle tns_admin
    heartbeat:oralsnr tns_svc_name
    heartbeat:ovsmonitor check_level multiplicator
    heartbeat:pgagent executable
    heartbeat:pgsql check_count external_standby_node_list replication_slot stop_escalation
    heartbeat:pingd update
    heartbeat:portblock firewall method status_check
    heartbeat:pound client_ctl
    heartbeat:sg_persist sg_persist_binary
    heartbeat:storage-mon check_interval daemonize
    heartbeat:sybaseASE deep_probe_timeout is_rgmanager_wrapper shutdown_timeout start_timeout
    heartbeat:varnish binary thread_pools worker_threads
    pacemaker:Dummy dummy
    pacemaker:HealthCPU dampening
    pacemaker:HealthIOWait dampening
    pacemaker:SysInfo mind_disk_free
    pacemaker:controld allow_fencing_disabled configdir sctp
    pacemaker:ping interval section set state
"""
"""One line per agent: its provider and type, then its parameters. Lines with a deeper indent continue the
line above."""

OTHER_AGENT_TYPES = frozenset(
    "ganesha-nfs ibmmq mediationzone fence_pcmk fence_vxfence fence_xcat".split()
)
"""The types of agents that exist only in other releases and packages."""

_NOT_ALWAYS_REQUIRED = {("awseip", "allocation_id")}
"""Parameters that only some releases require."""

FORMER_NAMES = {("aws-vpc-move-ip", "ip"): "address"}
"""The older name under which an agent also accepts a required parameter, by agent type and parameter. Rule
RES002 does not report the parameter as missing if that name is set."""


def accepts_parameter(agent: Agent, parameter: str) -> bool:
    """Returns whether any release of the agent declares or reads this parameter."""
    return agent.takes_parameter(parameter) or parameter in _parameters_by_agent().get(
        agent.copied_from or agent.name, ()
    )


@lru_cache(maxsize=1000)
def required_parameters(cls: str, provider: str, type: str) -> tuple[str, ...]:
    """Returns the parameters that every release of an agent requires."""
    agent = agents.agent(cls, provider, type)
    return (
        ()
        if agent is None
        else tuple(
            parameter.name
            for parameter in agent.parameters.values()
            if parameter.required
            and not parameter.default
            and (type, parameter.name) not in _NOT_ALWAYS_REQUIRED
        )
    )


def has_complete_history(agent: Agent) -> bool:
    """Returns whether the parameters of all releases of the agent are known. `_OTHER_RELEASE_PARAMETERS`
    covers only the agents of resource-agents and of Pacemaker, and not their copies under other
    providers."""
    return not agent.copied_from and agent.package.startswith(("resource-agents ", "pacemaker"))


@cache
def _parameters_by_agent() -> dict[str, frozenset[str]]:
    """Returns the parameters of other releases by the full name of their agent."""
    by_agent: dict[str, frozenset[str]] = {}
    for row in _OTHER_RELEASE_PARAMETERS.replace("\n        ", " ").split("\n"):
        name, *parameters = row.split() or [""]
        by_agent[f"ocf:{name}"] = frozenset(parameters)
    return by_agent


def correct_agent_name(cls: str, provider: str, type: str) -> str | None:
    """Returns the full name of the intended agent if this name is certainly misspelt; otherwise None.

    A name that only adds a number or a word to a known name is probably the user's own agent."""
    agent = agents.agent(cls, provider, type)
    if agent is not None:
        # The type is known, but perhaps only under another provider; `copied_from` is then the full name of
        # the known agent. The given provider counts as misspelt only if it looks like a typo of the known
        # one.
        is_typo = agent.is_presumed_copy and _is_within_one_typo(
            provider.lower(), agent.copied_from.split(":")[1]
        )
        return agent.copied_from if is_typo else None
    # The agent may exist: it is from another release, or from a provider whose agents are unknown.
    if type in OTHER_AGENT_TYPES or (
        cls == "ocf" and provider not in ("heartbeat", "pacemaker", "suse")
    ):
        return None
    # A fence agent that was given the class ocf.
    if cls == "ocf" and agents.agent("stonith", "", type) is not None:
        return f"stonith:{type}"
    # Other names belong to plugins such as those of cluster-glue, which are not all known.
    if cls == "stonith" and not type.lower().startswith("fence"):
        return None
    suggestion = agents.suggest_agent(cls, provider, type)
    if suggestion is None:
        return None
    if (
        cls == "ocf"
        and not suggestion.startswith(f"ocf:{provider}:")
        and not agents.packaged_agent(*suggestion.split(":"))
    ):
        return None  # People install the agents of third parties in any folder.
    known_type = suggestion.rpartition(":")[2]
    if known_type.lower() == type.lower():
        return suggestion
    # `suffix` is what the longer name adds to the shorter one. It equals `longer` if the names begin
    # differently.
    longer, shorter = sorted((known_type, type), key=len, reverse=True)
    suffix = longer.removeprefix(shorter)
    digits = {char for char in known_type if char.isdigit()}
    # Names with different digits, such as IPaddr2 and IPaddr3, are different agents.
    if digits != {char for char in type if char.isdigit()}:
        return None
    # A very short name resembles too many others, and a suffix such as `-x` or `_` is no typo.
    if len(type) < 5 or (longer != suffix and not suffix.isalpha()):
        return None
    return suggestion if _is_within_one_typo(type, known_type) else None


def _is_within_one_typo(name: str, other: str) -> bool:
    """Returns whether two names differ by one typo: one letter added, missing or replaced, or two
    neighbours swapped."""
    from hadoctor.source import suggest

    return name == other or suggest(name, [other], distance=1) is not None


def suggest_parameter(agent: Agent, name: str) -> str | None:
    """Returns the parameter that was probably meant by `name`, which the agent does not have."""
    from hadoctor.source import suggest

    candidates = list(agent.parameters)
    if agent.name.startswith("stonith:") and name.startswith("pcmk"):
        from hadoctor.model.pacemaker.option import Place
        from hadoctor.model.pacemaker.options import names

        candidates = list(names(Place.FENCE))
    normalized = _normalize_name(name)
    equivalent = next((known for known in candidates if _normalize_name(known) == normalized), None)
    # Fewer typos are allowed if the name may be a real parameter of a release that is unknown here.
    max_typos = 3 if len(name) >= 9 else 2
    if not has_complete_history(agent):
        max_typos = 2 if len(name) >= 14 and agent.name.startswith("ocf:") else 1
    return equivalent or suggest(name, candidates, distance=max_typos)


def is_modified_copy(agent: Agent, parameters: Iterable[str]) -> bool:
    """Returns whether a presumed copy of an agent is configured with a parameter that the original does not
    have, and that is no misspelling either. The copy must then differ from the original, so the original's
    meta-data do not apply to it. A presumed copy has the type of a known agent, but another provider."""
    return agent.is_presumed_copy and any(
        not accepts_parameter(agent, name) and suggest_parameter(agent, name) is None
        for name in parameters
    )


def _normalize_name(name: str) -> str:
    return name.lower().replace("-", "").replace("_", "")


class RetiredAgent(NamedTuple):
    """Why an agent is deprecated or removed, and what replaces it."""

    why: str
    successor: str = ""
    """The full name of the successor."""
    removed_in: str = ""
    """The Pacemaker release that removed the agent; `0` if no current release has it."""
    shared_parameters: frozenset[str] = frozenset()
    """The parameters that mean the same in the successor. Set only if changing the type is enough to
    switch."""


_IPADDR2 = "ocf:heartbeat:IPaddr2"
_EVMS_REASON = "EVMS is no longer maintained, and the agent may be removed"

RETIRED_AGENTS: Mapping[str, RetiredAgent] = MappingProxyType(
    {
        "ocf:heartbeat:IPaddr": RetiredAgent(
            "it relies on ifconfig and interface aliases",
            _IPADDR2,
            shared_parameters=frozenset({"ip", "nic", "cidr_netmask", "broadcast", "iflabel"}),
        ),
        "ocf:heartbeat:IPv6addr": RetiredAgent("IPaddr2 also supports IPv6", _IPADDR2),
        "ocf:heartbeat:LVM": RetiredAgent(
            "it cannot protect a volume group", "ocf:heartbeat:LVM-activate"
        ),
        "ocf:heartbeat:Raid1": RetiredAgent(
            "it was written for the old raidtools", "ocf:heartbeat:mdraid"
        ),
        "ocf:heartbeat:clvm": RetiredAgent("LVM 2.03 removed clvmd", "ocf:heartbeat:lvmlockd"),
        "ocf:lvm2:clvmd": RetiredAgent("LVM 2.03 removed clvmd", "ocf:heartbeat:lvmlockd", "0"),
        "ocf:heartbeat:EvmsSCC": RetiredAgent(_EVMS_REASON),
        "ocf:heartbeat:Evmsd": RetiredAgent(_EVMS_REASON),
        "ocf:heartbeat:LinuxSCSI": RetiredAgent(
            "SCSI reservations replaced it, and the agent may be removed"
        ),
        "ocf:heartbeat:pingd": RetiredAgent(
            "it is deprecated and may be removed", "ocf:pacemaker:ping"
        ),
        "ocf:pacemaker:pingd": RetiredAgent(
            "Pacemaker no longer includes it", "ocf:pacemaker:ping", "0"
        ),
        "ocf:heartbeat:drbd": RetiredAgent(
            "it supported only DRBD 0.7 and 8.0", "ocf:linbit:drbd", "0"
        ),
        "ocf:pacemaker:o2cb": RetiredAgent("Pacemaker 3.0 removed it", "", "3.0"),
        "ocf:heartbeat:rkt": RetiredAgent("rkt is no longer maintained", "ocf:heartbeat:podman"),
    }
)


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
