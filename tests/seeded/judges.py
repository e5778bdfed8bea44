"""Asks the real programs whether a changed text is a mistake. hadoctor has no say in that.

Each judge has `objection(original, mutant)`, which returns the reason, or None for a harmless change.
"""

from __future__ import annotations

import re
import shutil
import subprocess
from collections.abc import Sequence
from functools import cache

from tests.daemon.addresses import first_local
from tests.daemon.oracle import Oracle
from tests.patience import ENDLESS
from tests.pcs.oracle import Pcs
from tests.shell.oracle import Shell

from .simulation import Behaviour, ask_crm_verify, build_cib, regressions, simulate

PRINTING_PCS = r"""pcs() { printf '%s\0' "$@"; echo; }; """
"""With this before it and no PATH, a script only prints the arguments of its commands."""


class CorosyncJudge:
    def __init__(self, oracle: Oracle) -> None:
        self.oracle = oracle

    def objection(self, _original: str, mutant: str) -> str | None:
        # Only a real host could show a wrong folder or address, so this one has what the mutant needs.
        data = re.sub(r"(?<=logfile: )/\S+", "/var/log/corosync/corosync.log", mutant).encode()
        addresses = first_local(data)
        tested = self.oracle.test(data, addresses)
        if not tested.accepted:
            return f"corosync -t: {' '.join(tested.messages[-2:])}"
        run = self.oracle.start(data, addresses)
        return None if run.started else f"corosync: {' '.join(run.messages[-2:])}"


class CrmJudge:
    def __init__(self, shell: Shell) -> None:
        self.load = cache(lambda text: shell.load(text.encode(), verify=True))

    def objection(self, original: str, mutant: str) -> str | None:
        good, changed = self.load(original), self.load(mutant)
        # `verify` also objects to an original if one of its agents is not installed.
        if not changed.accepted or (good.verify_ok and not changed.verify_ok):
            return (
                f"crm: {' '.join(text for text in changed.messages if text not in good.messages)}"
            )
        nodes = tuple(re.findall(r"(?m)^node \d+: (\S+)", original))
        return _ask_pacemaker(good.cib, changed.cib, nodes)


class RejectedError(Exception):
    """A command of a script has failed."""


class PcsJudge:
    def __init__(self, pcs: Pcs) -> None:
        # So the commands before the changed one run only once.
        self.run = cache(lambda command, cib: pcs.run([command], cib))

    def objection(self, original: str, mutant: str) -> str | None:
        good = self._configuration(original)
        try:
            changed = self._configuration(mutant)
        except RejectedError as error:
            return str(error)
        return _ask_pacemaker(good, changed, tuple(re.findall(r"(\S+) addr=", original)))

    def _configuration(self, script: str) -> str:
        cib = None
        for command in _commands(script):
            if command[:2] != ("cluster", "setup"):
                ran = self.run(command, cib)
                if not ran.accepted:
                    raise RejectedError(f"pcs: {ran.results[0].stderr or ran.results[0].stdout}")
                cib = ran.cib
        return ran.configuration


def _commands(script: str) -> list[tuple[str, ...]]:
    done = subprocess.run(
        [shutil.which("bash"), "--norc", "--restricted", "-c", PRINTING_PCS + script],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=ENDLESS,
        env={"PATH": "/nonexistent"},
    )
    if done.returncode:
        raise RejectedError(done.stderr)
    return [tuple(line.split("\0")[:-1]) for line in done.stdout.splitlines()]


def _ask_pacemaker(original: str, mutant: str, nodes: Sequence[str]) -> str | None:
    if objection := ask_crm_verify(build_cib(mutant, nodes)):
        return objection
    worse = next(regressions(_behaviour(original, nodes), _behaviour(mutant, nodes)), None)
    return worse and f"crm_simulate: {worse}"


@cache
def _behaviour(configuration: str, nodes: Sequence[str]) -> Behaviour:
    return simulate(build_cib(configuration, nodes), nodes)
