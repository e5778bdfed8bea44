"""Runs a service's own test of its configuration in a sandbox, and judges the result.

Some programs accept any file. So a test has only passed if it also rejects an invalid line."""

from __future__ import annotations

import posixpath
import re
from typing import NamedTuple

from hadoctor.collect.probe.tasks.config_settings import ConfigSetting
from hadoctor.collect.probe.tasks.sandbox import ConfigTest
from hadoctor.collect.probe.tasks.tester import ARGUMENTS, run_config_test
from hadoctor.collect.probe.world import World
from hadoctor.command import sh
from hadoctor.facts import Unknown
from hadoctor.facts.logs.service_errors import first_errors
from hadoctor.facts.node.readiness import Need, NeedKind
from hadoctor.model.pacemaker.services import ServiceEntry

_SANDBOX_ERROR = re.compile(
    r"(?i)host not found|(?:not|to) (?:resolve|connect)|name or service|getaddrinfo|network is"
    r"|invalid address|cannot assign|address family|connection refused|not permitted"
    r"|(?:unknown|bad) (?:user|group)"
    r"|read-only file|no space left|no such device|(?<![\w.-])/(?:var/run|run|sys|dev|tmp)/"
)
"""Matches the errors that the sandbox itself can cause."""
CONFIG_ERROR = re.compile(
    r"(?i)\b(?:unknown|unrecognized|invalid|unexpected|duplicate|bad directive|syntax error,? (?:in|near)"
    r"|not allowed|not terminated|contains errors|without preceding group|argument must|couldn't be parsed"
    r"|unresolved configuration)"
)
"""Matches the errors that only the text of a configuration can cause."""


def is_only_about_text(line: str) -> bool:
    """Returns whether an error lasts until a configuration changes, whatever the host and the network do."""
    is_about_text = CONFIG_ERROR.search(line) or re.search(
        r"(?i)\b(?:missing|expected) ['\"]", line
    )
    return bool(is_about_text) and not _SANDBOX_ERROR.search(line)


class ServiceTest(NamedTuple):
    """The test of a service, with the files that exist on a node."""

    entry: ServiceEntry
    command: tuple[str, ...]
    config: str
    unit: str
    """The unit whose arguments replace `ARGUMENTS` in the command; empty if it has no such word."""

    @property
    def need(self) -> Need:
        """Returns the need to pass the test. The arguments of a unit stay on the node, as they can have
        secrets."""
        shown = f"<arguments of {self.unit}>"
        words = [shown if word == ARGUMENTS else word for word in self.command]
        return Need(NeedKind.TEST, sh("{}", words), self.config)

    def run(self, world: World, user: str, hidden_folders: list[str], needs: list[Need]) -> Need:
        """Returns `need` with the result. `needs` are the other needs of the resource."""
        how = self.command, self.unit, user, hidden_folders, self.entry.test_passes
        result = world.on_node(run_config_test, *how, {})
        if isinstance(result, Unknown):
            return self.need._replace(why_unchecked=result.why)
        if result.code:
            return _judge_failure(self.need, result, needs)
        proof = world.on_node(run_config_test, *how, {self.config: self.entry.invalid_line})
        if isinstance(proof, Unknown):
            why = f"its test could not be tried with an invalid line: {proof.why}"
            return self.need._replace(why_unchecked=why)
        if not proof.code:
            why = f"its test also passes with an invalid line in {self.config}"
            return self.need._replace(why_unchecked=why)
        return self.need


def service_test(
    entry: ServiceEntry, files: tuple[str, str, str], unit: str, settings: list[ConfigSetting]
) -> ServiceTest:
    """Returns the test of a service. `files` are its tester, configuration and data. The arguments of its
    unit only suit the tester if the unit starts that program itself, and not a script around it."""
    tester, config, _ = files
    started = {setting.value for setting in settings if setting.keyword == "starts"}
    if ARGUMENTS in entry.test and posixpath.basename(tester) in started:
        command = entry._replace(arguments=(ARGUMENTS,)).test_command(*files)
        return ServiceTest(entry, command, config, unit)
    return ServiceTest(entry, entry.test_command(*files), config, "")


def _judge_failure(need: Need, result: ConfigTest, needs: list[Need]) -> Need:
    """Returns the need for a test that has failed, without the errors that are due to the sandbox."""
    # The `value` of a file's need is set if the file is on shared storage, which the sandbox lacks.
    # The list of its mounts alone would miss a path that leads there by way of a link.
    absent = [
        *result.absent_mounts,
        *(
            file_need.name
            for file_need in needs
            if file_need.kind is NeedKind.FILE and file_need.value
        ),
    ]
    pattern = "|".join(rf"(?<![\w.-]){re.escape(path)}(?![\w.-])" for path in absent) or "(?!)"
    real = tuple(
        line
        for line in result.errors
        if not (_SANDBOX_ERROR.search(line) or re.search(pattern, line))
    )
    broken = [
        file_need.name
        for file_need in needs
        if file_need.kind is NeedKind.FILE and file_need.problem
    ]
    certain = any(
        CONFIG_ERROR.search(line) or any(name in line for name in broken) for line in real
    )
    if not certain and real != result.errors:
        return need._replace(
            why_unchecked="it needs the network or shared storage, which its sandbox lacks"
        )
    return need._replace(problem="fails", prevents_start=certain, lines=first_errors(real) or real)
