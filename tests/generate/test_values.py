"""Names and values from a description reach the CIB with every character, through the real shell."""

from __future__ import annotations

import subprocess
import xml.etree.ElementTree as ET
from pathlib import Path
from typing import Any

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from hadoctor.generate.crm_script import crm_script
from hadoctor.generate.files import generate
from hadoctor.generate.reading.cluster import read_description
from hadoctor.generate.toml_text import to_toml
from tests.shell import available
from tests.shell.fixtures import shell
from tests.shell.oracle import Shell

from .test_against_the_programs import EMPTY
from .test_read import told

pytestmark = pytest.mark.real

__all__ = ["shell"]
# One of each kind: look-alike letters, an unusual blank, a line end, a character beyond 16 bits.
ODD = (
    "müller",
    "пароль",
    "a\xa0b",
    "a\x85b",
    "a\u2028b",
    "\ufeffa",
    "密码",
    "🔑",
    "&#252;",
    "<ü  b>:",
)
KEYWORDS = (
    "params meta op operations utilization rule and or inf role: xml id true <x> # {} @ %".split()
)


@pytest.fixture(scope="module", autouse=True)
def real_shell() -> None:
    available.require()


def described(value: str, name: str = "web") -> dict[str, Any]:
    """The value is used for a user of the fence devices and for a parameter of a service."""
    device = {"username": value, "password": "x"}
    service = {"name": name, "agent": "ocf:heartbeat:apache", "parameters": {"options": value}}
    return {
        "cluster": {"name": "made"},
        "nodes": [{"name": f"n{n}", "addresses": [f"10.0.0.{n}"]} for n in (1, 2)],
        "addresses": [{"name": "vip", "ip": "10.0.0.9", "services": [service]}],
        "fencing": {
            "agent": "fence_ipmilan",
            "parameters": device,
            "nodes": {f"n{n}": {"ip": f"10.9.0.{n}"} for n in (1, 2)},
        },
    }


def stored(shell: Shell, data: dict[str, Any], *, real: bool = False) -> ET.Element:
    loaded = shell.load(crm_script(read_description(to_toml(data))).encode(), real=real)
    assert loaded.cib is not None, loaded
    return ET.fromstring(loaded.cib)


def given_values(root: ET.Element, *names: str) -> list[str | None]:
    return [one.get("value") for one in root.iter("nvpair") if one.get("name") in names]


@pytest.mark.parametrize("value", [*ODD, *KEYWORDS], ids=ascii)
def test_odd_values(value: str, shell: Shell) -> None:
    """cibadmin can only change odd characters, so it does not have to store the keywords."""
    root = stored(shell, described(value), real=value in ODD)
    assert given_values(root, "username", "options") == [value] * 3


@given(st.text(st.characters(exclude_categories=["Cs"]), min_size=1, max_size=20))
@settings(deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])
def test_any_value_is_kept_or_refused(shell: Shell, value: str) -> None:
    refused = told(to_toml(described(value)))
    if refused is not None:
        assert any("username" in one.message for one in refused)
        return
    assert given_values(stored(shell, described(value)), "username", "options") == [value] * 3


@pytest.mark.parametrize("name", [*KEYWORDS, "cib-bootstrap-options", "fence-n1-elsewhere", "vip"])
def test_any_name_is_kept_or_refused(name: str, shell: Shell) -> None:
    data = described("x", name)
    refused = told(to_toml(data))
    if refused is not None:
        assert f"'{name}'" in refused[0].message
        return
    (group,) = stored(shell, data).iter("group")
    assert [one.get("id") for one in group.findall("primitive")] == ["vip", name]


def test_our_rules_read_it_too() -> None:
    made = generate(read_description(to_toml(described("müller"))))
    assert made.blocking_findings == ()
    assert made.check_errors == ()


def test_pcs_stores_the_same(tmp_path: Path) -> None:
    script = tmp_path / "cluster.pcs.sh"
    lines = (
        generate(read_description(to_toml(described("müller"))))
        .files["cluster.pcs.sh"]
        .decode()
        .splitlines()
    )
    script.write_text("\n".join(f"{one} --force" if " create " in one else one for one in lines))
    sections = "<crm_config/><nodes/><resources/><constraints/>"
    cib = tmp_path / "cib.xml"
    cib.write_text(EMPTY.format(f"<configuration>{sections}</configuration>"))
    done = subprocess.run(["sh", script, "-f", cib], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    assert given_values(ET.parse(cib).getroot(), "username", "options") == ["müller"] * 3
