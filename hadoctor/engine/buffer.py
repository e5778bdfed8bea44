"""Reads a text that may not be saved yet, and its settings, as `hadoctor check` would read its file.

Editors do this for every file that somebody opens. So only built-in rules run, and never site rules (a team's
own): no setting can load code."""

from __future__ import annotations

from functools import cache
from typing import NamedTuple

from hadoctor.collect.inputs.file_content import too_large_message
from hadoctor.collect.inputs.files import subjects_at_path, subjects_in_text
from hadoctor.collect.inputs.folder_search import SearchOptions
from hadoctor.collect.inputs.size_limits import SIZE_MAX
from hadoctor.collect.probe.local_releases import with_installed_releases
from hadoctor.engine.config import Config, find_config
from hadoctor.engine.inputs import Inputs, without_other_text
from hadoctor.engine.registry import RuleSelection, select_rules
from hadoctor.engine.settings import Settings
from hadoctor.facts.subject import Input
from hadoctor.source import Source
from hadoctor.target import Targets


class Setup(NamedTuple):
    """The rules, targets (releases to check against) and settings with which a text is checked."""

    rules: RuleSelection
    targets: Targets
    settings: Settings
    has_path: bool
    why_settings_unused: str
    """Why the settings files that were found are not used; empty if one is used, or if there is none."""


def setup_for(path: str | None, *, defaults: bool = False) -> Setup:
    """Returns the user's settings for a file, or for a text without a file if `path` is None. With
    `defaults`, no settings file is read. Raises ValueError if the settings are invalid."""
    config = Config() if defaults else find_config(paths=[path] if path else [])
    # Site rules never run here. Their folders are passed as rules that could not be loaded, so that
    # `select_rules` accepts their codes in the settings. `without_site` then drops them without an error.
    site = [Input(folder, "rule") for folder in config.rules]
    return Setup(
        select_rules(config.select, config.ignore, site).without_site(),
        _with_installed(config.targets),
        config.settings(with_fix_limits=True),
        has_path=bool(path),
        why_settings_unused="" if config.path else "; ".join(why for _, why in config.unused_files),
    )


@cache
def _with_installed(targets: Targets) -> Targets:
    """Returns the targets with the releases installed on this machine. The result is cached, as asking the
    package manager takes too long to repeat it for every keystroke."""
    return with_installed_releases(targets)


def read(name: str, data: bytes, setup: Setup) -> Inputs:
    """Reads a text. If it has a path, the related files in its folder are read too."""
    if len(data) > SIZE_MAX:
        return Inputs((Input(name, "unknown", too_large_message(data)),), (name,))
    read_subjects = subjects_at_path if setup.has_path else subjects_in_text
    items = read_subjects(name, data, setup.targets)
    inputs = Inputs(tuple(without_other_text(item, setup.targets, data) for item in items), (name,))
    return inputs.with_syntax(SearchOptions(), Source(name, data))
