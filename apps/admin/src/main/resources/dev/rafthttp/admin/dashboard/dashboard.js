// The dashboard at "/": it shows the status, and asks for it again after each event and every second.

import { NoToken, document_, events, useToken } from "./api.js";
import { Chart } from "./charts.js";
import { children, element, mark, shape, write } from "./dom.js";
import { History, bytesOf, clusterOf } from "./model.js";
import { draw } from "./picture.js";
import { tap } from "./tap.js";
import { ago, bytes, count, duration, hasEnded, list, progress, rate, reasons, saved, sentence, time } from "./words.js";

const STATUS_MILLIS = 1000;
const MOST_EVENTS = 200;

/** The ID of another run, which asks for all events that are kept. */
const ALL_EVENTS = "0000000000000000-0-0";

const $ = (id) => document.getElementById(id);

const history = new History();
const told = [];
const snapshots = new Map();
let cluster;
let run;
let seen = ALL_EVENTS;
let lastResponse;
let first;

// What the dashboard shows.

function plural(number, one, many) {
  return number === 1 ? one : many.replace("#", count(number));
}

/** The most important thing in one sentence, and its state. */
function headline() {
  if (cluster.removed) {
    return ["bad", `This member has been removed from the cluster. ${cluster.nameOf(cluster.removed.toldBy)} says so.`];
  }
  const lost = cluster.members.filter((each) => !each.isReached).map((each) => each.name);
  if (lost.length > 0) {
    return ["bad", `${list(lost)} ${lost.length === 1 ? "is" : "are"} unreachable`];
  }
  const poor = cluster.links.filter((each) => each.state !== "good");
  if (poor.length > 0) {
    const [first] = poor;
    const more = poor.length > 1 ? `, and ${plural(poor.length - 1, "1 more link", "# more links")}` : "";
    return [first.state, `${cluster.nameOf(first.from)} to ${cluster.nameOf(first.to)}: ${first.word}${more}`];
  }
  if (cluster.node && !cluster.node.attached) {
    return ["warn", "No Raft node is attached to this sidecar"];
  }
  const others = cluster.members.length - (cluster.self ? 1 : 0);
  if (others === 0) {
    return ["", "There are no peers"];
  }
  const name = cluster.self ? "peers" : "members";
  const all = others === 1 ? "The peer is" : others === 2 ? `Both ${name} are` : `All ${others} ${name} are`;
  return ["good", `${all} connected`];
}

function showVerdict() {
  const [state, text] = headline();
  mark($("verdict"), "data-state", state);
  write($("headline"), text);
  document.title = `${state === "bad" ? "● " : ""}${text} – rafthttp`;
  const total = (kind) => cluster.links.reduce((all, each) => all + (history.rates(kind, each).at(-1) ?? 0), 0);
  const waiting = cluster.links.reduce((all, each) => all + each.waiting, 0);
  const dropped = cluster.links.reduce((all, each) => all + history.dropped(each), 0);
  const parts = cluster.self
    ? [`${rate(total("sent"))} messages/s sent`, `${rate(total("received"))} received`]
    : [`${rate(total("sent"))} messages/s`];
  parts.push(`${count(waiting)} waiting`, `${dropped === 0 ? "none" : count(dropped)} dropped in 15 minutes`);
  const compressed = bytesOf(cluster.links);
  if (compressed.bytesBefore > 0) {
    parts.push(`compression ${saved(compressed)}`);
  }
  if (cluster.node?.attached && cluster.node.waitingMessages > 0) {
    parts.push(`${count(cluster.node.waitingMessages)} wait for the node`);
  }
  const mismatches = cluster.links.reduce((all, each) => all + each.mismatches, 0);
  if (mismatches > 0) {
    parts.push(plural(mismatches, "1 checksum mismatch", "# checksum mismatches"));
  }
  write($("numbers"), parts.join(" · "));
}

/** The last minutes in the width of a word. */
function sparkline(values) {
  const most = Math.max(1, ...values.map((each) => each ?? 0));
  const step = 88 / Math.max(1, values.length - 1);
  const points = values.map((each, i) => (each === null ? "" : `${(i * step).toFixed(1)},${(17 - (each / most) * 15).toFixed(1)}`));
  return points.filter(Boolean).join(" ");
}

function rateCell(kind) {
  return (cell, link) => {
    if (!cell.firstChild) {
      cell.append(
        shape("svg", { class: "spark", viewBox: "0 0 88 18", "aria-hidden": "true" }, shape("polyline", { points: "" })),
        element("b"),
      );
    }
    const rates = history.rates(kind, link);
    write(cell.lastChild, rate(rates.at(-1)));
    mark(cell.querySelector("polyline"), "points", sparkline(rates));
  };
}

