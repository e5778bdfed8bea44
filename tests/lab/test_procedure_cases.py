"""Each procedure, typed as printed."""

from __future__ import annotations

import pytest

from tests.disks import disks, sbd, show
from tests.stacks.stack import HOST
from tests.tiers import by_tier

from .by_hand import follow_lines
from .faults import CONF
from .fingerprint import changes
from .fixtures import lab
from .lab import Lab
from .procedures import devices, host, network, pacemaker, packages
from .procedures.case import PACEMAKER, Case, followed
from .procedures.printed import printed
from .procedures.reader import Reader
from .repairs import SBD_DISK, WAIT
from .repository import download, offer

__all__ = ["lab"]
pytestmark = pytest.mark.lab
CASES = sorted((*host.CASES, *network.CASES, *pacemaker.CASES), key=lambda case: len(case.plan))
"""Those with the same cluster follow each other."""


@pytest.mark.parametrize("case", by_tier(CASES), ids=lambda case: case.source)
def test_followed(lab: Lab, case: Case) -> None:
    try:
        followed(lab.shared(**case.plan), case)
    except Exception:
        lab.close()  # The fault may still be there.
        raise


@pytest.mark.exhaustive
@pytest.mark.parametrize("case", devices.DISK, ids=lambda case: case.source)
def test_with_an_sbd_disk(lab: Lab, case: Case) -> None:
    with disks(1) as (disk,), lab.cluster(**PACEMAKER) as cluster:
        sbd(disk, "-20", "create")
        show((node.pid for node in cluster.nodes), disk, SBD_DISK)
        followed(cluster, case)


@pytest.mark.exhaustive
@pytest.mark.parametrize("case", packages.CASES, ids=lambda case: case.packages[0])
def test_with_packages(lab: Lab, case: Case, tmp_path) -> None:
    if lab.stack != HOST:
        pytest.skip("the packages are those of the machine's release")
    downloaded = download(tmp_path, *case.packages)
    with lab.cluster(**case.plan, disk=1024) as cluster:
        offer(cluster["n1"], downloaded)
        followed(cluster, case)


@pytest.mark.exhaustive
def test_a_node_leaves_after_the_procedure_was_printed(lab: Lab) -> None:
    """Its first check shows that, so the reader changes nothing: not even maintenance-mode."""
    cluster = lab.shared(**PACEMAKER)
    one, two = cluster.nodes
    for node in cluster.nodes:
        node.sh(f"sed -i 's/cluster_name: lab/cluster_name: new/' {CONF}", check=True)
    (procedure,) = (found for title, found in printed(one).items() if title.startswith("decide"))
    two.sh("systemctl stop pacemaker corosync", check=True, timeout=60)
    one.sh(WAIT, check=True, timeout=40)
    before = one.fingerprint()
    (check,) = follow_lines(Reader(cluster, one), procedure.lines)
    assert check.command.startswith("corosync-quorumtool")
    assert not check.is_as_expected
    assert changes(before, one.fingerprint()) == []
