"""Asks corosync whether it accepts its file, without a line in its log."""

from hadoctor.facts import Unknown
from hadoctor.probe.world import Ran, World
from hadoctor.repair.procedures.new_conf import tested
from hadoctor.repair.rollout.actions import CONF
from hadoctor.target import Target

_OFF = "to_logfile: no\nto_syslog: no\n"
QUIET = f"\nlogging {{\n{_OFF}logger_subsys {{\nsubsys: MAIN\n{_OFF}}}\n}}\n"
"""`corosync -t` logs "exiting normally", which reads like a stop of the daemon. Of two values for
a key, the later one counts."""
_APPEND = 'text=$1; shift; { cat "$0"; printf %s "$text"; } | "$@"'
_NOT_STARTED = (126, 127)
"""Exit codes of the shell."""


def command(corosync: Target, path: str = CONF) -> tuple[str, ...]:
    return "sh", "-c", _APPEND, path, QUIET, *tested("/dev/stdin", corosync)


def verdict(world: World, corosync: Target) -> Ran | Unknown:
    ran = world.run(*command(corosync), limit=15.0)
    if isinstance(ran, Ran) and ran.code in _NOT_STARTED:
        why = world.run("corosync", "-v")
        return why if isinstance(why, Unknown) else ran
    return ran
