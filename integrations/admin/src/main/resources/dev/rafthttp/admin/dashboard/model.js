// Normalizes the responses of GET /v1/status and GET /metrics into a common model.

import { withLocalTimes, withoutExceptions } from "./words.js";

const STREAMS = ["msgapp", "message"];

function sum(values) {
  return values.reduce((total, each) => total + each, 0);
}

function addTo(counts, more) {
  for (const [key, count] of Object.entries(more)) {
    counts[key] = (counts[key] ?? 0) + count;
  }
  return counts;
}

/** Sums the byte counts before and after compression over several lanes or links. */
export function bytesOf(all) {
  return { bytesBefore: sum(all.map((each) => each.bytesBefore)), bytesAfter: sum(all.map((each) => each.bytesAfter)) };
}

/** Subtracts up to `most` from a count, and returns the amount. */
function take(counts, key, most) {
  const taken = Math.min(most, counts[key] ?? 0);
  counts[key] = (counts[key] ?? 0) - taken;
  return taken;
}

/**
 * Divides a relay's drops among the lanes. Those that its transport has not counted are failed POST requests, or were
 * dropped before they reached a lane, as by a fault rule. The latter are shown in the lane of their type.
 */
function dropsByLane(lanes, types) {
  const drops = { msgapp: {}, message: {}, pipeline: {} };
  const counted = structuredClone(lanes);
  for (const [type, { dropped }] of Object.entries(types)) {
    const usual = { MsgApp: "msgapp", MsgSnap: "pipeline" }[type] ?? "message";
    for (const [reason, total] of Object.entries(dropped)) {
      const inUsual = take(counted[usual].dropped, reason, total);
      const isPostFailure = reason === "rejected" || reason === "unreachable";
      const posted = isPostFailure ? total - inUsual : take(counted.pipeline.dropped, reason, total - inUsual);
      addTo(drops.pipeline, { [reason]: posted });
      addTo(drops[usual], { [reason]: total - posted });
    }
  }
  return drops;
}

/**
 * Returns the lanes of a relay's transport. Forwarded POST requests are counted in the pipeline lane, so that the lane
 * counters add up to the relay's totals for the link.
 */
function withPosts(lanes, traffic) {
  const drops = dropsByLane(lanes, traffic.types);
  const rest = { sent: sum(Object.values(traffic.types).map((type) => type.out)), inDoubt: traffic.inDoubt };
  // Cap each lane's counts at the link's totals. A lane's counts can exceed the totals because the counters are not
  // read atomically.
  const streams = STREAMS.map((name) => {
    const lane = lanes[name];
    const counts = { sent: take(rest, "sent", lane.sent), inDoubt: take(rest, "inDoubt", lane.inDoubt) };
    return [name, { ...lane, ...counts, dropped: drops[name] }];
  });
  const pipeline = { ...lanes.pipeline, ...rest, dropped: drops.pipeline, delivered: null };
  return { ...Object.fromEntries(streams), pipeline };
}

/**
 * Builds the model of a directed link from one transport's status.
 *
 * @param from the sending member
 * @param peer the receiver's peer status
 * @param traffic the relay's counters for this direction, including POSTs
 */
function link(from, peer, traffic) {
  const byName = traffic ? withPosts(peer.lanes, traffic) : peer.lanes;
  const lanes = Object.values(byName);
  const measured = lanes.filter((lane) => lane.roundTripP99Nanos > 0);
  const slowest = measured.sort((a, b) => b.roundTripP99Nanos - a.roundTripP99Nanos)[0];
  const dropped = lanes.reduce((all, lane) => addTo(all, lane.dropped), {});
  return {
    key: `${from}-${peer.id}`,
    from,
    to: peer.id,
    urls: peer.urls,
    dialect: peer.dialect,
    activeSince: peer.activeSince ? new Date(peer.activeSince) : null,
    lanes: byName,
    detached: STREAMS.filter((lane) => !peer.lanes[lane].attached),
    received: peer.received,
    sent: sum(lanes.map((lane) => lane.sent)),
    waiting: sum(lanes.map((lane) => lane.queuedMessages)),
    inDoubt: sum(lanes.map((lane) => lane.inDoubt)),
    dropped,
    droppedSum: sum(Object.values(dropped)),
    // A relay shows these on the link in the opposite direction.
    inboundDropped: traffic ? {} : peer.inboundDropped,
    ...bytesOf(lanes.map((lane) => lane.encoding)),
    mismatches: sum(lanes.map((lane) => lane.encoding.checksumMismatches)),
    // In etcd's dialect, only probes measure the round-trip time.
    roundTripNanos: slowest?.roundTripP50Nanos ?? peer.probeRoundTripNanos ?? null,
  };
}

