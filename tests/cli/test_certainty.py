"""In a folder, an error depends on no more of a text than is known to be used together."""

import pytest

import hadoctor
from hadoctor.finding import FindingKind, Severity
from tests.cli.test_counting import GOOD
from tests.cli.test_doubts import CYCLE, DATA, OFF, TYPO, VIP, guide
from tests.cli.test_guesses import errors, found

IGNORE = "pcs property set no-quorum-policy=ignore\n"
REMOVED = "pcs property set default-resource-stickiness=100\n"
UDPU = GOOD.replace("totem {", "totem {\n    transport: udpu")
NODES = "nodelist {\n node {\n  nodeid: 1\n }\n node {\n  nodeid: 1\n }\n}"
RELEASE = "(unless it is for another release)"


@pytest.mark.parametrize(
    ("name", "text", "code", "is_for_other_release"),
    [
        ("a.md", guide(OFF, IGNORE), "FEN027", False),
        ("a.md", guide(OFF, DATA), "FEN001", False),
        ("a.md", guide(GOOD.replace("totem {", "totem {\n token: milliseconds")), "COR006", False),
        ("a.md", guide(CYCLE), "CON005", False),
        ("a.sh", f"cat >/etc/corosync/corosync.conf <<END\n{UDPU}END\n", "TOT005", True),
        ("web", "primitive a ocf:heartbeat:Dummy\n" * 2, "PCM011", False),
        ("corosync.conf_template_1", UDPU, "TOT005", True),
        ("corosync.conf.udpu.templ", "totem {\n version: 2\n}\nnodelist {\n}\n", "COR008", False),
        ("a.sh", OFF + IGNORE, "FEN027", False),
        ("a.yml", f"- command: {OFF}- command: {DATA}", "FEN001", False),
        ("a.sh", "crm configure property default-resource-stickiness=100\n", "PCM022", True),
        ("a.sh", "crm configure property fencing-enabled=true\n", "PCM021", True),
        ("a.sh", REMOVED, "PCM022", True),
        ("a.sh", "pcs property set fencing-timeout=120\n", "PCM021", True),
    ],
)
def test_what_rests_on_an_assumption_is_advice(name, text, code, is_for_other_release, write):
    folder = write({name: text})
    (one,) = (one for one in found(folder) if one.code == code)
    assert (one.severity, one.kind) == (Severity.WARNING, FindingKind.ADVICE)
    assert one.finding.message.endswith(RELEASE) == is_for_other_release
    assert (code in errors(folder / name)) == (not name.endswith(".md"))


@pytest.mark.parametrize(
    ("name", "text", "code"),
    [
        ("a.md", guide(TYPO), "RES001"),
        ("a.md", guide("pcs property set no-quorum-policy=ingore"), "PCM003"),
        ("a.md", guide(GOOD.replace("provider", "provder")), "COR005"),
        ("a.md", guide(NODES), "COR023"),
        ("a.sh", "pcs resource craete vip IPaddr2 ip=192.0.2.5\n", "PCM270"),
        ("a.sh", f"{VIP} ip=192.0.2.500\n", "RES005"),
        ("a.sh", CYCLE, "CON005"),
        ("a.sh", f"{VIP} ip=192.0.2.5\n{VIP.replace('vip', 'b')} ip=192.0.2.5\n", "RES011"),
        ("corosync.conf", UDPU, "TOT005"),
        ("a.crm", "property default-resource-stickiness=100\n", "PCM022"),
    ],
)
def test_what_is_wrong_anyway_stays_an_error(name, text, code, write):
    assert code in errors(write({name: text}))


@pytest.mark.parametrize("target", [{"pacemaker": "2.1"}, {"pcs": "0.11"}])
def test_a_chosen_release_is_no_guess(target, write):
    assert "PCM022" in errors(write({"a.sh": REMOVED}), **target)


def test_a_script_for_the_oldest_pcs_is_not_judged_for_a_newer_pacemaker(write):
    folder = write({"a.sh": f"pcs cluster setup --name web a b c\n{REMOVED}"})
    report = hadoctor.check(str(folder))
    severities = {found.code: found.severity for found in report.findings}
    assert severities["PCM271"] is severities["PCM022"] is Severity.INFO
    assert "PCM022" in errors(folder, pacemaker="2.1")


FOR_COROSYNC_2 = UDPU.replace("totem {", "totem {\n    rrp_mode: none")
PROMOTED = "pcs constraint colocation add vip with db-clone INFINITY with-rsc-role=Promoted"
MASTER = "pcs resource create db ocf:pacemaker:Stateful master notify=true"


@pytest.mark.parametrize(
    ("blocks", "target"),
    [
        ((FOR_COROSYNC_2, FOR_COROSYNC_2), {"target": "3.1"}),
        ((MASTER, PROMOTED), {"pcs": "0.11"}),
        ((REMOVED, "pcs property set fencing-enabled=true"), {"pacemaker": "2.1"}),
    ],
)
def test_a_block_that_some_release_accepts_is_one_info(blocks, target, write):
    path = write({"a.md": guide(*blocks)}) / "a.md"
    findings = found(path)
    assert [item.code for item in findings if item.severity > Severity.INFO] == []
    assert sum(item.finding.message.endswith(RELEASE) for item in findings) == 1
    assert any(item.severity > Severity.INFO for item in found(path, **target))


@pytest.mark.parametrize(
    ("block", "code"),
    [
        (FOR_COROSYNC_2.replace("provider", "provder"), "COR005"),
        (
            GOOD.replace("totem {", "totem {\n transport: knet").replace("nodeid", "# nodeid"),
            "COR009",
        ),
        (PROMOTED.replace("Promoted", "Promted"), "PCM022"),
        (MASTER.replace("Stateful", "Statful"), "RES001"),
    ],
)
def test_a_block_that_no_release_accepts_is_wrong(block, code, write):
    findings = found(write({"a.md": guide(MASTER.replace("db", "old"), block)}))
    assert code in {item.code for item in findings if item.severity > Severity.INFO}


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("corosync.conf", "/var/log/corosync.log {\n  daily\n  rotate 5\n  compress\n}\n"),
        ("corosync.conf", "[program:corosync]\ncommand=corosync -f\nuser=root\npriority=1\n"),
        ("corosync.conf", "totem:\n  version: 2\n  token: 3000\n"),
        ("corosync.conf.j2", "description 'corosync'\nstart on started {{ net }}\nrespawn\n"),
        ("leads.crm", "name,phone\nuser one,123\nAda,456\nBob,789\n"),
    ],
)
def test_a_file_in_another_language_is_not_judged(name, text, write):
    report = hadoctor.check(str(write({f"other/{name}": text, "corosync.conf": GOOD})))
    assert ["only named like" in skipped.why for skipped in report.unread] == [True]


def test_a_puppet_manifest_is_listed_as_not_read(write):
    manifest = "cs_primitive { 'vip':\n  primitive_type => 'IPaddr2',\n}\n"
    report = hadoctor.check(str(write({"init.pp": manifest, "corosync.conf": GOOD})))
    assert ["Puppet" in skipped.why for skipped in report.unread] == [True]
