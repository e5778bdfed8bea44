"""Hashes of the configurations of services, which ignore host-specific values and secrets."""

from __future__ import annotations

import json

from hadoctor.collect.probe.applications.config_digests import service_configs
from hadoctor.collect.probe.configuration import CIB_PATH
from hadoctor.collect.probe.routes.ip_route import read_networks
from hadoctor.collect.probe.tasks.digests import content_digest
from hadoctor.facts import Unknown
from hadoctor.facts.node.routing import NetworkRoute
from tests.collect.probe.worlds import ADDRESSES, world

TEXT = b"frontend web\n    bind 10.0.0.1:80\n    # of alpha\n    server alpha.example 10.0.0.1\n"
OWN = (b"alpha.example", b"10.0.0.1", b"alpha")


def test_what_is_the_hosts_own_does_not_count() -> None:
    other = TEXT.replace(b"10.0.0.1", b"10.0.0.2").replace(b"alpha", b"beta")
    assert content_digest(TEXT, OWN) == content_digest(
        other, (b"beta.example", b"10.0.0.2", b"beta")
    )
    assert content_digest(TEXT, OWN) != content_digest(TEXT.replace(b":80", b":81"), OWN)


def test_an_address_that_begins_like_the_own_one_does() -> None:
    assert content_digest(b"server 10.0.0.11", OWN) != content_digest(b"server 10.0.0.12", OWN)
    assert content_digest(b"server alpha-db", OWN) != content_digest(b"server beta-db", (b"beta",))


def test_a_secret_is_not_in_the_hash() -> None:
    assert content_digest(b"a 1\nshared-secret x;\n", ()) == content_digest(
        b"a 1\nshared-secret y;\n", ()
    )
    assert content_digest(b"a 1\nstats auth admin:x\n", ()) == content_digest(b"a 1\n", ())


def test_comments_and_blanks_do_not_count() -> None:
    assert content_digest(b"a  1 # x\n\n\n# y\nb\n", ()) == content_digest(b"a 1\nb", ())


def test_the_files_that_are_there() -> None:
    asked = world(
        {"/etc/exports": "/srv *(rw)\n", "/proc/sys/kernel/hostname": "alpha\n"},
        {"ip -j addr": ADDRESSES},
    )
    assert [one.path for one in service_configs(asked).files] == ["/etc/exports"]


def test_a_floating_address_is_not_the_hosts_own() -> None:
    cib = (
        "<cib><configuration><crm_config/><nodes/><resources>"
        "<primitive id='vip' class='ocf' provider='heartbeat' type='IPaddr2'><instance_attributes id='p'>"
        "<nvpair id='ip' name='ip' value='10.0.0.100'/></instance_attributes></primitive>"
        "</resources><constraints/></configuration></cib>"
    )

    def digest(*addresses: str) -> str:
        info = [{"family": "inet", "local": address, "prefixlen": 24} for address in addresses]
        interfaces = [{"ifindex": 2, "ifname": "eth0", "flags": ["UP"], "addr_info": info}]
        config = f"bind 10.0.0.100:80\nserver app {addresses[0]}:81\n"
        files = {"/etc/haproxy/haproxy.cfg": config, CIB_PATH: cib}
        (file,) = service_configs(world(files, {"ip -j addr": json.dumps(interfaces)})).files
        return file.neutral_digest

    assert digest("10.0.0.1", "10.0.0.100") == digest("10.0.0.2")


def test_networks() -> None:
    said = (
        '[{"dst": "10.0.0.0/24", "dev": "eth0"}, {"dst": "default", "dev": "ppp0"}, {"dst": 5}, 7]'
    )
    assert read_networks(said) == [NetworkRoute("10.0.0.0/24", "eth0")]
    assert read_networks("") == []
    assert isinstance(read_networks("[" * 100_000), Unknown)
