"""Runs the sidecars of a test cluster, injects faults, and checks Raft's safety. Works with any test framework."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, Self

from ._cluster_process import ClusterProcess
from ._types import Peer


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
    `with` statement, which ends with `close`. The process prints to standard error. If it dies or hangs, the methods
    raise RuntimeError.
    """

    def __init__(self, *names: str) -> None:
        self._process = ClusterProcess(names)
        started = self._process.description
        self.url: str = started["url"]
        """The dashboard and HTTP API of the whole cluster."""
        self.members = [Member(each["name"], int(each["id"], 16), int(started["cluster"], 16), each["peerUrl"],
                               each["sessionUrl"]) for each in started["members"]]

    def set_rules(self, *rules: dict[str, Any]) -> None:
        """Replaces the fault rules, such as `{"action": "drop", "from": "a"}`. Raises ValueError if one is invalid."""
        self._process.request("PUT", "/v1/faults", {"rules": rules})

    def isolate(self, *names: str) -> None:
        """Replaces the fault rules with ones that drop all messages from and to these members."""
        self.set_rules(*({"action": "drop", end: name} for name in names for end in ("from", "to")))

    def heal(self) -> None:
        """Removes all fault rules."""
        self.set_rules()

    def expect_stop(self, name: str) -> None:
        """Announces that the test will stop this member's node once. Any other stop fails `run_nemesis`."""
        self._process.request("POST", "/v1/nemesis/expected-stops", {"member": name})

    def ignore_property(self, name: str) -> None:
        """Turns off a safety property, such as "single-vote", so that a known bug does not hide others."""
        self._process.request("POST", "/v1/nemesis/ignored-properties", {"property": name})

    def run_nemesis(self, steps: int | Sequence[str] = 10, seed: int | None = None, timeout_seconds: float = 60) -> str:
        """Aims faults at the leader and its followers, and returns a report. Write to every member meanwhile.

        `steps` is a number of steps, or their names, such as `["isolated-leader"]`. The seed, which is random by
        default, fixes the steps but not their timing. Raises AssertionError on a safety violation, an unexpected stop,
        if the cluster does not recover from a step within the timeout, or if the run is inconclusive.
        """
        options = {"steps": steps, "timeout": f"{round(timeout_seconds * 1000)}ms"}
        if seed is not None:
            options["seed"] = seed
        return _check(self._process.request("POST", "/v1/nemesis", options))

    def close(self) -> None:
        """Stops the sidecars. Raises AssertionError on a safety violation that `run_nemesis` has not raised."""
        if not self._process.is_stopped:
            try:
                verdict = self._process.request("DELETE", "/v1/cluster")
            finally:
                self._process.stop()
            _check(verdict)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _check(verdict: Any) -> str:
    if verdict["outcome"] != "passed":
        raise AssertionError(verdict["report"])
    return str(verdict["report"])
