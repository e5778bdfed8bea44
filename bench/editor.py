"""How soon headless Neovim has the findings for a change."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping
from pathlib import Path
from statistics import median

from bench import inputs, resources
from bench.measure import beside, environment
from tests.cli.lsp import neovim

TYPING = """
local changed = {}
local start = now()
for number = 1, 50 do
  vim.wait(math.max(0, math.floor(1000 * (start + number / 10 - now()))))
  local time = now()
  local comment = vim.fn.expand("%:e") == "xml" and "<!-- %d -->" or "# %d"
  vim.api.nvim_buf_set_lines(0, -1, -1, true, { comment:format(number) })
  changed[number] = { time = time, version = version() }
end
findings()
return vim.tbl_map(function(change)
  return arrived[change.version] and arrived[change.version] - change.time or false
end, changed)
"""


def print_delays(folder: Path) -> None:
    if why := neovim.why_not():
        print(f"\nin the editor: not measured ({why})")
        return
    crm, cib = folder / "editor.crm", folder / "editor-cib.xml"
    crm.write_text(resources.dump(1000))
    convert = [*beside("hadoctor"), "convert", str(crm), "--to", "cib"]
    cib.write_bytes(subprocess.run(convert, capture_output=True, check=True).stdout)
    print("\nin the editor, 50 changes in 5 s")
    _type("two nodes", inputs.two_nodes(folder)[0])
    _type("1000 resources, crm", crm)
    _type("1000 resources, XML", cib)


def delays(file: Path, env: Mapping[str, str]) -> list[float]:
    """Returns the seconds from each change to its findings, except where a later change overtook it."""
    return [delay for delay in neovim.run(file, TYPING, env) if delay]


def _type(name: str, file: Path) -> None:
    shown = delays(file, environment())
    print(f"  {name:<32} {len(shown):2} checked, median {median(shown):.3f} s")
