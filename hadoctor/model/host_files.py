"""Files of the host that matter to a cluster: fstab, the hosts file, and the addresses in a service's
configuration."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.address import Literal, parse

# The file systems that the host mounts at boot, from fstab(5) as systemd reads it.

FSTAB = "/etc/fstab"
_OCTAL = re.compile(r"\\([0-7]{3})")
_HEX = re.compile(r"\\x([0-9a-fA-F]{2})")
_TAG = re.compile(
    r"(?i)(?:-(?=[UL] ))?(UUID|LABEL|PARTUUID|PARTLABEL|U|L)[= ][\"']?([^\"']+)[\"']?"
)
_BY = re.compile(r"/dev/disk/by-(uuid|label|partuuid|partlabel)/(.+)")
_MAPPED = re.compile(r"/dev/mapper/((?:[^-]|--)+)-((?:[^-]|--)+)")


class BootMount(NamedTuple):
    """A line of fstab or a systemd unit that is mounted at boot."""

    directory: str
    device: str = ""
    """As in the file; empty for a unit, of which only the name is known."""
    kind: str = ""
    """The type of the file system."""
    options: tuple[str, ...] = ()
    """Only options without a value, as a value may be a password."""
    line: int = 0
    """The line in fstab; 0 for a unit."""
    unit: str = ""
    """For example srv-data.mount."""

    @property
    def text(self) -> str:
        if self.unit:
            return self.unit
        return " ".join((self.device, self.directory, self.kind, ",".join(self.options)))


def read(text: str) -> Iterator[BootMount]:
    """The lines that are mounted at boot. systemd uses the last one of `auto` and `noauto`."""
    for number, line in enumerate(text.split("\n"), 1):
        words = line.split()
        if len(words) < 3 or words[0].startswith("#") or words[2] == "swap":
            continue
        options = words[3].split(",") if len(words) > 3 else ["defaults"]
        starts = [word for word in options if word in ("auto", "noauto")]
        if starts[-1:] != ["noauto"]:
            plain = tuple(word for word in options if "=" not in word)
            yield BootMount(_unquoted(words[1]), _unquoted(words[0]), words[2], plain, number)


def of_unit(unit: str) -> BootMount:
    """The directory of a unit, from its name: systemd.mount(5), systemd-escape(1)."""
    path = unit.rpartition(".")[0].replace("-", "/")
    return BootMount("/" + _HEX.sub(lambda m: chr(int(m[1], 16)), path), unit=unit)


def fstab_without(text: str, line: int) -> str:
    """The text with `noauto` added to a line. After all other options, it applies for mount(8) and
    systemd."""
    lines = text.split("\n")
    fields = re.match(r"(\s*\S+\s+\S+\s+\S+)((\s+)(\S+))?", lines[line - 1])
    if fields is None:
        return text
    rest = lines[line - 1][fields.end() :]
    options = f"{fields[2] or ' defaults'},noauto"
    lines[line - 1] = f"{fields[1]}{options}{rest}"
    return "\n".join(lines)


def same_directory(one: str, other: str) -> bool:
    return bool(one) and (one.rstrip("/") or "/") == (other.rstrip("/") or "/")


def same_device(one: str, other: str) -> bool:
    """Returns whether two names refer to the same device. False if only the host can tell."""
    return bool(one) and _device(one) == _device(other)


def _device(text: str) -> tuple[str, str]:
    """The kind of a device name, and the name."""
    tag = _TAG.fullmatch(text)
    if tag:
        kind = {"u": "uuid", "l": "label"}.get(tag[1].lower(), tag[1].lower())
        return kind, tag[2].lower() if "uuid" in kind else tag[2]
    by = _BY.fullmatch(text)
    if by:
        name = _HEX.sub(lambda m: chr(int(m[1], 16)), by[2])
        return by[1], name.lower() if "uuid" in by[1] else name
    mapped = _MAPPED.fullmatch(text)
    if mapped:
        group, volume = (part.replace("--", "-") for part in mapped.groups())
        return "path", f"/dev/{group}/{volume}"
    return "path", text


def _unquoted(word: str) -> str:
    return _OCTAL.sub(lambda m: chr(int(m[1], 8)), word)


# Edits of a hosts file that change only one name.

_WORDS = re.compile(r"[^ \t\v\f\r]+")
Entry = tuple[str, str]
"""An address as in the file, and a name."""


def same(text: str, entry: Entry) -> tuple[str, ...]:
    """All forms of a name on the lines of an address: the name itself, with a domain, and without its own
    domain."""
    found: dict[str, None] = {}
    for line in text.split("\n"):
        words = [word[0] for word in _words(line)]
        if words and words[0] == entry[0] and entry[1].lower() in map(str.lower, words[1:]):
            found |= {word: None for word in words[1:] if _form(word.lower(), entry[1].lower())}
    return tuple(found)


def _form(word: str, name: str) -> bool:
    return word == name or word.startswith(f"{name}.") or name.startswith(f"{word}.")


def hosts_edit_without(text: str, gone: Iterable[Entry], tag: str) -> str:
    """Removes these names from the lines of their addresses. A line without any name left becomes a
    comment with the tag."""
    wanted = {(address, name.lower()) for address, name in gone}
    return "\n".join(_line(line, wanted, tag) for line in text.split("\n"))


def _words(line: str) -> list[re.Match[str]]:
    return list(_WORDS.finditer(re.split(r"[#\0]", line, maxsplit=1)[0]))


def _line(line: str, gone: set[Entry], tag: str) -> str:
    words = _words(line)
    if len(words) < 2:
        return line
    address, names = words[0][0], words[1:]
    out = [name for name in names if (address, name[0].lower()) in gone]
    if not out:
        return line
    if len(out) == len(names):
        return f"# {tag} {line}"
    for word in reversed(out):
        before = line[: word.start()].rstrip(" \t\v\f")
        line = before + line[word.end() :]
    return line


def with_lines(text: str, lines: Iterable[Entry], tag: str) -> str:
    """Adds lines at the end, each with the tag, and with the line ends of the file."""
    end = "\r\n" if "\r\n" in text else "\n"
    added = "".join(f"{address}\t{name}\t# {tag}{end}" for address, name in lines)
    if not added:
        return text
    joint = "" if not text or text.endswith("\n") else end
    return f"{text}{joint}{added}"


# The addresses that a service binds, from its configuration.
#
# Tested with haproxy 2.6.12, nginx 1.22.1 and Apache 2.4 on a host without the address: they do not start,
# unless net.ipv4.ip_nonlocal_bind is set. Names and variables are ignored.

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
