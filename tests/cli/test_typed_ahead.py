"""Input that was typed before a prompt appeared never answers it. The tests use a real pseudo-terminal."""

import os
import select
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest

from hadoctor.cli import all_nodes, generate_questions, prompts
from tests.repair.tables import table

TIMEOUT = 10.0


class Terminal:
    """A pseudo-terminal that stands in for the standard streams."""

    def __init__(self):
        self.keyboard, device = os.openpty()
        self.input = open(device, encoding="utf-8")  # noqa: SIM115 - closed by the fixture
        self.output = open(os.dup(device), "w", encoding="utf-8")  # noqa: SIM115 - the same

    def type(self, text):
        os.write(self.keyboard, text.encode())

    def wait_for(self, text):
        shown = b""
        while text.encode() not in shown:
            assert select.select([self.keyboard], [], [], TIMEOUT)[0], shown
            shown += os.read(self.keyboard, 4096)

    def converse(self, ask, *, early, prompt, answer):
        """Types `early`, calls `ask`, and types `answer` as soon as the prompt is visible."""

        def reply():
            try:
                self.wait_for(prompt)
            finally:
                self.type(answer)

        self.type(early)
        # The echo shows that the terminal has received the input.
        self.wait_for(early.replace("\n", "\r\n"))
        with pytest.MonkeyPatch.context() as patch, ThreadPoolExecutor() as user:
            patch.setattr(sys, "stdin", self.input)
            patch.setattr(sys, "stdout", self.output)
            patch.setattr(sys, "stderr", self.output)
            replied = user.submit(reply)
            result = ask()
            replied.result()
        return result


@pytest.fixture
def terminal():
    terminal = Terminal()
    with terminal.input, terminal.output:
        yield terminal
    os.close(terminal.keyboard)


def ask_to_apply():
    return prompts.ask_yes_or_no("Apply?")


@table(
    "ask, early, prompt, answer, result",
    {
        "an early yes": (ask_to_apply, "y\n", "[y/N]", "n\n", False),
        "several early lines": (ask_to_apply, "y\ny\ny\n", "[y/N]", "n\n", False),
        "an early y without Enter": (ask_to_apply, "y", "[y/N]", "\n", False),
        "a yes after an early Enter": (ask_to_apply, "\n", "[y/N]", "y\n", True),
        "keeping a repair": (prompts.ask_to_keep_repair, "y\n", "[y/N]", "n\n", False),
        "the cluster name": (lambda: prompts.ask_cluster_name("web"), "web\n", "(web)", "\n", ""),
        "generate": (lambda: generate_questions.ask("Name", ""), "a\n", "Name:", "b\n", "b"),
    },
)
def test_only_input_after_the_prompt_is_an_answer(terminal, ask, early, prompt, answer, result):
    assert terminal.converse(ask, early=early, prompt=prompt, answer=answer) == result


def test_an_early_line_is_not_taken_for_the_sudo_password(terminal, monkeypatch):
    real_open, device = os.open, os.ttyname(terminal.input.fileno())

    def open_test_terminal(path, *arguments):
        return real_open(device if path == "/dev/tty" else path, *arguments)

    monkeypatch.setattr(os, "open", open_test_terminal)
    monkeypatch.delenv("SUDO_ASKPASS", raising=False)
    ask = all_nodes._ask_sudo_password.__wrapped__
    assert terminal.converse(ask, early="y\n", prompt="Password", answer="secret\n") == "secret"


def test_answers_from_a_pipe_are_kept(monkeypatch):
    reader, writer = os.pipe()
    os.write(writer, b"y\nn\n")
    os.close(writer)
    with open(reader, encoding="utf-8") as pipe:
        monkeypatch.setattr(sys, "stdin", pipe)
        assert [ask_to_apply(), ask_to_apply()] == [True, False]
