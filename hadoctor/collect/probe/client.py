"""Acts as a client of services, for `World.request`: runs the site's commands, and sends GETs. This module
also runs under Python 3.6.

The site's command must contain the address, or a try of a replica could reach the primary. With all nodes,
it runs on the service's node and the next one: it then crosses the network, but the number of logins does
not grow with the cluster. A GET comes only from the service's node then, as a firewall may rightly keep the
other nodes out.
"""

from __future__ import annotations

import os
import pwd
import re
import socket
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from typing import Any

from hadoctor.collect.probe.programs import find_program, run_program
from hadoctor.collect.probe.tasks.paths import FILE, inspect_path
from hadoctor.collect.probe.world import ENVIRONMENT, REQUEST_TIMEOUT, Reply
from hadoctor.facts import Missing, Unknown
from hadoctor.util.certificates import read_certificate

LINES_MAX, LINE_LENGTH_MAX = 20, 1000
_NOT_STARTED = (126, 127)
"""The exit codes with which a shell, `env` and the like say that they could not start a program."""
REDIS_ERROR = re.compile(
    r"AUTH failed: |(ERR|NOAUTH|NOPERM|WRONGPASS|READONLY|NOREPLICAS|MASTERDOWN|MISCONF|OOM|LOADING) \S"
)
"""redis-cli exits with 0 after such a line unless it has `-e`. After a failed login, it even goes on as the
default user."""
REDIS_CLIENT = re.compile(r"(?:redis|valkey)-cli")
_STATUS_LINE = re.compile(rb"(?m)^HTTP/1\.[01] ([2-5][0-9][0-9])")
_CA_BUNDLES = (
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
)
"""The issuers that a node trusts, in the places where the distributions keep them."""


def request(
    commands: Sequence[Sequence[str]], gets: Sequence[Sequence[Any]]
) -> tuple[tuple[Reply, ...], tuple[Reply, ...]]:
    """Makes all requests at the same time. See `World.request`."""
    with ThreadPoolExecutor(max(1, len(commands) + len(gets))) as pool:
        ran = [pool.submit(run_request, command) for command in commands]
        sent = [pool.submit(get, *arguments) for arguments in gets]
    return tuple(job.result() for job in ran), tuple(job.result() for job in sent)


def run_request(command: Sequence[str], limit: float = REQUEST_TIMEOUT) -> Reply:
    """Runs the site's command without a shell. The exit code 0 means that the service has answered."""
    program = _trusted_program(command[0])
    if isinstance(program, Unknown):
        return Reply(program.why, is_conclusive=False)
    # Clients look for their passwords in the home folder.
    environment = dict(ENVIRONMENT, HOME=pwd.getpwuid(os.geteuid()).pw_dir)
    result = run_program((program, *command[1:]), limit, environment=environment)
    if isinstance(result, Unknown):
        is_late = result.kind is Missing.NO_ANSWER
        return Reply(result.why, is_conclusive=is_late, is_refused=is_late)
    printed = (*result.err.splitlines(), *result.out.splitlines()[-LINES_MAX:])
    lines = [line.strip()[:LINE_LENGTH_MAX] for line in printed if line.strip()]
    if result.ok:
        errors = tuple(filter(REDIS_ERROR.match, lines))[:1]
        is_refused = bool(errors) and any(map(REDIS_CLIENT.search, command))
        return Reply(is_refused=True, lines=errors) if is_refused else Reply()
    is_started = result.code not in _NOT_STARTED
    text = f"{os.path.basename(program)} exited with {result.code}"
    return Reply(text, is_started, is_started, tuple(lines[:LINES_MAX]))


def _trusted_program(name: str) -> str | Unknown:
    """Returns the path of a program. Root does not run one that another user could replace."""
    path = name if name.startswith("/") else find_program(name)
    if isinstance(path, Unknown):
        return path
    state = inspect_path(path, "", ())
    if state.kind != FILE:
        return Unknown(f"{path} is not installed")
    if os.geteuid() == 0 and not state.is_trusted:
        return Unknown(f"users other than root can change {path}, or a folder above it")
    return path


