"""The pages of vendors' agents."""

import fnmatch

import pytest

from hadoctor.model.pacemaker.agents import agent, names
from hadoctor.report.explain import explain_text
from hadoctor.report.explain.agent_descriptions import description_entries, description_of


def known(name):
    cls, *provider, type = name.split(":")
    return agent(cls, "".join(provider), type)


def test_every_agent_of_a_vendor_is_described_completely():
    missing = []
    for found in map(known, names()):
        description = description_of(found.copied_from or found.name)
        if found.source or description.summary:
            current = (one.name for one in found.parameters.values() if not one.deprecated)
            missing += [(found.name, name) for name in current if not description.of(name)]
    assert missing == []


def test_everything_described_exists():
    every = list(names())
    for entry in description_entries():
        agents = [name for pattern in entry["names"] for name in fnmatch.filter(every, pattern)]
        assert agents, entry["names"]
        parameters = {parameter for name in agents for parameter in known(name).parameters}
        assert [p for p in entry.get("parameters", ()) if not fnmatch.filter(parameters, p)] == []


@pytest.mark.parametrize(
    ("word", "shown"),
    [
        ("ocf:suse:SAPHanaController", "overwrites its data"),
        ("SAPHanaController", "must run as a promotable clone"),
        ("SAPHana", "also shipped as ocf:heartbeat:SAPHana\n"),
        ("ocf:heartbeat:SAPHana", "the same agent as ocf:suse:SAPHana\n"),
        ("ocf:mine:drbd", "this page describes ocf:linbit:drbd"),
        ("ocf:mssql:ag", "unless the clone's notify is true"),
        ("SAPStartSrv", "must not have a recurring monitor"),
        ("stonith:external/sbd", "separated by semicolons"),
        ("fence_azure_arm", "application id of the service principal"),
    ],
)
def test_pages(word, shown):
    assert explain_text(word).count(shown) == 1


@pytest.mark.parametrize("word", ["::", "ocf::", "ocf:suse:nothing", "ocf:../x:drbd"])
def test_no_page(word):
    assert not explain_text(word)
