"""Settings from `hadoctor.toml`, or from `[tool.hadoctor]` in a pyproject.toml.

    select = ["COR", "TOT"]             # only these rules
    ignore = ["TOT015"]                 # not these
    severity = { SEC001 = "error" }     # instead of the rule's own
    target = { corosync = "3.0", pacemaker = "3.0", crmsh = "5", pcs = "0.12" }
    per-file-ignores = { "lab/*" = ["FEN"] }

hadoctor.schema.json describes all of them. A run has one settings file (see `find_config`). Options on
the command line take precedence.
"""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from hadoctor.engine.registry import split_codes
from hadoctor.engine.settings import Settings, matches_path
from hadoctor.finding import Severity
from hadoctor.phrase import did_you_mean, either
from hadoctor.spelling import suggest
from hadoctor.target import DEFAULT_TARGETS, PROGRAMS, Targets

FILE_NAMES = ("hadoctor.toml", "pyproject.toml")
PROFILES = ("lab", "default", "strict")
SIZE_MAX = 1024 * 1024
NAMED_BY_OPTION = "named by --config"
FOUND_ABOVE_CWD = "nearest to the working directory"
FOUND_ABOVE_INPUT = "nearest to the input"
FOUND_ON_NODE = "the settings of this node"
NODE_FOLDER = "/etc/corosync"
KEYS = (
    "profile",
    "select",
    "ignore",
    "severity",
    "target",
    "platform",
    "per-file-ignores",
    "per-object-ignores",
    "fixable",
    "unfixable",
    "baseline",
    "rules",
    "services",
    "count",
    "exclude",
)


class ConfigError(ValueError):
    """An error in a settings file, with its place."""


class Config(NamedTuple):
    """The contents of a settings file, and how it was found."""

    path: str = ""
    select: tuple[str, ...] = ()
    ignore: tuple[str, ...] = ()
    severity: dict[str, Severity] = {}  # noqa: RUF012 a NamedTuple's default is never changed
    targets: Targets = DEFAULT_TARGETS
    per_file_ignores: dict[str, tuple[str, ...]] = {}  # noqa: RUF012
    per_object_ignores: dict[str, tuple[str, ...]] = {}  # noqa: RUF012
    platform: str = "auto"
    profile: str = "default"
    fixable: tuple[str, ...] = ()
    unfixable: tuple[str, ...] = ()
    baseline: str = ""
    """The path of the baseline file; empty if there is none."""
    rules: tuple[str, ...] = ()
    """The folders with site rules."""
    raw_table: Mapping[str, Any] = {}
    """The table that these values come from."""
    origin: str = NAMED_BY_OPTION
    """How the file was found: `NAMED_BY_OPTION`, or one of the `FOUND_` texts."""
    unused_files: tuple[tuple[str, str], ...] = ()
    """Settings files above the inputs that are not used, with the reason."""
    unknown_keys: tuple[str, ...] = ()
    counted_kinds: tuple[str, ...] = ()
    """The setting `count`: further `COUNTABLE_KINDS` whose advice affects the exit code."""
    exclude: tuple[str, ...] = ()
    """The patterns for the paths that a search of a directory does not read."""
    services: Mapping[str, Any] = {}
    """The site's entries for the catalogue of services, not yet validated. They may have passwords."""
    unused_requests: tuple[tuple[str, str], ...] = ()
    """The settings files with a request that is not among `services`, with the reason."""

    @property
    def has_site_additions(self) -> bool:
        return bool(self.rules or self.services or self.unused_requests)

    def relative(self, path: str) -> str:
        """Returns a path relative to the settings file, as the settings `exclude` and `baseline` need it."""
        return os.path.relpath(path, os.path.dirname(self.path) or ".")

    def excludes(self, path: str) -> bool:
        """Returns whether a pattern of `exclude` matches a file, or a directory above it."""
        patterns = map(os.path.normpath, self.exclude)
        return any(
            matches_path(self.relative(path), pattern + below)
            for pattern in patterns
            for below in ("", "/*")
        )

    def settings(self, *, with_fix_limits: bool = False) -> Settings:
        """Returns the settings for a run.

        The limits on fixes are `fixable` and `unfixable`, which turn fixes into advice. Repairs leave
        these out: they are planned from the edits of fixes, and have their own limits."""
        settings = Settings(
            self.severity,
            self.per_file_ignores,
            per_object_ignores=self.per_object_ignores,
            platform=self.platform,
            profile=self.profile,
            is_excluded=self.excludes if self.exclude else None,
        )
        return (
            settings._replace(fixable=self.fixable, unfixable=self.unfixable)
            if with_fix_limits
            else settings
        )


