"""The program for the nodes, under the oldest Python that they may have."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from hadoctor.collect.remote import route
from hadoctor.collect.remote.connection import connect
from hadoctor.repair.apply.sessions import AGENT
from tests import old_python, required


@pytest.mark.real
def test_python_3_6(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    required.require("needs root" if os.geteuid() else None)
    monkeypatch.setattr(route, "PYTHONS", old_python.needed())
    plain, secret = tmp_path / "plain", tmp_path / "secret"
    plain.write_text("totem {\n}\n")
    secret.write_text("totem {\n key: 0123456789abcdef\n}\n")
    with connect(route.SshRoute(), AGENT) as node:
        assert node.ask("start", b"")[1] == [3, 6]
        assert node.ask("rollout text", str(plain)) == ["", plain.read_bytes()]
        assert node.ask("rollout text", str(secret))[1] is None
        assert node.ask("rollout execute", ["false"], 30) == ["false: exit code 1", None]
