"""Which files in a folder are rules, and what they check."""

from __future__ import annotations

from pathlib import Path

import pytest

from hadoctor.engine.registry import load, rule_files, rule_files_in, select_rules
from hadoctor.facts.conf_fleet import Fleet
from hadoctor.facts.peers import Peers
from hadoctor.facts.subject import FLEET, NODE, PEERS


def folder(path: Path, *names: str) -> str:
    """A folder of rules for nodes."""
    (path / "__init__.py").write_text(f'SCOPE = "{NODE}"\n')
    for name in names:
        (path / name).touch()
    return str(path)


def test_helpers_of_rules_are_not_rules(tmp_path: Path) -> None:
    found = rule_files_in(folder(tmp_path, "_shared.py", "abc001_some_defect.py", "notes.txt"))
    assert [(file.code, file.scope) for file in found] == [("ABC001", NODE)]


def test_a_folder_with_a_code_is_a_group(tmp_path: Path) -> None:
    inner = tmp_path / "abc001_old_name"
    inner.mkdir()
    for name in ("__init__.py", "abc007_one_defect.py"):
        (inner / name).touch()
    (file,) = rule_files_in(folder(tmp_path))
    assert (file.code, file.scope) == ("ABC007", NODE)
    assert file.group is not None
    assert (file.group.code, file.group.name) == ("ABC001", "old-name")
    assert file.within(("ABC001",))
    assert file.within(("ABC007",))
    assert not file.within(("ABC002",))


def test_a_folder_has_to_name_its_scope(tmp_path: Path) -> None:
    (tmp_path / "__init__.py").write_text('SCOPE = "cluster"\n')
    with pytest.raises(ValueError, match="needs a line SCOPE"):
        list(rule_files_in(str(tmp_path)))


def test_a_folder_without_a_module_has_no_rules(tmp_path: Path) -> None:
    (tmp_path / "abc001_some_defect.py").touch()
    assert not list(rule_files_in(str(tmp_path)))


def test_rules_on_several_inputs_are_in_their_folders() -> None:
    for kind, scope in ((Fleet, FLEET), (Peers, PEERS)):
        asks = {file.code for file in rule_files() if kind in load(file).needs.values()}
        assert asks == {code for code, _ in select_rules().names(scope)}
