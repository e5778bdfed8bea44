"""Says what SELinux has denied, and how to allow just that: with a label, a port type or a boolean.

The names are those of the targeted policy of Fedora, RHEL and SLES 16."""

from __future__ import annotations

from typing import NamedTuple

from hadoctor.command import in_order, instruction, prefixed, sh
from hadoctor.facts.logs.denials import Denial


class _Policy(NamedTuple):
    """What the policy offers for a domain."""

    programs: tuple[str, ...]
    """How the names of its programs begin. setroubleshoot names no domain."""
    port_type: str = ""
    connect_boolean: str = ""
    data_type: str = ""


_POLICIES = {
    "haproxy_t": _Policy(("haproxy",), "http_port_t", "haproxy_connect_any"),
    "httpd_t": _Policy(
        ("httpd", "nginx"), "http_port_t", "httpd_can_network_connect", "httpd_sys_content_t"
    ),
    "mysqld_t": _Policy(
        ("mysqld", "mariadbd"), "mysqld_port_t", "mysql_connect_any", "mysqld_db_t"
    ),
    "postgresql_t": _Policy(("postgres", "postmaster"), "postgresql_port_t", "", "postgresql_db_t"),
    "redis_t": _Policy(("redis",), "redis_port_t", "", "redis_var_lib_t"),
    "named_t": _Policy(("named",), "dns_port_t", "", "named_zone_t"),
    "slapd_t": _Policy(("slapd",), "ldap_port_t", "", "slapd_db_t"),
    "smbd_t": _Policy(("smbd",), "smbd_port_t", "", "samba_share_t"),
    "squid_t": _Policy(("squid",), "squid_port_t", "squid_connect_any", "squid_cache_t"),
    "fenced_t": _Policy(("fence_",), "", "fenced_can_network_connect"),
    "cluster_t": _Policy(("corosync", "pacemaker"), "", "cluster_can_network_connect"),
}
_NFS_BOOLEANS = {"httpd_t": "httpd_use_nfs", "smbd_t": "samba_share_nfs"}
_UNASSIGNED_PORTS = ("port_t", "unreserved_port_t", "reserved_port_t", "hi_reserved_port_t")
"""The types of the ports that the policy gives to no service."""
_GENERAL_LABELS = ("", "default_t", "unlabeled_t", "file_t", "mnt_t", "var_t", "var_lib_t", "usr_t")
"""The types of files in a place that the policy does not know, or on a new file system."""
_FIXED_LABELS = ("proc_", "sysctl_", "sysfs_", "cgroup_", "debugfs_", "nfs_", "cifs_", "shadow_")
"""How the types begin that relabelling cannot or must not change."""
_FILE_CLASSES = {
    "file": "the file",
    "dir": "the folder",
    "directory": "the folder",
    "lnk_file": "the link",
    "sock_file": "the socket",
    "fifo_file": "the pipe",
}


def describe_denial(denial: Denial) -> str:
    """Returns what SELinux has denied, or will deny when it enforces, as a sentence for a finding."""
    sentence = _refusal(denial)
    return f"{sentence}, once it enforces its policy" if denial.is_permissive else sentence


def _refusal(denial: Denial) -> str:
    subject = denial.program or denial.domain or "a program"
    if denial.port:
        verb = "connect to" if "name_connect" in denial.access else "listen on"
        refusal = "will not let" if denial.is_permissive else "did not let"
        return f"SELinux {refusal} {subject} {verb} port {denial.port}"
    target = _FILE_CLASSES.get(denial.object_class, denial.object_class or "an object")
    name = f" '{denial.name}'" if denial.name else ""
    label = f", which is labelled {denial.label}" if denial.name and denial.label else ""
    access = ", ".join(denial.access)
    refusal = "will deny" if denial.is_permissive else "denied"
    if denial.object_class.startswith("cap"):
        return f"SELinux {refusal} {subject} the capability {access}"
    return f"SELinux {refusal} {subject} access ({access}) to {target}{name}{label}"


def advice_for_denial(denial: Denial) -> str:
    """Returns how to allow the access. The policy is local, so each node needs the change."""
    domain = denial.domain or next(
        (name for name, known in _POLICIES.items() if denial.program.startswith(known.programs)), ""
    )
    policy = _POLICIES.get(domain, _Policy(()))
    if boolean := _boolean(denial, domain, policy):
        return in_order("allow it on every node", sh("setsebool -P {} on", boolean))
    if denial.port and "name_bind" in denial.access:
        return _port_advice(denial, policy)
    if denial.object_class in _FILE_CLASSES and not denial.label.startswith(_FIXED_LABELS):
        return _label_advice(denial, policy)
    search = sh("ausearch -m avc,user_avc | audit2why")
    return in_order("see which boolean or rule allows it, and add that on every node", search)


def _boolean(denial: Denial, domain: str, policy: _Policy) -> str:
    """Returns the boolean that allows the access; empty if none is known."""
    if "name_connect" in denial.access:
        is_ssh = domain == "fenced_t" and denial.port == "22"
        return "fenced_can_ssh" if is_ssh else policy.connect_boolean
    if denial.label == "nfs_t":
        return _NFS_BOOLEANS.get(domain, "")
    is_cluster_file = denial.label.startswith("cluster_") and not denial.concerns_cluster
    return "daemons_enable_cluster_mode" if is_cluster_file else ""


def _port_advice(denial: Denial, policy: _Policy) -> str:
    # semanage refuses to add a port that has a type of its own.
    is_assigned = denial.label not in ("", "ephemeral_port_t", *_UNASSIGNED_PORTS)
    command = sh(
        "semanage port {} -t {} -p {} {}",
        "-m" if is_assigned else "-a",
        policy.port_type or "TYPE",
        "udp" if denial.object_class == "udp_socket" else "tcp",
        denial.port,
    )
    step = instruction("give the port the service's type on every node", command)
    if policy.port_type:
        return step
    return in_order("list the types", sh("semanage port -l"), prefixed("then ", step))


def _label_advice(denial: Denial, policy: _Policy) -> str:
    if policy.data_type and denial.label in _GENERAL_LABELS:
        is_written = not {"write", "create", "add_name", "append"}.isdisjoint(denial.access)
        is_web_data = is_written and policy.data_type == "httpd_sys_content_t"
        label = "httpd_sys_rw_content_t" if is_web_data else policy.data_type
        command = sh("semanage fcontext -a -t {} 'FOLDER(/.*)?'", label)
        return in_order(
            "label the service's directory, on every node and while it is mounted",
            command,
            sh("restorecon -Rv FOLDER"),
        )
    # The kernel often logs only the last part of a path.
    command = sh("restorecon -Rv {}", denial.name if denial.name.startswith("/") else "PATH")
    return in_order(
        "restore its label",
        command,
        "if the label does not change, assign one with semanage fcontext",
    )
