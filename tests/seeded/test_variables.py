"""A seeded mistake that depends on no value is still found if the other values are variables."""

import random
import re
from pathlib import Path

import pytest

import hadoctor
from hadoctor.finding import Severity

from .mutations import mutate
from .test_hook import MISTAKES, NOTATIONS, SEED

VALUE = r"(?m)(?:(?<=_addr: )|(?<=nodeid: )|(?<=\bip=)|(?<=\btimeout=))[\w.]+(?!\S)"
SYNTAX_CODES = {"COR001", "COR002", "COR003", "PCM001", "PCM270"}


def syntax_errors(file: Path, text: str) -> set[str]:
    file.write_text(text)
    findings = hadoctor.check([str(file)]).findings
    return {item.code for item in findings if item.severity is Severity.ERROR} & SYNTAX_CODES


def with_variables(text: str, original: str) -> str:
    names = {value: f"{{{{ v{n} }}}}" for n, value in enumerate(re.findall(VALUE, original))}
    return re.sub(VALUE, lambda value: names.get(value[0], value[0]), text)


@pytest.mark.real
@pytest.mark.parametrize("notation", NOTATIONS, ids=lambda notation: notation.file)
def test_variables_hide_no_syntax_error(notation, tmp_path):
    dice, compared = random.Random(f"{SEED} {notation.file}"), 0
    while compared < MISTAKES:
        original = dice.choice(notation.texts())
        _, text = mutate(original, dice)
        if codes := syntax_errors(tmp_path / notation.file, text):
            template = with_variables(text, original)
            assert syntax_errors(tmp_path / f"{notation.file}.j2", template) == codes, template
            compared += 1
