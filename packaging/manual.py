"""Copies the manual for the packages, where a link into the repository would be dead."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
_ATTACHMENTS = (
    "packaging/ansible/*.yml",
    "packaging/prometheus/*.yml",
    "hadoctor/report/**/*.schema.json",
)
_LINK_INTO_REPOSITORY = re.compile(r"\[(?P<text>[^\[\]]+)\]\(\.\./(?P<path>[^#)]+)[^)]*\)")


def write(folder: Path) -> None:
    """Puts the samples and schemas beside the pages. Any other file is named instead of linked."""
    shutil.copytree(ROOT / "docs", folder, copy_function=shutil.copyfile)
    attachments = {path for pattern in _ATTACHMENTS for path in ROOT.glob(pattern)}
    for path in attachments:
        shutil.copyfile(path, folder / path.name)

    def relink(link: re.Match[str]) -> str:
        target = ROOT / link["path"]
        if target in attachments:
            return f"[{link['text']}]({target.name})"
        return f"{link['text']} (`{link['path']}` in the repository)"

    for page in folder.glob("*.md"):
        text = _LINK_INTO_REPOSITORY.sub(relink, page.read_text(encoding="utf-8"))
        page.write_text(text, encoding="utf-8")
