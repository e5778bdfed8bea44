"""Recognises and reads each kind of pasted output, in a module for each tool.

To add a reader:

1. Add a `Reader` to the file of its program; `SBD_READERS` in `sbd.py` is an example. It has patterns for
   the first and further lines of the output, and for the commands that print it. List it in `READERS`: if
   several readers fit a line, the first one wins.
2. Its function yields `PastedNodeData` for a `PastedPart`. Prefer `outputs` or `files`, which the probes
   parse; give `facts` only if no probe reads this form. Pasted text is often cut off, so answer only what
   it shows.
3. Add a folder to `fixtures/pasted/`, with the text and a file `expected`.
   `tests/collect/pasted/test_folders.py` describes and runs it.
4. Name the output in the table in `docs/input.md`.
"""

from hadoctor.collect.pasted.readers.agent_by_hand import AGENT_BY_HAND_READERS
from hadoctor.collect.pasted.readers.audit import AUDIT_READERS
from hadoctor.collect.pasted.readers.configurations import CIB_READERS, CONFIGURATION_READERS
from hadoctor.collect.pasted.readers.corosync_cmap import CMAP_READERS
from hadoctor.collect.pasted.readers.corosync_errors import COROSYNC_ERROR_READERS
from hadoctor.collect.pasted.readers.corosync_links import LINK_READERS
from hadoctor.collect.pasted.readers.corosync_qdevice import QDEVICE_READERS
from hadoctor.collect.pasted.readers.corosync_quorum import QUORUM_READERS
from hadoctor.collect.pasted.readers.drbd import DRBD_READERS
from hadoctor.collect.pasted.readers.hana import HANA_READERS
from hadoctor.collect.pasted.readers.ip import IP_READERS
from hadoctor.collect.pasted.readers.log import LOG_READERS, TOOL_ERROR_READERS
from hadoctor.collect.pasted.readers.pacemaker import STATUS_READERS
from hadoctor.collect.pasted.readers.proxmox import PROXMOX_READERS
from hadoctor.collect.pasted.readers.sbd import SBD_READERS
from hadoctor.collect.pasted.readers.systemd import SYSTEMD_READERS

READERS = (
    *AUDIT_READERS,
    *AGENT_BY_HAND_READERS,
    *CIB_READERS,
    *CMAP_READERS,
    *CONFIGURATION_READERS,
    *COROSYNC_ERROR_READERS,
    *DRBD_READERS,
    *HANA_READERS,
    *IP_READERS,
    *LINK_READERS,
    *LOG_READERS,
    *PROXMOX_READERS,
    *QUORUM_READERS,
    *QDEVICE_READERS,
    *SBD_READERS,
    *STATUS_READERS,
    *SYSTEMD_READERS,
    *TOOL_ERROR_READERS,
)
"""If several readers fit a line, the first one reads it."""
