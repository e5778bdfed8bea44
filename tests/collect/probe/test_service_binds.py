"""Which files are read for the addresses of services."""

from __future__ import annotations

from hadoctor.collect.probe.applications.binds import service_binds
from tests.collect.probe.worlds import world


def paths(files: dict[str, str], folders: dict[str, tuple[str, ...]]) -> list[str]:
    return [bind.path for bind in service_binds(world(files, folders=folders)).binds]


def test_what_the_first_file_includes() -> None:
    site = "/etc/nginx/sites-enabled/shop"
    folders = {"/etc/nginx/sites-enabled": ("shop",), "/etc/nginx/conf.d": ("a.conf", "a.bak")}
    files = {
        "/etc/nginx/nginx.conf": "http { include /etc/nginx/sites-enabled/*; }",
        site: "server { listen 10.0.0.9:80; }",
        "/etc/nginx/conf.d/a.conf": "server { listen 10.0.0.9:81; }",
        "/etc/nginx/conf.d/a.bak": "server { listen 10.0.0.9:82; }",
    }
    assert paths(files, folders) == [site]
    files["/etc/nginx/nginx.conf"] += " include conf.d/*.conf;"
    assert paths(files, folders) == ["/etc/nginx/conf.d/a.conf", site]
    del files["/etc/nginx/nginx.conf"]
    assert not paths(files, folders)


def test_all_files_of_a_program_are_one_configuration() -> None:
    files = {
        "/etc/nginx/nginx.conf": "include conf.d/*.conf; server { listen 80; }",
        "/etc/nginx/conf.d/a.conf": "server { listen 10.0.0.9:80; }",
        "/etc/haproxy/haproxy.cfg": "listen x\n bind 10.0.0.9:443 ssl crt /etc/secret.pem\n",
    }
    found = service_binds(world(files, folders={"/etc/nginx/conf.d": ("a.conf",)})).binds
    assert [(b.program, b.line, b.address, b.port) for b in found] == [
        ("haproxy", "bind 10.0.0.9:443", "10.0.0.9", "443")
    ]
