"""The language server in a real editor."""

import pytest

from tests.cli.lsp import neovim
from tests.cli.lsp.client import CONF
from tests.required import require

pytestmark = pytest.mark.real

FIX_AND_UNDO = """
local function state()
  local lines = vim.tbl_map(function(one) return vim.trim(vim.fn.getline(one.lnum + 1)) end, findings())
  vim.cmd("silent write")
  return { marked = lines, text = io.open(vim.env.FILE, "rb"):read("*a") }
end
local before, unchanged = state(), version()
vim.ui.select = function(items, _, choose) choose(items[1]) end
vim.fn.search("two_nodes")
vim.lsp.buf.code_action()
await(function() return version() ~= unchanged end)
local fixed = state()
vim.cmd("silent undo")
return { before, fixed, state() }
"""
HOVER_AND_COMPLETE = """
vim.fn.search("cidr_")
local position = vim.lsp.util.make_position_params()
local items = vim.lsp.buf_request_sync(0, "textDocument/completion", position, 60000)[1].result
local item = vim.tbl_filter(function(one) return one.label == "cidr_netmask" end, items)[1]
vim.lsp.util.apply_text_edits({ item.textEdit }, vim.api.nvim_get_current_buf(), "utf-16")
vim.lsp.buf.hover()
await(function() return #vim.api.nvim_list_wins() == 2 end)
local popup = vim.api.nvim_win_get_buf(vim.api.nvim_list_wins()[2])
return { vim.fn.getline(1), table.concat(vim.fn.getbufline(popup, 1, "$")) }
"""


@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
def test_a_quick_fix_is_applied_and_undone(tmp_path, line_end):
    require(neovim.why_not())
    file, text = tmp_path / "corosync.conf", CONF.replace("\n", line_end)
    file.write_bytes(text.encode())
    before, fixed, undone = neovim.run(file, FIX_AND_UNDO)
    assert "two_nodes: 1" in before["marked"]
    assert fixed["text"] == text.replace("two_nodes", "two_node")
    assert len(fixed["marked"]) < len(before["marked"])
    assert undone == before


def test_completion_and_hover_after_wide_characters(tmp_path):
    require(neovim.why_not())
    file, text = tmp_path / "a ü.crm", 'primitive vip IPaddr2 description="😀😀é" params cidr_=24'
    file.write_bytes(text.encode())
    line, popup = neovim.run(file, HOVER_AND_COMPLETE)
    assert line == text.replace("cidr_", "cidr_netmask")
    assert "a parameter of ocf:heartbeat:IPaddr2" in popup
