"""The schemas and feature sets of the CIB, by release. Source: xml/ and include/crm/crm.h of Pacemaker
2.0.0 to 3.0.3."""

from __future__ import annotations

from hadoctor.target import Release, Target, release

_SCHEMA_VERSIONS = (
    *("1.0 1.2 1.3 2.0 2.1 2.2 2.3 2.4 2.5 2.6 2.7 2.8 2.9 2.10".split()),
    *("3.0 3.1 3.2 3.3 3.4 3.5 3.6 3.7 3.8 3.9 3.10 4.0".split()),
)
SCHEMA_NAMES = tuple(f"pacemaker-{text}" for text in _SCHEMA_VERSIONS)
_SCHEMA_RELEASES = (
    ("pacemaker-4.0", "3.0"),
    ("pacemaker-3.10", "2.1.8"),
    ("pacemaker-3.9", "2.1.5"),
    ("pacemaker-3.8", "2.1.3"),
    ("pacemaker-3.7", "2.1"),
    ("pacemaker-3.5", "2.0.5"),
    ("pacemaker-3.3", "2.0.4"),
    ("pacemaker-3.2", "2.0.1"),
    ("pacemaker-3.1", "2.0"),
)
"""Each schema that some release of Pacemaker shipped as its newest, with the first such release."""
SHIPPED_SCHEMAS = tuple(name for name, _ in _SCHEMA_RELEASES)
"""The names of those schemas, newest first. Simulations choose among them for the CIB that they build."""
_FEATURE_SETS = (
    ("3.20.5", "3.0.2"),
    ("3.20.1", "3.0.1"),
    ("3.20.0", "3.0.0"),
    ("3.19.6", "2.1.9"),
    ("3.19.5", "2.1.8"),
    ("3.19.0", "2.1.7"),
    ("3.17.4", "2.1.6"),
    ("3.16.1", "2.1.5"),
    ("3.15.0", "2.1.3"),
    ("3.11.0", "2.1.2"),
    ("3.10.2", "2.1.1"),
    ("3.10.0", "2.1.0"),
    ("3.6.1", "2.0.5"),
    ("3.3.0", "2.0.4"),
    ("3.2.0", "2.0.3"),
    ("3.1.0", "2.0.0"),
)
"""Each value of `crm_feature_set`, with the first release that has it."""
NEWEST_FEATURE_SET = _FEATURE_SETS[0][0]
"""The newest known feature set; rule PCM009 compares that of a CIB with it."""


def schema_version(name: str) -> tuple[int, int]:
    """Returns the version in the name of a schema as numbers, for comparisons."""
    major, _, minor = name.removeprefix("pacemaker-").partition(".")
    return int(major), int(minor)


def schema_version_text(name: str) -> str:
    """Returns the version in the name of a schema as text: `3.9` for `pacemaker-3.9`."""
    return name.removeprefix("pacemaker-")


def is_translated_schema(name: str | None) -> bool:
    """Returns whether Pacemaker 2 and 3 convert a CIB with this schema each time they read it."""
    return name in SCHEMA_NAMES and schema_version(name) < (3, 0)


def newest_schema(target: Target) -> str:
    """Returns the name of the newest schema that a release of Pacemaker has."""
    return next(
        (name for name, since in _SCHEMA_RELEASES if target.since(since)), SHIPPED_SCHEMAS[-1]
    )


def feature_set(target: Target) -> str:
    """Returns the value of `crm_feature_set` that a release of Pacemaker writes."""
    return next(features for features, since in _FEATURE_SETS if target.since(since))


def first_release_with_schema(name: str) -> Release:
    """Returns the first release that has the schema `name`, which must be in `SCHEMA_NAMES`."""
    return min(
        release(since)
        for schema, since in _SCHEMA_RELEASES
        if schema_version(schema) >= schema_version(name)
    )


def first_release_with_feature_set(features: Release) -> Release:
    """Returns the first release that writes this feature set, or else the closest known one below it.

    The result is empty for the feature sets of releases before 2.0."""
    return next(
        (release(since) for known, since in _FEATURE_SETS if release(known) <= features), ()
    )


def may_have_features_of(target: Target, since: Release) -> bool:
    """Returns whether the target may have a schema or feature set that was added in the release `since`.

    Distributions backport both within a series such as 2.1. So only the series (the first two numbers) is
    compared, unless the user asked for an exact release."""
    return since <= target.release if target.pinned else since[:2] <= target.release[:2]


def is_outdated_schema(name: str, target: Target) -> bool:
    """Returns whether a schema has an older major version than the target's newest schema. Pacemaker
    converts such a CIB."""
    return schema_version(name)[0] < schema_version(newest_schema(target))[0]
