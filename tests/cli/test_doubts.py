"""Text in a fragment or an example that the real program never gets is unknown, and gives no finding."""

import pytest

import hadoctor
from tests.cli.test_counting import GOOD, check
from tests.cli.test_guesses import found

VIP = "pcs resource create vip ocf:heartbeat:IPaddr2"
DISK = "pcs resource create fs ocf:heartbeat:Filesystem"
DATA = f"{DISK} device=/dev/vg/a directory=/srv fstype=xfs\n"
OFF = "pcs property set stonith-enabled=false\n"
ON = "pcs property set stonith-enabled=true\n"
CRM = "primitive vip ocf:heartbeat:IPaddr2 params ip=192.0.2.5"
TYPO = "pcs resource create vip ocf:heartbeat:IPadr2 ip=192.0.2.5"
HANA = """primitive db ocf:suse:SAPHana params SID=PRD InstanceNumber=10
primitive topology ocf:suse:SAPHanaTopology params SID=QAS InstanceNumber=10
"""
CYCLE = f"""{DATA}{VIP} ip=192.0.2.5
pcs constraint order fs then vip
pcs constraint order vip then fs
"""
DAMAGED = "crm configure location l{} vip 100 node1\n"


def guide(*blocks):
    return "".join(f"Then:\n\n```\n{block}\n```\n\n" for block in blocks)


def codes(*paths):
    return {one.code for one in found(*paths) if one.severity > 1}


@pytest.mark.parametrize(
    ("name", "text", "code"),
    [
        ("a.md", guide(GOOD.replace("version: 2", "version: 2 <-- always")), "COR006"),
        ("a.txt", f"{CRM} 定义资源\n", "PCM011"),
        ("a.md", guide(f"{VIP} ip=&quot;192.0.2.5&quot;"), "RES005"),
        ("a.sh", f"{VIP} ip=VIP_ADDRESS\n", "RES005"),
        ("a.sh", f'IP=""\n{VIP} ip=$IP\n', "RES005"),
        ("a.txt", "pcs property set no-quorum-policy=stop/freeze\n", "PCM003"),
        ("a.txt", f"Install the packages\n{CRM}\n", "PCM001"),
        ("a.md", guide(f"crm configure {CRM}", "global\n  group  haproxy"), "PCM001"),
        ("a.md", guide(f"# Wrong:\n{TYPO}"), "RES001"),
        ("a.md", guide(f"$ {TYPO}\nError: Agent is not installed"), "RES001"),
        ("a.sh", f'{OFF}{DATA}[ "$FENCE" ] || exit\necho "run: {ON}"\n', "FEN001"),
        ("a.md", guide(ON, OFF, DATA), "FEN001"),
        ("a.md", guide("pcs stonith create f fence_xvm", OFF, DATA), "FEN001"),
        ("a.md", guide(f"{VIP} ip=&lt;address&gt;", f"{VIP}6 ip=<<the-address>>"), "RES005"),
        ("a.md", guide(f"crm configure {CRM}", "$ ./watch\nnode 1: server a, site b."), "PCM011"),
        ("a.sh", "pcs property set maintenance-mode=true\n", "PCM004"),
    ],
)
def test_unknown_text(name, text, code, write):
    folder = write({name: text})
    assert not codes(folder) & {code, "PCM001", "PCM270"}
    # A file that the user names is taken as it is, unless it is a document.
    assert (code in codes(folder / name)) == (not name.endswith(".md"))


def test_a_wrapped_command_lacks_a_backslash_and_not_its_parameters(write):
    folder = write({"a.md": guide(f"{DISK}\n  device=/dev/vg/a directory=/a fstype=xfs")})
    assert codes(folder) == {"PCM270"}


def test_unknown_text_is_listed_as_not_checked(write):
    report = hadoctor.check(str(write({"a.sh": f"{VIP} ip=VIP_ADDRESS\n"})))
    assert "what depends on 'VIP_ADDRESS'" in {skipped.why for skipped in report.skipped}


@pytest.mark.parametrize(
    ("name", "text", "code"),
    [
        ("a.md", guide(f"# 创建资源\n{TYPO} # 地址"), "RES001"),
        ("a.md", guide(f"{CRM}\ngruop web vip"), "PCM001"),
        ("a.sh", f"{VIP} ip=192.0.2.500\n", "RES005"),
        ("a.sh", f"{DISK}\n  device=/dev/vg/a directory=/a fstype=xfs\n", "RES002"),
        ("a.sh", "".join(map(DAMAGED.format, range(6))), "PCM001"),
        ("a.sh", CYCLE, "CON005"),
        ("a.txt", HANA, "SAP002"),
        ("a.sh", f"{ON}{OFF}{DATA}", "FEN001"),
        ("corosync.conf", GOOD.replace("version: 2", "version: 2 <-- always"), "COR006"),
        ("a.crm", f"Install the packages\n{CRM}\n", "PCM001"),
    ],
)
def test_real_mistakes_stay(name, text, code, write):
    assert code in codes(write({name: text}))


@pytest.mark.parametrize(
    ("first", "other", "text", "reported"),
    [
        ("setup.sh", "fence.sh", ON, False),
        ("roles/disk/files/setup.sh", "roles/fence/tasks/main.yml", f"- command: {ON}", False),
        ("setup.sh", "other.sh", f"pcs cluster setup other a b c\n{ON}", True),
        ("one/setup.sh", "two/fence.sh", ON, True),
    ],
)
def test_fencing_that_another_file_turns_on(first, other, text, reported, write):
    assert ("FEN001" in codes(write({first: OFF + DATA, other: text}))) == reported


def test_what_is_not_checked_is_not_fixed(write):
    text = f"# Wrong:\n{CRM} cidr_netmaks=24\n"
    folder = write({"a.txt": text})
    check(folder, ".", "-v", "--fix", "--unsafe-fixes")
    assert (folder / "a.txt").read_text() == text
    check(folder, "a.txt", "--fix", "--unsafe-fixes")
    assert "cidr_netmask" in (folder / "a.txt").read_text()


def test_test_data_is_only_read_if_its_directory_is_named(write):
    folder = write({"tests/corosync.conf": "totem {\n"})
    assert not codes(folder)
    write({"test/corosync.conf": GOOD})
    report = hadoctor.check(str(folder))
    assert [one.path for one in report.inputs] == [str(folder / "test/corosync.conf")]
    assert [one.why for one in report.unread] == ["test data; give it by name to check it"]
    assert codes(folder / "tests")


def test_the_end_of_a_here_document_is_no_prose(write):
    blocks = (
        f"crm conf <<EOC\n{CRM}\n\nEOC",
        "crm conf <<EOC\n\ngroup web vip meta target-role=Stoped\nEOC",
    )
    found_codes = codes(write({"a.md": guide(*blocks)}))
    assert ("RES013" in found_codes, "PCM001" in found_codes) == (True, False)
