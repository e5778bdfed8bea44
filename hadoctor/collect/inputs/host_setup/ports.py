"""Says which ports a command, a task or a saved firewall rule opens, and what ufw and firewalld reject.

What is not understood, such as a variable, may open any port."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise, takewhile

from hadoctor.facts.host_setup import ALL_PORTS, USUAL_PORTS, Opening
from hadoctor.source import Source, Span

MODULES = ("firewalld", "ufw", "iptables")
_PROTOCOL = r"\b(?:udp|tcp|sctp|icmp|icmpv6|ipv6-icmp|igmp|vrrp)\b"
_RANGE = r"(\d{1,5})(?:[-:](\d{1,5}))?"
_LITERAL = r"(?=.*\d)(?:[\d,:/ -]|udp|tcp|sctp){1,200}"
_UFW_PORTS = r"\d+(?::\d+)?(?:,\d+(?::\d+)?)*"
_FIREWALLD_PORT = r"\d+(?:-\d+)?/(?:udp|tcp|sctp)"
_SEVERAL_PORTS = rf"--add-port[= ]({_FIREWALLD_PORT}(?:,? {_FIREWALLD_PORT})+)(?!\S)"
_OTHER_SERVICE = (
    r"(?i)(?:(?:open)?ssh|http|nginx|apache|ntp|dns|dhcp|nfs|mysql|postgres|cockpit)[\w /-]*"
)
_UNKNOWN = r"[$`@]|\{[{%]|<\w"


def in_command(program: str, words: Sequence[str], at: Span) -> Iterator[Opening]:
    if program == "ufw":
        yield from _ufw(words, at)
    elif program in ("firewall-cmd", "firewall-offline-cmd"):
        yield from _firewall_cmd(words, at)
    elif program in ("iptables", "ip6tables"):
        yield from _iptables(words, at)
    elif program == "nft":
        yield from _nft(" ".join(words), at)
    elif program in ("source", "."):
        yield Opening(at)


def in_task(module: str, values: Mapping[str, str], at: Span) -> Iterator[Opening]:
    def first(*names: str) -> str:
        return next(filter(None, map(values.get, names)), "")

    if first("state") in ("disabled", "absent") or first("delete").lower() in ("yes", "true"):
        return
    if module == "firewalld":
        for name, value in values.items():
            yield from _firewalld(name.replace("_", "-"), value, at)
    elif module == "ufw" and first("rule") not in ("", "deny", "reject"):
        options = {
            "port": first("port", "to_port"),
            "proto": first("proto", "protocol").replace("any", ""),
            "app": first("name", "app"),
        }
        words = (word for pair in options.items() if pair[1] for word in pair)
        rule = ["allow", first("direction") or "in", "to", "any", *words]
        yield from _ufw(rule, at, long_form='port: "{}" and proto: {}')
    elif module == "iptables":
        options = {
            "-A": first("chain"),
            "-j": first("jump"),
            "-p": first("protocol"),
            "-i": first("in_interface"),
            "--dport": first("destination_port", "destination_ports"),
            "--ctstate": first("ctstate"),
        }
        yield from _iptables([word for pair in options.items() if pair[1] for word in pair], at)


def in_saved_rules(source: Source) -> Iterator[Opening]:
    """Yields the accepting lines in the formats of iptables-save and nftables.conf."""
    is_nft = re.search(r"(?m)^[ \t]*(?:table \w.*\{|(?:add|insert) rule )", source.text)
    for line in re.finditer(r"(?m)^[ \t]*([^\s#][^\r\n#]*)", source.text):
        text, at = line[1], source.span(*line.span(1))
        if text.startswith(("-A ", "-I ")):
            yield from _iptables(text.split(), at)
        elif is_nft:
            yield from _nft(text, at)


def _opening(ports: str, protocol: str, at: Span) -> Opening:
    protocol = protocol.lower() if re.fullmatch(_PROTOCOL, protocol.lower()) else ""
    if re.fullmatch(_OTHER_SERVICE, ports):
        return Opening(at, ())
    if not re.fullmatch(_LITERAL, ports):
        return Opening(at, (ALL_PORTS,), protocol)
    ranges = (range(int(low), int(high or low) + 1) for low, high in re.findall(_RANGE, ports))
    return Opening(at, tuple(ranges), protocol)


def _with_protocol(text: str, at: Span) -> Opening:
    """Reads a text such as `5405/udp`."""
    protocols = set(re.findall(_PROTOCOL, text))
    return _opening(text, protocols.pop() if len(protocols) == 1 else "", at)


def _range_texts(opening: Opening, dash: str) -> list[str]:
    """Returns the ports as a program wants them, with neighbours joined into ranges."""
    joined: list[range] = []
    for ports in filter(None, opening.ports):
        follows = joined and joined[-1].stop == ports.start
        joined.append(range(joined.pop().start, ports.stop) if follows else ports)
    return [f"{ports[0]}{dash}{ports[-1]}" if ports[1:] else str(ports[0]) for ports in joined]


def _ufw(words: Sequence[str], at: Span, long_form: str = "port {} proto {}") -> Iterator[Opening]:
    """Yields what a rule opens. `long_form` is how a correction names the ports and the protocol."""
    words = list(takewhile(lambda word: word != "comment", words))
    action = next((word for word in words if word in ("allow", "limit")), None)
    if action is None or not {"delete", "route", "out", "outgoing", "routed"}.isdisjoint(words):
        return
    rule = [
        word for word in words[words.index(action) + 1 :] if word not in ("in", "log", "log-all")
    ]
    if {"from", "to", "on"}.isdisjoint(rule):
        text = " ".join(rule)
        opening = _with_protocol(text, at)
        ports, form = re.sub(r"/(?:udp|tcp)$", "", text), "{}/{}"
    else:
        after = dict(pairwise(rule))
        if after.get("on") == "lo":
            return
        target = " ".join(rule).partition("to " + after.get("to", "\n"))[2].partition(" from ")[0]
        text = ports = target.partition(" port ")[2].partition(" proto ")[0]
        opening = _opening(ports or after.get("app", ""), after.get("proto", ""), at)
        form = long_form
    has_protocol = bool(opening.protocol) or "proto" in rule or re.search(_UNKNOWN, " ".join(rule))
    is_valid = ports.isdecimal() or (has_protocol and re.fullmatch(_UFW_PORTS, ports))
    if re.fullmatch(_LITERAL, text) and not is_valid:
        correction = form.format(",".join(_range_texts(opening, ":")), opening.protocol or "udp")
        opening = opening._replace(
            rejection=f"ufw rejects the ports '{text}'", correction=correction
        )
    yield opening


def _firewall_cmd(words: Sequence[str], at: Span) -> Iterator[Opening]:
    if "--direct" in words:
        yield from _iptables(["-A", "INPUT", *words], at)
    elif several := re.search(_SEVERAL_PORTS, " ".join(words)):
        ports = several[1].replace(", ", " ").split()
        yield _with_protocol(several[1], at)._replace(
            rejection=f"firewalld rejects the ports '{several[1]}'",
            correction=" ".join(f"--add-port={port}" for port in ports),
        )
        words = several.string.replace(several[0], "").split()
    for word, following in pairwise((*words, "")):
        option, _, value = word.partition("=")
        if option.startswith(("--add-", "--set-", "--zone")):
            yield from _firewalld(re.sub("^--(?:add-|set-)?", "", option), value or following, at)
        elif re.match(_UNKNOWN, word):
            yield Opening(at)


def _firewalld(setting: str, value: str, at: Span) -> Iterator[Opening]:
    if setting == "port":
        opening = _with_protocol(value, at)
        is_valid = re.fullmatch(r" *\d+ *(?:- *\d+ *)?/(?:udp|tcp|sctp) *", value)
        if re.fullmatch(_LITERAL, value) and not is_valid:
            texts = (f"{ports}/{opening.protocol or 'udp'}" for ports in _range_texts(opening, "-"))
            opening = opening._replace(
                rejection=f"firewalld rejects the port '{value}'",
                correction=" and, separately, ".join(texts),
            )
        yield opening
    elif setting == "service" and value == "high-availability":
        yield Opening(at, (USUAL_PORTS,), "udp")
    elif setting == "service":
        yield _opening(value, "", at)
    elif setting == "rich-rule" and not re.search(r"\b(?:drop|reject)\b", value):
        fields = dict(re.findall(r"""\b(port|protocol|name)=["']?([^\s"']+)""", value))
        yield _opening(fields.get("port") or fields.get("name", ""), fields.get("protocol", ""), at)
    elif setting == "source" or value in ("trusted", "ACCEPT", "udp"):
        yield Opening(at)


def _iptables(words: Sequence[str], at: Span) -> Iterator[Opening]:
    after = dict(pairwise(words))

    def value(*options: str) -> str:
        return next(filter(None, map(after.get, options)), "")

    if value("-A", "-I", "--append", "--insert") in ("", "OUTPUT", "FORWARD"):
        return
    if value("-j", "--jump") in ("", "DROP", "REJECT", "LOG") or value("-i") == "lo":
        return
    if "NEW" not in (value("--state", "--ctstate") or "NEW"):
        return
    ports = value("--dport", "--dports", "--destination-port", "--destination-ports")
    if "!" in words or ports != ports.strip(":"):
        yield Opening(at)
    else:
        yield _opening(ports, value("-p", "--protocol"), at)


def _nft(rule: str, at: Span) -> Iterator[Opening]:
    if rule.startswith(("include ", "-f ")):
        yield Opening(at)
    if not re.search(r"(?<!policy )\baccept\b", rule):
        return
    if match := re.search(r"\b(\w+) dport (?:\{([^{}]*)\}|(\S+))", rule):
        yield _opening(match[2] or match[3] or "", match[1], at)
    elif not re.search(r"\b(?:lo|established|icmp|icmpv6|igmp)\b", rule):
        yield Opening(at)
