// The dashboard's entry point. Polls the status every second and after each event.

import { TIMEOUT_MILLIS, TokenError, failure, fetchJson, events, metrics, retryDelay, useToken } from "./api.js";
import { Chart, PALETTE } from "./charts.js";
import { $, children, element, mark, narrow, write } from "./dom.js";
import { addEvent, forgetEvents, showEvents } from "./events.js";
import { showLinks } from "./links.js";
import { History, WINDOW_SECONDS, bytesOf, clusterOf } from "./model.js";
import { draw } from "./picture.js";
import { findGroups, showRaft } from "./raft.js";
import { showSnapshots } from "./snapshots.js";
import { showTable, stated, text } from "./table.js";
import { tap } from "./tap.js";
import { bytes, count, duration, perSecond, plural, rate, reasons, saved, time } from "./words.js";

const STATUS_MILLIS = 1000;
const SAMPLE_MILLIS = 5000;

/** An event ID that belongs to no server run. Resuming from this ID makes the server replay all retained events. */
const ALL_EVENTS = "0000000000000000-0-0";

const history = new History();
let status;
let cluster;
let seen = ALL_EVENTS;
let runOfEvents;

/** Why the status is not being refreshed, or "" while it is. */
let interruption = "";

/** Why the events are not being read, or "" while they are. */
let eventsInterruption = "";

/** Why the last request for the metrics gave no current sample, or "" if it did. */
let metricsInterruption = "";

/** When the pending request for the metrics was sent, if there is one. */
let metricsRequested;

let first;
let lastAnnouncement;

// Rendering.

/** Returns the state and headline for a cluster without problems. */
function healthy({ members, self, raft, nameOf }) {
  const others = members.length - (self ? 1 : 0);
  if (others === 0) {
    return ["", "No peers"];
  }
  const name = self ? "peers" : "members";
  const subject = others === 1 ? "The peer is" : others === 2 ? `Both ${name} are` : `All ${others} ${name} are`;
  const all = `${subject} connected`;
  const led = raft.groups?.states.led;
  const leader = raft.leader && !raft.stale && `${nameOf(raft.leader)} is the leader`;
  const leaders = led > 1 ? `${count(led)} groups have a leader` : leader;
  return ["good", leaders ? `${leaders}, and ${all.toLowerCase()}` : all];
}

const SLOW_METRICS = "The metrics are slow to respond";

/** Returns why the charts and rates are old, or "" if they are current. */
function whyChartsAreOld() {
  return metricsInterruption || (Date.now() - metricsRequested > TIMEOUT_MILLIS ? SLOW_METRICS : "");
}

/** Returns the state, the headline and the lines below it. */
function verdict() {
  if (interruption) {
    const headline = cluster ? `Stale data from ${time(cluster.now)}` : interruption;
    // A hidden tab is paused on purpose, so its title raises no alarm.
    return [document.hidden ? "" : "bad", headline, cluster ? [interruption] : []];
  }
  const [worst, ...others] = cluster.problems;
  const lines = others.map((each) => each.message);
  if (eventsInterruption) {
    lines.push(`Events are unavailable. ${eventsInterruption}`);
  }
  if (whyChartsAreOld()) {
    lines.push(`The charts and rates are old. ${whyChartsAreOld()}`);
  }
  return [...(worst ? [worst.severity === "critical" ? "bad" : "warn", worst.message] : healthy(cluster)), lines];
}

function showVerdict() {
  const [state, words, lines] = verdict();
  mark($("verdict"), "data-state", state);
  write($("headline"), words);
  // Do not announce the headline to screen readers again if only its durations and counts have changed.
  const announcement = words.replace(/[\d.,]+ (m?s|min|h|entr\w+)\b/g, "");
  mark($("headline"), "aria-live", announcement === lastAnnouncement ? "off" : "polite");
  lastAnnouncement = announcement;
  document.title = `${state === "bad" ? "● " : ""}${words} – rafthttp`;
  children(
    $("problems"),
    [...new Set(lines)],
    (each) => each,
    () => element("li"),
    write,
  );
}

