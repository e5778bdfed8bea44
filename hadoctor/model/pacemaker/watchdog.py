"""The cluster's side of fencing by watchdog: SBD without a disk.

With stonith-watchdog-timeout (fencing-... from 3.0.2 on) a lost node counts as fenced after that time, in
which its own watchdog has reset it. A negative time is twice SBD_WATCHDOG_TIMEOUT
(lib/common/watchdog.c of 2.1.5).
"""

from __future__ import annotations

from hadoctor.model.pacemaker import values
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.model.pacemaker.settings import Setting


def watchdog_timeout(pacemaker: Pacemaker) -> Setting | None:
    """The property where it is set and not 0, or where a rule may set it."""
    depends = pacemaker.depends("fencing-watchdog-timeout")
    if depends is not None:
        return depends
    setting = pacemaker.property("fencing-watchdog-timeout")
    if setting is None:
        return None
    text = (setting.value or "").strip()
    if text.startswith("-"):
        return setting
    return setting if values.milliseconds(text, pacemaker.target) else None


def fencing_timeout(pacemaker: Pacemaker) -> tuple[int, Setting | None] | None:
    """Milliseconds that a fencing action may take, 60 s unless set; None where a rule decides."""
    if pacemaker.depends("fencing-timeout") is not None:
        return None
    setting = pacemaker.property("fencing-timeout")
    size = None if setting is None else values.interval(setting.value or "", pacemaker.target)
    return (size, setting) if size else (60_000, setting)


def self_fencing(pacemaker: Pacemaker) -> bool:
    """Whether the cluster may rely on the watchdog of a lost node instead of a fence device."""
    return watchdog_timeout(pacemaker) is not None and runs(pacemaker) is not False


def runs(pacemaker: Pacemaker) -> bool | None:
    """Whether Pacemaker found SBD running, as it says itself; None where it does not say."""
    setting = pacemaker.property("have-watchdog")
    return None if setting is None else values.boolean(setting.value or "")
