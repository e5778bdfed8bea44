"""Finds the ports at which nginx, Apache and HAProxy speak HTTP, according to their configurations. This
module also runs under Python 3.6."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from hadoctor.collect.probe.tasks.config_settings import config_lines
from hadoctor.collect.probe.tasks.processes import listening_sockets
from hadoctor.collect.probe.world import World
from hadoctor.facts import Unknown

ANY_IPV4, ANY_IPV6, ANY_ADDRESS = "0.0.0.0", "::", ""
WEB_PORTS_MAX = 200
_ENDPOINT = re.compile(r"(?:ipv[46]@)?(?:\[?([\w.:*-]*?)\]?:)?(\d{1,5})(?:-\d+)?")
_SERVER_NAME = re.compile(r"(?:https?://)?((?:[A-Za-z0-9-]{1,63}\.){1,9}[A-Za-z]{2,63})(?::\d+)?")
PLACEHOLDER_CERTIFICATE = "/etc/pki/tls/certs/localhost.crt"
"""RHEL's mod_ssl opens port 443 with this certificate, which expires after a year even if unused."""


class WebPort(NamedTuple):
    """A port that speaks HTTP."""

    address: str
    """An address, a host name, or one of the constants for any address."""
    port: int
    is_tls: bool = False
    name: str = ""
    """The name of a server there."""
    has_default: bool = True
    """False if the proxy has no default backend, and so answers 503 if none of its rules fits."""
    is_open: bool = True
    """Whether anything on this node listens on the port."""


def web_ports(
    world: World, servers: list[Any], hidden_folders: list[str]
) -> tuple[tuple[WebPort, ...] | Unknown, ...]:
    """Returns the ports of each server, which is given as its kind and the alternatives for its configuration
    file."""
    open_ports = {item.port for _, item in listening_sockets(world) if item.protocol == "tcp"}
    results: list[tuple[WebPort, ...] | Unknown] = []
    for kind, configs in servers:
        texts = (
            [line for line, _ in config_lines(world, config, hidden_folders, {})]
            for config in configs
        )
        lines = next(filter(None, texts), None)
        if lines is None:
            results.append(Unknown("its configuration cannot be read"))
        else:
            ports = read_web_ports(kind, lines)
            results.append(tuple(item._replace(is_open=item.port in open_ports) for item in ports))
    return tuple(results)


def read_web_ports(kind: str, lines: Iterable[str]) -> list[WebPort]:
    """Returns the ports in the lines of a configuration, once for each address."""
    read = {"nginx": _nginx_ports, "apache": _apache_ports, "haproxy": _haproxy_ports}[kind]
    ports: dict[tuple[str, int], WebPort] = {}
    for new in read(lines):
        old = ports.get((new.address, new.port), new)
        named = old if old.name else new
        ports[new.address, new.port] = named._replace(is_tls=old.is_tls or new.is_tls)
    return [item for item in ports.values() if 0 < item.port < 65536][:WEB_PORTS_MAX]


def _endpoint(word: str, any_address: str) -> WebPort | None:
    match = _ENDPOINT.fullmatch(word.strip("\"'"))
    if not match:
        return None
    address = match.group(1)
    is_any = address in (None, "", "*", "_default_")
    return WebPort(any_address if is_any else address, int(match.group(2)))


def _first_name(words: Iterable[str]) -> str:
    matches = (_SERVER_NAME.fullmatch(word.strip("\"'")) for word in words)
    return next((match.group(1) for match in matches if match), "")


def _nginx_ports(lines: Iterable[str]) -> Iterator[WebPort]:
    blocks: list[str] = []
    server: list[list[str]] = []
    text = re.sub(r""""[^"\n]*"|'[^'\n]*'""", _without_punctuation, "\n".join(lines))
    pieces = re.split(r"([;{}])", text)
    for number in range(1, len(pieces), 2):
        words, sign = pieces[number - 1].split(), pieces[number]
        if sign == "{":
            blocks.append(words[0] if words else "")
        elif blocks == ["http", "server"] and sign == "}":
            yield from _nginx_server(server)
            server = []
        elif blocks == ["http", "server"] and len(words) > 1:
            server.append(words)
        if sign == "}":
            del blocks[-1:]