function showNumbers() {
  const sum = (kind) => cluster.links.reduce((all, each) => all + (history.rates(kind, each).at(-1) ?? 0), 0);
  // A rate needs two samples.
  const total = (kind) => (history.times.length < 2 ? null : sum(kind));
  const waiting = cluster.links.reduce((all, each) => all + each.waiting, 0);
  const { dropped } = cluster;
  const parts = cluster.self
    ? [`${perSecond(total("sent"), "message", "messages")} sent`, `${rate(total("received"))} received`]
    : [perSecond(total("sent"), "message", "messages")];
  parts.push(`${count(waiting)} queued`, `${dropped === 0 ? "none" : count(dropped)} dropped since startup`);
  const compressed = bytesOf(cluster.links);
  if (compressed.bytesBefore > 0) {
    parts.push(`compression ${saved(compressed)}`);
  }
  if (cluster.node?.attached && cluster.node.waitingMessages > 0) {
    parts.push(`${count(cluster.node.waitingMessages)} queued for the node`);
  }
  const mismatches = cluster.links.reduce((all, each) => all + each.mismatches, 0);
  if (mismatches > 0) {
    parts.push(plural(mismatches, "1 checksum mismatch", "# checksum mismatches"));
  }
  write($("numbers"), parts.join(" · "));
}

const LANES = ["msgapp", "message", "pipeline"];

/**
 * @param {{state: string}} link a detached lane is a failure only if its link has failed
 * @param {[string, object]} row the name and the status of a lane
 * @returns {string[]} the state, the word and the remarks
 */
function laneState(link, [name, lane]) {
  const isPost = name === "pipeline";
  const { compression, checksums } = lane.encoding;
  const features = [lane.batched && "batched", compression, checksums && "checksums"].filter(Boolean).join(", ");
  const detached = [link.state, "detached"];
  const attachment = !cluster.isCurrent ? ["", "unknown"] : lane.attached ? ["good", "attached"] : detached;
  const remarks = (isPost || lane.attached) && features ? [features] : [];
  if (lane.lastFailure) {
    remarks.push(`last failure at ${time(new Date(lane.lastFailure.time))}: ${cluster.plain(lane.lastFailure.reason)}`);
  }
  return [...(isPost ? ["", "posts"] : attachment), remarks.map((each) => ` · ${each}`).join("")];
}

function laneColumns(link) {
  const number = (title, of) => ({ title, show: text(([name, lane]) => of(lane, name)), isNumber: true });
  const roundTrip = (lane) =>
    lane.roundTripP99Nanos > 0 ? `${duration(lane.roundTripP50Nanos)}, p99 ${duration(lane.roundTripP99Nanos)}` : "–";
  const compression = ({ encoding }) =>
    encoding.bytesBefore > 0
      ? `${bytes(encoding.bytesBefore)} → ${bytes(encoding.bytesAfter)}, ${saved(encoding)}`
      : "–";
  return [
    { title: "Lane", show: text(([name]) => name) },
    { title: "State", show: stated((row) => laneState(link, row)) },
    number("Sent", (lane) => count(lane.sent)),
    // Streams in etcd's dialect have no acknowledgments. POST requests are acknowledged by their responses, but a relay
    // does not count those.
    number("Acknowledged", (lane, name) =>
      lane.delivered !== null && (link.dialect === "push" || name === "pipeline") ? count(lane.delivered) : "–",
    ),
    number("Queued", (lane) => count(lane.queuedMessages)),
    number("Round trip", roundTrip),
    { ...number("Compression", compression), isHidden: link.bytesBefore === 0 },
    number("In doubt", (lane) => count(lane.inDoubt)),
    number("Dropped", (lane) => reasons(lane.dropped) || "0"),
  ];
}

/**
 * Returns the selected link. If none is selected, defaults to the first unhealthy link or, failing that, the busiest
 * link. There is no default on narrow screens.
 */
function selected() {
  const find = (key) => cluster.links.find((each) => each.key === key);
  if (narrow.matches) {
    return find(location.hash.slice(1));
  }
  const most = (a, b) => (b.sent > a.sent ? b : a);
  const link =
    find(location.hash.slice(1)) ??
    find(first) ??
    cluster.links.find((each) => each.state !== "good") ??
    cluster.links.reduce(most, cluster.links[0]);
  first = link?.key;
  return link;
}

// Hide the values in these legends, because the summary above the charts shows more recent values.
const raftCharts = { commits: new Chart("Committed", "entries/s", false), lag: new Chart("Lag", "entries", false) };
$("raft-charts").append(raftCharts.commits.element, raftCharts.lag.element);

