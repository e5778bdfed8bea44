"""A cluster property works under every name that the release reads."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from hadoctor.collect.inputs.files import from_bytes
from hadoctor.facts.subject import Subject
from hadoctor.model.pacemaker.pacemaker import Pacemaker
from hadoctor.target import DEFAULT_TARGETS

from .simulated import pacemaker as installed

OLD = """\
<cib crm_feature_set="3.0.9" validate-with="{}" epoch="1" num_updates="0" admin_epoch="0">
<configuration><crm_config><cluster_property_set id="o">
<nvpair id="o1" name="{}" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/></nodes>
<resources><primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints/>
</configuration><status/></cib>
"""


def read(text: str, release: str) -> Pacemaker:
    name = "cib.xml" if text.startswith("<") else "example.crm"
    subject = from_bytes(name, text.encode(), DEFAULT_TARGETS.with_("pacemaker", release))
    assert isinstance(subject, Subject)
    found = subject.facts.get(Pacemaker)
    assert isinstance(found, Pacemaker)
    return found


def test_of_two_names_the_release_decides() -> None:
    text = "property stonith-enabled=true fencing-enabled=false\n"
    assert read(text, "2.1").is_fencing_enabled is True
    assert read(text, "3.0").is_fencing_enabled is False


@pytest.mark.real
@pytest.mark.parametrize(
    ("old", "new"),
    [("stonith_enabled", "stonith-enabled"), ("symmetric_cluster", "symmetric-cluster")],
)
def test_what_pacemaker_translates_counts(old: str, new: str, tmp_path: Path) -> None:
    text = OLD.format("pacemaker-2.10", old)
    setting = read(text, "2.1").property(new)
    assert setting is not None
    assert setting.name == old
    assert read(OLD.format("pacemaker-3.9", old), "2.1").property(new) is None
    if installed() is not None:
        cib = tmp_path / "cib.xml"
        cib.write_text(text)
        command = ["crm_simulate", "--xml-file", cib, "--simulate"]
        said = subprocess.run(command, capture_output=True, text=True, check=True)
        assert f"renaming {old} as {new}" in said.stdout + said.stderr
