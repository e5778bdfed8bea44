"""Fencing by watchdog (SBD without a disk), as Pacemaker's properties configure it.

With stonith-watchdog-timeout (fencing-watchdog-timeout since 3.0.2), a lost node counts as fenced
after that time, because its own watchdog has reset it by then. A negative time means twice
SBD_WATCHDOG_TIMEOUT (lib/common/watchdog.c of 2.1.5)."""

from __future__ import annotations

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import Setting


def watchdog_timeout(pacemaker: Pacemaker) -> Setting | None:
    """Returns the property stonith-watchdog-timeout if it is set and not 0, or if a rule may set it."""
    conditional = pacemaker.rule_dependent_setting("fencing-watchdog-timeout")
    if conditional is not None:
        return conditional
    setting = pacemaker.property("fencing-watchdog-timeout")
    if setting is None:
        return None
    text = (setting.value or "").strip()
    # A negative time enables the watchdog too, but `values.milliseconds` returns None for it.
    if text.startswith("-"):
        return setting
    return setting if values.milliseconds(text, pacemaker.target) else None


def uses_watchdog_fencing(pacemaker: Pacemaker) -> bool:
    """Returns whether the cluster may rely on the watchdog of a lost node instead of a fence device."""
    return watchdog_timeout(pacemaker) is not None and is_sbd_running(pacemaker) is not False


def is_sbd_running(pacemaker: Pacemaker) -> bool | None:
    """Returns whether Pacemaker found SBD running, according to have-watchdog; None if that is not set."""
    setting = pacemaker.property("have-watchdog")
    return None if setting is None else values.boolean(setting.value or "")