function showRaftCharts() {
  $("log").hidden = cluster.raft.commit === undefined;
  if (!$("log").hidden) {
    raftCharts.commits.show(
      "Committed",
      history.serverTimes,
      [{ name: "", values: history.commitRates(), color: "blue" }],
      WINDOW_SECONDS,
    );
    const lags = cluster.members.map(({ id, name }, i) => ({
      name,
      values: history.lags(id),
      color: PALETTE[i % PALETTE.length],
    }));
    raftCharts.lag.show(
      "Lag",
      history.serverTimes,
      lags.filter(({ values }) => values.some((each) => each !== null)),
      WINDOW_SECONDS,
    );
  }
}

const charts = {
  sent: new Chart("", "messages/s"),
  received: new Chart("", "messages/s"),
  waiting: new Chart("Queued", "messages"),
  trips: new Chart("Round trip", "ms"),
};
$("charts").append(...Object.values(charts).map((each) => each.element));

function showLink() {
  const link = selected();
  $("link").hidden = !link;
  if (!link) {
    return;
  }
  const [from, to] = [cluster.nameOf(link.from), cluster.nameOf(link.to)];
  write($("link-title"), `${from} → ${to}`);
  const facts = [link.urls.join(", "), `dialect ${link.dialect}`];
  if (cluster.isCurrent) {
    facts.push(link.activeSince ? `active since ${time(link.activeSince)}` : "inactive");
  }
  if (link.droppedSum > 0) {
    facts.push(`dropped: ${reasons(link.dropped)}`);
  }
  if (Object.keys(link.inboundDropped).length > 0) {
    facts.push(`received from ${to} and dropped: ${reasons(link.inboundDropped)}`);
  }
  if (link.bytesBefore > 0) {
    facts.push(`compression ${saved(link)}`);
  }
  if (link.mismatches > 0) {
    facts.push(`${plural(link.mismatches, "1 checksum mismatch", "# checksum mismatches")} from ${to}`);
  }
  write($("link-facts"), facts.join(" · "));
  showTable(
    $("lanes"),
    laneColumns(link),
    LANES.map((lane) => [lane, link.lanes[lane]]),
    ([name]) => name,
  );

  const byType = (kind) => history.ratesByType(kind, link).map(({ type, rates }) => ({ name: type, values: rates }));
  charts.sent.show(
    cluster.form === "relay" ? "Forwarded" : `Sent to ${to}`,
    history.serverTimes,
    byType("sent"),
    WINDOW_SECONDS,
  );
  charts.received.element.hidden = !cluster.self;
  if (cluster.self) {
    charts.received.show(`Received from ${to}`, history.serverTimes, byType("received"), WINDOW_SECONDS);
  }
  charts.waiting.show(
    "Queued",
    history.serverTimes,
    [{ name: "all lanes", values: history.values("waiting", link) }],
    WINDOW_SECONDS,
  );
  const trips = history.roundTrips(link);
  charts.trips.element.hidden = trips.every((each) => each === null);
  if (!charts.trips.element.hidden) {
    const mean = { name: "mean", values: trips, spans: true };
    charts.trips.show("Round trip", history.serverTimes, [mean], WINDOW_SECONDS);
  }
}

function show() {
  if (!$("ask").hidden || (!status && !interruption)) {
    return;
  }
  cluster = status && clusterOf(status, !interruption);
  $("main").hidden = false;
  mark($("main"), "data-status", !cluster ? "none" : interruption ? "stale" : "current");
  mark($("main"), "data-metrics", whyChartsAreOld() ? "stale" : "current");
  live(...(interruption ? ["bad", "Not live"] : ["good", "Live"]));
  showVerdict();
  if (!cluster) {
    return;
  }
  const self = {
    sidecar: `Sidecar for ${cluster.nameOf(cluster.self)}`,
    library: `Member ${cluster.nameOf(cluster.self)}`,
    relay: "Relay",
    "test-cluster": "Test cluster",
  }[cluster.form];
  write($("who"), `${self} · cluster ${status.cluster}`);
  showNumbers();
  showRaft(cluster);
  draw($("drawing"), cluster, history);
  showLinks($("links"), cluster, history, selected());
  showRaftCharts();
  showLink();
  showSnapshots($("snapshots"), cluster);
  showEvents($("events").querySelector("ol"), cluster);
}

function live(state, word) {
  mark($("live"), "data-state", state);
  write($("live-word"), word);
}

// Polling and event handling.

