"""Combines all corosync.conf files of a run into one fact, for the rules that compare clusters.

Files are assigned to clusters through dictionaries, so no pairs are compared.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import cached_property

from hadoctor.model.clusters import Cluster, group_by_cluster
from hadoctor.model.corosync import Corosync


class Fleet:
    """Two or more corosync.conf files in the order of the run, with the clusters they belong to."""

    ABSENT = "needs more than one corosync.conf"

    def __init__(self, files: Iterable[Corosync], hosts: Sequence[str] = ()) -> None:
        self.files = tuple(files)
        self._hosts = hosts
        """The host name of the node that each file comes from; empty unless all come from saved facts."""

    @cached_property
    def clusters(self) -> tuple[Cluster, ...]:
        return group_by_cluster(self.files, self._hosts)
