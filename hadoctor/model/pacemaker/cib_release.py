"""The Pacemaker release that wrote a configuration, as far as the configuration tells."""

from __future__ import annotations

import re

from hadoctor.model.cib.load import NAMES, first_with_features, first_with_schema
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.syntax.element import Element
from hadoctor.target import (
    CRMSHS,
    PACEMAKERS,
    Release,
    Target,
    Targets,
    dotted,
    leading_release,
    nearest,
    release,
    supported,
)

_DC_VERSION = rb"""(?m)^(?:[^#\n]*[ \t])?dc-version=["']?([0-9.]+)"""


def for_crm(data: bytes, targets: Targets) -> Targets:
    """The targets for crm text. It is searched before it is read, as reading depends on them."""
    found = re.search(_DC_VERSION, data) if b"dc-version=" in data else None
    own = leading_release(found[1].decode()) if found else ()
    if not targets.pacemaker.assumed or not supported("pacemaker", own):
        return targets
    pacemaker, crmsh = nearest("pacemaker", own, "cib"), targets.crmsh
    if pacemaker.since("3.0") and crmsh.assumed and crmsh.before("5"):
        # Distributions ship Pacemaker 3 with crmsh 5.
        crmsh = CRMSHS["5"]._replace(origin="default")
    return targets._replace(pacemaker=pacemaker, crmsh=crmsh)


def for_cib(cib: Element | None, configuration: Element | None, targets: Targets) -> Targets:
    """The targets for CIB XML: by its dc-version, else by its feature set or schema."""
    if not targets.pacemaker.assumed:
        return targets
    own = _dc_version(configuration)
    if not own and cib is not None:
        own = first_with_features(leading_release(cib.get("crm_feature_set") or ""))
        schema = cib.get("validate-with") or ""
        # A CIB keeps its schema through upgrades, so the schema only rules out older releases.
        if schema in NAMES and first_with_schema(schema) > (own or targets.pacemaker.release):
            own = first_with_schema(schema)
    if not supported("pacemaker", own):
        return targets
    series = PACEMAKERS.get(dotted(own))
    found = series._replace(origin="cib") if series else nearest("pacemaker", own, "cib")
    return targets._replace(pacemaker=found)


def _dc_version(configuration: Element | None) -> Release:
    properties = None if configuration is None else configuration.first("crm_config")
    for pair in () if properties is None else properties.walk():
        if pair.get("name") == "dc-version":
            return leading_release(pair.get("value") or "")
    return ()


def own_release(pacemaker: Pacemaker) -> Release | None:
    """The release of the controller that the cluster stored in the property dc-version. Its text begins
    with the numbers, as in `2.1.5+20221208.a3f44794f` and `1.1.18-2b07d5c5a9`."""
    setting = pacemaker.property("dc-version")
    return leading_release((setting and setting.value) or "") or None


def judged(pacemaker: Pacemaker) -> Target:
    """The target. It names a whole series, e.g. 2.1 for 2.1.5. If the configuration is from a later
    release of that series, that release."""
    target, own = pacemaker.target, own_release(pacemaker)
    if own and not target.pinned and own[:2] == target.release[:2] and own > target.release:
        return nearest("pacemaker", own, "cib")
    return target


def from_before(pacemaker: Pacemaker, text: str) -> bool:
    """Returns whether the configuration was certainly written by a release before this one."""
    own = own_release(pacemaker)
    return own is not None and own < release(text)
