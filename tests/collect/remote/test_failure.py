"""Why a login has failed, if a banner or a login script has printed something too."""

import pytest

from hadoctor.collect.remote.errors import explain_login_failure
from hadoctor.collect.remote.route import SshRoute
from hadoctor.facts.unreachable import ConnectionFailure

BANNER = (
    "Idle sessions are timed out after 15 minutes.\n"
    "You are not allowed to share your account. A password is required.\n"
)
SUDO = {
    "sudo: a password is required": ConnectionFailure.SUDO_PASSWORD,
    "sudo-rs: interactive authentication is required": ConnectionFailure.SUDO_PASSWORD,
    "sudo: I'm sorry admin. I'm afraid I can't do that": ConnectionFailure.SUDO,
    "admin is not in the sudoers file.": ConnectionFailure.SUDO,
    "Sorry, user admin is not allowed to execute '/usr/bin/python3' as root on n1.": ConnectionFailure.SUDO,
}
OTHERS = {
    "admin@n1: Permission denied (publickey).": ConnectionFailure.LOGIN,
    "ssh: connect to host n1 port 22: Connection timed out": ConnectionFailure.OFF,
    "ssh: connect to host n1 port 22: Connection refused": ConnectionFailure.REFUSED,
    "Connection closed by 10.0.0.1 port 22": ConnectionFailure.OTHER,
}


@pytest.mark.parametrize(("said", "kind"), {**SUDO, **OTHERS}.items())
def test_after_a_banner(said, kind):
    assert explain_login_failure(SshRoute("n1"), BANNER + said).kind is kind


@pytest.mark.parametrize(("said", "kind"), SUDO.items())
def test_after_a_login_script_that_fails(said, kind):
    assert explain_login_failure(SshRoute("n1"), f"curl: Connection refused\n{said}").kind is kind
