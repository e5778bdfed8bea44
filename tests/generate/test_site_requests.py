"""`generate` writes a request for each database, and the manual shows the same ones."""

import json
from pathlib import Path

from hadoctor.generate.files import generate
from hadoctor.generate.reading.cluster import read_description
from hadoctor.generate.site_requests import EXAMPLES, services_toml
from hadoctor.model.pacemaker.services import read_catalogue

ROOT = Path(__file__).parents[2]


def described(name):
    return read_description((ROOT / "fixtures" / "descriptions" / f"{name}.toml").read_text())


def test_a_database_gets_a_request_that_can_be_loaded():
    generated = generate(described("drbd_postgresql"))
    (entry,) = read_catalogue(generated.files["services.toml"].decode())
    assert (entry.request[0], entry.has_only_request) == ("psql", True)
    assert f"primitive {entry.resources[0]} ".encode() in generated.files["cluster.crm"]
    assert (generated.blocking_findings, generated.check_errors) == ((), ())


def test_other_clusters_get_no_file():
    assert services_toml(described("sqlserver")) == ""


def test_the_manual_shows_the_same_requests():
    page = (ROOT / "docs" / "services.md").read_text()
    for _, request in EXAMPLES.values():
        assert f"request = {json.dumps(request)}\n" in page