def _without_punctuation(quoted: re.Match[str]) -> str:
    return re.sub(r"[;{}]", "", quoted.group())


def _nginx_server(statements: list[list[str]]) -> Iterator[WebPort]:
    name = _first_name(word for words in statements if words[0] == "server_name" for word in words)
    for words in [words for words in statements if words[0] == "listen"] or [["listen", "80"]]:
        port = _endpoint(words[1], ANY_IPV4) or _endpoint(words[1] + ":80", ANY_IPV4)
        if port and not words[1].startswith("unix:") and not {"proxy_protocol", "quic"} & {*words}:
            yield port._replace(is_tls="ssl" in words or ["ssl", "on"] in statements, name=name)


def _apache_ports(lines: Iterable[str]) -> Iterator[WebPort]:
    listens: list[tuple[WebPort, bool]] = []
    main: dict[str, str] = {}
    hosts: list[tuple[WebPort, dict[str, str]]] = []
    settings, conditions = main, 0
    for line in lines:
        keyword, *values = line.rstrip(">").lower().split() or [""]
        if keyword.startswith(("<if", "</if")):
            conditions += -1 if keyword.startswith("</") else 1
        elif keyword == "<virtualhost":
            settings = {}
            ports = (_endpoint(value, ANY_ADDRESS) for value in values)
            hosts += [(port, settings) for port in ports if port]
        elif keyword == "</virtualhost":
            settings = main
        elif keyword == "listen" and values:
            port = _endpoint(values[0], ANY_ADDRESS)
            listens += [(port, conditions > 0)] if port else []
        elif values:
            settings.setdefault(keyword, values[0])
    for port, is_conditional in listens:
        own = [(host, {**main, **settings}) for host, settings in hosts if host.port == port.port]
        # Debian has `Listen 443` on the condition that mod_ssl is loaded.
        for host, settings in own or ([] if is_conditional else [(port, main)]):
            if settings.get("sslcertificatefile") != PLACEHOLDER_CERTIFICATE:
                yield port._replace(
                    address=port.address or host.address,
                    is_tls=settings.get("sslengine") == "on",
                    name=_first_name([settings.get("servername", "")]),
                )


_HAPROXY_SECTIONS = frozenset(
    "global defaults frontend backend listen peers resolvers userlist mailers program cache ring"
    " log-forward http-errors".split()
)


def _haproxy_ports(lines: Iterable[str]) -> Iterator[WebPort]:
    sections: list[list[list[str]]] = []
    for words in filter(None, map(str.split, lines)):
        if words[0] in _HAPROXY_SECTIONS:
            sections.append([words])
        elif sections:
            sections[-1].append(words)
    defaults: dict[str, list[list[str]]] = {}
    latest: list[list[str]] = []
    for header, *own in sections:
        base = defaults.get(header[-1], []) if "from" in header[1:-1] else None
        if header[0] == "defaults":
            latest = defaults["".join(header[1:2])] = [*(base or ()), *own]
        elif header[0] in ("frontend", "listen"):
            yield from _haproxy_proxy([*(latest if base is None else base), *own])


def _haproxy_proxy(statements: list[list[str]]) -> Iterator[WebPort]:
    modes = [words[1:2] for words in statements if words[0] == "mode"]
    if modes[-1:] != [["http"]] or ["disabled"] in statements:
        return
    has_default = any(
        words[0] in ("default_backend", "server", "server-template")
        or (words[0] == "use_backend" and len(words) == 2 and "%" not in words[1])
        for words in statements
    )
    for words in statements:
        if words[0] == "bind" and words[1:] and "accept-proxy" not in words:
            for port in filter(None, (_endpoint(word, ANY_IPV4) for word in words[1].split(","))):
                yield port._replace(is_tls="ssl" in words, has_default=has_default)
