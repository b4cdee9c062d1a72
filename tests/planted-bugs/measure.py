#!/usr/bin/env python3
"""Plants classic Raft bugs in examples/python-raft, one at a time, and prints how soon the nemesis finds each.

Needs the protobuf package. Exits with status 1 if a bug is found for fewer seeds than --require.
"""

import argparse
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

# The description, and then for each change the file, the correct code and its replacement.
BUGS = {
    "double-vote": ("A member votes twice in a term", "raft.py",
                    "grant = grant and self.storage.vote in (NONE, m.sender)", "pass"),
    "own-vote": ("A candidate forgets its own vote", "raft.py", "self.storage.vote = self.id", "pass"),
    "rejected-vote": ("A rejected vote is counted", "raft.py", '"candidate" and not m.reject:', '"candidate":'),
    "any-log": ("A vote ignores the candidate's log", "raft.py",
                "grant = (m.log_term, m.index) >= (self.storage.term_at(last), last)", "grant = True"),
    "longest-log": ("A vote compares only the logs' lengths", "raft.py",
                    "(m.log_term, m.index) >= (self.storage.term_at(last), last)", "m.index >= last"),
    "minority": ("The leader commits without a majority", "raft.py", "[len(matches) // 2]", "[0]"),
    "figure-8": ("The leader commits an earlier term's entry", "raft.py",
                 " and self.storage.term_at(index) == self.storage.term:", ":"),
    "old-term": ("Messages of earlier terms are accepted", "raft.py",
                 "elif m.term < self.storage.term:", "elif False:"),
    "no-step-down": ("The leader ignores later terms", "raft.py",
                     " and not is_pre_vote:", ' and not is_pre_vote and self.role != "leader":'),
    "no-match": ("A follower ignores the previous entry's term", "raft.py",
                 "elif storage.term_at(m.index) == m.log_term:", "elif m.index <= storage.last_index:"),
    "no-truncation": ("A follower keeps conflicting entries", "storage.py",
                      "if self.term_at(entry.index) != entry.term:", "if self.term_at(entry.index) is None:"),
    "ignored-follower": ("The leader never contacts one follower", "raft.py",
                         "for peer in voters - {self.id}}", "for peer in sorted(voters - {self.id})[1:]}"),
    "no-backtracking": ("The leader ignores rejected appends", "raft.py",
                        "if not is_stale and not progress.snapshot:", "if False:"),
    "old-votes": ("Votes of an earlier term are counted", "raft.py", "elif m.term < self.storage.term:",
                  'elif m.term < self.storage.term and m.type != "MsgVoteResp":'),
    "truncation": ("A repeated append truncates the log",
                   "storage.py", "if self.term_at(entry.index) != entry.term:", "if True:",
                   "raft.py", "elif m.index < storage.commit:", "elif m.index < storage.snapshot.index:"),
    "lost-vote": ("The vote is not stored", "storage.py", "self.vote = int(vote)", "self.vote = 0"),
    "lost-term": ("The term is not stored", "storage.py",
                  "self.vote = int(vote)", "self.term, self.vote = min(self.term, 1), int(vote)"),
    "late-sync": ("Entries are acknowledged before they are written", "raft.py", "self.storage.sync()", "pass",
                  "raft.py", "self._elapsed += 1", "self._elapsed += 1; self.storage.sync()"),
    "early-apply": ("A follower applies uncommitted entries", "node.py", "+ 1, self.storage.commit)",
                    '+ 1, self.storage.last_index if self.raft.role == "follower" else self.storage.commit)'),
}


def run(bug: str, seed: int) -> tuple[str, int] | None:
    """Returns the finding and the step at which it was made."""
    _, *changes = BUGS[bug]
    with tempfile.TemporaryDirectory() as directory:
        copy = shutil.copytree(ROOT / "examples/python-raft", Path(directory, "raft"))
        for file, correct, wrong in zip(changes[::3], changes[1::3], changes[2::3]):
            source = (copy / file).read_text()
            if source.count(correct) != 1:
                raise ValueError(f"cannot plant {bug}: {file} has {source.count(correct)} occurrences of {correct!r}")
            (copy / file).write_text(source.replace(correct, wrong))
        environment = {"RAFTHTTP": str(ROOT / "bin/rafthttp"), **os.environ, "SEED": str(seed),
                       "PYTHONPATH": str(ROOT / "clients/python/src"), "JAVA_OPTS": f"-Djava.io.tmpdir={directory}"}
        test = subprocess.run([sys.executable, "-m", "unittest"], cwd=copy, env=environment,
                              capture_output=True, text=True)
    finding = re.search(r"^AssertionError: ([a-z-]+(?= violated)|no recovery)", test.stderr, re.MULTILINE)
    finding = finding or re.search(r"^a (node crashed) with ", test.stderr, re.MULTILINE)
    # An inconclusive run fails the test, but has not found the bug.
    if test.returncode != 0 and not finding and "AssertionError: inconclusive" not in test.stderr:
        raise RuntimeError(f"the test of {bug} with seed {seed} failed for another reason:\n{test.stderr}")
    result = finding and (finding[1], len(re.findall(r"^nemesis: \d+\. ", test.stderr, re.MULTILINE)))
    print(f"{bug}, seed {seed}: {result or 'not found'}", file=sys.stderr)
    return result


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("bugs", nargs="*", metavar="BUG", help="default: all of " + ", ".join(BUGS))
    parser.add_argument("--seeds", type=int, default=3, help="default runs for each bug")
    parser.add_argument("--jobs", type=int, default=2, help="concurrent runs")
    parser.add_argument("--require", type=int, default=0, help="runs that must find each bug")
    options = parser.parse_args()
    status = 0
    print("| Planted bug | Seeds | Median step | Found as |\n|---|---:|---:|---|")
    with ThreadPoolExecutor(options.jobs) as pool:
        runs = {bug: [pool.submit(run, bug, seed + 1) for seed in range(options.seeds)] for bug in options.bugs or BUGS}
        for bug, results in runs.items():
            found = list(filter(None, (result.result() for result in results)))
            step = statistics.median_high(step for _, step in found) if found else ""
            findings = ", ".join(sorted({finding for finding, _ in found}))
            print(f"| {BUGS[bug][0]} | {len(found)}/{options.seeds} | {step} | {findings} |", flush=True)
            status |= len(found) < options.require
    return status


if __name__ == "__main__":
    sys.exit(main())
