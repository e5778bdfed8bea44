"""Finds what a check can know about the hosts of its configurations, and says what it cannot.

The host is only examined for its own /etc/corosync/corosync.conf, if the nodelist has its name or address.
A copy of that file, the Python interface, `--pre-commit`, `--fix`, `--diff` and `--target` leave it out.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Sequence

from hadoctor.collect.inputs.local_files import is_local_conf
from hadoctor.collect.inputs.notations import CONF
from hadoctor.engine.registry import HOST_TOPICS, KEY_MODE, RuleSelection
from hadoctor.engine.results import HostCheck, Report, Skipped
from hadoctor.facts import NEEDS_NODE, Facts
from hadoctor.facts.input_facts import AuthkeyFile
from hadoctor.facts.subject import HOST, KEY, NODE, SETUP, Input, Subject


def host_subjects(
    subjects: Iterable[Subject], *, examines_host: bool, is_hook: bool, counts_keys: bool
) -> Iterator[Subject]:
    """Yields this node if its own corosync.conf is checked, and the exposed keys beside other files."""
    for conf in subjects:
        if conf.input.kind != CONF or conf.companion_folder is None:
            continue
        if examines_host and is_local_conf(conf.input.path):
            from hadoctor.collect.own_host import host_subject

            if host := host_subject(conf):
                yield host
                continue
        key = conf.facts.get(AuthkeyFile)
        if isinstance(key, AuthkeyFile) and key.is_exposed and conf.source:
            from hadoctor.facts.host_setup import HostSetup, KeyCopy

            # This key is not in Git, so it must not stop a commit.
            is_in_etc = os.path.abspath(conf.companion_folder).endswith("/etc/corosync")
            is_installed = is_in_etc and not is_hook
            copy = KeyCopy(key.source.whole, key.mode, conf.source.file.span(0, 0), is_installed)
            yield Subject(
                Input(key.source.name, SETUP),
                Facts({HostSetup: HostSetup(key=copy)}),
                scope=KEY,
                optional_notations=frozenset(() if is_installed or counts_keys else (SETUP,)),
                search_root=conf.companion_folder,
            )


def host_check(report: Report, hosts: Sequence[Subject], rules: RuleSelection) -> HostCheck:
    """Returns which of the selected rules about the firewall, the key and the time have not run."""
    if own := next((host for host in hosts if host.scope == HOST), None):
        skips = (skip for skip in report.skipped if skip.input == own.input.path)
        return HostCheck(True, tuple(skip for skip in skips if skip.code in HOST_TOPICS))
    inputs = (*report.inputs, *(report.uncounted.inputs if report.uncounted else ()))
    paths = [item.path for item in inputs if item.kind in (CONF, SETUP) and not item.error]
    if not paths or any(item.kind == NODE for item in inputs):
        return HostCheck()
    codes = set(HOST_TOPICS)
    # A wrong mode is an answer, whereas a wrong port says little about the whole firewall.
    if any(HOST_TOPICS.get(reported.code) == KEY_MODE for reported in report.findings):
        codes = {code for code in codes if HOST_TOPICS[code] != KEY_MODE}
    names = ((code, name) for code, name in rules.names(NODE) if code in codes)
    return HostCheck(False, tuple(Skipped(*name, NEEDS_NODE, paths[0]) for name in names))
