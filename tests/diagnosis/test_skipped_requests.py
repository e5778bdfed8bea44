"""Planned work does not go on without a request that a node's settings have."""

from pathlib import Path

import pytest

from hadoctor.collect.inputs.saved_facts import load_facts
from hadoctor.collect.probe.machine import Machine
from hadoctor.collect.probe.tasks.request_entries import RequestEntry, request_entries
from hadoctor.collect.snapshots import local_snapshots
from hadoctor.diagnosis.stop.skipped_requests import skipped_requests
from hadoctor.diagnosis.wait_conditions import lacks_only_settings, unmet_conditions
from hadoctor.facts import Unknown
from hadoctor.model.pacemaker.services import read_catalogue, set_site_services
from hadoctor.target import DEFAULT_TARGETS
from tests.distributions import FIXTURES
from tests.repair.drill.examined import with_findings

REQUEST = 'request = ["try", "#Medlar = [x]", "{address}"]'
SHOP = f'[shop]\nresources = ["pgsqld"]\n{REQUEST}\n'
ENTRY = RequestEntry("/etc/corosync/hadoctor.toml", "shop", ("pgsqld",))


@pytest.fixture(scope="module")
def diagnosis():
    node = load_facts((FIXTURES / "planned-stop/n1.json").read_bytes())
    return with_findings(local_snapshots(node, DEFAULT_TARGETS, 0))


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize(
    ("text", "names"),
    [
        (f"[services.shop]\r\n{REQUEST}\r\n[services.db] # it's new\n{REQUEST}", ["shop", "db"]),
        (f'[ services . "my.shop" ]\n{REQUEST}', ["my.shop"]),
        (f"services.shop.{REQUEST}", ["shop"]),
        (f"services = {{ shop = {{ {REQUEST} }}, db = {{ {REQUEST} }} }}", ["shop", "db"]),
        ("[services.shop]\nrequest = ['''\n[Medlar]\na = 1''',\n'{address}']", ["shop"]),
        (f'[services.shop]\nname = "Shop"\n{REQUEST}', ["Shop"]),
        ('[shop]\nreqest = ["try", "{address}', ["shop"]),
        ('rules = ["site", "missing"]', ["shop"]),
        (f'[services.shop]\nunits = ["request"]\n# {REQUEST}', []),
    ],
)
def test_a_node_names_its_requests_without_their_commands(tmp_path: Path, text, names, encoding):
    (tmp_path / "site").mkdir()
    (tmp_path / "site/services.toml").write_text(SHOP)
    (tmp_path / "hadoctor.toml").write_text(text, encoding)
    entries = request_entries(Machine(), f"{tmp_path}/hadoctor.toml")
    assert [entry.name for entry in entries] == names
    assert "Medlar" not in str(entries)


def test_a_node_needs_no_settings(tmp_path):
    assert request_entries(Machine(), f"{tmp_path}/hadoctor.toml") == ()


def entry_for(*resources):
    return ENTRY._replace(resources=resources)


SITUATIONS = {
    "nobody has a request": ((), (), "", False),
    "one node has it": ((ENTRY,), (), "", True),
    "it is in use": ((ENTRY,), (ENTRY,), SHOP, False),
    "another one is in use": ((ENTRY,), (), SHOP.replace("shop", "db"), True),
    "the entry in use has no request": ((ENTRY,), (), '[shop]\nunits = ["shop"]', True),
    "a node's file cannot be read": (Unknown("permission denied"), (), "", True),
    "only this computer has it": ((), (ENTRY,), "", True),
    "it is for another cluster": ((), (entry_for("mail"),), "", False),
    "a node has it for another cluster": ((entry_for("mail"),), (), "", False),
    "it is for this cluster too": ((entry_for("mail", "pgsqld"),), (), "", True),
    "it names no resources": ((entry_for(),), (), "", True),
}


@pytest.mark.parametrize(("on_n2", "here", "used", "blocks"), SITUATIONS.values(), ids=SITUATIONS)
def test_a_request_that_is_not_in_use_blocks(diagnosis, on_n2, here, used, blocks):
    set_site_services(read_catalogue(used))
    assert any(skipped_requests(diagnosis.snapshots, [("n1", ()), ("n2", on_n2)], here)) is blocks


def test_without_a_known_configuration_each_request_may_apply(diagnosis):
    unread = diagnosis.snapshots._replace(members=())
    assert any(skipped_requests(unread, [("n2", (entry_for("mail"),))], ()))


def test_a_wait_fails_as_soon_as_nothing_else_is_missing(diagnosis):
    skipping = diagnosis._replace(skipped_requests=("why",))
    (unmet,) = (item for item in unmet_conditions(skipping, 0) if item.text == "why")
    assert lacks_only_settings(skipping, (unmet,))
    assert not lacks_only_settings(skipping, (unmet, unmet._replace(condition="idle")))
