"""The real crm and pcs accept an export."""

from __future__ import annotations

import os
import shutil
import subprocess

import pytest

from tests.required import require, require_crm

from .cluster import Site

pytestmark = pytest.mark.real


def run(site: Site, *command: str, **variables: str) -> str:
    environment = {**os.environ, **variables}
    done = subprocess.run(
        command, cwd=site.root, env=environment, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def as_the_cluster(site: Site, path: str) -> None:
    site.cib = (site.root / path).read_text().replace("<cib ", '<cib have-quorum="1" ')


def test_crm_loads_what_the_cluster_has(site: Site) -> None:
    require(None if shutil.which("crm") else "needs crm")
    require_crm()
    site.export("cluster.crm")
    (site.root / "cib.xml").write_text(run(site, "cibadmin", "--empty"))
    run(site, "crm", "-F", "configure", "load", "replace", "out/cluster.crm", CIB_file="cib.xml")
    as_the_cluster(site, "cib.xml")
    assert site.export().stdout.count("unchanged") == 2


def test_pcs_edits_the_xml(site: Site) -> None:
    require(None if shutil.which("pcs") else "needs pcs")
    site.export("cluster.xml")
    run(site, "pcs", "-f", "out/cluster.xml", "resource", "update", "vip", "ip=10.0.0.8")
    # Unlike the others, these commands send the file a patch.
    run(site, "pcs", "-f", "out/cluster.xml", "resource", "disable", "vip")
    run(site, "pcs", "-f", "out/cluster.xml", "resource", "enable", "vip")
    run(site, "pcs", "-f", "out/cluster.xml", "constraint", "location", "spare", "prefers", "n2")
    assert "10.0.0.8" in site.files()["cluster.xml"]
    assert site.export().returncode == 2
    as_the_cluster(site, "out/cluster.xml")
    assert site.export().stdout.count("unchanged") == 2
