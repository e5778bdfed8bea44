"""# FEN023 no-usable-watchdog

SBD should run on this node, but there is no watchdog that reliably resets it.
"""

from hadoctor.facts import Unknown
from hadoctor.facts.input_facts import SbdFile
from hadoctor.facts.node.services import Services
from hadoctor.model.pacemaker.sbd_config import NO_WATCHDOG, SbdVariable

WATCHDOG_FOLDER = "/sys/class/watchdog"


def sbd_starts_at_boot(services: Services) -> bool:
    """Returns whether sbd starts at boot."""
    unit = services.get("sbd")
    return unit is not None and bool(unit.enabled)


def no_watchdog_setting(settings: SbdFile | Unknown) -> SbdVariable | None:
    """Returns the setting that tells sbd to run without a watchdog, if there is one."""
    if isinstance(settings, Unknown):
        return None
    device = settings.sbd.get("SBD_WATCHDOG_DEV")
    return device if device is not None and device.value == NO_WATCHDOG else None
