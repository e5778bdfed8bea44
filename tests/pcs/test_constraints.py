"""Commands other than those for resources, as users see them: findings with their places."""

from random import Random

import pytest

from hadoctor import check
from hadoctor.model.pcs.load import load
from hadoctor.source import Source, TooLargeError
from tests.generated import rounds

from .constraint_commands import script

VIP = "pcs resource create vip IPaddr2 ip=10.0.0.9\n"
WHOLE = f"pcs property set no-quorum-policy=stop\n{VIP}"


def found(text, code, name="cluster.pcs", **targets):
    report = check(text=text, name=name, **targets)
    assert not report.broken
    return [one for one in report.findings if one.code.startswith(code)]


def places(*args, **options):
    return [one.finding.at.text for one in found(*args, **options)]


def loaded(text):
    return load(Source("commands", text.encode()))


@pytest.mark.parametrize(
    ("command", "code", "place"),
    [
        ("resource craete a Dummy", "PCM270", "craete"),
        ("constraint order vip than web", "PCM270", "than"),
        ("constraint colocation add vip wiht web", "PCM270", "wiht"),
        ("constraint location vip rule score=5 #uname eq n1", "PCM270", "#uname"),
        ("constraint colocation add web with 'vipp'", "CON001", "vipp"),
        ("constraint order set web vipp", "CON001", "vipp"),
        ("constraint order vip then web kind=Sometimes", "PCM022", "Sometimes"),
        ("tag create all vipp", "PCM012", "vipp"),
    ],
)
def test_a_mistake_is_found_at_its_word(command, code, place):
    assert places(f"{VIP}pcs {command}\n", code) == [place]


def test_commands_that_read_or_operate_leave_nothing():
    lines = ("status", "resource", "resource move vip n1", "constraint order", "stonith level -h")
    result = loaded("".join(f"pcs {line}\n" for line in lines))
    assert not (*result.refusals, *result.not_understood, *result.old_forms)
    assert not any(section.children for section in result.configuration.children)


def test_the_parts_of_a_quoted_rule_have_places():
    result = loaded("pcs constraint location a rule '(#uname eq n1) or defined x'")
    tests = [one for one in result.configuration.walk() if one.tag == "expression"]
    assert [one.place("attribute").text for one in tests] == ["#uname", "x"]


def test_a_name_used_too_early_is_an_error_only_in_a_whole_text():
    early = "pcs constraint location vip prefers n1\n"
    (one,) = found(early + WHOLE, "CON001")
    assert one.finding.message == "'vip' is used before the command that creates it"
    assert not found(early + VIP, "CON001")


@pytest.mark.parametrize(
    ("name", "before", "whole"),
    [
        ("cluster.pcs", "", True),
        ("setup.sh", "", False),
        ("setup.sh", "pcs cluster setup shop n1 n2\n", True),
        ("01-setup.sh", "pcs cluster setup shop n1 n2\n", False),
        ("cluster.pcs", "pcs node attribute n1 rack=1\n", False),
    ],
)
def test_only_a_whole_text_lacks_fence_devices_and_constraints(name, before, whole):
    assert bool(found(before + WHOLE, "FEN002", name)) == whole
    service = "pcs resource create web systemd:nginx\n"
    assert bool(found(before + WHOLE + service, "RES007", name)) == whole


def test_old_forms_are_one_hint_unless_a_target_is_chosen():
    text = "pcs constraint colocation add a b\npcs constraint colocation add b c INFINITY\n"
    (hint,) = found(text, "PCM271")
    assert hint.severity.word == "info"
    assert "--target pcs=0.9" in hint.finding.message
    errors = found(text, "PCM271", pacemaker="3.0")
    assert [one.finding.fix.edits[0].text for one in errors] == ["with b", "with c"]
    assert not found(text, "PCM271", pcs="0.9")


@pytest.mark.parametrize("end", ["", "pcs cluster cib-push work.xml\n"])
def test_a_file_that_is_not_copied_or_pushed_is_checked(end):
    text = f"{VIP}pcs -f work.xml constraint location vipp prefers n1\n{end}"
    assert places(text, "CON001") == ["vipp"]
    assert not found(text, "PCM272")


def test_a_comment_at_the_end_suppresses_its_own_command():
    line = "pcs constraint location vipp prefers n1"
    text = f"{VIP}{line}  # hadoctor: ignore[CON001] elsewhere\n{line}\n"
    assert [one.finding.at.line for one in found(text, "CON001")] == [3]


def test_mere_parentheses_are_no_levels_of_a_rule():
    rule = "(" * 3000 + "defined a" + ")" * 3000
    assert loaded(f"pcs constraint location a rule '{rule}'").is_fully_parsed


@pytest.mark.parametrize(
    "rule",
    [
        "(defined a and " * 3000 + "defined a" + ")" * 3000,
        "defined a and defined b or " * 1000 + "defined a",
    ],
    ids=["nested", "alternating"],
)
def test_deep_rules(rule):
    with pytest.raises(TooLargeError, match="30 levels"):
        loaded(f"pcs constraint location a rule '{rule}'")


def test_damaged_commands_never_crash():
    random = Random(0)
    lines = [line.split() for line in script(0)]
    words = [word for line in lines for word in line] + ["''", "=", "%", "'('", "ä", "' '", "-f"]
    for _ in range(rounds(15)):
        damaged = [list(line) for line in lines]
        for line in random.sample(damaged, 35):
            start = random.randrange(1, len(line) + 1)
            line[start : start + random.choice((0, 1, 9))] = random.sample(
                words, random.randrange(3)
            )
        text = "\n".join(" ".join(("pcs", *line)) for line in damaged)
        for element in loaded(text).configuration.walk():
            assert 0 <= element.start <= element.end <= len(text.encode())