def find_config(
    named: str | None = None, paths: Sequence[str] = (), *, is_for_this_node: bool = False
) -> Config:
    """Loads the settings of any command: the named file, or the one for the inputs at `paths`, or else those
    of this node. The latter do not apply to files or to other machines. Raises ConfigError."""
    config = load(named) if named else _discover(paths)
    if not is_for_this_node:
        return config
    config, path = config if named else _or_node_settings(config), node_settings_path()
    is_used = config.path and os.path.realpath(config.path) == os.path.realpath(path)
    if is_used or not _has_further_requests(path, config):
        return config
    why = dict(config.unused_files).get(path, f"{config.path} takes precedence")
    return config._replace(unused_requests=(*config.unused_requests, (path, why)))


def node_settings_path() -> str:
    return os.path.join(NODE_FOLDER, FILE_NAMES[0])


def _has_further_requests(path: str, used: Config) -> bool:
    """Returns whether a settings file seems to have a request that the settings in use do not replace."""
    if not (os.path.isfile(path) and os.access(path, os.R_OK)):
        return False
    try:
        other = load(path)
    except ConfigError:
        return b"request" in _read(path)
    return bool(other.unused_requests or other.services.keys() - used.services.keys())


def _or_node_settings(config: Config) -> Config:
    node = _discover([NODE_FOLDER])
    unused = dict((*config.unused_files, *node.unused_files))
    if not config.path:
        config = node._replace(origin=FOUND_ON_NODE)
    elif node.path and not os.path.samefile(node.path, config.path):
        unused[node.path] = f"{config.path} takes precedence"
    return config._replace(unused_files=tuple(unused.items()))


def _discover(paths: Sequence[str]) -> Config:
    """Loads the nearest settings above the working directory, otherwise above the folder that holds all
    `paths`.

    The working directory comes first, because the inputs may be untrusted."""
    origin = FOUND_ABOVE_CWD
    try:
        used = find(os.getcwd())
        absolute = [os.path.abspath(path) for path in paths]
    except FileNotFoundError:  # somebody has removed the folder that we are in
        used, absolute = None, [path for path in paths if os.path.isabs(path)]
    folders = {path if os.path.isdir(path) else os.path.dirname(path) for path in absolute}
    # The settings files above the inputs, each with the reason why it is not used, once that is known.
    candidates = dict.fromkeys(sorted(filter(None, map(_find_above_input, folders))), "")
    if candidates and not used and (shared := _find_above_input(os.path.commonpath(list(folders)))):
        from hadoctor.util.permissions import why_open_to_others

        # A file that other users can change is not used.
        candidates[shared] = why_open_to_others(shared)
        used, origin = None if candidates[shared] else shared, FOUND_ABOVE_INPUT
    default_reason = f"{used} takes precedence" if used else "it is not above all inputs"
    passed_over = tuple(
        (path, why or default_reason)
        for path, why in candidates.items()
        if not (used and os.path.samefile(path, used))
    )
    return (load(used) if used else Config())._replace(origin=origin, unused_files=passed_over)


def _find_above_input(folder: str) -> str | None:
    try:
        return find(folder)
    except ConfigError:  # an unreadable pyproject.toml, which is most likely not meant for us
        return None


