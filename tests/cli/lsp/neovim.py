"""Headless Neovim, set up as docs/editors.md says."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

MANUAL = Path(__file__).parents[3] / "docs" / "editors.md"
DRIVER = """
local function now() return vim.loop.hrtime() / 1e9 end
local function version() return vim.lsp.util.buf_versions[vim.api.nvim_get_current_buf()] end
local function await(condition) assert(vim.wait(120000, condition, 5), "waited in vain") end

local arrived = {}
local show = vim.lsp.handlers["textDocument/publishDiagnostics"]
vim.lsp.handlers["textDocument/publishDiagnostics"] = function(err, result, ...)
  show(err, result, ...)
  arrived[result.version] = now()
end

local function findings()
  await(function() return arrived[version()] ~= nil end)
  return vim.diagnostic.get(0)
end

local ok, result = pcall(function()
  vim.cmd("edit " .. vim.fn.fnameescape(vim.env.FILE))
  findings()
  SCRIPT
end)
io.stdout:write(vim.json.encode(result))
vim.cmd(ok and "qall!" or "cquit")
"""


def why_not() -> str | None:
    return None if shutil.which("nvim") else "Neovim is not installed"


def run(file: Path, script: str, env: Mapping[str, str] = os.environ) -> Any:
    """What a Lua script returns. It starts when the file has its findings, and can use DRIVER's names."""
    with tempfile.TemporaryDirectory() as home:
        setup, driver = Path(home, "init.lua"), Path(home, "driver.lua")
        setup.write_text(MANUAL.read_text().split("```lua")[1].split("```")[0])
        driver.write_text(DRIVER.replace("SCRIPT", script))
        done = subprocess.run(
            ["nvim", "--headless", "-n", "-i", "NONE", "-u", setup, "-S", driver, "-c", "cquit"],
            env={
                **env,
                **{f"XDG_{kind}_HOME": home for kind in ("CACHE", "CONFIG", "DATA", "STATE")},
                "PATH": f"{Path(sys.executable).parent}:{env['PATH']}",
                "FILE": str(file),
            },
            cwd=home,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=300,
        )
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads(done.stdout)
