"""hadoctor: a config linter and diagnostics toolkit for Corosync and Pacemaker clusters."""

from __future__ import annotations

from contextlib import ExitStack
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from hadoctor.collect.inputs.folders import Unread
    from hadoctor.engine import Report
    from hadoctor.facts.subject import Subject

__version__ = "0.3.0"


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
    from hadoctor.collect.inputs.files import subjects, subjects_in_text
    from hadoctor.collect.inputs.folders import SearchOptions
    from hadoctor.engine.config import parse_config
    from hadoctor.engine.registry import select_rules
    from hadoctor.engine.run import run, with_uncounted
    from hadoctor.facts.subject import split_uncounted

    config = parse_config("settings", settings or {})
    targets = config.targets
    releases = {"corosync": target, "pacemaker": pacemaker, "crmsh": crmsh, "pcs": pcs}
    for program, release in releases.items():
        if release:
            targets = targets.with_(program, release)
    # `subjects` appends the files that it does not read to this list.
    unread: list[Unread] = []
    paths = [paths] if isinstance(paths, str) else list(paths)
    subject_groups = [
        subjects(
            paths,
            targets,
            unread,
            SearchOptions(counted_kinds=config.counted, named_paths=paths),
        )
    ]
    if text is not None:
        data = text.encode("utf-8", "surrogateescape") if isinstance(text, str) else text
        subject_groups.append(subjects_in_text(name, data, targets))
    with ExitStack() as site:
        site_rules = []
        if config.rules:
            from hadoctor.engine.site_rules import rule_folders_loaded

            site_rules = site.enter_context(rule_folders_loaded(config.rules))
        run_arguments = (
            select_rules(config.select, config.ignore, site_rules),
            targets,
            config.settings(fixes=True),
        )
        # Findings in some kinds of files in a folder do not affect the exit code. Such "uncounted" subjects
        # are set aside, checked in a second run, and added to the report separately.
        uncounted: list[Subject] = []
        report = run(
            split_uncounted((subject for group in subject_groups for subject in group), uncounted),
            *run_arguments,
        )
        report = with_uncounted(report, uncounted, *run_arguments)._replace(unread=tuple(unread))
    if config.baseline:
        from hadoctor.engine.baseline import load, without_known

        checked = paths if text is None else [*paths, name]
        report = without_known(report, load(config.baseline), config.baseline, checked)
    return report


def check_text(text: str | bytes, path: str | None = None) -> Report:
    """Checks a text as if it were saved at `path`: with the user's settings, the files next to it, and
    the releases installed on this machine.

    Only built-in rules run, and no baseline applies. Raises ValueError for invalid settings.
    """
    from hadoctor.engine import buffer

    data = text.encode("utf-8", "surrogateescape") if isinstance(text, str) else text
    return buffer.check(path or "<text>", data, buffer.setup_for(path))
