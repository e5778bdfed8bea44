"""YAML with places, compared with what PyYAML loads."""

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

from hadoctor.source import Source
from hadoctor.syntax.derived import DerivedSource
from hadoctor.syntax.yaml import YamlError, parse_documents


def root(text):
    return parse_documents(Source("a.yml", text.encode()))[0]


@settings(max_examples=150, deadline=None)
@given(st.text("ax é€'\"\\#:-\n\t{", max_size=40), st.sampled_from([None, "'", '"', "|", ">"]))
def test_a_value_is_what_pyyaml_loads(value, style):
    text = yaml.dump({"é": "€", "k": value}, default_style=style, allow_unicode=True, width=12)
    loaded = yaml.load(text, yaml.BaseLoader)["k"]
    assert "".join(one.text for one in root(text).get("k").pieces) == loaded.encode().decode(
        "latin-1"
    )


@pytest.mark.parametrize("loader", ["CBaseLoader", "none"])
@pytest.mark.parametrize(
    "value",
    ["é\n  word", "'it''s é word'", '"\\"é\\n\\\n  word"', "&a !unsafe >- # x\n  é\n  word\n"],
)
def test_words_keep_their_places(value, loader, monkeypatch):
    if loader == "none":
        monkeypatch.delattr(yaml, "CBaseLoader", raising=False)
    scalar = root(f"\ufeffä: ö\nk: {value}").get("k")
    text = DerivedSource(scalar.at.source, scalar.pieces)
    at = text.data.index(b"word")
    assert text.in_base(at, at + 4).text == "word"


def test_merged_keys():
    found = root("a: &a {x: 1, y: 2}\nb: {<<: *a, y: 3}").get("b")
    assert (found.get("x").text, found.get("y").text) == ("1", "3")


BOMB = "a0: &a0 [x]\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}, *a{n}]\n" for n in range(40))


@pytest.mark.parametrize("text", [BOMB, "[" * 5000, "&a [*a]", "a: b: c", 'a: "\\q"'])
def test_bad_input_is_refused_with_its_line(text):
    with pytest.raises(YamlError, match=r"^line \d+: "):
        root(text)
