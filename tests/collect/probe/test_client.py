"""The requests themselves, against servers on loopback and real programs."""

import os
import socket
import ssl
import subprocess
import threading
import time
from contextlib import contextmanager, suppress

import pytest

from hadoctor.collect.probe.client import certificate_defects, get, run_request
from hadoctor.collect.probe.world import Reply

pytestmark = pytest.mark.real
LOOPBACK = "127.0.0.1"


@contextmanager
def serving(answer, context=None):
    """Yields the port of a server that sends `answer` to every client, and the requests that it got."""
    received = []

    def serve():
        with suppress(OSError):
            while connection := listener.accept()[0]:
                with suppress(OSError), connection:
                    stream = context.wrap_socket(connection, True) if context else connection
                    with stream:
                        received.append(stream.recv(4096))
                        stream.sendall(answer)

    with socket.create_server((LOOPBACK, 0)) as listener:
        thread = threading.Thread(target=serve, daemon=True)
        thread.start()
        yield listener.getsockname()[1], received
        listener.shutdown(socket.SHUT_RDWR)
        thread.join(5)


@pytest.fixture(scope="module")
def certificate(tmp_path_factory):
    path = tmp_path_factory.mktemp("tls") / "shop.pem"
    command = (
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=x"
    )
    names = "-addext", "subjectAltName=DNS:*.example.org,IP:10.0.0.1"
    files = "-keyout", f"{path}.key", "-out", path
    subprocess.run([*command.split(), *names, *files], check=True, capture_output=True)
    return path


@pytest.mark.parametrize(
    ("answer", "status"),
    [
        (b"HTTP/1.1 404 Not Found\r\n\r\n", 404),
        (b"HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 502 Bad Gateway\r\n\r\n", 502),
        (b"", 0),
        (b"SSH-2.0\r\n", 0),
    ],
)
def test_the_status_is_read(answer, status):
    with serving(answer) as (port, received):
        reply = get(LOOPBACK, port, False, "shop.example.org")
    assert (reply.status, reply.is_conclusive, reply.is_refused) == (status, bool(status), False)
    assert received[0].startswith(b"GET / HTTP/1.1\r\nHost: shop.example.org\r\n")


def test_a_closed_or_silent_port_refuses():
    with socket.socket() as server:
        server.bind((LOOPBACK, 0))
        port = server.getsockname()[1]
        assert get(LOOPBACK, port, False, "") == Reply("connection refused", is_refused=True)
        server.listen()
        for is_tls in (False, True):
            reply = get(LOOPBACK, port, is_tls, "", 0.1)
            assert reply == Reply("no answer within 0.1 s", is_refused=True)


def test_a_certificate_that_is_not_trusted_may_be_normal(certificate):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, f"{certificate}.key")
    with serving(b"HTTP/1.1 200 OK\r\n\r\n", context) as (port, _):
        named, unnamed = (get(LOOPBACK, port, True, name) for name in ("shop.example.org", ""))
    assert (named.status, named.certificate_defects) == (200, ("is self-signed", "is not trusted"))
    assert unnamed.certificate_defects == (*named.certificate_defects, "is for another name")


@pytest.mark.parametrize(
    ("days", "why"), [(-1, "is not valid before "), (1, ""), (3, "expired on ")]
)
def test_the_validity_of_a_certificate(certificate, days, why):
    der = ssl.PEM_cert_to_DER_cert(certificate.read_text())
    invalid, _ = certificate_defects(der, "10.0.0.1", True, time.time() + days * 86400)
    assert invalid.rstrip("0123456789-") == why
    assert certificate_defects(der[:-9], "", True, 0) == ("", ("cannot be read",))


@pytest.mark.parametrize(
    ("command", "is_conclusive", "is_refused"),
    [
        (["true"], True, False),
        (["false"], True, True),
        (["sleep", "20"], True, True),
        (["no-such-client"], False, False),
        (["/no/such/client"], False, False),
        (["sh", "-c", "no-such-client"], False, False),
        (["sh", "-c", "echo 'AUTH failed: WRONGPASS' >&2; echo 0", "redis-cli"], True, True),
        (["sh", "-c", "echo 'ERR is a column'", "psql"], True, False),
        (["test", "a; false", "=", "a; false"], True, False),
    ],
)
def test_the_three_outcomes_of_a_command(command, is_conclusive, is_refused):
    reply = run_request(command, 0.2 if "sleep" in command else 10)
    assert (reply.is_conclusive, reply.is_refused) == (is_conclusive, is_refused)


def test_root_does_not_run_a_program_that_others_can_change(tmp_path):
    program = tmp_path / "ask"
    program.write_text("#!/bin/sh\n")
    program.chmod(0o777)
    assert run_request([str(program)]).is_conclusive == (os.geteuid() != 0)
    assert run_request(["/bin/true"]) == Reply()


def test_the_owner_of_a_program_without_a_path_is_checked(tmp_path, monkeypatch):
    program = tmp_path / "ask"
    program.write_text("#!/bin/sh\n")
    program.chmod(0o777)
    monkeypatch.setattr("hadoctor.collect.probe.programs.PROGRAM_FOLDERS", (str(tmp_path), "/bin"))
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    assert f"other than root can change {program}" in run_request(["ask"]).text
    assert run_request(["true"]) == Reply()
