"""Runs the sidecars of a test cluster, injects faults, and checks Raft's safety. Works with any test framework."""

import http.client
import json
import os
import shutil
import subprocess
import urllib.parse
from dataclasses import dataclass
from typing import Any, Self

from ._types import Peer

_INSTALL = ("cannot find the rafthttp executable; add it to the PATH, or set RAFTHTTP to its path. "
            "In a checkout of rafthttp, that is bin/rafthttp, which needs JDK 17 and Maven")


@dataclass(frozen=True)
class Member:
    """A member's configuration. Its node uses `Client(member.session_url, member.id, member.cluster, …)`."""

    name: str
    id: int
    cluster: int
    peer_url: str
    session_url: str

    @property
    def peer(self) -> Peer:
        return Peer(self.id, [self.peer_url], name=self.name)


class Cluster:
    """The sidecars of the named members, in one process that exits with this one. All methods block.

    A hexadecimal name is also the member's ID. Each sidecar starts with the others as its peers. Use the cluster in a
    `with` statement, which ends with `close`.
    """

    def __init__(self, *names: str) -> None:
        executable = shutil.which(os.environ.get("RAFTHTTP") or "rafthttp")
        if not executable:
            raise FileNotFoundError(_INSTALL)
        self._process = subprocess.Popen(
            [executable, "test-cluster", f"--parent={os.getpid()}", "--log-level=error", "--", *names],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        assert self._process.stdout
        with self._process.stdout as output:
            line = output.readline()
        if not line:
            raise RuntimeError(f"rafthttp test-cluster exited with status {self._process.wait()}; see its error output")
        started = json.loads(line)
        self.url: str = started["url"]
        """The dashboard and HTTP API of the whole cluster."""
        self.members = [Member(each["name"], int(each["id"], 16), int(started["cluster"], 16), each["peerUrl"],
                               each["sessionUrl"]) for each in started["members"]]

    def set_rules(self, *rules: dict[str, Any]) -> None:
        """Replaces the fault rules, such as `{"action": "drop", "from": "a"}`. Raises ValueError if one is invalid."""
        self._request("PUT", "/v1/faults", {"rules": rules})

    def isolate(self, *names: str) -> None:
        """Replaces the fault rules with ones that drop all messages from and to these members."""
        self.set_rules(*({"action": "drop", end: name} for name in names for end in ("from", "to")))

    def heal(self) -> None:
        """Removes all fault rules."""
        self.set_rules()

    def run_nemesis(self, steps: int = 10, seed: int | None = None, timeout_seconds: float = 60) -> str:
        """Aims faults at the leader and its followers, and returns a report. Write to every member meanwhile.

        The seed, which is random by default, fixes the steps but not their timing. Raises AssertionError on a safety
        violation, if the cluster does not recover from a step within the timeout, or if the run is inconclusive.
        """
        options = {"steps": steps, "timeout": f"{round(timeout_seconds * 1000)}ms"}
        return _check(self._request("POST", "/v1/nemesis", options if seed is None else {**options, "seed": seed}))

    def close(self) -> None:
        """Stops the sidecars. Raises AssertionError on a safety violation that `run_nemesis` has not raised."""
        if self._process.returncode is None:
            try:
                verdict = self._request("DELETE", "/v1/cluster")
            finally:
                self._process.terminate()
                self._process.wait()
            _check(verdict)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _request(self, method: str, path: str, body: object = None) -> Any:
        connection = http.client.HTTPConnection(urllib.parse.urlsplit(self.url).netloc)
        try:
            content = None if body is None else json.dumps(body)
            connection.request(method, path, content, {"Content-Type": "application/json"})
            response = connection.getresponse()
            document = json.load(response)
        finally:
            connection.close()
        if response.status != 200:
            raise (ValueError if response.status == 400 else RuntimeError)(document["error"])
        return document


def _check(verdict: Any) -> str:
    if verdict["outcome"] != "passed":
        raise AssertionError(verdict["report"])
    return str(verdict["report"])