def find(folder: str) -> str | None:
    """Returns the settings file in a folder, or the nearest one above it. Raises ConfigError if it cannot
    be read."""
    while True:
        for name in FILE_NAMES:
            path = os.path.join(folder, name)
            # A pyproject.toml only counts if it has a table for hadoctor.
            if os.path.isfile(path) and (name == FILE_NAMES[0] or _has_table(path)):
                return path
        above = os.path.dirname(folder)
        if above == folder:
            return None
        folder = above


def load(path: str) -> Config:
    """Loads a settings file. Raises ConfigError for an unreadable file and for invalid settings."""
    from hadoctor.util.encoding import decode_text
    from hadoctor.util.formats import SETTINGS
    from hadoctor.util.toml import TomlError, parse_toml

    raw = _read(path)
    if len(raw) > SIZE_MAX:
        raise ConfigError(f"{path}: larger than 1 MiB")
    try:
        text = decode_text(raw)
        # A file that is marked as written for a newer hadoctor is refused.
        if why := SETTINGS.refusal_of_text(text):
            raise ConfigError(f"{path}: {why}")
        data = parse_toml(text)
    except UnicodeDecodeError as error:
        raise ConfigError(f"{path}: not UTF-8 (byte {error.start})") from error
    except TomlError as error:
        raise ConfigError(f"{path}: {error}") from error
    if os.path.basename(path) == FILE_NAMES[1]:
        data = _get_table(path, "hadoctor", _get_table(path, "tool", data))
    # An unknown key may be a setting of a newer release, and is ignored. One that resembles a known key is
    # kept, so that `parse_config` rejects it as a misspelling.
    unknown = tuple(key for key in data if key not in KEYS and not suggest(key, KEYS))
    known = {key: value for key, value in data.items() if key not in unknown}
    # A request under another heading, as in a services.toml, must not be lost like that.
    misplaced = tuple(
        (path, f"a request belongs under [services.NAME], not under {key!r}")
        for key in unknown
        if "{address}" in str(data[key])
    )
    return parse_config(path, known)._replace(unknown_keys=unknown, unused_requests=misplaced)


def _has_table(path: str) -> bool:
    return b"[tool.hadoctor" in _read(path)


def _read(path: str) -> bytes:
    try:
        with open(path, "rb") as stream:
            return stream.read(SIZE_MAX + 1)
    except OSError as error:
        raise ConfigError(f"{path}: {(error.strerror or str(error)).lower()}") from error


def parse_config(path: str, data: Mapping[str, Any]) -> Config:
    """Validates the settings in a table; `path` is its name in error messages. Raises ConfigError."""
    for key in data:
        if key not in KEYS:
            suggestion = suggest(key, KEYS)
            hint = did_you_mean(suggestion) or f"; known settings: {', '.join(KEYS)}"
            raise ConfigError(f"{path}: unknown setting {key!r}{hint}")
    return Config(
        path=path,
        select=_parse_codes(path, "select", data.get("select", [])),
        ignore=_parse_codes(path, "ignore", data.get("ignore", [])),
        severity=_parse_severities(path, data.get("severity", {})),
        targets=_parse_targets(path, data.get("target", {})),
        per_file_ignores={
            pattern: _parse_codes(path, f"per-file-ignores.{pattern}", codes)
            for pattern, codes in _get_table(path, "per-file-ignores", data).items()
        },
        per_object_ignores={
            pattern: split_codes(_parse_codes(path, f"per-object-ignores.{pattern}", codes))
            for pattern, codes in _get_table(path, "per-object-ignores", data).items()
        },
        platform=parse_platform(f"{path}: platform", data.get("platform", "auto")),
        profile=parse_profile(f"{path}: profile", data.get("profile", "default")),
        fixable=split_codes(_parse_codes(path, "fixable", data.get("fixable", []))),
        unfixable=split_codes(_parse_codes(path, "unfixable", data.get("unfixable", []))),
        baseline=_parse_path(path, "baseline", data.get("baseline", "")),
        rules=_parse_folders(path, data.get("rules", [])),
        raw_table=data,
        counted_kinds=parse_count(f"{path}: count", data.get("count", [])),
        exclude=_parse_patterns(path, data.get("exclude", [])),
        services=_parse_services(path, _get_table(path, "services", data)),
    )


