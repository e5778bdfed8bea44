"""The agents and parameters of the releases that `agents` has no meta-data for."""

from __future__ import annotations

from functools import cache, lru_cache

from hadoctor.model.pacemaker import agents
from hadoctor.model.pacemaker.agents import Agent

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

FENCE_LOGIN = {"ip": ("ipaddr", "hostname"), "username": ("login", "userid")}
"""The parameters with which a fence agent reaches its device, with their older names. Other parameters that
fence agents declare as required may come from the fencer or the environment, or differ between releases."""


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
            and (cls != "stonith" or parameter.name in FENCE_LOGIN)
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
