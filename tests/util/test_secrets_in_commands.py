"""Secrets that a command takes as a word of their own are masked."""

import pytest

from hadoctor.util.secrets import mask_secrets


@pytest.mark.parametrize("secret", [b"SEK01made", b"'SEK 01'", b'"SEK;01"'])
@pytest.mark.parametrize(
    "command",
    [
        b"crm resource param vip set password %s",
        b"crm_resource -r vip -p password -v %s",
        b"crm_attribute --update %s --name password",
        b"cibsecret set fence password %s",
        b"fence_ipmilan -a bmc -p %s -o status",
        b"Executing: /usr/bin/ipmitool -U ha -P %s chassis power off",
        b"sshpass -p %s ssh n1",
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
        b"curl failed: Authorization: Basic %s (401)",
        b'sent {"user": "ha", "password": "%s"}',
        b'<nvpair name="password" value="%s"/><lrm_rsc_op exit-reason="login failed with %s"/>',
    ],
)
def test_a_secret_in_a_message_is_masked(message: bytes) -> None:
    assert mask_secrets(message.replace(b"%s", b"SEK06made")) == message.replace(b"%s", b"*" * 9)