const text = (of) => (cell, link) => write(cell, of(link));

function stateCell(cell, link) {
  mark(cell, "data-state", link.state);
  const since = link.activeSince && link.state === "good" ? ` for ${ago(link.activeSince)}` : "";
  if (!cell.firstChild) {
    cell.append(element("span", { class: "mark", "aria-hidden": "true" }), element("b"), element("small"));
  }
  write(cell.children[1], link.word);
  write(cell.children[2], since);
}

function nameCell(cell, link) {
  if (!cell.firstChild) {
    cell.append(element("a", { href: `#${link.key}` }));
  }
  write(cell.firstChild, cluster.self ? cluster.nameOf(link.to) : `${cluster.nameOf(link.from)} → ${cluster.nameOf(link.to)}`);
}

const COLUMNS = [
  { title: () => (cluster.self ? "Peer" : "From → to"), show: nameCell, role: "rowheader" },
  { title: () => "State", show: stateCell },
  { title: () => (cluster.self ? "Sent/s" : "Messages/s"), show: rateCell("sent"), isNumber: true },
  { title: () => "Received/s", show: rateCell("received"), isNumber: true, isLeftOut: () => !cluster.self },
  { title: () => "Waiting", show: text((link) => count(link.waiting)), isNumber: true },
  {
    title: () => "Round trip",
    show: text((link) => (link.roundTripNanos === null || !link.activeSince ? "–" : duration(link.roundTripNanos))),
    isNumber: true,
    isLeftOut: () => !cluster.links.some((link) => link.roundTripNanos !== null),
  },
  { title: () => "In doubt", show: text((link) => count(link.inDoubt)), isNumber: true },
  { title: () => "Dropped", show: text((link) => count(link.droppedSum)), isNumber: true },
];

const LANES = ["msgapp", "message", "pipeline"];

/** etcd's streams confirm nothing. Its posts are answered. */
function isConfirmed(lane) {
  return selected().dialect === "push" || lane === "pipeline";
}

const LANE_COLUMNS = [
  { title: () => "Lane", show: text(([lane]) => lane), role: "rowheader" },
  { title: () => "State", show: laneState },
  { title: () => "Sent", show: text(([, lane]) => count(lane.sent)), isNumber: true },
  { title: () => "Confirmed", show: text(([lane, { delivered }]) => (isConfirmed(lane) ? count(delivered) : "–")), isNumber: true },
  { title: () => "Waiting", show: text(([, lane]) => count(lane.queuedMessages)), isNumber: true },
  {
    title: () => "Round trip",
    show: text(([, lane]) =>
      lane.roundTripP99Nanos > 0 ? `${duration(lane.roundTripP50Nanos)}, p99 ${duration(lane.roundTripP99Nanos)}` : "–",
    ),
    isNumber: true,
  },
  {
    title: () => "Compression",
    show: text(([, { encoding }]) =>
      encoding.bytesBefore > 0 ? `${bytes(encoding.bytesBefore)} → ${bytes(encoding.bytesAfter)}, ${saved(encoding)}` : "–",
    ),
    isNumber: true,
    isLeftOut: () => selected().bytesBefore === 0,
  },
  { title: () => "In doubt", show: text(([, lane]) => count(lane.inDoubt)), isNumber: true },
  { title: () => "Dropped", show: text(([, lane]) => reasons(lane.dropped) || "0"), isNumber: true },
];

function laneState(cell, [name, lane]) {
  const isPost = name === "pipeline";
  mark(cell, "data-state", isPost ? "" : lane.attached ? "good" : "bad");
  if (!cell.firstChild) {
    cell.append(element("span", { class: "mark", "aria-hidden": "true" }), element("b"), element("small"));
  }
  write(cell.children[1], isPost ? "posts" : lane.attached ? "attached" : "detached");
  const failure = !lane.attached && !isPost && lane.lastFailure ? `: ${cluster.withNames(lane.lastFailure.reason)}` : "";
  const { compression, checksums } = lane.encoding;
  const ways = [lane.batched && "in batches", compression, checksums && "checksums"].filter(Boolean).join(", ");
  write(cell.children[2], failure || (ways && ` ${ways}`));
}

