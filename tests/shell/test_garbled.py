"""Every character that the real shell changes in a value has a finding, and no other one does."""

from __future__ import annotations

import xml.etree.ElementTree as ET

import pytest

from tests.examples import check, codes

from .fixtures import shell
from .oracle import Shell

__all__ = ["shell"]
pytestmark = pytest.mark.real

ASCII = [chr(n) for n in (9, *range(32, 128)) if chr(n) not in '"\\']
OTHERS = "\x80\xa0üß€“–\u200b\u2028中😀\ufeff"


@pytest.mark.parametrize("character", [*ASCII, *OTHERS], ids=lambda c: f"{ord(c):x}")
def test_a_character(character: str, shell: Shell) -> None:
    written = f"x{character}y"
    text = f'primitive p Dummy params state="{written}"\n'
    stored = shell.load(text.encode()).cib
    assert stored is not None
    pair = ET.fromstring(stored).find(".//nvpair")
    assert pair is not None
    assert ("PCM026" in codes(check(text, name="a.crm"))) == (pair.get("value") != written)


def test_the_statement_xml_keeps_them(shell: Shell) -> None:
    pair = f'<nvpair id="v" name="state" value="{OTHERS[1:]}"/>'
    inside = f'<instance_attributes id="i">{pair}</instance_attributes>'
    text = (
        f'xml <primitive id="p" class="ocf" provider="heartbeat" type="Dummy">{inside}</primitive>'
    )
    stored = shell.load(text.encode()).cib
    assert stored is not None
    assert OTHERS[1:] in stored
    assert "PCM026" not in codes(check(text, name="a.crm"))
