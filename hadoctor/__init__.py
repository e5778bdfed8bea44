"""hadoctor: a config linter and diagnostics toolkit for Corosync and Pacemaker clusters."""

from __future__ import annotations

from contextlib import ExitStack
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from hadoctor.engine import Report

__version__ = "0.11.0"


def check(
    paths: str | Iterable[str] = (),
    *,
    text: str | bytes | None = None,
    name: str = "<text>",
    settings: Mapping[str, Any] | None = None,
    target: str | None = None,
    pacemaker: str | None = None,
    crmsh: str | None = None,
    pcs: str | None = None,
) -> Report:
    """Checks files and folders like `hadoctor check`, or a text, which the report calls `name`.

    `settings` has the same content as hadoctor.toml, which is not read. `target` is the release of
    corosync; the releases installed on this machine are not looked up. Raises KeyError for an
    unknown release, ValueError for invalid settings.
    """
    from hadoctor.diagnosis.check import OptionalSteps, check_inputs
    from hadoctor.engine.config import parse_config
    from hadoctor.engine.inputs import read_paths
    from hadoctor.engine.registry import select_rules

    config = parse_config("settings", settings or {})
    targets = config.targets
    releases = {"corosync": target, "pacemaker": pacemaker, "crmsh": crmsh, "pcs": pcs}
    for program, release in releases.items():
        if release:
            targets = targets.with_(program, release)
    steps = OptionalSteps()
    if config.baseline:
        from hadoctor.engine.baseline_file import BaselineFile

        steps = OptionalSteps(baseline=BaselineFile(config.baseline))
    paths = [paths] if isinstance(paths, str) else list(paths)
    with ExitStack() as site:
        site_rules = []
        if config.has_site_additions:
            from hadoctor.engine.site_rules import rule_folders_loaded

            site_rules = site.enter_context(rule_folders_loaded(config))
        rules = select_rules(config.select, config.ignore, site_rules)
        inputs = read_paths(paths, targets, config)
        if text is not None:
            inputs = inputs.with_text(name, _as_bytes(text), targets)
        report = check_inputs(inputs, rules, targets, config.settings(with_fix_limits=True), steps)
    return _without_internals(report)


def check_text(text: str | bytes, path: str | None = None) -> Report:
    """Checks a text as if it were saved at `path`: with the user's settings, the files next to it, and
    the releases installed on this machine.

    Only built-in rules run, and no baseline applies. Raises ValueError for invalid settings.
    """
    from hadoctor.diagnosis.check import check_inputs
    from hadoctor.engine import buffer

    setup = buffer.setup_for(path)
    inputs = buffer.read(path or "<text>", _as_bytes(text), setup)
    return _without_internals(check_inputs(inputs, setup.rules, setup.targets, setup.settings))


def _without_internals(report: Report) -> Report:
    """Returns the report without the facts of the inputs. They are large, and not part of this interface.
    Its messages withhold the same values as a printed report."""
    from hadoctor.engine.withholding import withheld_report

    return withheld_report(report, report)._replace(subjects=())


def _as_bytes(text: str | bytes) -> bytes:
    return text.encode("utf-8", "surrogateescape") if isinstance(text, str) else text
