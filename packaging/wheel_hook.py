"""Adds the tables of the parsers to the wheel, as its users may not be allowed to save them."""

from __future__ import annotations

import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class TablesHook(BuildHookInterface):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        self._scratch = TemporaryDirectory()
        # An editable installation uses the grammars of the checkout.
        if version == "editable":
            return
        sys.path.insert(0, self.root)
        from hadoctor.syntax.tables import save_tables

        save_tables(f"{self.root}/grammars", self._scratch.name)
        for path in Path(self._scratch.name).iterdir():
            build_data["force_include"][str(path)] = f"hadoctor/grammars/{path.name}"

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        self._scratch.cleanup()
