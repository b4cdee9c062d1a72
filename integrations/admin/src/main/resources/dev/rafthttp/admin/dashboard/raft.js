// Renders the inferred Raft state: leader, quorum, followers, elections and groups.

import { failure, fetchJson } from "./api.js";
import { $, children, element, mark, narrow, write } from "./dom.js";
import { showTable, stated, text } from "./table.js";
import { count, perSecond, plural, span, time } from "./words.js";

const known = (value, format) => (value === undefined ? "–" : format(value));

function showFact(id, state, value, remark) {
  mark($(id), "data-state", state);
  write($(id).querySelector("b"), value);
  write($(id).querySelector("small"), remark);
}

function leaderFact({ raft, nameOf, self, isCatchingUp }, staleness) {
  if (!raft.leader && isCatchingUp(self)) {
    return ["", "unknown", "while catching up"];
  }
  if (!raft.leader) {
    const was = raft.lastLeader ? `was ${nameOf(raft.lastLeader)}` : "";
    return raft.state === "leaderless" ? ["bad", "none", was] : ["warn", "unknown", was];
  }
  if (raft.stale) {
    return ["stale", nameOf(raft.leader), staleness];
  }
  const won = raft.elections.find((each) => each.group === "0" && each.term === raft.term && each.outcome === "won");
  return ["", nameOf(raft.leader), won?.ended ? `since ${time(new Date(won.ended))}` : ""];
}

function quorumFact({ quorum, stale }, staleness) {
  if (!quorum) {
    return ["warn", "unknown", ""];
  }
  const { connected, voters, needed, tolerates, assumed } = quorum;
  const value = `${connected} of ${voters}`;
  const state = tolerates < 0 ? "bad" : connected < voters ? "warn" : "";
  if (stale && tolerates > 0) {
    return ["stale", value, staleness];
  }
  const spare =
    tolerates < 0
      ? `needs ${needed}`
      : tolerates === 0
        ? "cannot tolerate a failure"
        : plural(tolerates, "tolerates 1 failure", "tolerates # failures");
  return [state, value, [spare, assumed && "assuming no learners", staleness].filter(Boolean).join(", ")];
}

function showFacts(cluster) {
  const { raft, isCurrent, isRemoved } = cluster;
  $("raft").hidden = isRemoved || (!raft.quorum && !raft.lastLeader);
  const staleness = !raft.stale ? "" : isCurrent ? `stale for ${span(raft.silentSeconds)}` : "stale";
  const state = raft.stale ? "stale" : "";
  showFact("leader", ...leaderFact(cluster, staleness));
  showFact("term", state, known(raft.term, count), raft.term ? staleness : "");
  const progress = raft.commit ? staleness || perSecond(raft.commitsPerSecond, "entry", "entries") : "";
  showFact("commit", state, known(raft.commit, count), progress);
  showFact("quorum", ...quorumFact(raft, staleness));
}

function followerState({ responding, match, lagSeconds }, isStale, isCatchingUp) {
  if (!responding) {
    return ["bad", "no response"];
  }
  if (isCatchingUp) {
    return ["warn", "catching up"];
  }
  if (isStale) {
    return ["", "unknown"];
  }
  if (match === undefined) {
    return ["warn", "probing"];
  }
  return lagSeconds >= 1 ? ["warn", "behind"] : ["good", "up to date"];
}

function showFollowers({ raft, nameOf, isCatchingUp }) {
  $("followers").hidden = !raft.leader || raft.followers.length === 0;
  const lag = (value, format) => known(raft.stale ? undefined : value, format);
  const columns = [
    { title: "Member", show: text((each) => nameOf(each.member)) },
    { title: "State", show: stated((each) => followerState(each, raft.stale, isCatchingUp(each.member))) },
    { title: "Match index", show: text((each) => known(each.match, count)), isNumber: true, isHidden: narrow.matches },
    { title: "Lag (entries)", show: text((each) => lag(each.lagEntries, count)), isNumber: true },
    { title: "Lag (time)", show: text((each) => lag(each.lagSeconds, span)), isNumber: true },
  ];
  const rows = [...raft.followers].sort((a, b) =>
    nameOf(a.member).localeCompare(nameOf(b.member), "en", { numeric: true }),
  );
  showTable($("followers").querySelector("table"), columns, rows, (each) => each.member);
}

function outcome(election, name) {
  const { winner, term, campaigns, started, ended, leaderlessSeconds } = election;
  if (election.outcome === "open") {
    return ["bad", `No winner yet after ${plural(campaigns, "1 campaign", "# campaigns")}`];
  }
  if (election.outcome === "unknown") {
    return ["", `Outcome unknown after ${plural(campaigns, "1 campaign", "# campaigns")}`];
  }
  if (election.outcome === "failed") {
    return ["warn", `${name(winner)} remained leader in term ${count(term)}`];
  }
  const voting = campaigns > 0 ? ` in ${span((Date.parse(ended) - Date.parse(started)) / 1000)}` : "";
  const took = leaderlessSeconds === undefined ? voting : ` after ${span(leaderlessSeconds)} without a leader`;
  const many = campaigns > 1 ? ` (${count(campaigns)} campaigns)` : "";
  return ["good", `${name(winner)} won term ${count(term)}${took}${many}`];
}