def get(address: str, port: int, is_tls: bool, name: str, limit: float = REQUEST_TIMEOUT) -> Reply:
    """Asks for `/` at an address, and reads only the status. `name` is the server's name, if it has one."""
    deadline = time.monotonic() + limit
    try:
        connection = _connect(address, port, deadline)
    except OSError as error:
        return Reply(_reason(error, limit), is_refused=True)
    defects: tuple[str, ...] = ()
    try:
        if is_tls:
            connection, is_trusted = _handshake(connection, address, port, name, deadline)
            der = connection.getpeercert(True)
            invalid, defects = certificate_defects(der, name or address, is_trusted, time.time())
            if invalid:
                return Reply(f"its certificate {invalid}", is_refused=True)
        status = _status(connection, name or _url_host(address), deadline)
    # Before Python 3.10, this is not the same as TimeoutError.
    except socket.timeout as error:  # noqa: UP041
        return Reply(_reason(error, limit), is_refused=True)
    except OSError:
        status = 0
    finally:
        connection.close()
    if not status:
        # So does a server that wants a client certificate, another name or the PROXY protocol.
        return Reply(f"port {port} closes the connection of an unknown client", is_conclusive=False)
    return Reply(f"status {status}", status=status, certificate_defects=defects)


def _url_host(address: str) -> str:
    return f"[{address}]" if ":" in address else address


def _connect(address: str, port: int, deadline: float) -> Any:
    return socket.create_connection((address, port), _seconds_left(deadline))


def _seconds_left(deadline: float) -> float:
    return max(0.001, deadline - time.monotonic())


def _reason(error: OSError, limit: float) -> str:
    return error.strerror.lower() if error.strerror else f"no answer within {limit:g} s"


def _handshake(
    connection: socket.socket, address: str, port: int, name: str, deadline: float
) -> tuple[Any, bool]:
    """Returns a connection with TLS, and whether this node trusts the issuer of the certificate."""
    import ssl

    context = ssl.create_default_context()
    defaults = ssl.get_default_verify_paths()
    if not (defaults.cafile or defaults.capath):
        # The OpenSSL of the portable archive was not built for this distribution.
        for bundle in _CA_BUNDLES:
            with suppress(OSError):
                context.load_verify_locations(bundle)
    context.check_hostname = False
    try:
        return context.wrap_socket(connection, server_hostname=name or None), True
    except ssl.SSLError as error:
        # Python 3.6 has no class for this error.
        if "CERTIFICATE_VERIFY_FAILED" not in str(error):
            raise
    # Nothing secret is sent, so the GET needs no trust.
    context.verify_mode = ssl.CERT_NONE
    with closing(_connect(address, port, deadline)) as second:
        return context.wrap_socket(second, server_hostname=name or None), False


def certificate_defects(
    der: bytes | None, name: str, is_trusted: bool, now: float
) -> tuple[str, tuple[str, ...]]:
    """Returns why every client rejects a certificate, if so, and the defects that some clients accept."""
    certificate = read_certificate(der or b"")
    if certificate is None:
        return "", ("cannot be read",)
    if now > certificate.not_after:
        return f"expired on {_day(certificate.not_after)}", ()
    if now < certificate.not_before:
        return f"is not valid before {_day(certificate.not_before)}", ()
    defects = {
        "is self-signed": certificate.is_self_signed,
        "is not trusted": not is_trusted,
        "is for another name": not certificate.is_for(name),
    }
    return "", tuple(defect for defect, applies in defects.items() if applies)


def _day(seconds: int) -> str:
    return time.strftime("%Y-%m-%d", time.gmtime(seconds))


def _status(connection: socket.socket, host: str, deadline: float) -> int:
    """Sends the GET, and returns the status of the answer; 0 if it is not an answer in HTTP."""
    lines = "GET / HTTP/1.1", f"Host: {host}", "User-Agent: hadoctor", "Connection: close", "", ""
    connection.sendall("\r\n".join(lines).encode("ascii"))
    received = b""
    # An interim answer, such as 103, can precede the real one.
    while len(received) < 65536 and b"HTTP/".startswith(received[:5]):
        connection.settimeout(_seconds_left(deadline))
        piece = connection.recv(4096)
        received += piece
        status = _STATUS_LINE.search(received)
        if status or not piece:
            return int(status.group(1)) if status else 0
    return 0
