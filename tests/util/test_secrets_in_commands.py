"""Secrets that a command takes as a word of their own are masked."""

import pytest

from hadoctor.util.secrets import mask_secrets
from tests.patience import ends


@pytest.mark.parametrize("secret", [b"SEK01made", b"'SEK 01'", b'"SEK;01"'])
@pytest.mark.parametrize(
    "command",
    [
        b"crm resource param vip set password %s",
        b"crm_resource -r vip -p password -v %s",
        b"crm_attribute --update %s --name password",
        b"cibsecret set fence password %s",
        b"crm_resource -r vip -ppassword -v%s",
        b"crm_resource -r vip --set-parameter=password --parameter-value=%s",
        b"crm_resource -r vip \\\n  -p password \\\n  -v \\\n  %s",
        b"crm resource param vip \\\n  set password \\\n  %s",
        b"crm node attribute n1 set db_password %s",
        b"attrd_updater -n password -U %s",
        b"stonith_admin -R f -a fence_ipmilan -o password=%s -o ip=bmc",
        b"stonith_admin -R f -opasswd=%s",
        b"stonith_admin -R f --option=passwd=%s",
    ],
)
def test_only_the_secret_is_masked(command: bytes, secret: bytes) -> None:
    assert mask_secrets(command % secret) == command % (b"*" * len(secret))


def test_other_values_stay() -> None:
    command = b"crm_resource -r vip -p target-role -v Stopped"
    assert mask_secrets(command) == command


@pytest.mark.parametrize(
    "message",
    [
        b"login failed, password: %s",
        b"ERROR: sqlplus system/%s@ORCL failed",
        b"rman target sys/%s failed",
        b"curl failed: Authorization: Basic %s (401)",
        b'sent {"user": "ha", "password": "%s"}',
        b'<nvpair name="password" value="%s"/><lrm_rsc_op exit-reason="login failed with %s"/>',
    ],
)
def test_a_secret_in_a_message_is_masked(message: bytes) -> None:
    assert mask_secrets(message.replace(b"%s", b"SEK06made")) == message.replace(b"%s", b"*" * 9)


@pytest.mark.parametrize(
    ("message", "masked"),
    [
        ("[ Executing: /usr/bin/tool -P abc off ] x", "[ Executing: /usr/bin/tool ** *** *** ] x"),
        ("command failed: /opt/tool abc: No space", "command failed: /opt/tool ***: No space"),
        ("COMMAND=/usr/bin/htpasswd -b /etc/users al abc", "COMMAND=/usr/bin/htpasswd ** /etc/users ** ***"),
        ("'mysql -uroot -pabc' failed with 1", "'mysql -u**** -p***' failed with 1"),
        ("tried fence_x -p 'a b' twice", "tried fence_x -p ***** twice"),
        ("sshpass -p abc ssh n1 pcs status", "sshpass -p *** ssh ** pcs status"),
        ("sudo -u al mysql -D crm -pabc", "sudo -u al mysql -D *** -p***"),
    ],
)  # fmt: skip
def test_of_an_unknown_program_the_name_is_shown(message: str, masked: str) -> None:
    assert mask_secrets(message.encode()).decode() == masked


@pytest.mark.parametrize(
    "message",
    [
        b"COMMAND=/usr/bin/systemctl stop pacemaker",
        b"COMMAND=/usr/sbin/ip link set eth0 down",
        b"COMMAND=/usr/sbin/iptables -A INPUT -p udp -j DROP",
        b"COMMAND=/usr/sbin/pcs -f cib resource update db options='run -x y'",
        b"Access denied for user 'ha'@'n1' (using password: YES)",
        b"wrong password: access denied",
        b"ERROR: Password: su: Authentication failure",
        b"command failed: no such file or directory",
        b"write returned -EIO on sda1, score -INFINITY for db-1",
    ],
)
def test_what_explains_a_failure_stays(message: bytes) -> None:
    assert mask_secrets(message) == message


@pytest.mark.sweep
@pytest.mark.parametrize(
    "piece",
    [b"a -x ", b"a -x; ", b"Executing: ", b"a -x '", b"crm_resource -p ", b"a -b ,,,", b" ", b"\\\n",
     b"pcs a: ", b"param a set ", b"run /a", b",", b'a -x \\"', b"cmd: a "],
)  # fmt: skip
def test_a_long_message_ends(piece: bytes) -> None:
    message = b"crm_resource -p password; a -x " + piece * 20_000
    with ends():
        assert len(mask_secrets(message)) == len(message)
