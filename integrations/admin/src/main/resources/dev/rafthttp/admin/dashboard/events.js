// The event timeline. Each outage or repeated event is collapsed into a single line.

import { children, element, mark, write } from "./dom.js";
import { snapshotLines } from "./snapshots.js";
import { count, list, sentence, span, time } from "./words.js";

const MAX_EVENTS = 200;

/** Event kinds that are hidden, mostly because the outages in the status response already cover them. */
const HIDDEN = new Set([
  "run",
  "peer-active",
  "peer-inactive",
  "unreachable",
  "lane-attached",
  "outage",
  "election",
  "elections",
]);

/** Time allowed for a member's streams to open or close after the member starts or stops. */
const MARGIN_MILLIS = 6000;

/** Deduplication keys for repeating events. Only the latest event per key is shown. */
const SUBJECTS = {
  "lane-detached": (e) => ["lane", ...[e.from, e.to].sort()],
  "message-dropped": (e) => ["drop", e.from, e.to, e.type, e.reason],
  "request-rejected": (e) => ["rejection", e.frontend, e.from, e.request, e.status],
  "replica-failed": (e) => ["replica", e.member, e.reason.replace(/^Not listed.*/, "")],
  "duplicate-member": (e) => ["duplicate", e.from],
};

/** Recent events, newest first. */
const recent = [];

export function forgetEvents() {
  recent.length = 0;
}

/** @param now the server's time, for an event that has none */
export function addEvent(kind, data, id, now) {
  // Skip "peer unreachable" rejections, which a relay emits for every stream request during an outage.
  if (!HIDDEN.has(kind) && !(kind === "request-rejected" && data.reason === "peer unreachable")) {
    recent.unshift({
      key: (SUBJECTS[kind]?.(data) ?? [kind, id]).join(),
      kind,
      data,
      at: new Date(data.time ?? now),
    });
    recent.length = Math.min(recent.length, MAX_EVENTS);
  }
}

function isPartOf({ kind, data, at }, { member, started, ended, removed }) {
  // A member that is starting may reject requests for any reason, because it does not know its cluster yet.
  const isRestarting = ended && Math.abs(at - Date.parse(ended)) <= MARGIN_MILLIS;
  const isSymptom =
    kind === "lane-detached" ||
    kind.startsWith("node-") ||
    (kind === "request-rejected" && (data.status >= 500 || isRestarting)) ||
    (kind === "member-removed" && removed);
  const isDuring = at >= Date.parse(started) - MARGIN_MILLIS && (!ended || at <= Date.parse(ended) + MARGIN_MILLIS);
  return isSymptom && isDuring && [data.from, data.to, data.frontend, data.member].includes(member);
}

function outageWords({ member, from, ended, removed, interruptions, reason, laterReason, explanation }, seconds, name) {
  const lasted = `for ${span(seconds)}${interruptions > 1 ? ` (${count(interruptions)} disconnections)` : ""}`;
  if (from.length === 0) {
    return ended
      ? `The node of ${name(member)} is attached again. It was detached ${lasted}`
      : `The node of ${name(member)} has been detached ${lasted}`;
  }
  // Strip the peer ID, because the line already names the member.
  const brief = (error) => error.replace(/^peer \w+ cannot be reached at (\S+): (.*)/, "$2 ($1)");
  const errors = [reason, laterReason].filter((each) => each && !explanation.includes(each)).map(brief);
  const why = (explanation ? `: ${explanation}` : "") + (errors.length > 0 ? `. Error: ${errors.join("; later: ")}` : "");
  const unreachable = `unreachable from ${list(from.map(name).sort())} ${lasted}${why}`;
  if (removed) {
    // Removing a running member closes its links a moment before it is gone.
    return `${name(member)} was removed${seconds < 1 ? "" : `. It had been ${unreachable}`}`;
  }
  return ended
    ? `${name(member)} is reachable again. It was ${unreachable}`
    : `${name(member)} has been ${unreachable}`;
}

function outageLine(outage, { nameOf, now }) {
  const { member, started, ended, removed } = outage;
  return {
    key: `outage ${member} ${started}`,
    at: new Date(ended ?? started),
    isOpen: !ended,
    state: removed ? "" : ended ? "good" : "bad",
    words: outageWords(outage, (new Date(ended ?? now) - new Date(started)) / 1000, nameOf),
  };
}

/** Returns whether an outage is a duplicate. When a link is cut, the members at both ends report an outage. */
function isMirror(outage, all) {
  const isSingle = (each, from) => each.from.length === 1 && each.from[0] === from;
  const isSimultaneous = (other) =>
    Math.abs(Date.parse(other.started) - Date.parse(outage.started)) < MARGIN_MILLIS && !other.ended === !outage.ended;
  return all.some(
    (other) =>
      !outage.removed &&
      other.member < outage.member &&
      isSingle(outage, other.member) &&
      isSingle(other, outage.member) &&
      isSimultaneous(other),
  );
}

export function showEvents(parent, cluster) {
  const { raft, nameOf, plain } = cluster;
  const { outages } = raft;
  const isRedundant = (event) => outages.some((outage) => isPartOf(event, outage));
  const newest = new Map();
  for (const event of recent.filter((each) => !isRedundant(each))) {
    if (!newest.has(event.key)) {
      const [state, words] = sentence(event.kind, event.data, nameOf);
      newest.set(event.key, { ...event, state, words });
    }
  }
  const lines = [
    ...outages.filter((each) => !isMirror(each, outages)).map((each) => outageLine(each, cluster)),
    ...snapshotLines(cluster),
    ...newest.values(),
  ];
  lines.sort((a, b) => Boolean(b.isOpen) - Boolean(a.isOpen) || b.at - a.at);
  const make = () =>
    element("li", {}, element("time"), element("span", { class: "mark", "aria-hidden": "true" }), element("span"));
  children(
    parent,
    lines,
    (line) => line.key,
    make,
    (row, line) => {
      mark(row, "data-state", line.state);
      mark(row.firstChild, "datetime", line.at.toISOString());
      write(row.firstChild, time(line.at));
      write(row.lastChild, plain(line.words));
    },
  );
}
