"""Checks the newest version of each open document in the background."""

from __future__ import annotations

import time
from collections.abc import Callable
from concurrent.futures import Future
from threading import Condition, Thread
from typing import NamedTuple

from hadoctor.cli.lsp.diagnostics import Diagnostic, diagnose, notice
from hadoctor.cli.lsp.document import OpenDocument
from hadoctor.engine.apply_rule import describe_exception

QUICK_CHECK_SECONDS = 0.05
"""A check that takes fewer CPU seconds than this runs after every change."""
TYPING_PAUSE = 0.25
"""The seconds without typing that a slower check waits for. Otherwise its result would be outdated when it
is ready."""


class CheckJob(NamedTuple):
    """The check of one version of a document. It starts at the monotonic time `due`."""

    document: OpenDocument
    due: float
    result: Future[list[Diagnostic]]
    """The diagnostics, which are empty if the document was changed or closed before the check finished."""


class BackgroundChecker:
    """Runs the checks in a background thread, and publishes their diagnostics."""

    def __init__(self, publish: Callable[[OpenDocument, list[Diagnostic]], None]) -> None:
        self.jobs: dict[str, CheckJob] = {}
        """The open documents by URI. Only the main thread changes this."""
        self._publish = publish
        # The CPU seconds of the last two checks by URI. One slow check means little, as the first one loads
        # the rules.
        self._cpu_seconds: dict[str, tuple[float, float]] = {}
        self._changed = Condition()
        Thread(target=self._work, daemon=True).start()

    def submit(self, open_document: OpenDocument) -> None:
        with self._changed:
            self._drop(open_document.uri)
            slow = (
                min(self._cpu_seconds.setdefault(open_document.uri, (0, 0))) > QUICK_CHECK_SECONDS
            )
            due = time.monotonic() + (TYPING_PAUSE if slow else 0)
            self.jobs[open_document.uri] = CheckJob(open_document, due, Future())
            self._changed.notify()

    def close(self, open_document: OpenDocument) -> None:
        with self._changed:
            self._drop(open_document.uri)
            del self._cpu_seconds[open_document.uri]
            self._publish(open_document, [])

    def _drop(self, uri: str) -> None:
        """Forgets the job of a document. An unfinished one gets an empty result, so that the requests that
        wait for it are answered."""
        job = self.jobs.pop(uri, None)
        if job and not job.result.done():
            job.result.set_result([])

    def _wait_for_job(self) -> CheckJob:
        with self._changed:
            while True:
                waiting = (job for job in self.jobs.values() if not job.result.done())
                job = min(waiting, key=lambda job: job.due, default=None)
                if job and job.due <= time.monotonic():
                    return job
                self._changed.wait(job.due - time.monotonic() if job else None)

    def _work(self) -> None:
        while True:
            open_document, _, result = self._wait_for_job()
            start = time.thread_time()
            try:
                diagnostics = diagnose(open_document)
            except Exception as error:
                diagnostics = [
                    notice(
                        open_document,
                        f"internal error; please report it: {describe_exception(error)}",
                    )
                ]
            with self._changed:
                if cpu_seconds := self._cpu_seconds.get(open_document.uri):
                    self._cpu_seconds[open_document.uri] = (
                        cpu_seconds[1],
                        time.thread_time() - start,
                    )
                if not result.done():
                    # The result is stored before it is published, as the editor may ask about a finding as
                    # soon as it has received it.
                    result.set_result(diagnostics)
                    self._publish(open_document, diagnostics)