function cause({ initiator, transfer, previousLeader, silentSeconds }, name) {
  if (!initiator) {
    return "Its time and first candidate are unknown.";
  }
  if (transfer) {
    return `Started by ${name(initiator)} for a leadership transfer.`;
  }
  if (initiator === previousLeader) {
    return `Started by ${name(initiator)} after stepping down.`;
  }
  const silence =
    silentSeconds === undefined ? "" : `, ${span(silentSeconds)} after the last message from ${name(previousLeader)}`;
  return `Started by ${name(initiator)}${silence}.`;
}

function showElections({ raft, nameOf }) {
  $("elections").hidden = raft.state === "unknown" && !raft.groups && raft.elections.length === 0;
  const isLeaderless = (id) =>
    id === "0" ? raft.state === "leaderless" : raft.groups?.withoutLeader.some((each) => each.group === id);
  const make = ({ started }) =>
    element(
      "li",
      {},
      started ? element("time", { datetime: started }, time(new Date(started))) : element("time", {}, "–"),
      element("span", { class: "mark", "aria-hidden": "true" }),
      element("div", {}, element("b"), element("small")),
    );
  children(
    $("elections").querySelector("ol"),
    raft.elections,
    (each) => `${each.group} ${each.started ?? `${each.term} ${each.winner}`}`,
    make,
    (row, each) => {
      const [state, words] = outcome(each, nameOf);
      // A campaign is no failure while the group still has its leader.
      mark(row, "data-state", state === "bad" && !isLeaderless(each.group) ? "warn" : state);
      write(row.querySelector("b"), raft.groups ? `Group ${each.group}: ${words}` : words);
      write(row.querySelector("small"), cause(each, nameOf));
    },
  );
}

function showList(id, columns, rows, keyOf) {
  $(id).hidden = rows.length === 0;
  showTable($(id).querySelector("table"), columns, rows, keyOf);
}

function showGroups({ raft: { groups }, members, nameOf, isCurrent }) {
  $("groups").hidden = !groups;
  if (!groups) {
    return;
  }
  $("find-result").hidden = !isCurrent;
  const { led, quiet, leaderless, unknown } = groups.states;
  const parts = [`${count(led)} with a leader`, `${count(leaderless)} without`, quiet > 0 && `${count(quiet)} quiet`];
  parts.push(
    unknown > 0 && `${count(unknown)} unknown`,
    groups.untrackedMessages > 0 &&
      `${plural(groups.untrackedMessages, "1 message", "# messages")} from untracked groups`,
  );
  write($("groups-title"), plural(led + quiet + leaderless + unknown, "1 group", "# groups"));
  write($("groups-facts"), parts.filter(Boolean).join(" · "));
  const listed = groups.withoutLeader.length;
  const part = listed < leaderless ? ` of ${count(leaderless)}; all are at v1/groups` : "";
  write($("leaderless-title"), `Without a leader: ${count(listed)}${part}`);
  const share = (cell, { id, name }) => {
    if (!cell.firstChild) {
      cell.append(element("progress"), element("b"));
    }
    mark(cell.firstChild, "aria-label", `Groups led by ${name}`);
    cell.firstChild.max = Math.max(1, led);
    cell.firstChild.value = groups.leaders[id] ?? 0;
    write(cell.lastChild, count(groups.leaders[id] ?? 0));
  };
  const group = { title: "Group", show: text((each) => each.group) };
  const number = (title, of) => ({ title, show: text(of), isNumber: true });
  showList(
    "leaders",
    [
      { title: "Member", show: text((each) => each.name) },
      { title: "Groups led", show: share, isNumber: true },
    ],
    members,
    (each) => each.id,
  );
  showList(
    "leaderless",
    [
      group,
      { title: "Last leader", show: text((each) => known(each.lastLeader, nameOf)) },
      number("For", (each) => span(each.silentSeconds)),
    ],
    groups.withoutLeader,
    (each) => each.group,
  );
  showList(
    "lagging",
    [
      group,
      { title: "Member", show: text((each) => nameOf(each.member)) },
      number("Entries", (each) => count(each.lagEntries)),
      number("Time", (each) => span(each.lagSeconds)),
    ],
    groups.mostLag,
    (each) => `${each.group} ${each.member}`,
  );
}

function describeGroup({ state, leader, lastLeader }, nameOf) {
  if (leader) {
    return `is led by ${nameOf(leader)}${state === "quiet" ? ", which is quiet" : ""}`;
  }
  const was = lastLeader ? `; it was led by ${nameOf(lastLeader)}` : "";
  return (state === "leaderless" ? "has no leader" : "has an unknown leader") + was;
}

/**
 * Looks up a group on request, because there may be too many for each status.
 *
 * @param {(id: string) => string} nameOf
 * @returns {() => Promise<void>} repeats the last lookup, unless one is in flight
 */
export function findGroups(nameOf) {
  /** @type {string | undefined} */
  let wanted;
  let isInFlight = false;
  const lookUp = async () => {
    if (wanted === undefined || isInFlight) {
      return;
    }
    isInFlight = true;
    const words = await fetchJson("v1/groups").then(({ groups }) => {
      const found = groups.find((each) => each.group === wanted);
      return `Group ${wanted} ${found ? describeGroup(found, nameOf) : "has sent no message here in five minutes"}`;
    }, failure);
    isInFlight = false;
    write($("find-result"), words);
  };
  $("find").onsubmit = (event) => {
    event.preventDefault();
    wanted = BigInt($("find-group").value).toString();
    lookUp();
  };
  return lookUp;
}

export function showRaft(cluster) {
  showFacts(cluster);
  showFollowers(cluster);
  showElections(cluster);
  showGroups(cluster);
}
