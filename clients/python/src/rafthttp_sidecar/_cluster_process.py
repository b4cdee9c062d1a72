"""Starts, calls and stops `rafthttp test-cluster`."""

import contextlib
import http.client
import json
import os
import queue
import selectors
import shutil
import subprocess
import threading
import urllib.parse
from collections.abc import Sequence
from typing import Any

_INSTALL = ("cannot find the rafthttp executable; add it to the PATH, or set RAFTHTTP to its path. "
            "In a checkout of rafthttp, that is bin/rafthttp, which needs JDK 17 and Maven")

_START_SECONDS = 600.0
"""In a checkout, the executable may first have to build itself."""

_RESPONSE_SECONDS = 20.0
"""A process that takes longer to respond to a trivial request is considered hung."""

_POLL_SECONDS = 5.0
"""The interval between such requests, and the time that the process gets to exit."""


class ClusterProcess:
    """The process. It inherits standard error, so that what it prints there survives a crash of the test."""

    def __init__(self, names: Sequence[str]) -> None:
        executable = shutil.which(os.environ.get("RAFTHTTP") or "rafthttp")
        if not executable:
            raise FileNotFoundError(_INSTALL)
        # The other RAFTHTTP_ variables are options that are meant for a real sidecar.
        environment = {name: value for name, value in os.environ.items()
                       if not name.startswith("RAFTHTTP_") or name == "RAFTHTTP_JAVA_OPTS"}
        self.description: dict[str, Any] = {}
        self.is_stopped = False
        self._announcement: queue.Queue[bytes] = queue.Queue()
        self._process = subprocess.Popen(
            [executable, "test-cluster", f"--parent={os.getpid()}", "--log-level=error", "--", *names],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, env=environment,
            start_new_session=True)  # After Ctrl-C, our own signal would be the second, which halts it without a trace.
        self._reader = threading.Thread(target=self._read_output, name="rafthttp-output", daemon=True)
        try:
            self._reader.start()
            self.description = json.loads(self._announcement.get(timeout=_START_SECONDS))
        except queue.Empty:
            raise self._fail(f"did not start within {_START_SECONDS:g} s") from None
        except ValueError:
            raise self._fail("did not start") from None
        except BaseException:
            self.stop()
            raise

    def _read_output(self) -> None:
        """Finds the announcement, and copies everything else, such as the JVM's warnings, to standard error."""
        assert self._process.stdout
        with self._process.stdout as output:
            for line in output:
                other, start, rest = line.partition(b'{"cluster":')
                # Without a standard error, the pipe must still be drained.
                with contextlib.suppress(OSError):
                    os.write(2, other)
                if start:
                    self._announcement.put(start + rest)
        self._announcement.put(b"")

    def request(self, method: str, path: str, body: object = None) -> Any:
        """Returns the response. A run has no fixed duration, so this waits as long as the process responds to GET."""
        address = urllib.parse.urlsplit(self.description["url"]).netloc
        connection = http.client.HTTPConnection(address, timeout=_RESPONSE_SECONDS)
        content = None if body is None else json.dumps(body)
        try:
            connection.request(method, path, content, {"Content-Type": "application/json"})
            with selectors.DefaultSelector() as selector:
                selector.register(connection.sock, selectors.EVENT_READ)
                while method != "GET" and not selector.select(_POLL_SECONDS):
                    self.request("GET", "/v1/faults")
            response = connection.getresponse()
            document = json.load(response)
        except (OSError, http.client.HTTPException, json.JSONDecodeError) as error:
            raise self._fail(f"did not respond: {error}") from error
        finally:
            connection.close()
        if response.status != 200:
            raise (ValueError if response.status == 400 else RuntimeError)(document["error"])
        return document

    def _fail(self, problem: str) -> RuntimeError:
        self.stop()
        return RuntimeError(f"rafthttp test-cluster {problem} (exit status {self._process.returncode}); "
                            "its output is on standard error")

    def stop(self) -> None:
        """Ends the process, by force if necessary, and deletes its files. Idempotent."""
        self.is_stopped = True
        self._process.terminate()
        try:
            self._process.wait(_POLL_SECONDS)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
        # A child of the process may keep the pipe open.
        self._reader.join(_POLL_SECONDS)
        if "directory" in self.description:
            with contextlib.suppress(FileNotFoundError):
                shutil.rmtree(self.description["directory"])
