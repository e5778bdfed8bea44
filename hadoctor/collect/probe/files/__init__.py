"""Declares the probes for the cluster's files, and for the space that they need.

* `permissions` finds the owners and permissions of the cluster's files and keys.
* `repaired_key` tells whether a repair has installed the key.
* `proxmox` asks the cluster file system and the HA manager of Proxmox VE. `pmxcfs_log` reads whether the
  former accepts writes, and `proxmox_daemons` finds the daemons that manage the guests.
* `capacity` measures free space and memory."""

from __future__ import annotations

import re

from hadoctor.collect.probe.declarations import Probe
from hadoctor.collect.probe.files.capacity import memory, storage
from hadoctor.collect.probe.files.permissions import authkey, cluster_files
from hadoctor.collect.probe.files.pmxcfs_log import SYNC_QUERY
from hadoctor.collect.probe.files.proxmox import DATABASE_QUERY, JOURNAL, ha_status
from hadoctor.facts.node.capacity import Memory, Storage
from hadoctor.facts.node.files import Authkey, ClusterFiles
from hadoctor.facts.node.proxmox_ve import MEMBERS, HaStatus

PROBES = (
    Probe(ClusterFiles, "files", cluster_files),
    Probe(Authkey, "key", authkey, runs_on_bundles=True),
    Probe(HaStatus, "HA manager", ha_status),
    Probe(Storage, "disks", storage, runs_on_bundles=True),
    Probe(Memory, "memory", memory, runs_on_bundles=True),
)


READS = (
    "ha-manager status",
    "corosync-cpgtool",
    f"cat {MEMBERS}",
    JOURNAL,
    " ".join(map(re.escape, DATABASE_QUERY)),
    " ".join(map(re.escape, SYNC_QUERY)),
)
"""The commands and files that these probes may read: see `declarations`."""
