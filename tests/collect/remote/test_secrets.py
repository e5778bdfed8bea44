"""No secret leaves a node, and masking changes no finding."""

import json
import random
import subprocess
import sys

import pytest

from hadoctor.facts.wire import decode
from hadoctor.util.masks import Masks
from tests.collect.remote.standin import ROOT, conf, hadoctor
from tests.patience import ends

KEY = random.Random(1).randbytes(128).hex()
CIB = """<cib epoch="1" num_updates="0" admin_epoch="0" validate-with="pacemaker-3.0"><configuration>
<crm_config/><nodes><node id="1" uname="n1"/></nodes><resources>
<primitive id="f" class="stonith" type="fence_ipmilan"><instance_attributes id="a">
<nvpair id="a-1" name="password" value="{}"/>
<nvpair id="a-2" name="password_script" value="/bin/true"/>
</instance_attributes></primitive></resources><constraints/></configuration><status/></cib>
"""
FILES = {
    "/etc/corosync/corosync.conf": conf(1, f"    key: {KEY}\n"),
    "/etc/corosync/authkey": f"HUSH{KEY}",
    "/etc/default/sbd": 'SBD_PACEMAKER=yes\nSBD_PASSWORD="HUSH sbd"\n',
    "/etc/haproxy/haproxy.cfg": "listen a\n bind 10.0.0.9:80\n stats auth admin:HUSH\n",
    "/etc/cron.d/jobs": "0 * * * * root mysqldump -pHUSH\n0 * * * * root ntpdate a\n",
    "/var/lib/pacemaker/cib/cib.xml": CIB.format("$it's&amp;HUSH"),
    "/var/lib/pacemaker/cib/cib-1.raw": CIB.format("older-HUSH"),
    "/var/lib/pacemaker/cib/cib.auto.abcdef": CIB.format("cut-HUSH!").partition("!")[0],
    "/var/log/pacemaker/pacemaker.log": "".join(
        f"pacemaker-execd [62] (log_op_output) info: f_start_0[348] error output [ ipmitool {one} ]\n"
        for one in ("-P $it's&HUSH", "-Polder-HUSH")
    ),
    "/usr/local/bin/qemu-ga": "#!/bin/sh\nwhile kill -0 $1; do sleep 0.2; done\n",
}


@pytest.mark.real
def test_the_recorded_wire(ssh, tmp_path):
    daemon = "$folder/n1/usr/local/bin/qemu-ga $$ --password HUSH older-HUSH >&- 2>&- &"
    ssh.node(1, FILES, daemon + " {} 2>&1 | tee -a $folder/wire")
    far = hadoctor("diagnose", "--on", "n1", "--format", "json")
    lines = (tmp_path / "wire").read_bytes().splitlines()
    wire = repr([decode(line) if line[:1] == b"[" else line for line in lines])
    for seen in ("fence_ipmilan", "SBD_PASSWORD", "ipmitool", "--password", "10.0.0.9", "ntpdate"):
        assert seen in wire
    assert [secret for secret in ("HUSH", KEY[:16], KEY[-16:]) if secret in wire] == []

    command = f"{sys.executable} -m hadoctor diagnose --format json"
    near = subprocess.run(["ssh", "--", "n1", command], cwd=ROOT, capture_output=True)
    assert _of_configurations(far) == _of_configurations(near) != set()


def _of_configurations(done):
    """Other findings depend on what else runs on this machine."""
    found = json.loads(done.stdout)["findings"]
    families = ("COR", "TOT", "SEC", "FEN", "RES", "PCM")
    return {(one["code"], one["message"]) for one in found if one["code"].startswith(families)}


@pytest.mark.parametrize(
    "text",
    [
        '<nvpair name="passwd" value="«a\'b>c»"/>',
        "<nvpair value='«/a\"b»'\n name='snmp_priv_passwd'/>",
        '<nvpair name="community" value="«private»"/>',
        '<nvpair name="passwd" value="lrm://"/>',
        '<nvpair name="passwd_script" value="/bin/x"/>',
        '<nvpair name="check_passwd_use_empty" value="1"/>',
        '<nvpair name="password" value="“«x»”"/>',
        '<nvpair name="options" value="user=a,password=«b»"/>',
        "+ /cib/nvpair[@id='f-instance_attributes-passwd']:  @value=«a b»",
        "totem.key (str) = «short»",
        "  # key: «old»",
        "  key: «abc» # «x» }",
        "  keyfile: /etc/key\n  token: 3000\ntotem.token (u32) = 3000",
        'SBD_OPTS="--password «x»"',
        '{"comment": "password=«x»", "key": "iif"}',
    ],
)
def test_only_the_marked_part_is_masked(text):
    parts = text.replace("»", "«").split("«")
    masked = Masks(()).text("".join(parts).encode()).decode()
    parts[1::2] = ["*" * len(one) for one in parts[1::2]]
    assert masked == "".join(parts)


def test_other_mount_options_stay():
    assert Masks(()).text(b"password=x,noauto", "/etc/fstab") == b"password=*,noauto"


def test_different_keys_stay_different():
    one, same, other = (Masks(()).text(f"key: {KEY}{end}".encode()) for end in "aab")
    assert one == same != other


@pytest.mark.parametrize("word", ["token", "fence_ipmilan"])
def test_a_password_that_is_a_word_of_the_logs(word):
    masks = Masks([CIB.format(word).encode()], [b"token"])
    assert (
        masks.messages(f"{word} passwd={word}".encode()).decode()
        == f"{word} passwd={'*' * len(word)}"
    )


def test_a_line_that_was_cut_within_a_password():
    masks, start = Masks([CIB.format("Tr0ub4dor-and-3").encode()]), "mysql said " * 9
    assert masks.line(f"{start}Tr0ub4d") == f"{start}*******"


def test_positions_never_move():
    dice = random.Random(2)
    words = [
        *"<nvpair name= value= password = \" ' key: # --passwd “ > exit-reason= abcd".split(),
        " ",
        "\n",
    ]
    masks = Masks([CIB.format("abcd").encode()])
    for _ in range(3000):
        text = "".join(dice.choices(words, k=20)).encode()
        assert len(masks.text(text)) == len(masks.messages(text)) == len(text), text


@pytest.mark.sweep
@pytest.mark.parametrize("word", [b"password=", b"key", b"<nvpair name='passwd' ", b"--pass "])
def test_a_long_line_ends(word):
    with ends():
        assert len(Masks(()).messages(word * 30_000)) == len(word) * 30_000
