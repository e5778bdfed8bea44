"""`hadoctor show config` and `show schema`: the settings in effect, and where they come from."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from hadoctor.cli.settings import describe_origin
from hadoctor.engine.config import Config
from hadoctor.engine.registry import RuleSelection
from hadoctor.facts.subject import SCOPES
from hadoctor.report.text import plural
from hadoctor.target import Targets
from hadoctor.util.package_files import read_text


def schema_text() -> str:
    """Returns the JSON schema of hadoctor.toml."""
    return read_text(str(Path(__file__).parent.parent / "hadoctor.schema.json"))


def config_lines(
    config: Config, rules: RuleSelection, targets: Targets, overrides: Mapping[str, Any]
) -> Iterator[str]:
    """Yields all settings as lines of TOML. `overrides` has the values from the command line."""
    yield f"# {describe_origin(config)}"
    for key, schema in json.loads(schema_text())["properties"].items():
        value = config.raw_table.get(key, schema.get("default"))
        origin = "settings file" if key in config.raw_table else "default"
        # --ignore adds to the list in the settings file, while the other options replace their setting.
        if overrides.get(key) and value and key == "ignore":
            value, origin = [*value, *overrides[key]], "settings file and command line"
        elif overrides.get(key):
            value, origin = overrides[key], "command line"
        if key == "target":
            yield from _target_lines(targets, config.targets)
        elif key == "services" and value:
            for name in value:
                yield f"# services.{_format_toml(name)} is set, but not shown: it may have a password"
        elif value is None:
            yield f"# {key} is not set"
        else:
            yield f"{key} = {_format_toml(value)}  # {origin}"
    # A scope is the kind of input that a rule checks, such as a corosync.conf or a node.
    yield f"# {plural(sum(len(rules.names(scope)) for scope in SCOPES), 'rule')} selected"
    yield from (f"# {code}: {site_rule.path}" for code, site_rule in rules.site_rules.items())
    yield from (f"# {file.path}: {file.error}" for file in rules.unloadable_site_rules)


def _target_lines(targets: Targets, configured: Targets) -> Iterator[str]:
    """Yields a line for the release of each program. `configured` has the releases from the settings
    file."""
    for program, target in targets._asdict().items():
        line = f"target.{program} = {_format_toml(target.words)}"
        # The origin is "chosen" if --target or the settings file has named the release.
        if target.origin == "chosen":
            same = target == getattr(configured, program)
            yield f"{line}  # {'settings file' if same else 'command line'}"
        else:
            yield f"# {line}  # {target.origin}, unless the input specifies its version"


def _format_toml(value: object) -> str:
    if isinstance(value, dict) and value:
        return (
            "{ "
            + ", ".join(
                f"{_format_toml(key)} = {_format_toml(item)}" for key, item in value.items()
            )
            + " }"
        )
    return json.dumps(value, ensure_ascii=False)
