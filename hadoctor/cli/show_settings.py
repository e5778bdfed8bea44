"""`hadoctor show config` and `check --show-files`: what a run uses, and where it comes from."""

from __future__ import annotations

import json
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, NoReturn

from hadoctor.cli.exit import Exit, say
from hadoctor.config import Config
from hadoctor.engine.registry import RuleSet
from hadoctor.facts.subject import SCOPES, Input, Subject
from hadoctor.inputs.folders import Unread
from hadoctor.report.text import plural, printable
from hadoctor.target import Targets
from hadoctor.util.package_data import read_text


def schema_text() -> str:
    return read_text(str(Path(__file__).parent.parent / "hadoctor.schema.json"))


def config_lines(
    config: Config, rules: RuleSet, targets: Targets, given: Mapping[str, Any]
) -> Iterator[str]:
    """All settings as TOML. `given`: the values from the command line."""
    yield f"# {_source(config)}"
    for key, described in json.loads(schema_text())["properties"].items():
        value = config.written.get(key, described.get("default"))
        origin = "settings file" if key in config.written else "default"
        if given.get(key) and value and key == "ignore":
            value, origin = [*value, *given[key]], "settings file and command line"
        elif given.get(key):
            value, origin = given[key], "command line"
        if key == "target":
            yield from _releases(targets, config.targets)
        elif value is None:
            yield f"# {key} is not set"
        else:
            yield f"{key} = {_toml(value)}  # {origin}"
    yield f"# {plural(sum(len(rules.names(scope)) for scope in SCOPES), 'rule')} selected"
    yield from (f"# {code}: {one.path}" for code, one in rules.site.items())
    yield from (f"# {one.path}: {one.error}" for one in rules.unloaded)


def _releases(targets: Targets, written: Targets) -> Iterator[str]:
    for program, target in targets._asdict().items():
        line = f"target.{program} = {_toml(target.words)}"
        if target.origin == "chosen":
            same = target == getattr(written, program)
            yield f"{line}  # {'settings file' if same else 'command line'}"
        else:
            yield f"# {line}  # {target.origin}, unless the input names its release"


def _toml(value: object) -> str:
    if isinstance(value, dict) and value:
        return "{ " + ", ".join(f"{_toml(k)} = {_toml(v)}" for k, v in value.items()) + " }"
    return json.dumps(value, ensure_ascii=False)


def _source(config: Config) -> str:
    return f"settings: {config.path} ({config.origin})" if config.path else "no settings file"


def show_files(
    config: Config, subjects: Iterable[Subject | Input], unread: Sequence[Unread]
) -> NoReturn:
    """Only paths go to standard output, so that another program can read them."""
    given = list(subjects)
    paths = (one.saved or one.input.path for one in given if isinstance(one, Subject))
    for path in dict.fromkeys(paths):
        print(printable(path), flush=True)
    failed = [(one.path, one.error) for one in given if isinstance(one, Input)]
    for path, why in (*failed, *((one.path, one.why) for one in unread)):
        say(f"{path}: not read: {why}")
    say(_source(config))
    sys.exit(Exit.INPUT if failed else Exit.CLEAN)