function showTable(table, columns, rows, keyOf) {
  const shown = columns.filter((each) => !each.isLeftOut?.());
  const titles = shown.map((each) => each.title());
  if (table.dataset.titles !== titles.join()) {
    table.dataset.titles = titles.join();
    table.dataset.numbers = shown.filter((each) => each.isNumber).length;
    const headers = shown.map((each, i) =>
      element("th", { role: "columnheader", scope: "col", class: each.isNumber ? "number" : "" }, titles[i]),
    );
    table.tHead.replaceChildren(element("tr", { role: "row" }, ...headers));
    table.tBodies[0].replaceChildren();
  }
  const make = () =>
    element(
      "tr",
      { role: "row" },
      ...shown.map((each, i) =>
        element(each.role ? "th" : "td", {
          role: each.role ?? "cell",
          class: each.isNumber ? "number" : "",
          "data-title": titles[i],
          ...(each.role ? { scope: "row" } : {}),
        }),
      ),
    );
  children(table.tBodies[0], rows, keyOf, make, (row, item) => shown.forEach((each, i) => each.show(row.children[i], item)));
}

/** The link that the user chose or, before that, the first one that is unhealthy, or else the busiest one. */
function selected() {
  const find = (key) => cluster.links.find((each) => each.key === key);
  const most = (a, b) => (b.sent > a.sent ? b : a);
  const link =
    find(location.hash.slice(1)) ??
    find(first) ??
    cluster.links.find((each) => each.state !== "good") ??
    cluster.links.reduce(most, cluster.links[0]);
  first = link?.key;
  return link;
}

const charts = {
  sent: new Chart("", "messages/s"),
  received: new Chart("", "messages/s"),
  waiting: new Chart("Waiting", "messages"),
  trips: new Chart("Round trip", "ms"),
};
$("charts").append(...Object.values(charts).map((each) => each.element));

function showLink() {
  const link = selected();
  $("link").hidden = !link;
  if (!link) {
    return;
  }
  for (const row of $("links").tBodies[0].rows) {
    mark(row, "aria-current", String(row.dataset.key === link.key));
  }
  const [from, to] = [cluster.nameOf(link.from), cluster.nameOf(link.to)];
  write($("link-title"), `${from} → ${to}`);
  const facts = [link.urls.join(", "), `dialect ${link.dialect}`];
  facts.push(link.activeSince ? `active since ${time(link.activeSince)}` : "not active");
  if (link.droppedSum > 0) {
    facts.push(`dropped: ${reasons(link.dropped)}`);
  }
  if (link.bytesBefore > 0) {
    facts.push(`compression ${saved(link)}`);
  }
  if (link.mismatches > 0) {
    facts.push(`${plural(link.mismatches, "1 checksum mismatch", "# checksum mismatches")} from ${to}`);
  }
  write($("link-facts"), facts.join(" · "));
  showTable($("lanes"), LANE_COLUMNS, LANES.map((lane) => [lane, link.lanes[lane]]), ([name]) => name);

  const range = 900;
  const byType = (kind) => history.ratesByType(kind, link).map(({ type, rates }) => ({ name: type, values: rates }));
  charts.sent.show(cluster.form === "relay" ? "Passed on" : `Sent to ${to}`, history.times, byType("sent"), range);
  charts.received.element.hidden = !cluster.self;
  if (cluster.self) {
    charts.received.show(`Received from ${to}`, history.times, byType("received"), range);
  }
  charts.waiting.show("Waiting", history.times, [{ name: "all lanes", values: history.values("waiting", link) }], range);
  const trips = history.roundTrips(link);
  charts.trips.element.hidden = trips.every((each) => each === null);
  if (!charts.trips.element.hidden) {
    charts.trips.show("Round trip", history.times, [{ name: "mean", values: trips, spans: true }], range);
  }
}

/** The snapshots under way, from the status, and then those of which only events tell. */
function snapshotRows() {
  const underWay = cluster.links.flatMap((link) =>
    link.snapshots.map((each, i) => {
      const [here, peer] = [cluster.nameOf(link.from), cluster.nameOf(link.to)];
      const isSent = each.direction === "to";
      const ends = isSent ? `${here} → ${peer}` : `${peer} → ${here}`;
      const id = `${link.to}-${each.term}-${each.index}`;
      return { ...each, id: isSent && id, key: `${link.key} ${i}`, way: cluster.self ? `${isSent ? "To" : "From"} ${peer}` : ends };
    }),
  );
  const others = [...snapshots.values()].reverse().filter(({ id }) => !underWay.some((each) => each.id === id));
  return [...underWay, ...others.map((each) => ({ ...each, key: each.id, way: `To ${cluster.nameOf(each.peer)}` }))];
}

