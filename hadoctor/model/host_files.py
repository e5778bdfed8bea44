"""The file systems that the host mounts at boot, from fstab(5) as systemd reads it."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from hadoctor.model.address import IpLiteral, parse

FSTAB = "/etc/fstab"
_OCTAL_ESCAPE = re.compile(r"\\([0-7]{3})")
_HEX_ESCAPE = re.compile(r"\\x([0-9a-fA-F]{2})")
_DEVICE_TAG = re.compile(
    r"(?i)(?:-(?=[UL] ))?(UUID|LABEL|PARTUUID|PARTLABEL|U|L)[= ][\"']?([^\"']+)[\"']?"
)
"""Matches a device that is given by a tag: `UUID=…` as in fstab, or `-U …` and `-L …` as for mount(8)."""
_DISK_SYMLINK = re.compile(r"/dev/disk/by-(uuid|label|partuuid|partlabel)/(.+)")
_LVM_MAPPER_PATH = re.compile(r"/dev/mapper/((?:[^-]|--)+)-((?:[^-]|--)+)")
"""Matches /dev/mapper/GROUP-VOLUME. Hyphens within the two names are doubled."""


class BootMount(NamedTuple):
    """A line of fstab or a systemd unit that is mounted at boot."""

    directory: str
    device: str = ""
    """The device as written in fstab; empty for a unit, because only its name is known."""
    kind: str = ""
    """The type of the file system."""
    options: tuple[str, ...] = ()
    """The mount options without a value. The others are left out, as a value may be a password."""
    line: int = 0
    """The line in fstab; 0 for a unit."""
    unit: str = ""
    """The name of the mount unit, such as srv-data.mount; empty for a line of fstab."""

    @property
    def is_required(self) -> bool:
        """Returns whether systemd ends the boot in emergency mode if this cannot be mounted."""
        return {"nofail", "_netdev", "x-systemd.automount"}.isdisjoint(self.options)

    @property
    def device_path(self) -> str:
        """Returns the path of the block device; empty if there is none, or its name needs escapes."""
        if tag := _DEVICE_TAG.fullmatch(self.device):
            is_plain = re.fullmatch(r"[\w.-]+", tag[2], re.ASCII)
            return f"/dev/disk/by-{tag[1].lower()}/{tag[2]}" if is_plain else ""
        return self.device if self.device.startswith("/dev/") and self.directory != "/" else ""

    @property
    def text(self) -> str:
        if self.unit:
            return self.unit
        return " ".join((self.device, self.directory, self.kind, ",".join(self.options)))


def read_fstab(text: str) -> Iterator[BootMount]:
    """Yields the lines of an fstab that are mounted at boot. If a line has both `auto` and `noauto`,
    systemd uses the last."""
    for number, line in enumerate(text.split("\n"), 1):
        # The fields are the device, the directory, the type and the options.
        words = line.split()
        if len(words) < 3 or words[0].startswith("#") or words[2] == "swap":
            continue
        options = words[3].split(",") if len(words) > 3 else ["defaults"]
        auto_options = [word for word in options if word in ("auto", "noauto")]
        if auto_options[-1:] != ["noauto"]:
            flags = tuple(word for word in options if "=" not in word)
            yield BootMount(
                _unescape_octal(words[1]), _unescape_octal(words[0]), words[2], flags, number
            )


def mount_of_unit(unit: str) -> BootMount:
    """Returns the mount of a unit. The directory follows from its name: see systemd.mount(5) and
    systemd-escape(1)."""
    path = unit.rpartition(".")[0].replace("-", "/")
    return BootMount("/" + _HEX_ESCAPE.sub(lambda match: chr(int(match[1], 16)), path), unit=unit)


def add_noauto(text: str, line: int) -> str:
    """Returns the fstab with `noauto` added to a line. It comes after all other options, so that it applies
    for both mount(8) and systemd."""
    lines = text.split("\n")
    # Group 1 has the first three fields. Group 2 has the options with the blanks before them, if any.
    fields = re.match(r"(\s*\S+\s+\S+\s+\S+)((\s+)(\S+))?", lines[line - 1])
    if fields is None:
        return text
    line_end = lines[line - 1][fields.end() :]
    options = f"{fields[2] or ' defaults'},noauto"
    lines[line - 1] = f"{fields[1]}{options}{line_end}"
    return "\n".join(lines)


def is_same_directory(path: str, other_path: str) -> bool:
    return bool(path) and (path.rstrip("/") or "/") == (other_path.rstrip("/") or "/")


def is_same_device(device: str, other_device: str) -> bool:
    """Returns whether two names refer to the same device. False if only the host can tell."""
    return bool(device) and _normalize_device(device) == _normalize_device(other_device)


def _normalize_device(text: str) -> tuple[str, str]:
    """Returns a device name in normal form: its kind (uuid, label, partuuid, partlabel or path), and the
    name."""
    tag = _DEVICE_TAG.fullmatch(text)
    if tag:
        kind = {"u": "uuid", "l": "label"}.get(tag[1].lower(), tag[1].lower())
        return kind, tag[2].lower() if "uuid" in kind else tag[2]
    symlink = _DISK_SYMLINK.fullmatch(text)
    if symlink:
        name = _HEX_ESCAPE.sub(lambda match: chr(int(match[1], 16)), symlink[2])
        return symlink[1], name.lower() if "uuid" in symlink[1] else name
    mapped = _LVM_MAPPER_PATH.fullmatch(text)
    if mapped:
        group, volume = (part.replace("--", "-") for part in mapped.groups())
        return "path", f"/dev/{group}/{volume}"
    return "path", text


def _unescape_octal(word: str) -> str:
    return _OCTAL_ESCAPE.sub(lambda match: chr(int(match[1], 8)), word)


_HOSTS_WORD = re.compile(r"[^ \t\v\f\r]+")
HostsPair = tuple[str, str]
"""An address as written in a hosts file, and a name."""


def host_name_forms(text: str, entry: HostsPair) -> tuple[str, ...]:
    """Returns all forms of a name on the hosts lines of its address: the name itself, with a domain, and
    without its domain."""
    address, name = entry
    forms: dict[str, None] = {}
    for line in text.split("\n"):
        words = [word[0] for word in _hosts_words(line)]
        if words and words[0] == address and name.lower() in map(str.lower, words[1:]):
            forms |= {word: None for word in words[1:] if _is_form_of(word.lower(), name.lower())}
    return tuple(forms)


def _is_form_of(word: str, name: str) -> bool:
    """Returns whether two host names are equal, except that one may have a domain appended."""
    return word == name or word.startswith(f"{name}.") or name.startswith(f"{word}.")


def remove_host_names(text: str, entries: Iterable[HostsPair], tag: str) -> str:
    """Returns the hosts file without these names on the lines of their addresses. A line that loses all its
    names is commented out, with the marker text `tag` at its beginning."""
    unwanted = {(address, name.lower()) for address, name in entries}
    return "\n".join(_remove_names_from_line(line, unwanted, tag) for line in text.split("\n"))


def _hosts_words(line: str) -> list[re.Match[str]]:
    """Returns the words of a hosts line, up to a comment or a NUL byte."""
    return list(_HOSTS_WORD.finditer(re.split(r"[#\0]", line, maxsplit=1)[0]))


def _remove_names_from_line(line: str, unwanted: set[HostsPair], tag: str) -> str:
    words = _hosts_words(line)
    if len(words) < 2:
        return line
    address, names = words[0][0], words[1:]
    removed = [name for name in names if (address, name[0].lower()) in unwanted]
    if not removed:
        return line
    if len(removed) == len(names):
        return f"# {tag} {line}"
    for word in reversed(removed):
        before = line[: word.start()].rstrip(" \t\v\f")
        line = before + line[word.end() :]
    return line


def add_hosts_lines(text: str, lines: Iterable[HostsPair], tag: str) -> str:
    """Returns the hosts file with lines added at the end. Each has the marker text `tag` as a comment, and
    the same line end as the rest of the file."""
    newline = "\r\n" if "\r\n" in text else "\n"
    added = "".join(f"{address}\t{name}\t# {tag}{newline}" for address, name in lines)
    if not added:
        return text
    separator = "" if not text or text.endswith("\n") else newline
    return f"{text}{separator}{added}"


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
