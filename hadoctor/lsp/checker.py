"""Checks the newest version of each open document in the background."""

from __future__ import annotations

import time
from collections.abc import Callable
from concurrent.futures import Future
from threading import Condition, Thread
from typing import NamedTuple

from hadoctor.engine.run import describe
from hadoctor.lsp.diagnostics import Diagnostic, diagnose, notice
from hadoctor.lsp.document import Document

QUICK = 0.05
"""A check that takes fewer CPU seconds than this runs after every change."""
PAUSE = 0.25
"""A slower one waits for a pause in typing: otherwise its result would be outdated when it is ready."""


class Job(NamedTuple):
    document: Document
    due: float
    result: Future[list[Diagnostic]]
    """Empty if the document was changed or closed before the check finished."""


class Checker:
    def __init__(self, publish: Callable[[Document, list[Diagnostic]], None]) -> None:
        self.jobs: dict[str, Job] = {}
        """The open documents by URI. Only the main thread changes this."""
        self._publish = publish
        # The last two, as one slow check means little: the first one loads the rules.
        self._costs: dict[str, tuple[float, float]] = {}
        self._changed = Condition()
        Thread(target=self._work, daemon=True).start()

    def submit(self, document: Document) -> None:
        with self._changed:
            self._drop(document.uri)
            slow = min(self._costs.setdefault(document.uri, (0, 0))) > QUICK
            due = time.monotonic() + (PAUSE if slow else 0)
            self.jobs[document.uri] = Job(document, due, Future())
            self._changed.notify()

    def close(self, document: Document) -> None:
        with self._changed:
            self._drop(document.uri)
            del self._costs[document.uri]
            self._publish(document, [])

    def _drop(self, uri: str) -> None:
        job = self.jobs.pop(uri, None)
        if job and not job.result.done():
            job.result.set_result([])

    def _next(self) -> Job:
        with self._changed:
            while True:
                waiting = (job for job in self.jobs.values() if not job.result.done())
                job = min(waiting, key=lambda job: job.due, default=None)
                if job and job.due <= time.monotonic():
                    return job
                self._changed.wait(job.due - time.monotonic() if job else None)

    def _work(self) -> None:
        while True:
            document, _, result = self._next()
            start = time.thread_time()
            try:
                found = diagnose(document)
            except Exception as error:
                found = [notice(document, f"internal error; please report it: {describe(error)}")]
            with self._changed:
                if costs := self._costs.get(document.uri):
                    self._costs[document.uri] = (costs[1], time.thread_time() - start)
                if not result.done():
                    # In this order: the editor may ask about a finding as soon as it has it.
                    result.set_result(found)
                    self._publish(document, found)
