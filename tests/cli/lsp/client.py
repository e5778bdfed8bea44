"""A scripted editor. It shares no code with the server."""

import json
import subprocess
import sys
from itertools import count
from pathlib import Path
from queue import Queue
from threading import Thread

FIXTURES = Path(__file__).parents[3] / "fixtures"
CONF = (FIXTURES / "readme" / "corosync.conf").read_text()
COMMAND = [sys.executable, "-m", "hadoctor", "lsp", "--stdio"]
PATIENCE = 120


class Client:
    def __init__(self, folder):
        self.process = subprocess.Popen(
            COMMAND, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=folder
        )
        self.messages, self.numbers = Queue(), count(1)
        self.uri, self.version = "", 0
        Thread(target=self._read, daemon=True).start()

    def _read(self):
        with self.process.stdout as stream:
            while header := stream.readline():
                assert stream.readline() == b"\r\n"
                self.messages.put(json.loads(stream.read(int(header.split(b":")[1]))))

    def write(self, body):
        self.process.stdin.write(b"Content-Length: %d\r\n\r\n%b" % (len(body), body))
        self.process.stdin.flush()

    def send(self, method, params=None, **more):
        self.write(
            json.dumps({"jsonrpc": "2.0", "method": method, "params": params, **more}).encode()
        )

    def until(self, wanted):
        while not wanted(message := self.messages.get(timeout=PATIENCE)):
            pass
        return message

    def request(self, method, params=None):
        number = next(self.numbers)
        self.send(method, params, id=number)
        return self.until(lambda message: message.get("id") == number)

    @property
    def document(self):
        return {"uri": self.uri, "version": self.version}

    def ask(self, feature, **params):
        return self.request(f"textDocument/{feature}", {"textDocument": self.document, **params})[
            "result"
        ]

    def tell(self, event, **params):
        self.send(f"textDocument/{event}", {"textDocument": self.document, **params})

    def open(self, file, text):
        self.uri = file if isinstance(file, str) else file.as_uri()
        self.version = next(self.numbers)
        self.tell("didOpen", textDocument={**self.document, "text": text})
        return self.diagnostics()

    def change(self, text):
        self.version = next(self.numbers)
        self.tell("didChange", contentChanges=[{"text": text}])

    def diagnostics(self):
        message = self.until(lambda one: one.get("params", {}).get("version") == self.version)
        return message["params"]["diagnostics"]

    def fixes(self, first=0, last=10_000, **context):
        lines = {"start": {"line": first, "character": 0}, "end": {"line": last, "character": 0}}
        return self.ask("codeAction", range=lines, context=context)


def split(text, span):
    """The text before, in and after a range."""
    units = [line.encode("utf-16-le") for line in text.split("\n")]
    start, end = (
        sum(len(line) + 2 for line in units[: span[side]["line"]]) + 2 * span[side]["character"]
        for side in ("start", "end")
    )
    whole = text.encode("utf-16-le")
    return [part.decode("utf-16-le") for part in (whole[:start], whole[start:end], whole[end:])]


def edited(text, edit):
    before, _, after = split(text, edit["range"])
    return before + edit["newText"] + after
