"""Sends the nodes' reports of applied entries to the test cluster."""

import queue
import threading
import warnings
from typing import Any

from ._cluster_process import ClusterProcess

_MAX_QUEUED = 1 << 16
"""As many as the test cluster retains."""

_BATCH = 64
"""This many of the longest reports fit in one request."""

_PAUSE_SECONDS = 0.05
"""The time in which a batch accumulates."""


class AppliedReports:
    """A queue with a thread that drains it, so that no node waits for a request."""

    def __init__(self, process: ClusterProcess) -> None:
        self._process = process
        self._queue: queue.Queue[dict[str, Any]] = queue.Queue(_MAX_QUEUED)
        self._has_overflowed = False
        self._error: Exception | None = None
        self._closing = threading.Event()
        self._sender = threading.Thread(target=self._send, name="rafthttp-applied", daemon=True)
        self._sender.start()

    def add(self, report: dict[str, Any]) -> None:
        if not self._closing.is_set():
            try:
                self._queue.put_nowait(report)
            except queue.Full:
                self._has_overflowed = True

    def _send(self) -> None:
        is_last = False
        while not is_last:
            is_last = self._closing.wait(_PAUSE_SECONDS)
            while not self._queue.empty() and not self._process.is_stopped:
                batch = [self._queue.get() for _ in range(min(_BATCH, self._queue.qsize()))]
                try:
                    has_lost = self._has_overflowed or self._error is not None
                    self._process.request("POST", "/v1/nemesis/applied", {"applied": batch, "lost": has_lost})
                except (RuntimeError, TypeError, ValueError) as error:
                    self._error = self._error or error

    def close(self) -> None:
        """Sends the queued reports. Raises the first error of any request, once."""
        self._closing.set()
        self._sender.join()
        if self._has_overflowed:
            warnings.warn(f"some applied entries were not checked: more than {_MAX_QUEUED} were queued", stacklevel=3)
        error, self._error = self._error, None
        if error:
            raise error