function showSnapshots() {
  const rows = snapshotRows();
  $("snapshots").hidden = rows.length === 0;
  const make = () => element("li", {}, element("span"), element("progress"), element("b"), element("small"));
  children($("snapshots").querySelector("ul"), rows, (each) => each.key, make, (row, each) => {
    const [name, bar, words, retries] = row.children;
    write(name, each.way);
    mark(bar, "aria-label", `Snapshot: ${each.way}`);
    if (each.state === "finished") {
      bar.max = bar.value = 1;
    } else if (each.totalBytes) {
      bar.max = each.totalBytes;
      bar.value = each.bytes;
    }
    mark(row, "data-state", { failed: "bad", finished: "good", resuming: "warn" }[each.state] ?? "");
    write(words, progress(each));
    write(retries, each.lastError ? `Retries: ${reasons(each.retries)}. The last: ${cluster.withNames(each.lastError)}` : "");
  });
}

function showEvents() {
  const make = (event) => {
    const [state, words] = sentence(event.kind, event.data, cluster.nameOf);
    const at = new Date(event.data.time ?? event.data.started ?? Date.now());
    return element(
      "li",
      { "data-state": state },
      element("time", { datetime: at.toISOString() }, time(at)),
      element("span", { class: "mark", "aria-hidden": "true" }),
      element("span", {}, cluster.withNames(words)),
    );
  };
  children($("events").querySelector("ol"), told, (event) => event.id, make, () => {});
}

function show() {
  if (!cluster) {
    return;
  }
  $("main").hidden = false;
  showVerdict();
  draw($("drawing"), cluster);
  showTable($("links"), COLUMNS, cluster.links, (link) => link.key);
  showLink();
  showSnapshots();
  showEvents();
}

function live(state, word) {
  mark($("live"), "data-state", state);
  write($("live-word"), word);
}

// How it stays current.

/** Ends when the dashboard is hidden, or has to begin anew. */
let watching;

async function refresh() {
  const status = await document_("/v1/status");
  lastResponse = new Date();
  if (status.run !== run) {
    run = status.run;
    history.clear();
    told.length = 0;
    snapshots.clear();
  }
  cluster = clusterOf(status);
  const self = { sidecar: `Sidecar of ${cluster.nameOf(cluster.self)}`, relay: "Relay", process: "Members of one process" }[cluster.form];
  write($("who"), `${self} · cluster ${status.cluster}`);
}

function take(kind, data, id) {
  seen = id;
  if (kind === "run" || kind === "snapshot-receiving" || kind === "snapshot-transfer") {
    return;
  }
  if (kind === "snapshot-progress") {
    snapshots.delete(data.id);
    snapshots.set(data.id, data);
    if (!hasEnded(data)) {
      return;
    }
  }
  told.unshift({ id: `${id} ${kind}`, kind, data });
  told.length = Math.min(told.length, MOST_EVENTS);
}

/** Runs a task again and again, and at once when it is asked to. */
class Repeated {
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

const statuses = new Repeated();

async function watch() {
  const end = new AbortController();
  watching = end;
  let interval = 5000;
  try {
    await refresh();
    history.add(await document_(history.path));
    show();
    await Promise.race([
      events(seen, end.signal, () => live("good", "Live"), (...event) => {
        take(...event);
        statuses.now();
      }).then(() => {
        throw new Error("the events ended");
      }),
      statuses.run(end.signal, () => STATUS_MILLIS, async () => {
        await refresh();
        show();
      }),
      new Repeated().run(end.signal, () => interval, async () => {
        const news = await document_(history.path);
        interval = news.intervalSeconds * 1000;
        history.add(news);
      }),
    ]);
  } finally {
    end.abort();
  }
}

function askForToken(why) {
  $("ask").hidden = false;
  $("main").hidden = true;
  live("waiting", "Waiting for the token");
  write($("token-note"), `${why} The token is in the file of --node-token-file. This tab keeps it until it is closed.`.trim());
  $("token").focus();
  return new Promise((given) => {
    $("ask").onsubmit = (event) => {
      event.preventDefault();
      useToken($("token").value.trim());
      $("token").value = "";
      $("ask").hidden = true;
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
  }
});
window.addEventListener("hashchange", () => {
  show();
  $("link-title").focus();
});
new ResizeObserver(() => cluster && showLink()).observe($("charts"));
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => cluster && showLink());
tap((id) => cluster?.nameOf(id) ?? id);

for (;;) {
  await isShown();
  try {
    await watch();
  } catch (e) {
    if (e instanceof NoToken) {
      await askForToken(e.message);
    } else if (document.visibilityState === "visible") {
      live("bad", lastResponse ? `No response since ${time(lastResponse)}` : "No response");
      await new Promise((again) => setTimeout(again, 1000));
    }
  }
}
