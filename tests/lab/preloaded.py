"""Runs hadoctor in a node without its imports, which take more than half of the time of a run.

`python -m tests.lab.preloaded` imports all of hadoctor and reads requests from its standard input, a
socket. For each one it forks and enters a node, as nsenter does. So each run is a new process in
that node, and keeps nothing for the next one.
"""

from __future__ import annotations

import atexit
import ctypes
import gc
import json
import os
import pkgutil
import signal
import socket
import subprocess
import sys
from collections.abc import Sequence
from contextlib import suppress
from functools import cache
from importlib import import_module

from tests.stacks.stack import CHECKOUT, HOST, Stack

from .inside import DROP, ENVIRONMENT, TIMED_OUT, LabError, Result, Streams

NAMESPACES = 0x6E020000
"""CLONE_NEWNET, NEWPID, NEWIPC, NEWUTS, NEWCGROUP and NEWNS."""
LONGEST_REQUEST = 1 << 17
START_LIMIT = 120.0


def serves(stack: Stack) -> bool:
    """On other stacks, hadoctor starts as it does for users."""
    return stack == HOST


def hadoctor(pid: int, arguments: Sequence[str], *, timeout: float, stdin: str) -> Result:
    """Like `inside.run`, in the namespaces of the process `pid`."""
    ours, theirs = socket.socketpair()
    with Streams(stdin) as streams, ours, ours.makefile() as answers:
        with theirs:
            files = (theirs, streams.stdin, streams.stdout, streams.stderr)
            request = json.dumps([pid, arguments]).encode()
            socket.send_fds(server(), [request], [file.fileno() for file in files])
        ours.settimeout(START_LIMIT)
        group, code = answers.readline(), ""
        if not group:
            raise LabError("the preloaded hadoctor has ended")
        ours.settimeout(timeout)
        try:
            # If it cannot enter the node, it only writes an error.
            code = answers.readline() or "1"
        except TimeoutError:
            pass
        finally:
            if not code:
                with suppress(ProcessLookupError):
                    os.killpg(int(group), signal.SIGKILL)
        return streams.result(int(code or TIMED_OUT))


@cache
def server() -> socket.socket:
    """Starts it for this process. It ends when the socket is closed."""
    ours, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
    with theirs:
        process = subprocess.Popen(
            [*DROP, sys.executable, "-B", "-m", __name__],
            stdin=theirs,
            stdout=subprocess.DEVNULL,
            env=ENVIRONMENT | {"PYTHONPATH": str(CHECKOUT)},
            cwd="/",
            start_new_session=True,
        )
    atexit.register(process.wait)
    atexit.register(ours.close)
    return ours


def _load() -> None:
    """Only what does not depend on the machine."""
    package = import_module("hadoctor")
    for module in pkgutil.walk_packages(package.__path__, "hadoctor."):
        if module.name != "hadoctor.__main__" and not module.name.startswith("hadoctor.rules."):
            import_module(module.name)

    from hadoctor.engine.registry import all_rules
    from hadoctor.facts.logs import catalogue
    from hadoctor.syntax import parser_for

    all_rules()
    parser_for("corosync")
    catalogue.message_kinds()


def _serve() -> list[str]:
    """Returns only in a new process in a node, with the arguments for hadoctor."""
    setns = ctypes.CDLL(None, use_errno=True).setns
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    with socket.fromfd(0, socket.AF_UNIX, socket.SOCK_SEQPACKET) as requests:
        while True:
            request, files, _, _ = socket.recv_fds(requests, LONGEST_REQUEST, 4)
            if not request:
                sys.exit()
            if os.fork() == 0:
                break
            for file in files:
                os.close(file)
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    answers, *streams = files
    for number, file in enumerate(streams):
        os.dup2(file, number)
        os.close(file)
    os.setsid()
    os.write(answers, b"%d\n" % os.getpid())
    pid, arguments = json.loads(request)
    node = os.pidfd_open(pid)
    if setns(node, NAMESPACES):
        sys.exit(f"setns: {os.strerror(ctypes.get_errno())}")
    os.close(node)
    # Only a child is in the node's pid namespace.
    if child := os.fork():
        os.write(answers, b"%d\n" % os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
        os._exit(0)
    os.close(answers)
    return list(arguments)


if __name__ == "__main__":
    # As in hadoctor itself. Collections would also copy all memory in each new process.
    gc.disable()
    _load()
    gc.freeze()
    sys.argv[1:] = _serve()
    import_module("hadoctor.__main__")
