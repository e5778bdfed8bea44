"""The catalogue of services."""

from __future__ import annotations

from pathlib import Path

import pytest

from hadoctor.collect.inputs.node_subjects import pacemaker_of
from hadoctor.collect.inputs.snapshot import NodeText
from hadoctor.engine.config import FOUND_ABOVE_CWD, Config
from hadoctor.engine.site_rules import load_site_rules
from hadoctor.model.pacemaker import agents
from hadoctor.model.pacemaker.services import (
    ServiceEntry,
    catalogue_entry,
    fill_in,
    read_catalogue,
    service_of,
)
from hadoctor.target import DEFAULT_TARGETS

SHOP = '[shop]\nagents = ["acme:shop"]\nbinary = ["/opt/shopd"]\ntest = ["{tester}", "-t"]\n'


def service(agent: str, **parameters: str) -> ServiceEntry:
    class_, *provider, type_ = agent.split(":")
    pairs = "".join(f'<nvpair id="{k}" name="{k}" value="{v}"/>' for k, v in parameters.items())
    cib = (
        f'<cib><configuration><resources><primitive id="db" class="{class_}" type="{type_}"'
        + "".join(f' provider="{name}"' for name in provider)
        + f'><instance_attributes id="i">{pairs}</instance_attributes></primitive></resources>'
        "</configuration></cib>"
    )
    pacemaker = pacemaker_of(NodeText("cib.xml", cib.encode()), DEFAULT_TARGETS)
    assert pacemaker
    return service_of(pacemaker.primitives[0])


def test_a_parameter_replaces_the_defaults_and_is_marked() -> None:
    paf = service(
        "ocf:heartbeat:pgsqlms", bindir="/opt/pg/bin", start_opts="-c config_file=/etc/pg.conf"
    )
    assert (paf.tester, paf.config) == (("/opt/pg/bin/postgres",), ("/etc/pg.conf",))
    assert paf.from_cib == {"/opt/pg/bin/postgres", "/opt/pg/bin/pg_ctl", "/etc/pg.conf"}
    assert "config_file=/etc/pg.conf" in paf.test_command(paf.tester[0], paf.config[0], "/data")


def test_what_is_made_from_the_data_folder_is_marked_with_it() -> None:
    assert not service("ocf:heartbeat:pgsql").from_cib
    assert "/srv/pg/log/*" in service("ocf:heartbeat:pgsql", pgdata="/srv/pg").from_cib


def test_a_unit_has_no_parameters() -> None:
    assert service("systemd:haproxy", binpath="/tmp/x").tester == ("/usr/sbin/haproxy",)


def test_any_other_agent_gets_the_usual_parameters() -> None:
    other = service("ocf:acme:shop", logfile="/var/log/shop.log")
    assert (other.name, other.logs, other.test) == ("shop", ("/var/log/shop.log",), ())


@pytest.mark.parametrize("agent", ["nginx", "apache", "mysql", "pgsql", "pgsqlms", "redis"])
def test_placeholders_are_parameters_of_the_agent(agent: str) -> None:
    entry, known = (
        catalogue_entry(f"ocf:heartbeat:{agent}"),
        agents.agent("ocf", "heartbeat", agent),
    )
    assert entry
    assert known
    asked: set[str] = set()
    fill_in(entry, "db", lambda name: asked.add(name) or "")  # type: ignore[func-returns-value]
    assert asked - {"data"} <= set(known.parameters)


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("a = 1", "must be a table"),
        ('[a]\nunit = ["a"]', "did you mean 'units'"),
        ('[a]\nunits = "a"', "list of strings"),
        ('[a]\nlogs = ["/a"]', "needs agents or units"),
        ('[a]\nunits = ["a"]\nreplication = "x"', "replication must be"),
        ("[a", "line 1"),
    ],
)
def test_a_wrong_entry_is_explained(text: str, problem: str) -> None:
    with pytest.raises(ValueError, match=problem):
        read_catalogue(text)


def test_entries_of_a_site_need_the_trust_of_site_rules(tmp_path: Path) -> None:
    (tmp_path / "services.toml").write_text(SHOP)
    (tmp_path / "hadoctor.toml").write_text("")
    config = Config(str(tmp_path / "hadoctor.toml"), rules=(str(tmp_path),))
    assert load_site_rules(config._replace(origin=FOUND_ABOVE_CWD))
    assert not service("ocf:acme:shop").test
    assert load_site_rules(config) == []
    assert service("ocf:acme:shop").tester == ("/opt/shopd",)


@pytest.mark.parametrize("unit", ["valkey", "valkey-server"])
def test_valkey_does_not_get_the_paths_of_redis(unit: str) -> None:
    assert service(f"systemd:{unit}").config == ("/etc/valkey/valkey.conf",)
