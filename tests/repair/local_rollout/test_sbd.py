"""SBD only speaks against a share that restarts the node."""

from __future__ import annotations

from tests.repair.tables import table

from .nodes import OTHER_TRANSPORT, members, with_file
from .test_plan import WRONG_ADDRESS, planned, waiting


@table("cluster, is_refused", {
    "a restart": (with_file(waiting().on("1", also="sbd"), OTHER_TRANSPORT), True),
    "only the file changes": (with_file(members().on("1", also="sbd"), WRONG_ADDRESS), False),
})  # fmt: skip
def test_a_local_rollout_on_a_node_with_sbd(cluster, is_refused):
    (share,) = planned(cluster).procedures
    assert ("SBD could reset" in share.why, not share.rollouts) == (is_refused, is_refused)
