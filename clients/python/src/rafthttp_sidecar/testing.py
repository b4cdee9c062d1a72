"""Runs the sidecars of a test cluster, injects faults, and checks Raft's safety. Works with any test framework."""

import inspect
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, Self

from ._applied import AppliedReports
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
    """The sidecars of the named members, in one process that exits with this one.

    A hexadecimal name is also the member's ID. Each sidecar starts with the others as its peers. Use the cluster in a
    `with` statement, which ends with `close`. The process prints to standard error. If it dies or hangs, the methods
    raise RuntimeError. All methods block, except `report_applied`.
    """

    def __init__(self, *names: str) -> None:
        self._process = ClusterProcess(names)
        self._applied = AppliedReports(self._process)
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

    def report_applied(self, name: str, index: int, digest: str) -> None:
        """Reports that a member has applied an entry. Two digests for one index violate state machine safety.

        The digest is of the state after the entry, and has 1 to 128 characters. Any thread may call this. It never
        blocks, so `close` raises the error for an invalid report. Once any member reports, every voter must.
        """
        self._applied.add({"member": name, "index": index, "digest": digest})

    def run_nemesis(self, steps: int | Sequence[str] | None = None, seed: int | None = None,
                    timeout_seconds: float = 60, *, rounds: int | None = None,
                    kill: Callable[[str], object] | None = None, start: Callable[[str], object] | None = None) -> str:
        """Aims faults at the leader and its followers, and returns a report. Write to every member meanwhile.

        Every available step is applied once in each round, of which there are three unless `rounds` is given. Instead,
        `steps` may give a number of steps, or their names, such as `["isolated-leader"]`. The seed, which is random by
        default, fixes the steps but not their timing.

        With `kill` and `start`, the nemesis also restarts nodes. It calls them on this thread, with a member's name.
        `kill` must stop the node without a flush or a leadership transfer, and close its client. `start` must start it
        from its stored data, and not wait for a leader.

        Raises AssertionError on a safety violation, an unexpected stop, an exception in `kill` or `start`, if the
        cluster does not recover from a step within the timeout, or if the run is inconclusive.
        """
        actions = {name: action for name, action in (("kill", kill), ("start", start)) if action}
        if len(actions) == 1:
            raise ValueError("cannot restart nodes without both kill and start")
        if any(map(inspect.iscoroutinefunction, actions.values())):
            raise TypeError("kill and start must block until they are done; use asyncio.run_coroutine_threadsafe")
        options = {"rounds": rounds, "steps": steps, "seed": seed, "timeout": f"{round(timeout_seconds * 1000)}ms",
                   "restarts": bool(actions)}
        response = self._process.request(
            "POST", "/v1/nemesis", {name: value for name, value in options.items() if value is not None})
        cause = None
        while "action" in response:
            result = {}
            try:
                for name in response["members"]:
                    actions[response["action"]](name)
            except BaseException as error:  # The run waits for a result, also after pytest.fail or Ctrl-C.
                cause, result = error, {"error": f"{error!r:.1000}"}
            response = self._process.request("POST", "/v1/nemesis/resume", result)
        if cause is None or isinstance(cause, Exception):
            return _check(response, cause)
        raise cause

    def close(self) -> None:
        """Stops the sidecars. Raises AssertionError on a safety violation that `run_nemesis` has not raised."""
        try:
            self._applied.close()
        finally:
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


def _check(verdict: Any, cause: Exception | None = None) -> str:
    if verdict["outcome"] != "passed":
        if cause:
            raise AssertionError(verdict["report"]) from cause
        raise AssertionError(verdict["report"])
    return str(verdict["report"])