def _parse_patterns(path: str, value: object) -> tuple[str, ...]:
    if not isinstance(value, list) or not all(isinstance(item, str) and item for item in value):
        raise ConfigError(f'{path}: exclude must be a list of paths, such as ["old/cib.xml"]')
    return tuple(value)


def _parse_services(path: str, tables: dict[str, Any]) -> dict[str, Any]:
    if not all(isinstance(table, dict) for table in tables.values()):
        raise ConfigError(f"{path}: each service needs its own table, such as [services.shop]")
    return tables


def parse_count(place: str, value: object) -> tuple[str, ...]:
    """Validates the setting `count`. `place` is its name in error messages."""
    if value in ([], ()):
        return ()
    from hadoctor.collect.inputs.counting import COUNTABLE_KINDS

    if not isinstance(value, list | tuple):
        raise ConfigError(f'{place} must be a list, such as ["all"]')
    words = [word.strip() for item in value for word in str(item).split(",")]
    for word in words:
        if word not in (*COUNTABLE_KINDS, "all"):
            raise ConfigError(f"{place} takes {either((*COUNTABLE_KINDS, 'all'))}, not {word!r}")
    return COUNTABLE_KINDS if "all" in words else tuple(words)


def parse_platform(place: str, value: object) -> str:
    if value != "auto":
        from hadoctor.model.cloud_platforms import PLATFORMS

        known = (*PLATFORMS, "auto", "none")
        if value not in known:
            raise ConfigError(f"{place} must be {either(known)}, not {value!r}")
    return str(value)


def parse_profile(place: str, value: object) -> str:
    if value not in PROFILES:
        raise ConfigError(f"{place} must be {either(PROFILES)}, not {value!r}")
    return str(value)


def _parse_folders(path: str, value: object) -> tuple[str, ...]:
    if not isinstance(value, list):
        raise ConfigError(f"{path}: rules must be a list of folders")
    return tuple(_parse_path(path, "each entry of rules", folder) for folder in value)


def _parse_path(path: str, key: str, value: object) -> str:
    """Validates a path, and resolves it relative to the settings file."""
    if not isinstance(value, str) or "\0" in value:
        raise ConfigError(f"{path}: {key} must be a path")
    return value and os.path.normpath(os.path.join(os.path.dirname(path), value))


def _parse_targets(path: str, value: object) -> Targets:
    if not isinstance(value, dict) or set(value) - set(PROGRAMS):
        raise ConfigError(
            f'{path}: target must be {{ corosync = "…", pacemaker = "…", crmsh = "…", pcs = "…" }}'
        )
    targets = DEFAULT_TARGETS
    for program, release in value.items():
        try:
            targets = targets.with_(program, release if isinstance(release, str) else "")
        except KeyError:
            known = either((*PROGRAMS[program], "an exact version"))
            raise ConfigError(
                f"{path}: target.{program} must be {known}, not {release!r}"
            ) from None
    return targets


def _get_table(path: str, key: str, data: Mapping[str, Any]) -> dict[str, Any]:
    table = data.get(key, {})
    if not isinstance(table, dict):
        raise ConfigError(f"{path}: {key} must be a table")
    return table


def _parse_codes(path: str, key: str, value: object) -> tuple[str, ...]:
    if not isinstance(value, list) or not all(isinstance(item, str) for item in value):
        raise ConfigError(f"{path}: {key} must be a list of codes")
    return tuple(value)


def _parse_severities(path: str, value: object) -> dict[str, Severity]:
    if not isinstance(value, dict):
        raise ConfigError(f"{path}: severity must be a table of codes and severities")
    severities = {}
    for code, word in value.items():
        if not isinstance(word, str) or word.upper() not in Severity.__members__:
            words = ", ".join(severity.word for severity in Severity)
            raise ConfigError(f"{path}: severity.{code} must be {words}, not {word!r}")
        severities[code.upper()] = Severity[word.upper()]
    return severities