function ofSidecar(status) {
  const names = new Map(status.peers.map((peer) => [peer.id, peer.name]));
  names.set(status.member, status.name);
  return {
    form: status.form ?? "sidecar",
    self: status.member,
    names,
    node: status.node,
    links: status.peers.map((peer) => link(status.member, peer, null)),
  };
}

function ofRelay(status) {
  const traffic = new Map(status.directions.map((each) => [`${each.from}-${each.to}`, each]));
  const nothing = { types: {}, inDoubt: 0 };
  return {
    form: "relay",
    self: null,
    local: status.local,
    names: new Map(status.members.map((member) => [member.id, member.name])),
    links: status.proxies.flatMap((proxy) =>
      proxy.peers.map((peer) => link(proxy.member, peer, traffic.get(`${proxy.member}-${peer.id}`) ?? nothing)),
    ),
  };
}

function ofTestCluster(status) {
  return {
    form: status.form,
    self: null,
    names: new Map(status.members.map((member) => [member.id, member.name])),
    links: status.members.flatMap((member) => member.peers.map((peer) => link(member.id, peer, null))),
  };
}

/**
 * Builds the cluster model from a status document, with a summary state for each member and link.
 *
 * @param isCurrent false if the document could not be refreshed, in which case no state is known
 */
export function clusterOf(status, isCurrent) {
  const cluster = status.proxies ? ofRelay(status) : status.members ? ofTestCluster(status) : ofSidecar(status);
  cluster.isCurrent = isCurrent;
  cluster.now = new Date(status.raft.time);
  cluster.raft = { ...status.raft, stale: status.raft.stale || !isCurrent };
  cluster.problems = status.problems.map((each) => ({ ...each, message: withLocalTimes(each.message) }));
  cluster.dropped = status.dropped;
  // In a relay's status, this field lists other members.
  cluster.isRemoved = Boolean(cluster.self && status.removed);
  cluster.isCatchingUp = (id) =>
    isCurrent && status.raft.snapshots.some((each) => each.catchingUp && each.to === id && !each.group);
  cluster.nameOf = (id) => cluster.names.get(id) || status.names?.[id] || id;
  // Replace member IDs with names only if they have at least eight hex digits. Shorter matches could be ordinary words
  // or numbers.
  cluster.plain = (text) => withLocalTimes(withoutExceptions(text)).replace(/\b[0-9a-f]{8,16}\b/g, cluster.nameOf);
  const byName = (a, b) => cluster.nameOf(a).localeCompare(cluster.nameOf(b), "en", { numeric: true });
  const members = [...cluster.names.keys()].sort((a, b) => (b === cluster.self) - (a === cluster.self) || byName(a, b));
  cluster.links.sort((a, b) => byName(a.from, b.from) || byName(a.to, b.to));
  const { unreachable, withoutNode, connecting } = status.raft;
  const isKnown = isCurrent && !cluster.isRemoved;
  const isDown = (id) => unreachable.includes(id) || withoutNode.includes(id);
  cluster.members = members.map((id) => ({
    id,
    name: cluster.nameOf(id),
    state: !isKnown ? "" : isDown(id) ? "bad" : connecting?.includes(id) ? "warn" : "good",
  }));
  for (const each of cluster.links) {
    [each.state, each.word] = isKnown ? stateOf(each, status.raft) : ["", isCurrent ? "removed" : "unknown"];
  }
  return cluster;
}

function stateOf(link_, { unreachable, withoutNode, unknownTo, connecting }) {
  if (unknownTo?.includes(link_.to)) {
    return ["warn", "not added yet"];
  }
  if (unreachable.includes(link_.to) || unreachable.includes(link_.from)) {
    return ["bad", "unreachable"];
  }
  if (connecting?.includes(link_.to) || connecting?.includes(link_.from)) {
    return ["warn", "connecting"];
  }
  if (withoutNode.includes(link_.from)) {
    return ["warn", "no local node"];
  }
  if (!link_.activeSince) {
    return ["bad", "not connected"];
  }
  if (link_.detached.length > 0) {
    return ["warn", `${link_.detached.join(" and ")} detached`];
  }
  return ["good", "connected"];
}

/** Maps metric names to a series kind and the labels that identify the members. */
const METRICS = {
  rafthttp_sent_messages_total: ["sent", "local", "peer"],
  rafthttp_received_messages_total: ["received", "local", "peer"],
  rafthttp_queued_messages: ["waiting", "local", "peer"],
  rafthttp_round_trip_seconds_count: ["trips", "local", "peer"],
  rafthttp_round_trip_seconds_sum: ["tripSeconds", "local", "peer"],
  rafthttp_raft_commit_index: ["commit"],
  rafthttp_raft_follower_lag_entries: ["lag", "member"],
};

