"""The files in a folder that a resource names."""

import time

from hadoctor.collect.probe.changes import files
from hadoctor.collect.probe.changes.dependencies import ResourceDependencies
from hadoctor.collect.probe.machine import Machine
from tests.collect.probe.frozen import Frozen


def test_the_settings_in_the_folder_of_a_resource_count_but_not_its_data(tmp_path):
    for name in ("postgresql.conf", "postmaster.opts"):
        (tmp_path / name).write_text("a\n")
    uses = ResourceDependencies(Frozen({}), None)
    uses.named_paths["db"] = {str(tmp_path)}
    found = files.file_changes(Machine(), [], uses, time.time() - 600, ())
    names = [one.name for one in found if one.name.startswith(str(tmp_path))]
    assert names == [f"{tmp_path}/postgresql.conf"]
