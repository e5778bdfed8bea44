"""# FEN019 sbd-devices

SBD_DEVICE has a wrong separator, a wrong number of disks, or an unstable name.
"""

import re

from hadoctor.facts.input_facts import SbdFile


def has_wrong_separator(file: SbdFile) -> bool:
    """Returns whether SBD reads several disks as one name, because only `;` separates disks."""
    return any(re.search(r"[,\s]\s*/dev/", device) for device in file.sbd.devices)
