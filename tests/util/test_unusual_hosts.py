"""Files are written on a simulated macOS, and beside a full disk."""

import errno
import os
import shutil
import tempfile

import pytest

from hadoctor.util.safe_write import write_file
from hadoctor.util.sandbox import make_private_folder


@pytest.mark.parametrize("in_place", [False, True])
def test_a_file_is_replaced_without_the_functions_of_linux(monkeypatch, tmp_path, in_place):
    def refuse(**_):
        raise OSError(errno.EACCES, "the folder is read-only")

    for name in "listxattr", "getxattr", "setxattr", "posix_fallocate":
        monkeypatch.delattr(os, name)
    if in_place:
        monkeypatch.setattr(tempfile, "mkstemp", refuse)
    file = tmp_path / "corosync.conf"
    file.write_text("the old text")
    file.chmod(0o640)
    write_file(str(file), b"new")
    assert (file.read_text(), file.stat().st_mode & 0o777) == ("new", 0o640)


def test_a_private_folder_avoids_a_full_disk(monkeypatch, tmp_path):
    full, usage = tempfile.mkdtemp(dir=tmp_path), shutil.disk_usage(tmp_path)
    places = [f"{tmp_path}/missing", full, str(tmp_path)]
    assert os.path.dirname(make_private_folder(places)) == full
    monkeypatch.setattr(
        shutil, "disk_usage", lambda path: usage._replace(free=0) if path == full else usage
    )
    assert os.path.dirname(make_private_folder(places)) == str(tmp_path)
