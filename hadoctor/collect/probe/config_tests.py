"""Judges the result of a service's own test of its configuration, which ran in a sandbox."""

from __future__ import annotations

import re

from hadoctor.collect.probe.tasks.sandbox import ConfigTest
from hadoctor.facts.logs.service_errors import first_errors
from hadoctor.facts.node.readiness import Need, NeedKind

END_OF_TEST = "end-of-configuration"
"""A program that has no option to test its configuration is started with this invalid setting as its last
one. If it rejects that setting, it has accepted all the others."""
_SANDBOX_ERROR = re.compile(
    r"(?i)host not found|(?:not|to) (?:resolve|connect)|name or service|getaddrinfo|network is"
    r"|invalid address|cannot assign|address family|connection refused|not permitted"
    r"|(?:unknown|bad) (?:user|group)"
    r"|read-only file|no space left|no such device|(?<![\w.-])/(?:var/run|run|sys|dev|tmp)/"
)
"""Matches the errors that the sandbox itself can cause."""
CONFIG_ERROR = re.compile(
    r"(?i)\b(?:unknown|unrecognized|invalid|unexpected|duplicate|bad directive|syntax error,? (?:in|near)"
    r"|not allowed|not terminated|contains errors|without preceding group|argument must|couldn't be parsed)"
)
"""Matches the errors that only the text of a configuration can cause."""


def judge_config_test(need: Need, result: ConfigTest, needs: list[Need]) -> Need:
    """Returns the need for a test with its result, without the errors that are due to the sandbox."""
    if not result.code or any(END_OF_TEST in line for line in result.errors):
        return need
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
