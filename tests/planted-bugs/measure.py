#!/usr/bin/env python3
"""Measures the nemesis on two Rafts: examples/python-raft, and paper-raft beside this file.

Plants classic bugs in each, one at a time, and prints how soon the nemesis finds them. Also runs the correct variants
of both. Needs the protobuf package. Exits with status 1 if a correct variant fails, or if a bug is found for fewer
seeds than --require.
"""

import argparse
import os
import re
import runpy
import shutil
import statistics
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PYTHON_RAFT = ROOT / "examples/python-raft"
PAPER_RAFT = ROOT / "tests/planted-bugs/paper-raft"
PAPER_VARIANTS = runpy.run_path(str(PAPER_RAFT / "raft.py"))["VARIANTS"]

# The description, and then for each change the file, the correct code and its replacement.
PYTHON_BUGS = {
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

# The description, the variants, and then for each change to raft.py the correct code and its replacement.
PAPER_BUGS = {
    "double-vote": ("A member votes twice in a term", "", " and self.vote in (None, peer)", ""),
    "any-log": ("A vote ignores the candidate's log", "", " and is_up_to_date:", ":"),
    "minority": ("The leader commits without a majority", "", "[(len(self.voters) - 1) // 2]", "[-1]"),
    "figure-8": ("The leader commits an earlier term's entry", "", "if self.log[index][0] == self.term:", "if True:"),
    "figure-8-burst": ("The same, and it sends its whole backlog at once", "burst",
                       "if self.log[index][0] == self.term:", "if True:"),
    "no-match": ("A follower ignores the previous entry's term", "",
                 ' or self.log[previous][0] != request["prevLogTerm"]', ""),
    "truncation": ("A repeated append truncates the log", "",
                   "if index >= len(self.log) or self.log[index][0] != entry[0]:", "if True:"),
    "old-replies": ("Replies to calls of an earlier term are counted", "",
                    'elif term == request["term"] == self.term:', "else:"),
    "late-acknowledgement": ("A reelected leader counts acknowledgements of its earlier term", "five-voters",
                             'elif term == request["term"] == self.term:',
                             'elif term == request["term"] == self.term or reply["success"] and "entries" in request:'),
    "lost-vote": ("The vote is not stored", "", "disk.term, disk.vote, list", "disk.term, None, list"),
    "own-vote-lost": ("A candidate stores neither its term nor its vote", "",
                      "self.store_vote()  # Before any request leaves.", "pass"),
    "early-reply": ("Entries are acknowledged before they are written", "slow-disk",
                    'if not entries and "slow-disk" in self.variants:', "if True:"),
    "empty-reply": ("The leader counts a reply that did not follow a write", "slow-disk",
                    'if request["entries"]:', "if True:"),
    "leader-no-store": ("The leader counts entries that it never stores", "",
                        "self.after_write(count_own_replica)", "count_own_replica()"),
    "apply-twice": ("A member applies some entries twice", "", "            self.apply(index)",
                    "            for _ in range(2 if self.id == 0xA and index % 100 == 0 else 1): self.apply(index)"),
    "apply-some": ("A member skips some entries", "", "            self.apply(index)",
                   "            if self.id != 0xB or index % 100: self.apply(index)"),
    "apply-none": ("A member applies nothing", "", "            self.apply(index)",
                   "            if self.id != 0xC: self.apply(index)"),
}


@dataclass(frozen=True)
class Case:
    """A Raft with a planted bug, or a correct one if there are no changes."""

    description: str
    source: Path
    variants: str = ""
    changes: tuple[tuple[str, str, str], ...] = ()


CASES = {
    **{f"python/{name}": Case(description, PYTHON_RAFT, changes=tuple(zip(edits[::3], edits[1::3], edits[2::3])))
       for name, (description, *edits) in PYTHON_BUGS.items()},
    **{f"paper/{name}": Case(description, PAPER_RAFT, variants, (("raft.py", correct, wrong),))
       for name, (description, variants, correct, wrong) in PAPER_BUGS.items()},
    "python/correct": Case("Unchanged", PYTHON_RAFT),
    "paper/correct": Case("Unchanged", PAPER_RAFT),
    **{f"paper/{name}": Case(description, PAPER_RAFT, name) for name, description in PAPER_VARIANTS.items()},
    "paper/combined": Case("All of these", PAPER_RAFT, " ".join(PAPER_VARIANTS)),
}


def run(name: str, seed: int, rounds: int) -> tuple[str, int] | None:
    """Returns why the test failed and at which step, or None if it passed."""
    case = CASES[name]
    with tempfile.TemporaryDirectory() as directory:
        copy = shutil.copytree(case.source, Path(directory, "raft"))
        for file, correct, wrong in case.changes:
            source = (copy / file).read_text()
            if source.count(correct) != 1:
                raise ValueError(f"cannot plant {name}: {file} has {source.count(correct)} occurrences of {correct!r}")
            (copy / file).write_text(source.replace(correct, wrong))
        environment = {"RAFTHTTP": str(ROOT / "bin/rafthttp"), **os.environ, "SEED": str(seed), "ROUNDS": str(rounds),
                       "VARIANTS": case.variants, "JAVA_OPTS": f"-Djava.io.tmpdir={directory}",
                       "PYTHONPATH": os.pathsep.join(map(str, [ROOT / "clients/python/src", PYTHON_RAFT]))}
        test = subprocess.run([sys.executable, "-B", "-m", "unittest"], cwd=copy, env=environment,
                              capture_output=True, text=True)
    finding = re.search(r"^AssertionError: ([a-z-]+(?= violated)|no recovery)", test.stderr, re.MULTILINE)
    finding = finding or re.search(r"^a (node crashed) with ", test.stderr, re.MULTILINE)
    # An inconclusive run fails the test, but has not found a bug.
    is_inconclusive = bool(case.changes) and "AssertionError: inconclusive" in test.stderr
    if test.returncode != 0 and not finding and not is_inconclusive:
        raise RuntimeError(f"the test of {name} with seed {seed} failed for another reason:\n{test.stderr}")
    result = finding and (finding[1], len(re.findall(r"^nemesis: \d+\. ", test.stderr, re.MULTILINE)))
    print(f"{name}, seed {seed}: {result or 'nothing found'}", file=sys.stderr)
    if result and not case.changes:
        print(test.stderr, file=sys.stderr)
    return result


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cases", nargs="*", metavar="CASE", help="default: all of " + ", ".join(CASES))
    parser.add_argument("--seeds", type=int, default=3, help="runs for each case")
    parser.add_argument("--rounds", type=int, default=3, help="rounds in each run; the nemesis's default is 3")
    parser.add_argument("--jobs", type=int, default=2, help="concurrent runs")
    parser.add_argument("--require", type=int, default=0, help="runs that must find each bug")
    options = parser.parse_args()
    if unknown := set(options.cases) - set(CASES):
        parser.error("unknown case " + ", ".join(sorted(unknown)))
    status, heading = 0, None
    with ThreadPoolExecutor(options.jobs) as pool:
        runs = {name: [pool.submit(run, name, seed + 1, options.rounds) for seed in range(options.seeds)]
                for name in options.cases or CASES}
        for name, results in runs.items():
            case = CASES[name]
            title = f"{'Planted in' if case.changes else 'Correct variant of'} {case.source.name}"
            if title != heading:
                heading = title
                print(f"\n| {title} | Seeds that fail | Median step | Found as |\n|---|---:|---:|---|")
            found = list(filter(None, (result.result() for result in results)))
            step = statistics.median_high(step for _, step in found) if found else ""
            findings = ", ".join(sorted({finding for finding, _ in found}))
            print(f"| {case.description} | {len(found)}/{options.seeds} | {step} | {findings} |", flush=True)
            status |= len(found) < options.require if case.changes else bool(found)
    return status


if __name__ == "__main__":
    sys.exit(main())
