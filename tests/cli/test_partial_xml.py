"""A template whose XML ends early may be one part of a file."""

import pytest

BEGINNING = '<cib validate-with="pacemaker-3.9">\n<configuration>\n<resources>\n'


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("begin.xml.j2", BEGINNING),
        ("begin.xml.j2", f"<!-- {{{{ owner }}}} -->\n{BEGINNING}"),
        ("begin.xml.erb", '<cib validate-with="pacemaker-3.9" epoch="<%= @epoch %>">\n'),
        ("templates/cib.xml", BEGINNING),
        ("cib.xml", f"{BEGINNING}{{% include 'end.xml' %}}\n"),
    ],
)
def test_a_template_that_ends_early_is_listed_as_not_checked(cli, write, name, text):
    write({name: text})
    done = cli(f"check --pre-commit {name}")
    assert done.code == 0
    assert f"{name}: not checked: line" in done.out
    assert "PCM007" not in done.out


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("cib.xml", BEGINNING),
        ("cib.xml.j2", f"{BEGINNING}</configuration>\n</cib>\n"),
        ("cib.xml.j2", f'{BEGINNING}<primitive id="{{{{ name }}}}" class=ocf>\n'),
    ],
)
def test_other_broken_xml_stops_the_commit(cli, write, name, text):
    write({name: text})
    done = cli(f"check --pre-commit {name}")
    assert done.code == 1
    assert "PCM007" in done.out
