"""A signal ends `generate` only when its files are complete."""

import os
import signal

import pytest

from hadoctor.cli.generate_folder import write_folder
from hadoctor.cli.generate_questions import _write_answers


@pytest.fixture
def files_at_signal(tmp_path, monkeypatch):
    """Sends SIGTERM before each rename. Yields the files that exist whenever it is handled."""
    seen, replace = [], os.replace

    def interrupted(*arguments, **options):
        signal.raise_signal(signal.SIGTERM)
        replace(*arguments, **options)

    before = signal.signal(signal.SIGTERM, lambda *_: seen.append({*os.listdir(tmp_path)}))
    with monkeypatch.context() as patch:
        patch.setattr(os, "replace", interrupted)
        yield seen
    signal.signal(signal.SIGTERM, before)


def test_the_folder(tmp_path, files_at_signal):
    write_folder({"hosts": b""}, str(tmp_path), secret=frozenset(), input_name=None, key=True)
    assert files_at_signal == [{".gitignore", "SHA256SUMS", "authkey", "hosts"}]


def test_the_answers(tmp_path, files_at_signal):
    _write_answers(f"{tmp_path}/answers", b"")
    assert files_at_signal == [{"answers"}]
