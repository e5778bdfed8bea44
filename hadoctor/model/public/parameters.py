"""Knows the parameters and options of Pacemaker and its agents whose values are public."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache, lru_cache

from hadoctor.model.pacemaker.agents import parameter_types
from hadoctor.model.pacemaker.option import OptionType
from hadoctor.model.pacemaker.options import OPTIONS
from hadoctor.model.pacemaker.options.retired import REPLACEMENTS
from hadoctor.model.public.parts import Part, withheld
from hadoctor.model.public.vocabulary import intended_word
from hadoctor.util.secret_names import is_secret_name

_PUBLIC_ENDING = re.compile(
    r"(?:file|dir|directory|path|binary|addr|address|addresses|host|hostname|name|user|group|domain"
    r"|timeout|interval|delay|retries|limit|version|protocol|method|score|device|socket)\d*\Z"
    r"|(?<![a-z])(?:ip|ips|vip|port|ports|id|bin|exe|home|conf|config|log|pid|mode|type|level|list|map"
    r"|nodes?|hosts|size|count|time|wait|min|max|prefix|suffix|role|state|attribute|profile|zone|region"
    r"|interface|nic|mac|server|policy|action|url|uri|endpoint|cert|cacert|enabled?|sg)(?:_?\d+)?\Z"
)
"""Matches the end of a name that says what the value is, whatever the agent."""
_SET_BY_AGENTS = re.compile(r"hana_|lpa_|master_|#|.*_(?:repl_info|data_status|master_baseline)")
"""Matches the start of the attributes in which agents and Pacemaker keep their state."""
_STATE_OF_NODE = re.compile(
    r"(?:fail_count|last_failure|ping|ethmonitor|ocf_|runs_ers|rmq_node_attr|db2hadr|lsn_location)"
    r"|(?:shutdown|terminate|probe_complete|readable|writable)\Z"
    r"|.*_(?:status|xlog_loc|gtid|last_committed|bootstrap|no_grastate)\Z"
)
"""Matches the transient attributes that Pacemaker and common agents set."""
_FLAG_OR_SCORE = re.compile(
    rb"(?i)[\"']?(?:[+-]?(?:\d{1,5}|inf|infinity)|true|false|yes|no|on|off|red|yellow|green)[\"']?"
)
_PUBLIC_NAMES = """
    id class provider kind symmetrical sequential require_all score_attribute weight influence attribute
    resource_discovery ordering operation rule ref id_ref target target_pattern index devices expires
    lifetime boolean_op ticket
    loss_policy rsc first then start end years months weeks days hours minutes seconds weekdays
    monthdays yeardays weekyears moon ocf_check_level depth cpu memory hv_memory host_memory capacity
    site pingd ping standby maintenance timestamp_format xpath reference object_type tag
    transport link linknumber token_coefficient join consensus two_node wait_for_all auto_tie_breaker
    last_man_standing last_man_standing_window expected_votes votes model algorithm tie_breaker cipher
    hash mcastport broadcast netmtu ttl to_syslog to_logfile debug timestamp syslog_facility
    cidr cidr_netmask netmask iflabel gateway destination source table metric family clusterip_hash
    ipaddress ipv6addr deviceip crosscableip pduip ipport portno portal portals proto nodelist hostlist
    preferred_lft nodad noprefixroute run_arping arp_bg arp_sender bridge bridge_slaves bond iface
    listen listener multiplier dampen attempts direction
    fstype force_unmount run_fsck fsid clientspec share volume vgname volgrpname lvname lvtype pool
    partial_activation majority_pvs raiddev raiddevs raidconf md_dev devs disks drives diskgroup
    encrypted_dev crypt_dev iqn target_iqn nqn nqns allowed_initiators implementation scsi_sn lun
    drbd_resource drbdconf nfs_server_scope nfs_init_script rmtab_backup mount_points
    sid instancenumber dbtype dbinstance prefer_site_takeover automated_register monitor_services
    instance service services daemon script agent program httpd client statusurl testurl status10url
    test20url pgctl pgdata pgdba pgdb pglibs pgport psql repuser test_table replication_slot_name
    maxlag catalina_base catalina_out envfiles hypervisor migrateuri remoteuri migration_transport
    snapshot routing_table project cloud vpc_network hostedzoneid subscriptionid tenantid userid uuid
    login plug switch ipmitool awscli gcloud separator privlvl lanplus crashdump fake passwd_script
    password_script pve_node vmtype namespace plugzonemap monitor_scripts
