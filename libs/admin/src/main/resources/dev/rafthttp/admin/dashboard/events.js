// The event timeline. Each outage or repeated event is collapsed into a single line.

import { children, element, mark, write } from "./dom.js";
import { count, list, sentence, span, time } from "./words.js";

const MAX_EVENTS = 200;

/** Event kinds that are hidden because the outages in the status response already cover them. */
const OUTAGE_EVENTS = new Set(["peer-active", "peer-inactive", "unreachable", "lane-attached"]);

/** Time allowed for a member's streams to open or close after the member starts or stops. */
const MARGIN_MILLIS = 6000;

/** Deduplication keys for repeating events. Only the latest event per key is shown. */
const SUBJECTS = {
  "lane-detached": (e) => ["lane", ...[e.from, e.to].sort()],
  "message-dropped": (e) => ["drop", e.from, e.to, e.type, e.reason],
  "request-rejected": (e) => ["rejection", e.frontend, e.from, e.request, e.status],
  "duplicate-member": (e) => ["duplicate", e.from],
};

/** Recent events, newest first. */
const recent = [];

export function forgetEvents() {
  recent.length = 0;
}

export function addEvent(kind, data, id) {
  // Skip "peer unreachable" rejections, which a relay emits for every stream request during an outage.
  if (!OUTAGE_EVENTS.has(kind) && !(kind === "request-rejected" && data.reason === "peer unreachable")) {
    recent.unshift({
      key: (SUBJECTS[kind]?.(data) ?? [kind, id]).join(),
      kind,
      data,
      at: new Date(data.time ?? Date.now()),
    });
    recent.length = Math.min(recent.length, MAX_EVENTS);
  }
}

function isPartOf({ kind, data, at }, { member, started, ended }) {
  const isSymptom = kind === "lane-detached" || (kind === "request-rejected" && data.status >= 500);
  const isDuring = at >= Date.parse(started) - MARGIN_MILLIS && (!ended || at <= Date.parse(ended) + MARGIN_MILLIS);
  return isSymptom && isDuring && [data.from, data.to, data.frontend].includes(member);
}

function outageLine({ member, from, started, ended, interruptions, reason }, name) {
  const lasted = span(((ended ? Date.parse(ended) : Date.now()) - Date.parse(started)) / 1000);
  const repeats = interruptions > 1 ? ` (${count(interruptions)} disconnections)` : "";
  const others = `from ${list(from.map(name).sort())} for ${lasted}${repeats}`;
  // Strip the peer ID, because the line already names the member.
  const why = reason ? `: ${reason.replace(/^peer \w+ cannot be reached at (\S+): (.*)/, "$2 ($1)")}` : "";
  return {
    key: `outage ${member} ${started}`,
    at: new Date(started),
    isOpen: !ended,
    state: ended ? "good" : "bad",
    words: ended
      ? `${name(member)} is reachable again. It was unreachable ${others}${why}`
      : `${name(member)} has been unreachable ${others}${why}`,
  };
}

/** Returns whether an outage is a duplicate. When a link is cut, the members at both ends report an outage. */
function isMirror(outage, all) {
  const isSingle = (each, from) => each.from.length === 1 && each.from[0] === from;
  const isSimultaneous = (other) =>
    Math.abs(Date.parse(other.started) - Date.parse(outage.started)) < MARGIN_MILLIS && !other.ended === !outage.ended;
  return all.some(
    (other) =>
      other.member < outage.member &&
      isSingle(outage, other.member) &&
      isSingle(other, outage.member) &&
      isSimultaneous(other),
  );
}

export function showEvents(parent, { raft: { outages }, nameOf, plain }) {
  const newest = new Map();
  for (const event of recent.filter((each) => !outages.some((outage) => isPartOf(each, outage)))) {
    if (!newest.has(event.key)) {
      const [state, words] = sentence(event.kind, event.data, nameOf);
      newest.set(event.key, { ...event, state, words });
    }
  }
  const lines = [
    ...outages.filter((each) => !isMirror(each, outages)).map((each) => outageLine(each, nameOf)),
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
