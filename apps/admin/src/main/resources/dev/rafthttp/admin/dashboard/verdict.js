// The headline: what matters most, in one sentence.

import { count, list, plural, span } from "./words.js";

/** A follower that is behind for less catches up by itself. */
const LAG_SECONDS = 5;

function are(names, one, many) {
  return `${list(names)} ${names.length === 1 ? one : many}`;
}

/** The members that do not take part, and why; empty if there are none. */
function missing({ members, raft, nameOf }) {
  const lost = members.filter((each) => !each.isReached);
  const mute = raft.followers.filter((each) => raft.leader && !each.responding && !lost.some(({ id }) => id === each.member));
  return [
    lost.length > 0 && are(lost.map((each) => each.name), "is unreachable", "are unreachable"),
    mute.length > 0 && are(mute.map((each) => nameOf(each.member)), "does not respond", "do not respond"),
  ]
    .filter(Boolean)
    .join(", and ");
}

function withCause(text, cause) {
  return cause ? `${text}: ${cause}` : text;
}

function removed(cluster) {
  return cluster.removed && ["bad", `This member has been removed from the cluster. ${cluster.nameOf(cluster.removed.toldBy)} says so.`];
}

function noLeader(cluster) {
  const { state, silentSeconds } = cluster.raft;
  return state === "leaderless" && ["bad", withCause(`No leader for ${span(silentSeconds)}`, missing(cluster))];
}

function noQuorum(cluster) {
  return cluster.raft.quorum?.tolerates < 0 && ["bad", withCause("No quorum", missing(cluster))];
}

function unrouted({ unrouted = [] }) {
  return unrouted.length > 0 && ["bad", are(unrouted.map((each) => each.name), "has no route", "have no route")];
}

function leaderlessGroups(cluster) {
  const groups = cluster.raft.groups?.states.leaderless;
  return groups > 0 && ["bad", withCause(plural(groups, "1 group has no leader", "# groups have no leader"), missing(cluster))];
}

function missingMembers(cluster) {
  const who = missing(cluster);
  return who && ["bad", cluster.raft.quorum?.tolerates === 0 ? `${who}: one more failure stops the cluster` : who];
}

function noNode(cluster) {
  return cluster.node && !cluster.node.attached && ["warn", "No Raft node is attached to this sidecar"];
}

function lag({ raft, nameOf }) {
  const [worst] = [...raft.followers, ...(raft.groups?.mostLag ?? [])]
    .filter((each) => each.lagSeconds >= LAG_SECONDS)
    .sort((a, b) => b.lagSeconds - a.lagSeconds);
  if (!worst) {
    return null;
  }
  const where = raft.groups && worst.group ? ` in group ${worst.group}` : "";
  const entries = plural(worst.lagEntries, "1 entry", "# entries");
  return ["warn", `${nameOf(worst.member)} is ${entries} and ${span(worst.lagSeconds)} behind${where}`];
}

function poorLinks({ links, nameOf }) {
  const [first, ...others] = links.filter((each) => each.state !== "good");
  const more = others.length > 0 ? `, and ${plural(others.length, "1 more link", "# more links")}` : "";
  return first && [first.state, `${nameOf(first.from)} to ${nameOf(first.to)}: ${first.word}${more}`];
}

function quiet({ raft }) {
  return raft.state === "quiet" && !raft.groups && ["warn", `No message from a leader for ${span(raft.silentSeconds)}`];
}

function healthy({ members, self, raft, nameOf }) {
  const others = members.length - (self ? 1 : 0);
  if (others === 0) {
    return ["", "There are no peers"];
  }
  const name = self ? "peers" : "members";
  const all = `${others === 1 ? "The peer is" : others === 2 ? `Both ${name} are` : `All ${others} ${name} are`} connected`;
  const led = raft.groups?.states.led;
  const leaders = led > 1 ? `${count(led)} groups have a leader` : raft.leader && `${nameOf(raft.leader)} leads`;
  return ["good", leaders ? `${leaders}, and ${all.toLowerCase()}` : all];
}

/** By importance. Each gives a state and a sentence, if it has something to say. */
const RULES = [removed, noLeader, noQuorum, unrouted, leaderlessGroups, missingMembers, lag, poorLinks, noNode, quiet, healthy];

export function headline(cluster) {
  return RULES.map((rule) => rule(cluster)).find(Boolean);
}
