"""No command that changes a configuration is passed over in silence."""

import re
from itertools import takewhile

import pytest

import hadoctor
from hadoctor.collect.inputs import embedded
from hadoctor.model.pcs.catalogue import find_handler
from hadoctor.source import Source
from hadoctor.syntax.pcs import parse_commands

READS_OR_OPERATES = re.compile(
    r"acl|alert|property|quorum|resource|stonith(?: level)?|tag|(?:client|pcsd|status)\b.*"
    r"|booth (?:config|disable|enable|restart|start|status|stop|sync)"
    r"|booth ticket (?:cleanup|grant|revoke|standby|unstandby)"
    r"|cluster (?:auth|cib|cib-push|config|corosync|destroy|disable|enable|kill|reload corosync"
    r"|report|start|status|stop|sync|sync corosync|uidgid|verify)"
    r"|config(?: backup| checkpoint(?: diff| view)?)?|constraint(?: colocation| ref| ticket)?"
    r"|dr (?:config|status)|host deauth|node (?:un)?(?:maintenance|standby)"
    r"|property (?:defaults|describe)|qdevice (?:disable|enable|kill|start|status|stop)"
    r"|quorum (?:device status|expected-votes|status|unblock)"
    r"|resource (?:agents|ban|clear|debug-\w+|group list|move|move-with-constraint|providers"
    r"|relations|relocate .*|restart|standards)"
    r"|(?:resource|stonith) (?:cleanup|config|describe|failcount|list|refresh)"
    r"|stonith (?:confirm|fence|history.*|level verify)"
    r"|stonith sbd (?:config|device message|status|watchdog .*)"
)


def names(pcs):
    """The plain words at the beginning of each synopsis."""

    def synopses(result):
        text = result.stdout.partition("Commands:")[2].partition("\nExamples")[0]
        return [line.split() for line in re.findall(r"(?m)^    (\S.*)", text)]

    topics = [words[0] for words in synopses(pcs.run(["--help"]).results[0])]
    helps = pcs.run(f"{topic} --help" for topic in topics).results
    for topic, result in zip(topics, helps, strict=True):
        for words in synopses(result):
            yield " ".join((topic, *takewhile(re.compile(r"[a-z][a-z_-]*").fullmatch, words)))


@pytest.mark.real
def test_each_command_of_the_real_pcs_is_known(pcs):
    every = set(names(pcs))
    assert len(every) > 200
    for name in sorted(every):
        found = find_handler(next(parse_commands(Source("commands", f"pcs {name}".encode()))))
        assert bool(found) != bool(READS_OR_OPERATES.fullmatch(name)), name
        if found:
            script = f"#!/bin/sh\npcs property set a=b\npcs {name} x addr=z\n"
            parts = embedded.parts(Source("setup.sh", script.encode()))
            assert any(f"pcs {name} x" in part.source.text for part in parts), name


def checked(tmp_path, *lines):
    (tmp_path / "change.sh").write_text("#!/bin/sh\n" + "".join(f"pcs {one}\n" for one in lines))
    report = hadoctor.check(str(tmp_path))
    assert not report.broken
    return report


def found(report):
    return [(one.code, one.finding.at.text) for one in report.findings]


def listed(report):
    return [one.at.line for one in report.skipped if one.code == "PCM270" and one.at]


@pytest.mark.parametrize(
    ("line", "code", "place"),
    [
        ("quorum device add model net host=q algorithm=ffsplitt", "QUO015", "ffsplitt"),
        ("quorum device update model tie_breaker=low", "QUO015", "low"),
        ("quorum update wait_for_al=1", "COR005", "wait_for_al"),
        ("cluster config update totem join=x", "COR006", "x"),
        ("cluster link add a=10.0.1.1 options transport=tcp", "COR018", "tcp"),
        ("cluster link update 1 options mcastport=99999", "COR006", "99999"),
    ],
)
def test_options_are_checked_without_the_setup(tmp_path, line, code, place):
    assert found(checked(tmp_path, line)) == [(code, place)]


@pytest.mark.parametrize(
    "line",
    [
        "quorum device add model net host=q algorithm=ffsplit",
        "quorum device update heuristics mode=on",
        "quorum update auto_tie_breaker=1 wait_for_all=",
        "quorum device remove",
        "cluster config update totem token=5000 crypto cipher=aes256",
        "cluster link update 1 options ping_interval=500",
        "cluster link remove 1",
        "cluster node add c addr=10.0.0.3",
        "cluster node remove c",
        "cluster uidgid add uid=hacluster",
        "cluster cib-push edited.xml",
        "config restore backup.tar.bz2",
        "booth create ip 192.0.2.1",
        "resource meta web target-role=Stoped",
        "resource op add web monitor interval=10x",
    ],
)
def test_what_cannot_be_known_is_listed(tmp_path, line):
    report = checked(tmp_path, "property set maintenance-mode=false", line)
    assert (found(report), listed(report)) == ([], [3])


def test_a_script_changes_the_file_of_its_setup(tmp_path):
    report = checked(tmp_path, "cluster setup web a b c", "cluster config update totem token=300")
    assert (found(report), listed(report)) == ([("TOT006", "300")], [])


def test_some_options_are_no_partner_for_the_resources(tmp_path):
    report = checked(tmp_path, "quorum update wait_for_all=1", "property set stonith-enabled=false")
    assert "no corosync.conf of this cluster" in {one.why for one in report.skipped}
