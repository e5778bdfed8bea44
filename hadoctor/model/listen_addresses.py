"""The addresses that a service binds, from its configuration.

Tested with haproxy 2.6.12, nginx 1.22.1 and Apache 2.4 on a host without the address: they do not
start, unless net.ipv4.ip_nonlocal_bind is set. Names and variables are ignored."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.address import IpLiteral, parse

SERVICE_CONFIG_FILES = {
    "haproxy": ("/etc/haproxy/haproxy.cfg",),
    "nginx": ("/etc/nginx/nginx.conf", "/etc/nginx/conf.d/*.conf", "/etc/nginx/sites-enabled/*"),
    "apache": (
        "/etc/apache2/apache2.conf",
        "/etc/apache2/ports.conf",
        "/etc/apache2/sites-enabled/*.conf",
        "/etc/httpd/conf/httpd.conf",
        "/etc/httpd/conf.d/*.conf",
    ),
}
"""The configuration files of each program on the distributions. A pattern with a star is read only if the
main file before it in the list includes it."""
BIND_LINE_PATTERNS = {
    "haproxy": rb"^[ \t]*bind\b.*",
    "nginx": rb"^[^#\n]*\b(?:listen\b[^;{}]*|include\b).*",
    "apache": rb"^[ \t]*(?:listen|include).*",
}
"""Patterns for the lines that bind an address or include files. The probe collects only these lines: the
others are not needed, and may contain passwords."""
PROGRAM_BY_UNIT = {"haproxy": "haproxy", "nginx": "nginx", "apache2": "apache", "httpd": "apache"}
"""The program that each systemd unit runs; rule RES028 uses it to find the resource of a program."""

_NGINX_LISTEN = re.compile(r"(?:^|[\s;{}])listen\s+([^;{}]+);")
_APACHE_LISTEN = re.compile(r"\s*listen\s+(\S+)", re.I)
_NGINX_BIND_OPTIONS = re.compile(
    r"\b(?:bind|backlog|rcvbuf|sndbuf|accept_filter|deferred|ipv6only|reuseport|so_keepalive|setfib"
    r"|fastopen)\b"
)
"""Options of nginx's `listen` that make it bind the address separately."""


class Bind(NamedTuple):
    """An address and port that a service listens on, and the file and line that set them."""

    path: str
    line: str
    """The line of the configuration, without options."""
    literal: IpLiteral
    """The address; the unspecified one means all addresses."""
    port: str
    is_bound_separately: bool = True
    """Whether the address is bound separately even if all addresses are bound too."""


def read_binds(program: str, files: Iterable[tuple[str, str]]) -> tuple[Bind, ...]:
    """Returns the specific addresses that a program binds. `files` has the path and text of all its
    configuration files.

    If nginx also listens on all addresses of a port, it normally binds only that wildcard address. Its
    specific addresses on that port are then left out."""
    reader = _BIND_READERS[program]
    all_binds = [bind for path, text in files for bind in reader(path, text)]
    wildcards = {(bind.literal.family, bind.port) for bind in all_binds if bind.literal.unspecified}
    return tuple(
        bind
        for bind in all_binds
        if not bind.literal.unspecified
        and (bind.is_bound_separately or (bind.literal.family, bind.port) not in wildcards)
    )


def _haproxy_binds(path: str, text: str) -> Iterator[Bind]:
    for line in text.splitlines():
        words = line.partition("#")[0].split()
        # With `transparent`, haproxy can bind an address that the host does not have.
        if len(words) < 2 or words[0] != "bind" or "transparent" in words[2:]:
            continue
        for listener in words[1].strip("\"'").split(","):
            # A prefix such as `ipv6@` or `unix@` selects the family.
            family, at_sign, address = listener.rpartition("@")
            if not at_sign or family in ("ipv4", "ipv6"):
                yield from _parse_bind(path, f"bind {listener}", address, "")


def _nginx_binds(path: str, text: str) -> Iterator[Bind]:
    code = "\n".join(line.partition("#")[0] for line in text.splitlines())
    for match in _NGINX_LISTEN.finditer(code):
        words = match[1].split()
        is_separate = any(_NGINX_BIND_OPTIONS.match(word) for word in words[1:])
        address = words[0] if words else ""
        if address.isdecimal():
            address = f"*:{address}"
        for bind in _parse_bind(path, f"listen {words[0]};" if words else "", address, "80"):
            yield bind._replace(is_bound_separately=is_separate)


def _apache_binds(path: str, text: str) -> Iterator[Bind]:
    for line in text.splitlines():
        match = _APACHE_LISTEN.match(line)
        # A port without an address means all addresses.
        if match and not match[1].isdecimal():
            yield from _parse_bind(path, f"Listen {match[1]}", match[1].strip("\"'"), "")


def _parse_bind(path: str, line: str, text: str, default_port: str) -> Iterator[Bind]:
    """Yields the bind for a text such as `10.0.0.9:80`, `[fd00::9]:80` or `*:80`. A text without a port
    needs a default port."""
    host, colon, port_text = text.rpartition(":")
    if not colon or (text.startswith("[") and port_text.endswith("]")):
        host, port_text = text, default_port
    # The port may be a range, such as 8000-8010.
    if not port_text or not port_text.partition("-")[0].isdecimal():
        return
    host = host.removeprefix("[").removesuffix("]")
    literal = IpLiteral(4, 0) if host in ("", "*") else parse(host)
    if isinstance(literal, IpLiteral):
        yield Bind(path, line[:200], literal, port_text)


_BIND_READERS: dict[str, Callable[[str, str], Iterator[Bind]]] = {
    "haproxy": _haproxy_binds,
    "nginx": _nginx_binds,
    "apache": _apache_binds,
}
