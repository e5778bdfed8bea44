"""The addresses that a service binds, from its configuration.

Tested with haproxy 2.6.12, nginx 1.22.1 and Apache 2.4 on a host without the address: they do not start,
unless net.ipv4.ip_nonlocal_bind is set. Names and variables are ignored.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.address import Literal, parse

FILES = {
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
"""The files of the distributions. Names with a star are read if the first file, listed above them,
includes them."""
NEEDED = {
    "haproxy": rb"^[ \t]*bind\b.*",
    "nginx": rb"^[^#\n]*\b(?:listen\b[^;{}]*|include\b).*",
    "apache": rb"^[ \t]*(?:listen|include).*",
}
"""The lines that `binds` needs, and those that include files. The others may have passwords."""
UNITS = {"haproxy": "haproxy", "nginx": "nginx", "apache2": "apache", "httpd": "apache"}
"""The programs by the name of their unit."""

_LISTEN = re.compile(r"(?:^|[\s;{}])listen\s+([^;{}]+);")
_APACHE = re.compile(r"\s*listen\s+(\S+)", re.I)
_OWN = re.compile(
    r"\b(?:bind|backlog|rcvbuf|sndbuf|accept_filter|deferred|ipv6only|reuseport|so_keepalive|setfib"
    r"|fastopen)\b"
)
"""Options of nginx's `listen` that make it bind the address separately."""


class Bind(NamedTuple):
    path: str
    line: str
    """The line of the configuration, without options."""
    literal: Literal
    """The address; the unspecified one means all addresses."""
    port: str
    single: bool = True
    """Whether the address is bound separately even if all addresses are bound too."""


def binds(program: str, files: Iterable[tuple[str, str]]) -> tuple[Bind, ...]:
    """The addresses that a program binds. `files`: all files of its configuration, with their text."""
    read = _READERS[program]
    found = [bind for path, text in files for bind in read(path, text)]
    every = {(b.literal.family, b.port) for b in found if b.literal.unspecified}
    return tuple(
        b
        for b in found
        if not b.literal.unspecified and (b.single or (b.literal.family, b.port) not in every)
    )


def _haproxy(path: str, text: str) -> Iterator[Bind]:
    for line in text.splitlines():
        words = line.partition("#")[0].split()
        if len(words) < 2 or words[0] != "bind" or "transparent" in words[2:]:
            continue
        for one in words[1].strip("\"'").split(","):
            family, at, address = one.rpartition("@")
            if not at or family in ("ipv4", "ipv6"):
                yield from _bind(path, f"bind {one}", address, "")


def _nginx(path: str, text: str) -> Iterator[Bind]:
    plain = "\n".join(line.partition("#")[0] for line in text.splitlines())
    for match in _LISTEN.finditer(plain):
        words = match[1].split()
        single = any(_OWN.match(word) for word in words[1:])
        address = words[0] if words else ""
        if address.isdecimal():
            address = f"*:{address}"
        for found in _bind(path, f"listen {words[0]};" if words else "", address, "80"):
            yield found._replace(single=single)


def _apache(path: str, text: str) -> Iterator[Bind]:
    for line in text.splitlines():
        match = _APACHE.match(line)
        if match and not match[1].isdecimal():
            yield from _bind(path, f"Listen {match[1]}", match[1].strip("\"'"), "")


def _bind(path: str, line: str, text: str, port: str) -> Iterator[Bind]:
    """Reads `10.0.0.9:80`, `[fd00::9]:80` and `*:80`. Without a port, only if there is a default port."""
    host, colon, tail = text.rpartition(":")
    if not colon or (text.startswith("[") and tail.endswith("]")):
        host, tail = text, port
    if not tail or not tail.partition("-")[0].isdecimal():
        return
    host = host.removeprefix("[").removesuffix("]")
    found = Literal(4, 0) if host in ("", "*") else parse(host)
    if isinstance(found, Literal):
        yield Bind(path, line[:200], found, tail)


_READERS: dict[str, Callable[[str, str], Iterator[Bind]]] = {
    "haproxy": _haproxy,
    "nginx": _nginx,
    "apache": _apache,
}