/** A relay's own counter includes what its transports send, and also the POST requests that it forwards. */
const RELAY_METRICS = {
  ...METRICS,
  rafthttp_sent_messages_total: undefined,
  rafthttp_relay_sent_messages_total: ["sent", "from", "to"],
};

/** The time range of the charts. */
export const WINDOW_SECONDS = 900;

/** Recent metric samples for each link. The samples are kept in memory and are lost when the page is reloaded. */
export class History {
  /** The sample times in seconds, as uPlot requires. They are from the browser's clock. */
  times = [];
  /** How many seconds the server's clock is ahead of the browser's. */
  clockOffset = 0;
  /** Sample values, keyed first by series kind and link and then by message type ("" if the metric has no type). */
  #values = new Map();

  /** The sample times by the server's clock, so that the charts agree with the events. */
  get serverTimes() {
    return this.times.map((each) => each + this.clockOffset);
  }

  clear() {
    this.times = [];
    this.#values.clear();
  }

  /**
   * Adds a sample from a GET /metrics response. Escape sequences are not handled, because the labels used here never
   * contain them.
   */
  add(metrics, form) {
    const series = form === "relay" ? RELAY_METRICS : METRICS;
    const at = this.times.push(Date.now() / 1000) - 1;
    for (const [, metric, pairs = "", value] of metrics.matchAll(/^(rafthttp_\w+)(?:\{(.*)\})? (\S+)$/gm)) {
      const [kind, ...ends] = series[metric] ?? [];
      if (kind) {
        const labels = Object.fromEntries([...pairs.matchAll(/(\w+)="([^"]*)"/g)].map((pair) => pair.slice(1)));
        const row = this.#row(`${kind} ${ends.map((end) => labels[end]).join("-")}`, labels.type ?? "");
        row[at] = (row[at] ?? 0) + Number(value);
      }
    }
    this.#forget();
  }

  #row(key, type) {
    const rows = this.#values.get(key) ?? new Map();
    this.#values.set(key, rows);
    const row = rows.get(type) ?? [];
    rows.set(type, row);
    return row;
  }

  #forget() {
    const oldest = this.times.at(-1) - WINDOW_SECONDS;
    const old = this.times.findIndex((time) => time >= oldest);
    this.times.splice(0, old);
    for (const [key, rows] of this.#values) {
      for (const [type, row] of rows) {
        row.splice(0, old);
        if (row.length === 0) {
          rows.delete(type);
        }
      }
      if (rows.size === 0) {
        this.#values.delete(key);
      }
    }
  }

  /** Returns one value per sample, with null for missing values. */
  values(kind, link_, type = "") {
    const row = this.#values.get(`${kind} ${link_.key}`)?.get(type) ?? [];
    return this.times.map((_, i) => row[i] ?? null);
  }

  /** Converts counter values to per-second rates. A decrease is treated as a counter reset. */
  #increases(values) {
    return values.map((value, i) => {
      if (i === 0 || value === null) {
        return null;
      }
      const before = values[i - 1] ?? 0;
      return (value >= before ? value - before : value) / (this.times[i] - this.times[i - 1]);
    });
  }

  /** Returns the message rates for each type with traffic. */
  ratesByType(kind, link_) {
    const types = [...(this.#values.get(`${kind} ${link_.key}`)?.keys() ?? [])];
    return types
      .map((type) => ({ type, rates: this.#increases(this.values(kind, link_, type)) }))
      .filter(({ rates }) => rates.some((rate) => rate > 0));
  }

  /** Returns the message rates summed over all types. */
  rates(kind, link_) {
    const all = this.ratesByType(kind, link_);
    return this.times.map((_, i) => (i === 0 ? null : sum(all.map((each) => each.rates[i] ?? 0))));
  }

  /** Returns the mean round-trip time per sample interval in milliseconds, or null if none was measured. */
  roundTrips(link_) {
    const trips = this.#increases(this.values("trips", link_));
    const seconds = this.#increases(this.values("tripSeconds", link_));
    return trips.map((count, i) => (count > 0 ? (seconds[i] / count) * 1000 : null));
  }

  /** Returns the committed entries per second, or null where the commit index first appears or decreases. */
  commitRates() {
    const indexes = this.values("commit", { key: "" });
    return this.#increases(indexes).map((each, i) =>
      indexes[i - 1] === null || indexes[i] < indexes[i - 1] ? null : each,
    );
  }

  /** Returns a member's lag in entries for each sample. */
  lags(member) {
    return this.values("lag", { key: member });
  }
}
