"""Pasted shell sessions are read as the commands that they contain."""

from __future__ import annotations

import pytest

from hadoctor.collect.inputs import embedded
from hadoctor.model.crm.dump import dump
from hadoctor.model.crm.load import LoadedCrm, load
from hadoctor.source import Source
from hadoctor.syntax.derived import original_span
from hadoctor.target import DEFAULT_TARGETS
from tests.patience import ends


def loaded(text: str) -> LoadedCrm:
    source = Source("x.crm", text.encode())
    return load(next((part.source for part in embedded.parts(source)), source))


def shown(text: str) -> str:
    return dump(loaded(text).configuration, DEFAULT_TARGETS.crmsh)


VIP = "primitive vip IPaddr2 \\\n\tparams ip=10.0.0.9\n"


@pytest.mark.parametrize(
    "text",
    [
        "crm configure primitive vip IPaddr2 params ip=10.0.0.9",
        "sudo crm configure primitive vip IPaddr2 params ip=10.0.0.9",
        "sudo -E crm -F configure primitive vip IPaddr2 params ip=10.0.0.9",
        "crm -D plain cfg primitive vip IPaddr2 params ip=10.0.0.9",
        "$ crm conf primitive vip IPaddr2 params ip=10.0.0.9",
        "root@n1:~# crm configure primitive vip IPaddr2 params ip=10.0.0.9",
        "[root@n1 ~]# crm configure primitive vip IPaddr2 params ip=10.0.0.9",
        "n1:~ # crm configure primitive vip IPaddr2 params ip=10.0.0.9",
        "crm(live)configure# primitive vip IPaddr2 params ip=10.0.0.9",
        "crm(live/n1)configure# primitive vip IPaddr2 \\\n> params ip=10.0.0.9",
        "crm configure <<EOF\nprimitive vip IPaddr2 params ip=10.0.0.9\ncommit\nEOF\n",
        "cat <<'END' | crm configure\nprimitive vip IPaddr2 params ip=10.0.0.9\nEND\n",
        "crm configure primitive vip IPaddr2 \\\n   params ip=10.0.0.9\ncrm status\nOnline: [ a b ]\n",
        "crm(live)# configure\ncrm(live)configure# primitive vip IPaddr2 params ip=10.0.0.9\n"
        "crm(live)configure# verify\ncrm(live)configure# commit\ncrm(live)configure# exit\nbye\n",
        "#!/bin/bash\nsleep 3\ncrm configure primitive vip IPaddr2 params ip=10.0.0.9\necho done\n",
    ],
)
def test_wrappings(text: str) -> None:
    found = loaded(text)
    assert not found.refusals
    assert found.session_at is not None
    assert not found.accepted  # It is not a file to load.
    assert shown(text) == VIP


def test_options_of_several_statements_merge() -> None:
    text = "crm configure property a=1\ncrm configure property b=2\ncrm configure property a=3\n"
    assert shown(text) == "property cib-bootstrap-options: \\\n\ta=3 \\\n\tb=2\n"


def test_a_hash_before_commands_is_a_prompt_when_it_is_everywhere() -> None:
    text = "# crm configure primitive vip IPaddr2 params ip=10.0.0.9\n# crm status\n"
    assert shown(text) == VIP
    assert loaded(text).accepted  # The shell treats all of it as comments.


def test_a_comment_is_no_session() -> None:
    text = (
        "# made with: crm configure primitive x Dummy\nprimitive vip IPaddr2 params ip=10.0.0.9\n"
    )
    found = loaded(text)
    assert found.session_at is None
    assert found.accepted
    assert len(found.script.statements) == 1


def test_places_stay_where_they_are() -> None:
    found = loaded("$ sudo crm configure primitvie vip IPaddr2\n")
    (refusal,) = found.refusals
    assert original_span(refusal.at).first == (1, 22)
    assert refusal.at.text == "primitvie"


def test_colours_are_left_out_and_said() -> None:
    text = "\x1b[1mprimitive\x1b[0m vip IPaddr2 params \x1b[36mip\x1b[0m=\x1b[31m10.0.0.9\x1b[0m\n"
    assert shown(text) == VIP
    (refusal,) = loaded(text).refusals
    assert "colour" in refusal.message


def test_messages_of_the_shell_in_a_dump() -> None:
    found = loaded("WARNING: (unpack_config) something\n" + VIP)
    (refusal,) = found.refusals
    assert "message of the shell" in refusal.message
    assert dump(found.configuration, DEFAULT_TARGETS.crmsh) == VIP


def test_variables_of_a_script_are_not_read() -> None:
    found = loaded("crm configure group $name a b\ncrm configure primitive vip \\\n  IPaddr2\n")
    assert len(found.statements_with_variables) == 1
    assert not found.refusals
    assert not found.is_fully_parsed


def test_what_a_session_names_may_be_in_the_cluster() -> None:
    found = loaded("crm configure clone c web\ncrm configure location l web 100: n1\n")
    assert not found.refusals


@pytest.mark.sweep
@pytest.mark.parametrize(
    "text",
    [
        "crm" + " -f" * 5000 + " x\n",
        "crm configure" * 20000,
        "crm " + "configure " * 20000 + "\n",
        "<<a" * 20000 + "\n" + "crm <<b" * 20000,
        "[" * 50000 + "# crm\n",
        "crm(" * 30000,
        "\x1b[" * 30000,
        "a@b:" * 30000 + "# crm configure x\n",
    ],
    ids=range(8),
)
def test_hostile_text_does_not_hang_the_reader(text: str) -> None:
    with ends():
        loaded(text)


@pytest.mark.parametrize(
    ("command", "group"),
    [
        ("crm configure modgroup g add c", "group g a b c"),
        ("sudo crm -F configure modgroup g \\\n  add c before b", "group g a c b"),
        ("crm configure modgroup g add c after a", "group g a c b"),
        ("crm configure modgroup g remove a", "group g b"),
        ("crm configure modgroup elsewhere add c", "group elsewhere c"),
        ("crm configure modgroup g add unknown", "group g a b"),
        ("echo modgroup g add c", "group g a b"),
    ],
)
def test_modgroup_changes_a_group(command, group):
    statements = ("primitive a Dummy", "primitive b Dummy", "group g a b", "primitive c Dummy")
    text = "".join(f"crm configure {statement}\n" for statement in statements) + command
    assert group in shown(text).splitlines()
