"""Asks corosync whether it accepts its configuration, with its logging turned off. A syntax error still
leaves a line in the system log, as corosync reports it before it has read the section `logging`."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from hadoctor.collect.probe.failed_queries import ignoring_failures
from hadoctor.collect.probe.world import CommandResult, World
from hadoctor.facts import Unknown
from hadoctor.facts.logs.events import shorten_and_mask
from hadoctor.facts.logs.quoting import error_lines, strip_log_prefix
from hadoctor.facts.node.processes import COROSYNC_CONF, Stack
from hadoctor.facts.node.services import Services, unit_of
from hadoctor.model.distributions import settings_files
from hadoctor.target import Target

_LOGGING_OFF = "to_logfile: no\nto_syslog: no\nto_stderr: yes\n"
NO_LOGGING = f"\nlogging {{\n{_LOGGING_OFF}logger_subsys {{\nsubsys: MAIN\n{_LOGGING_OFF}}}\n}}\n"
"""Appended to the tested text, where later values win, to turn logging off: `corosync -t` logs "exiting
normally", which reads like a stop of the daemon."""
_APPEND_AND_RUN = """\
text=$1; shift; file=/dev/stdin
if folder=$(mktemp -d /tmp/hadoctor-test.XXXXXX 2>/dev/null); then
    trap 'rm -r "$folder"' EXIT
    ln -s "${0%/*}/uidgid.d" /dev/stdin "$folder" && file=$folder/stdin
fi
{ cat "$0"; printf %s "$text"; } | COROSYNC_MAIN_CONFIG_FILE=$file corosync -t ${1:+-c "$file"}"""
"""`$0` is the file. Corosync reads the uidgid.d next to the file that it is given, so the text gets a folder
with two links. Corosync 2 has no option for the path."""
_TESTED_PATH = re.compile(r"(?:/tmp/hadoctor-test\.\w+|/dev)/(?:stdin|(uidgid\.d))")
_OTHER_FILE = re.compile(rb"(?m)^[^#\n]*(?:[\s\"'=]-\w*c\b|COROSYNC_MAIN_CONFIG_FILE)")
_SHELL_EXEC_ERRORS = (126, 127)


def quiet_check_command(corosync: Target, path: str = COROSYNC_CONF) -> tuple[str, ...]:
    return _command(path, has_option=corosync.since("3.0"))


def _command(path: str, *, has_option: bool) -> tuple[str, ...]:
    return "sh", "-c", _APPEND_AND_RUN, path, NO_LOGGING, *(("-c",) if has_option else ())


def check_conf_quietly(world: World, corosync: Target) -> CommandResult | Unknown:
    result = world.run(*quiet_check_command(corosync), limit=15.0)
    if isinstance(result, CommandResult) and result.code in _SHELL_EXEC_ERRORS:
        why = world.run("corosync", "-v")  # tells why it cannot be run
        return why if isinstance(why, Unknown) else result
    return result


def with_conf_test(world: World, facts: Mapping[type, Any]) -> Stack:
    """Returns the fact `Stack` of a node whose corosync is down, with what `corosync -t` says."""
    stack: Stack = facts[Stack]
    world, unit = ignoring_failures(world), unit_of(facts[Services], "corosync")
    settings = world.reads([*settings_files("corosync"), *(unit.drop_ins if unit else ())], 65536)
    version = world.run("corosync", "-v")
    if any(isinstance(text, bytes) and _OTHER_FILE.search(text) for text in settings):
        return stack
    if isinstance(version, Unknown) or not version.ok:
        return stack
    command = _command(COROSYNC_CONF, has_option="version '2." not in version.out)
    result = world.run(*command, limit=8.0)
    if isinstance(result, Unknown) or result.code in _SHELL_EXEC_ERRORS:
        return stack
    return stack._replace(conf_error="" if result.ok else _error_of(result))


def _error_of(result: CommandResult) -> str:
    """Returns corosync's own words, with the real paths."""
    lines = [line for line in map(strip_log_prefix, result.err.splitlines()) if line]
    line = next(iter(error_lines(lines) or lines[-1:]), f"exit code {result.code}")
    real = _TESTED_PATH.sub(lambda path: f"/etc/corosync/{path[1] or 'corosync.conf'}", line)
    # Corosync notices a missing brace at the end of the appended text.
    return shorten_and_mask(re.sub(r":\d+(?=: Missing closing brace)", "", real))


READS = (f"sh -c {re.escape(' '.join(_command(COROSYNC_CONF, has_option=False)[2:]))}( -c)?",)
"""The commands and files that these probes may read: see `declarations`."""