"""
"""Further names, which Pacemaker, pcs or a common agent defines."""
_FREE_TEXT_OPTIONS = ("description", "options", "run-command", "notification-recipient")
_PUBLIC_URLS = ("statusurl", "testurl", "status10url", "test20url", "hypervisor")
"""The URLs whose path is public. The path of any other URL can grant access, for example to a webhook."""
_MOUNT_OPTION = (
    rb"(?<![^\s\"',])(?:r[ow]|r?bind|defaults|_netdev|nofail|hard|soft|a?sync|tcp|udp|discard|insecure"
    rb"|(?:no)?(?:auto|atime|diratime|relatime|exec|suid|dev|acl|lock|intr|uuid|quota)|user_xattr"
    rb"|mountpoint|(?:[ug]id|(?:nfs)?vers|[rw]size|timeo|retrans)=[\d.]+"
    rb"|(?:no_)?(?:root_squash|all_squash|subtree_check)|subvol(?:id)?=[^\s\"',]*)(?![^\s\"',])"
)
_ONE_PLAIN_WORD = re.compile(rb"[^\s:]*")
"""Matches a value that can have neither a URL nor a further parameter, as most values do."""
_NEXT_PAIR = re.compile(rb"\s-{0,2}([A-Za-z][\w.-]{0,99})=")
_URL = re.compile(rb"://([^/?\s@]*@)?[^/?\s]*/?([^?\s]*\??)")


def _normalized(name: str) -> str:
    return name.lower().lstrip("$-").replace("-", "_")


@cache
def _public_names() -> frozenset[str]:
    options = (
        name
        for option in OPTIONS
        if option.type is not OptionType.TEXT or option.name not in _FREE_TEXT_OPTIONS
        for name in (option.name, *option.old_names)
    )
    retired = (name for _, name in REPLACEMENTS if name not in _FREE_TEXT_OPTIONS)
    return frozenset(map(_normalized, (*options, *retired, *_PUBLIC_NAMES.split())))


@cache
def _agent_parameters() -> dict[str, bool]:
    """Returns the parameters of all known agents, each with whether it is a number, switch or choice."""
    by_name: dict[str, bool] = {}
    for name, kind in dict.fromkeys(parameter_types()):
        name = _normalized(name)
        by_name[name] = by_name.get(name, True) and kind != "string"
    return by_name


def _is_listed(name: str) -> bool:
    return name in _public_names() or bool(
        _SET_BY_AGENTS.match(name) or _PUBLIC_ENDING.search(name)
    )


@lru_cache(maxsize=1024)
def known_name(name: str) -> str:
    """Returns the option or agent's parameter that a name is meant to be, even if it is misspelt. The result
    is empty for any other name."""
    name = _normalized(name)
    if name in _public_names() or name in _agent_parameters():
        return name
    return intended_word(name, _all_names())


@cache
def _all_names() -> tuple[str, ...]:
    return (*_agent_parameters(), *sorted(_public_names()))


@lru_cache(maxsize=1024)
def has_public_value(name: str) -> bool:
    """Returns whether a parameter is known to hold a name, address, path, number, duration, choice or list
    of nodes. A misspelt name counts as the intended one, because its fix shows the value under that name."""
    # To pcs, `token` is corosync's timeout. The token of an API is masked by its name.
    if name == "token" or (_is_listed(_normalized(name[-100:])) and not _is_secret(name)):
        return True
    if _is_secret(name) or _is_secret(known := known_name(name[-100:])):
        return False
    return _is_listed(known) or _agent_parameters().get(known, False)


def _is_secret(name: str) -> bool:
    return is_secret_name(name.encode(errors="replace"))


def value_parts(data: bytes, name: str, start: int, end: int) -> Iterator[Part]:
    """Yields the parts of the value of a parameter."""
    if not has_public_value(name):
        # Findings about file systems depend on these options, which are choices.
        keywords = re.compile(_MOUNT_OPTION).finditer(data[start:end] if name == "options" else b"")
        position = start
        for keyword in keywords:
            yield from _withheld_items(data, position, start + keyword.start())
            position = start + keyword.end()
        yield from _withheld_items(data, position, end)
        return
    public_end = _end_of_public_text(data, name, start, end)
    yield Part(start, public_end, is_public=True)
    yield from withheld(data, public_end, end)


def attribute_parts(data: bytes, name: str, start: int, end: int) -> Iterator[Part]:
    """Yields the parts of the value of a node attribute in a status or log.

    Agents keep flags and scores under names that the user chooses. A diagnosis needs them, so they are
    public too, unless the name is that of a secret."""
    is_state = _STATE_OF_NODE.match(_normalized(name)) or _FLAG_OR_SCORE.fullmatch(data, start, end)
    return value_parts(data, "name" if is_state and not _is_secret(name) else name, start, end)


def is_public_setting(name: str, value: str) -> bool:
    """Returns whether a report shows the whole value of a parameter."""
    data = value.encode(errors="replace")
    return all(part.is_public for part in value_parts(data, name, 0, len(data)))


def _withheld_items(data: bytes, start: int, end: int) -> Iterator[Part]:
    """Withholds a range, except the commas that separate it from the mount options around it."""
    text = data[start:end]
    yield from withheld(data, end - len(text.lstrip(b",")), start + len(text.rstrip(b",")))


def _end_of_public_text(data: bytes, name: str, start: int, end: int) -> int:
    """Returns where a public value continues with something else: the path or query of a URL, or a further
    parameter after a quote that was not closed."""
    if _ONE_PLAIN_WORD.fullmatch(data, start, end):
        return end
    ends = [end]
    if url := _URL.search(data, start, end):
        is_web = data.endswith((b"http", b"https"), start, url.start())
        hides_path = is_web and name not in _PUBLIC_URLS
        if is_web and url[1]:
            ends.append(url.start(1))
        elif hides_path or url[2].endswith(b"?"):
            ends.append(url.start(2) if hides_path else url.end(2))
    if not name.endswith(("map", "list")):
        for pair in _NEXT_PAIR.finditer(data, start, end):
            if not has_public_value(pair[1].decode()):
                ends.append(pair.end())
    if name.endswith(("script", "scripts")) and (
        arguments := re.compile(rb"[\w}] +(?!\}\})").search(data, start, end)
    ):
        ends.append(arguments.end())
    return min(ends)
