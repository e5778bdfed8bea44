"""Finds the release of Pacemaker that wrote a configuration, so that it can be checked against that
release."""

from __future__ import annotations

import re

from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.syntax.element import Element
from hadoctor.target import (
    CRMSH_TARGETS,
    DEFAULT_TARGETS,
    PACEMAKER_TARGETS,
    Release,
    Target,
    Targets,
    dotted,
    leading_release,
    nearest_target,
    release,
    supported,
)

_DC_VERSION = rb"""(?m)^(?:[^#\n]*[ \t])?dc-version=["']?([0-9.]+)"""
"""Matches `dc-version=` outside a comment, and captures the numbers of the release."""


def targets_for_crm(data: bytes, targets: Targets) -> Targets:
    """Returns `targets` with the release that dc-version names in crm text, unless the user chose a
    release.

    This searches the raw bytes, because parsing the text depends on the targets."""
    match = re.search(_DC_VERSION, data) if b"dc-version=" in data else None
    written_by = leading_release(match[1].decode()) if match else ()
    if targets.pacemaker.assumed and written_by[:1] == (1,):
        return _with_pacemaker_1(targets, written_by)
    if not targets.pacemaker.assumed or not supported("pacemaker", written_by):
        return targets
    pacemaker, crmsh = nearest_target("pacemaker", written_by, "cib"), targets.crmsh
    if pacemaker.since("3.0") and crmsh.assumed and crmsh.before("5"):
        # Distributions ship Pacemaker 3 with crmsh 5.
        # The origin "default" says that this release of crmsh is still only assumed.
        crmsh = CRMSH_TARGETS["5"]._replace(origin="default")
    return targets._replace(pacemaker=pacemaker, crmsh=crmsh)


def targets_for_cib(
    cib: Element | None, configuration: Element | None, targets: Targets
) -> Targets:
    """Returns `targets` with the release that wrote a CIB, unless the user chose a release.

    The release comes from dc-version, or else from the feature set or the schema."""
    # Imported late, as a check of a corosync.conf does not need it.
    from hadoctor.model.cib.releases import (
        SCHEMA_NAMES,
        first_release_with_feature_set,
        first_release_with_schema,
    )

    if not targets.pacemaker.assumed:
        return targets
    written_by = _dc_version(configuration)
    if written_by[:1] == (1,):
        return _with_pacemaker_1(targets, written_by)
    if not written_by and cib is not None:
        written_by = first_release_with_feature_set(
            leading_release(cib.get("crm_feature_set") or "")
        )
        schema = cib.get("validate-with") or ""
        # A CIB keeps its schema through upgrades, so the schema only rules out older releases.
        if schema in SCHEMA_NAMES and first_release_with_schema(schema) > (
            written_by or targets.pacemaker.release
        ):
            written_by = first_release_with_schema(schema)
    if not supported("pacemaker", written_by):
        return targets
    # A feature set or schema may only tell the series, such as 3.0. The release that represents that series
    # in `PACEMAKER_TARGETS` then applies.
    series = PACEMAKER_TARGETS.get(dotted(written_by))
    target = (
        series._replace(origin="cib") if series else nearest_target("pacemaker", written_by, "cib")
    )
    return targets._replace(pacemaker=target)


def _with_pacemaker_1(targets: Targets, written_by: Release) -> Targets:
    """hadoctor has no model of Pacemaker 1. The default release stands in for it, whatever is installed."""
    stated = DEFAULT_TARGETS.pacemaker._replace(origin="cib", exact=written_by)
    return targets._replace(pacemaker=stated)


def _dc_version(configuration: Element | None) -> Release:
    properties = None if configuration is None else configuration.first("crm_config")
    if properties is None:
        return ()
    for pair in properties.walk():
        if pair.get("name") == "dc-version":
            return leading_release(pair.get("value") or "")
    return ()


def dc_release(pacemaker: Pacemaker) -> Release | None:
    """Returns the release that the cluster stored in the property dc-version; None if it is not set.

    The value begins with the numbers, as in `2.1.5+20221208.a3f44794f` and `1.1.18-2b07d5c5a9`."""
    setting = pacemaker.property("dc-version")
    return leading_release((setting and setting.value) or "") or None


def effective_target(pacemaker: Pacemaker) -> Target:
    """Returns the release to check the configuration against.

    A target stands for a whole series, e.g. 2.1 for 2.1.5. If a later release of that series wrote the
    configuration, and the user did not choose an exact release, the later release applies."""
    target, written_by = pacemaker.target, dc_release(pacemaker)
    if (
        written_by
        and not target.pinned
        and written_by[:2] == target.release[:2]
        and written_by > target.release
    ):
        return nearest_target("pacemaker", written_by, "cib")
    return target


def is_written_before(pacemaker: Pacemaker, version: str) -> bool:
    """Returns whether the configuration was certainly written by a release before `version`."""
    written_by = dc_release(pacemaker)
    return written_by is not None and written_by < release(version)
