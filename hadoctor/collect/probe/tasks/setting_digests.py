"""Reduces the settings of a service to digests, by which nodes are compared. No value leaves the node.
This module also runs under Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Sequence
from fnmatch import fnmatchcase
from hashlib import sha256
from typing import Any, NamedTuple

from hadoctor.collect.probe.tasks.config_settings import INCLUDE_KEYWORD, IP_ADDRESS, config_lines
from hadoctor.collect.probe.tasks.redaction import redact_line
from hadoctor.collect.probe.tasks.tuning import is_tuning
from hadoctor.collect.probe.world import World

COMPARED_MAX = 3000
_PER_NODE = ("*node_id", "*nodeid", "*server_id", "*node_name", "*nodename", "*hostname")
_UNIT_TEXTS = ("description", "documentation")
_ASSIGNMENT = re.compile(
    r"""(?:export |Environment=["']?)?<?([A-Za-z][\w.-]{0,60})(?:[\s=]+(.*)|[;>]?)"""
)
_SWITCH = re.compile(r"[A-Za-z]+(?:[_-][A-Za-z]+)+")
"""Matches the name of a setting without a value. Any other single word may be a part of a secret."""
_NOT_SECRET = re.compile(r"(?:proxy|fastcgi|uwsgi|grpc)_?pass\w*|\w+_(?:size|connections|timeout)")
"""Matches the names of settings that only look like those of secrets."""
_SYNONYMS = {"": "1", "on": "1", "true": "1", "yes": "1", "off": "0", "false": "0", "no": "0"}


class ComparedFiles(NamedTuple):
    """The files with the settings of a service. The last three fields are those of its `ServiceEntry`."""

    configs: tuple[str, ...]
    units: tuple[str, ...]
    """The files of its unit: the unit itself, its drop-ins and its environment files."""
    also_reads: tuple[str, ...]
    repeatable: tuple[str, ...]
    per_node: tuple[str, ...]


class SettingDigest(NamedTuple):
    """A line of a configuration. `ComparedSetting` describes the fields."""

    name: str
    place: str
    exact_digest: str
    neutral_digest: str
    addresses: tuple[str, ...]
    nodes: tuple[str, ...]
    is_tuning: bool


def short_digest(text: str) -> str:
    """Returns a hash of 16 bits, which is too short to identify a secret that the masking has missed."""
    return sha256(text.encode("utf-8", "replace")).hexdigest()[:4]


def digest_settings(
    world: World, services: list[Any], hosts: list[str], hidden_folders: list[str]
) -> tuple[tuple[tuple[SettingDigest, ...], tuple[str, ...]], ...]:
    """Returns the settings in effect for each service, given as `ComparedFiles`, and the files that could
    not be read. `hosts` has the names of the cluster's nodes."""
    names = "|".join(map(re.escape, sorted(hosts, key=len, reverse=True))) or "(?!)"
    host = re.compile(rf"(?i)(?<![a-z\d])(?:{names})(?![a-z\d])")
    # A name without a scheme or a port may only be a label, as in HAProxy's `server n1 10.0.0.1`.
    endpoint = re.compile(rf"(?i)://({names})(?![\w-])|(?<!\S)({names})(?:\.[\w.-]+)?:\d")
    results = []
    for service in services:
        files: dict[str, bool] = {}
        lines = _effective_lines(world, ComparedFiles(*service), hidden_folders, files)
        digests = []
        for name, value, place in lines[:COMPARED_MAX]:
            key = name.lower().replace("-", "_")
            keyword = "" if _NOT_SECRET.fullmatch(key) else key
            plain = redact_line(f"{keyword} {value}")
            general = redact_line(f"{keyword} " + host.sub("<node>", IP_ADDRESS.sub("<ip>", value)))
            addresses = tuple(
                short_digest(address.lower()) for address in IP_ADDRESS.findall(plain)
            )
            nodes = tuple("".join(groups).lower() for groups in endpoint.findall(plain))
            twins = _settings_with_secret(lines, name, value) if _is_masked(keyword) else ""
            exact, neutral = short_digest(plain + twins), short_digest(general + twins)
            digests.append(
                SettingDigest(
                    name=name,
                    place=place,
                    exact_digest=exact,
                    neutral_digest=neutral,
                    addresses=addresses,
                    nodes=nodes,
                    is_tuning=is_tuning(name, value),
                )
            )
        unread = {path for path, is_read in files.items() if not is_read}
        unread.update(place.rpartition(":")[0] for _, _, place in lines[COMPARED_MAX:])
        results.append((tuple(digests), tuple(sorted(unread))))
    return tuple(results)


def _is_masked(name: str) -> bool:
    return redact_line(f"{name} value") != f"{name} value"


def _settings_with_secret(lines: list[tuple[str, str, str]], name: str, secret: str) -> str:
    """Returns the other settings that have the same secret. That shows a password which was changed in only
    one of two places, such as Redis's requirepass and masterauth, and tells nothing about the password."""
    same = (other.lower() for other, value, _ in lines if value == secret and other != name)
    return " ".join(sorted(filter(_is_masked, same)))


def _effective_lines(
    world: World, service: ComparedFiles, hidden_folders: Sequence[str], files: dict[str, bool]
) -> list[tuple[str, str, str]]:
    """Returns the name, the normalized value and the place of each setting that no later one overrides."""
    effective: dict[tuple[bool, str], tuple[str, str, str]] = {}
    paths = [
        *service.units,
        *service.configs,
        *(name for name in service.also_reads if name[:1] == "/"),
    ]
    for path in paths:
        is_unit, sections = path in service.units, {"": ""}
        ignored = (*_PER_NODE, *(_UNIT_TEXTS if is_unit else service.per_node))
        for line, place in config_lines(world, path, hidden_folders, files):
            file, match = place.rpartition(":")[0], _ASSIGNMENT.fullmatch(line)
            if line.startswith("["):
                sections[file] = line.strip("[]").lower()
            if not match or not (match.group(2) or _SWITCH.fullmatch(match.group(1))):
                continue
            name, key = match.group(1), match.group(1).lower().replace("-", "_")
            value = " ".join(re.sub(r"""["']|[;{>]$""", "", match.group(2) or "").split())
            if key in service.also_reads and value.startswith("/") and value not in paths:
                paths.append(value)
            forms = (key, f"{sections.get(file, '')}/{key}")
            if INCLUDE_KEYWORD.fullmatch(key) or any(
                fnmatchcase(form, pattern) for form in forms for pattern in ignored
            ):
                continue
            repeats = any(
                fnmatchcase(key, pattern)
                for pattern in (("exec*",) if is_unit else service.repeatable)
            )
            # Switches and sizes are the same in upper and lower case.
            if re.fullmatch(r"\d+[A-Za-z]{1,3}", value) or value.lower() in _SYNONYMS:
                value = _SYNONYMS.get(value.lower(), value.lower())
            # nginx uses `server` both for a block and for a backend.
            if match.group(2) == "{":
                name += " {"
            effective[is_unit, place if repeats else key] = (name, value, place)
    return list(effective.values())
