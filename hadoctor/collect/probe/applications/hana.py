"""Finds the replication hook of each HANA database that has a resource. HANA's files are often on NFS, so
only commands with a time limit touch them."""

from __future__ import annotations

import re

from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.inputs.snapshot import NodeText
from hadoctor.collect.probe.commands import error_line
from hadoctor.collect.probe.config_files import parse_ini
from hadoctor.collect.probe.configuration import read_cib
from hadoctor.collect.probe.failed_queries import best_effort
from hadoctor.collect.probe.tasks.sudo import refused_by_sudo
from hadoctor.collect.probe.world import World
from hadoctor.facts import Missing, Unknown
from hadoctor.facts.node.hana_hooks import HanaDatabase, HanaDatabases, HanaHook
from hadoctor.target import DEFAULT_TARGETS

HANA_MAX = 8
"""Maximum number of databases, and of the hooks and sites of each."""
HOOK_LINES = r"^[[:blank:]]*(\[|(provider|path)[[:blank:]]*=)"
"""A pattern for the lines of global.ini that define hooks. The other lines may contain secrets."""
HOOK_SCRIPT = r"/[\w./+-]{1,250}"
_NO_FILE = "No such file or directory"


def hana_databases(world: World) -> HanaDatabases | Unknown:
    world = best_effort(world)
    text = read_cib(world)
    if not isinstance(text, NodeText):
        return text
    if b"SAPHana" not in text.data:
        return HanaDatabases()
    from hadoctor.model.pacemaker.sap_hana import hana_databases as find_databases
    from hadoctor.model.pacemaker.sap_hana import hana_sites

    pacemaker = pacemaker_of(text, DEFAULT_TARGETS)
    if pacemaker is None:
        return Unknown("the CIB cannot be read")
    sids = list(find_databases(pacemaker))[:HANA_MAX]
    return HanaDatabases(
        tuple(_check_database(world, sid, hana_sites(pacemaker, sid)[:HANA_MAX]) for sid in sids)
    )


def _check_database(world: World, sid: str, sites: list[str]) -> HanaDatabase:
    """Returns the hooks of a database, and the commands of its hook that sudo would refuse."""
    database = HanaDatabase(sid)
    hooks = _read_hooks(world, database.global_ini_path)
    if not isinstance(hooks, Unknown):
        database = database._replace(hooks=hooks)
    elif hooks.kind is Missing.NO_FILE:
        # A node without HANA, such as one that only votes.
        return HanaDatabase(sid, None, None, hooks.why, hooks.why)
    else:
        database = database._replace(hooks=None, why_hooks_unknown=hooks.why)
    # The commands with which the hook reports the state of the replication to Pacemaker.
    commands = [
        f"/usr/sbin/crm_attribute -n hana_{sid.lower()}_site_srHook_{site} -v {state}"
        " -t crm_config -s SAPHanaSR"
        for site in sites or ["*"]
        for state in ("SFAIL", "SOK")
    ]
    refused = world.on_node(refused_by_sudo, database.user, commands)
    if isinstance(refused, Unknown):
        return database._replace(refused_commands=None, why_sudo_unknown=refused.why)
    return database._replace(refused_commands=refused)


def _read_hooks(world: World, path: str) -> tuple[HanaHook, ...] | Unknown:
    result = world.run("grep", "-a", "-i", "-E", HOOK_LINES, path)
    if isinstance(result, Unknown):
        return result
    if result.code not in (0, 1) or result.err:
        return Unknown(
            error_line(result), Missing.NO_FILE if _NO_FILE in result.err else Missing.OTHER
        )
    hooks = [
        HanaHook(keys["provider"], keys.get("path", ""))
        for name, keys in parse_ini(result.out.splitlines()).items()
        if name.startswith("ha_dr_provider_") and keys.get("provider")
    ]
    return tuple(
        hook._replace(missing=index < HANA_MAX and _is_script_missing(world, hook))
        for index, hook in enumerate(hooks)
    )


def _is_script_missing(world: World, hook: HanaHook) -> bool:
    """Returns whether a hook's script certainly does not exist.

    HANA also loads a compiled script (`.pyc`), so `ls` must miss both files. HANA replaces variables in the
    path, so a path with other characters than those of `HOOK_SCRIPT` is not checked."""
    if not re.fullmatch(HOOK_SCRIPT, hook.script) or not hook.path:
        return False
    result = world.run("ls", "-L", hook.script, f"{hook.script}c")
    return not isinstance(result, Unknown) and result.err.count(_NO_FILE) == 2
