"""The addresses that services bind: each line was tested with the real program on a host without
the address, where it either started or failed to."""

from __future__ import annotations

import pytest

from hadoctor.model.listen_addresses import read_binds

NEEDS = (
    ("haproxy", "bind 10.0.0.100:8080"),
    ("haproxy", "bind :8081,10.0.0.100:8080 name x"),
    ("haproxy", "bind 10.0.0.100:8080-8082"),
    ("haproxy", "bind [fd00::100]:8080"),
    ("haproxy", 'bind "10.0.0.100:8080"'),
    ("haproxy", "bind *:8080\n bind 10.0.0.100:8080"),
    ("nginx", "listen 10.0.0.100:8080;"),
    ("nginx", "listen 8080; listen 10.0.0.100:8080 bind;"),
    ("nginx", "listen [fd00::100]:8080;"),
    ("nginx", "listen [::]:8080; listen 10.0.0.100:8080;"),
    ("nginx", "server { listen 10.0.0.100; }"),
    ("apache", "Listen 10.0.0.100:8080"),
    ("apache", "Listen 8080\nListen 10.0.0.100:8080"),
    ("apache", "Listen [fd00::100]:8080"),
)
STARTS = (
    ("haproxy", "bind ipv4@10.0.0.100:8080 transparent"),
    ("haproxy", "bind *:8080"),
    ("nginx", "listen 8080; listen 10.0.0.100:8080;"),
    ("nginx", "listen *:8080; listen 10.0.0.100:8080 default_server;"),
    ("nginx", "listen [::]:8080; listen [fd00::100]:8080;"),
)
UNKNOWN = (
    ("haproxy", "# bind 10.0.0.100:80"),
    ("haproxy", 'bind "${VIP}:80"'),
    ("haproxy", "bind unix@/run/haproxy.sock"),
    ("haproxy", "bind"),
    ("nginx", "# listen 10.0.0.100:80;"),
    ("nginx", "listen unix:/run/nginx.sock;"),
    ("nginx", "listen $vip:80;"),
    ("nginx", "listen ;"),
    ("apache", "#Listen 10.0.0.100:80"),
    ("apache", "Listen 80 https"),
    ("apache", "<VirtualHost 10.0.0.100:80>"),
)


@pytest.mark.parametrize(("program", "text"), NEEDS)
def test_the_address_has_to_be_there(program: str, text: str) -> None:
    assert [
        str(b.literal) in ("10.0.0.100", "fd00::100") for b in read_binds(program, [("f", text)])
    ] == [True]


@pytest.mark.parametrize(("program", "text"), STARTS + UNKNOWN)
def test_nothing_is_known_to_need_the_address(program: str, text: str) -> None:
    assert not read_binds(program, [("f", text)])
