"""No secret reaches the files or the output, wherever a configuration has it."""

from __future__ import annotations

import string
from html import escape
from random import Random

import pytest

from .cluster import KEY, PASSWORD, SPARE, Site, params

NAMES = "password passwd secret api_token snmp_priv_passwd community replication_password apikey"
VALUES = {
    "url": "https://ha:{}@10.0.0.5/status",
    "cmdline_options": "--port 80 --password {}",
    "monitor_hook": "mysql -u ha -p{} -e status",
    "passwd_script": "echo {}",
    "connection": "Server=a;AccountKey={};Port=1",
}
OWNERS = {
    SPARE: SPARE.replace("/>", ">{}</primitive>"),
    "</group>": "{}</group>",
    "</nodes>": '<node id="3" uname="n3">{}</node></nodes>',
    "</configuration>": '<alerts><alert id="al" path="/bin/a">{}</alert></alerts></configuration>',
}
CONF_LINES = ("# key: {}", "# the password is {}", "    password: {}")


def plant(site: Site, random: Random) -> list[str]:
    """Adds secrets to the cluster, and returns a part of each that no escaping changes."""
    cores: list[str] = []

    def secret(signs: str = "") -> str:
        cores.append("".join(random.choices(string.ascii_letters + string.digits, k=12)) + "7")
        before, after = ("".join(random.choices(signs, k=2)) if signs else "" for _ in "ab")
        return before + cores[-1] + after

    for number, (old, new) in enumerate(random.sample(sorted(OWNERS.items()), 3)):
        values = {name: secret("\"'<&\\ $/#*é") for name in random.sample(NAMES.split(), 2)}
        values |= {name: VALUES[name].format(secret()) for name in random.sample(sorted(VALUES), 2)}
        escaped = {name: escape(value) for name, value in values.items()}
        site.change(old, new.format(params(f"s{number}", **escaped)))
    site.change('id="batch"', f'id="batch" description="log in with password={secret()}"')
    site.change("<operations>", f"<!-- password: {secret()} --><operations>")
    site.change("-x ", f"-x {PASSWORD} ")
    site.change("    token:", f"{random.choice(CONF_LINES).format(secret())}\n    token:")
    command = f"exec_db: /usr/bin/check --password {secret()}"
    site.change("    two_node: 1", f"device {{\nheuristics {{\n{command}\n}}\n}}")
    return cores


@pytest.mark.parametrize("seed", range(12))
@pytest.mark.parametrize("is_update", [False, True])
def test_planted_secrets(site: Site, name: str, seed: int, *, is_update: bool) -> None:
    if is_update:
        site.export(name)
        site.commit()
    secrets = [PASSWORD, KEY[:20], *plant(site, Random(seed))]
    done = site.export(name)
    assert (done.returncode, done.stderr) == (0, "")
    everything = "".join((done.stdout, *site.files().values()))
    assert [secret for secret in secrets if secret in everything] == []
    settings = [line for line in everything.splitlines() if "#" not in line and "<!--" not in line]
    assert [line for line in settings if "*" in line.replace("******", "", 9)] == []
    assert site.export(name).stdout.count("unchanged") == 2