/** The AbortController of the current session, aborted when the page is hidden or the connection fails. */
let watching;

async function refresh(signal) {
  const next = await fetchJson("v1/status");
  signal.throwIfAborted();
  if (next.run !== status?.run) {
    history.clear();
  }
  status = next;
  interruption = "";
  history.clockOffset = (Date.parse(status.raft.time) - Date.now()) / 1000;
  show();
  repeatLookup();
}

function onEvent(kind, data, id) {
  seen = id;
  if (kind === "run" && data.run !== runOfEvents) {
    runOfEvents = data.run;
    forgetEvents();
  }
  // These describe single transfers, of which there may be hundreds. The status combines them into snapshots.
  if (!kind.startsWith("snapshot-")) {
    addEvent(kind, data, id, cluster.now);
    statuses.now();
  }
}

/** Runs a task periodically, or immediately on request. */
class Poller {
  #wake = () => {};
  #isWanted = false;

  async run(signal, millis, task) {
    while (!signal.aborted) {
      this.#isWanted = false;
      await task();
      if (!this.#isWanted) {
        await new Promise((done) => {
          const timer = setTimeout(done, millis());
          this.#wake = () => {
            clearTimeout(timer);
            done();
          };
        });
      }
    }
  }

  now() {
    this.#isWanted = true;
    this.#wake();
  }
}

const statuses = new Poller();

/** Reads the events. A failure does not make the status stale, because the server limits only the event readers. */
async function readEvents(signal) {
  const onOpen = () => (eventsInterruption = "");
  while (!signal.aborted) {
    const why = await events(seen, signal, onOpen, onEvent).then(() => "Disconnected", failure);
    if (!signal.aborted) {
      eventsInterruption = why;
      statuses.now();
      await retryDelay();
    }
  }
}

/** Adds a sample to the charts. A failure does not make the status stale. */
async function sample(signal) {
  const requested = Date.now();
  metricsRequested = requested;
  const [body, why] = await metrics().then(
    (response) => [response, Date.now() - requested > TIMEOUT_MILLIS ? SLOW_METRICS : ""],
    (error) => [null, failure(error)],
  );
  if (!signal.aborted) {
    metricsRequested = undefined;
    metricsInterruption = why;
    if (body !== null) {
      history.add(body, cluster.form);
    }
  }
}

async function watch() {
  const end = new AbortController();
  watching = end;
  eventsInterruption = metricsInterruption = "";
  metricsRequested = undefined;
  try {
    await refresh(end.signal);
    await Promise.race([
      readEvents(end.signal),
      statuses.run(
        end.signal,
        () => STATUS_MILLIS,
        () => refresh(end.signal),
      ),
      // Computing a rate requires two samples, so collect the first few samples at a shorter interval.
      new Poller().run(
        end.signal,
        () => (history.times.length < 5 ? STATUS_MILLIS : SAMPLE_MILLIS),
        () => sample(end.signal),
      ),
    ]);
  } finally {
    end.abort();
  }
}

function askForToken(why) {
  $("ask").hidden = false;
  $("main").hidden = true;
  live("waiting", "Waiting for the token");
  document.title = "Token required – rafthttp";
  write($("token-error"), why);
  $("token").focus();
  return new Promise((given) => {
    $("ask").onsubmit = (event) => {
      event.preventDefault();
      useToken($("token").value.trim());
      $("token").value = "";
      $("ask").hidden = true;
      interruption = status ? "Connecting" : "";
      given();
    };
  });
}

function isShown() {
  return document.visibilityState === "visible"
    ? Promise.resolve()
    : new Promise((shown) => document.addEventListener("visibilitychange", shown, { once: true }));
}

document.addEventListener("visibilitychange", () => {
  if (document.visibilityState === "hidden") {
    watching?.abort();
    interruption = "Paused while this tab is hidden";
    show();
  }
});
window.addEventListener("hashchange", () => {
  show();
  $("link-title").focus();
});
new ResizeObserver(show).observe($("who").parentElement);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", show);
const nameOf = (id) => cluster?.nameOf(id) ?? id;
tap(nameOf);
const repeatLookup = findGroups(nameOf);

for (;;) {
  await isShown();
  try {
    await watch();
  } catch (e) {
    if (e instanceof TokenError) {
      await askForToken(e.message);
    } else if (document.visibilityState === "visible") {
      interruption = failure(e);
      show();
      await retryDelay();
    }
  }
}
