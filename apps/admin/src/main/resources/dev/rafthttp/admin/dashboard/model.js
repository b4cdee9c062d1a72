// What GET /v1/status and GET /metrics report, in one form for a sidecar and for a relay.

import { withoutExceptions } from "./words.js";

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

/** The bytes before and after compression, of several lanes or links together. */
export function bytesOf(all) {
  return { bytesBefore: sum(all.map((each) => each.bytesBefore)), bytesAfter: sum(all.map((each) => each.bytesAfter)) };
}

/**
 * The lanes of a relay's transport, with the posts that pass beside it on the pipeline. So they add up to what the relay counts in
 * this direction.
 */
function withPosts(lanes, traffic) {
  const types = Object.values(traffic.types);
  const rest = {
    sent: sum(types.map((type) => type.out)),
    inDoubt: traffic.inDoubt,
    dropped: types.reduce((all, type) => addTo(all, type.dropped), {}),
  };
  // The counts are read one after the other, and a lane also counts what it drops of the opposite direction.
  const take = (counts, key, most) => {
    const taken = Math.min(most, counts[key] ?? 0);
    counts[key] = (counts[key] ?? 0) - taken;
    return taken;
  };
  const streams = STREAMS.map((name) => {
    const lane = lanes[name];
    const dropped = Object.entries(lane.dropped).map(([reason, most]) => [reason, take(rest.dropped, reason, most)]);
    return [name, { ...lane, sent: take(rest, "sent", lane.sent), inDoubt: take(rest, "inDoubt", lane.inDoubt), dropped: Object.fromEntries(dropped) }];
  });
  return { ...Object.fromEntries(streams), pipeline: { ...lanes.pipeline, ...rest, delivered: null } };
}

/**
 * The way from one member to another, as one transport sees it.
 *
 * @param from the member for which the transport sends
 * @param peer what the status tells of the receiver
 * @param traffic what a relay counted in this direction, posts included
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
    isSlow: peer.link?.slow ?? false,
    lanes: byName,
    snapshots: peer.snapshots,
    detached: STREAMS.filter((lane) => !peer.lanes[lane].attached),
    received: peer.received,
    sent: sum(lanes.map((lane) => lane.sent)),
    waiting: sum(lanes.map((lane) => lane.queuedMessages)),
    inDoubt: sum(lanes.map((lane) => lane.inDoubt)),
    dropped,
    droppedSum: sum(Object.values(dropped)),
    ...bytesOf(lanes.map((lane) => lane.encoding)),
    mismatches: sum(lanes.map((lane) => lane.encoding.checksumMismatches)),
    // On streams of etcd's dialect, nothing but probes can be measured.
    roundTripNanos: slowest?.roundTripP50Nanos ?? peer.link?.delayNanos ?? null,
  };
}

function ofSidecar(status) {
  const names = new Map(status.peers.map((peer) => [peer.id, peer.name]));
  names.set(status.member, status.name);
  return {
    form: "sidecar",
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

/** The cluster of a status document: its members and links, each with a state in one word. */
export function clusterOf(status) {
  const cluster = status.proxies ? ofRelay(status) : ofSidecar(status);
  cluster.raft = status.raft;
  cluster.problems = status.problems;
  cluster.nameOf = (id) => cluster.names.get(id) || id;
  // Shorter IDs cannot be told from words and numbers.
  cluster.plain = (text) => withoutExceptions(text).replace(/\b[0-9a-f]{8,16}\b/g, cluster.nameOf);
  const byName = (a, b) => cluster.nameOf(a).localeCompare(cluster.nameOf(b), "en", { numeric: true });
  const members = [...cluster.names.keys()].sort((a, b) => (b === cluster.self) - (a === cluster.self) || byName(a, b));
  cluster.links.sort((a, b) => byName(a.from, b.from) || byName(a.to, b.to));
  cluster.members = members.map((id) => ({
    id,
    name: cluster.nameOf(id),
    isReached: !status.raft.unreachable.includes(id),
  }));
  const lost = new Set(cluster.members.filter((each) => !each.isReached).map((each) => each.id));
  for (const each of cluster.links) {
    [each.state, each.word] = stateOf(each, lost);
  }
  return cluster;
}

function stateOf(link_, lost) {
  if (lost.has(link_.to) || lost.has(link_.from)) {
    return ["bad", "unreachable"];
  }
  if (!link_.activeSince) {
    return ["bad", "not connected"];
  }
  if (link_.detached.length > 0) {
    return ["warn", `${link_.detached.join(" and ")} detached`];
  }
  return link_.isSlow ? ["warn", "slow"] : ["good", "connected"];
}

/** The metrics in which a sidecar and a relay tell the same thing, and the labels that name the members. */
const METRICS = {
  rafthttp_sent_messages_total: ["sent", "local", "peer"],
  rafthttp_relay_sent_messages_total: ["sent", "from", "to"],
  rafthttp_received_messages_total: ["received", "local", "peer"],
  rafthttp_queued_messages: ["waiting", "local", "peer"],
  rafthttp_round_trip_seconds_count: ["trips", "local", "peer"],
  rafthttp_round_trip_seconds_sum: ["tripSeconds", "local", "peer"],
  rafthttp_raft_commit_index: ["commit"],
  rafthttp_raft_follower_lag_entries: ["lag", "member"],
};

/** The period that the charts show. */
export const WINDOW_SECONDS = 900;

/** The samples of the last minutes, by link. Only this page keeps them. */
export class History {
  /** When each sample was made, in seconds, as uPlot wants it. */
  times = [];
  /** By link and kind, the values by message type, or by "" where there is none. */
  #values = new Map();

  clear() {
    this.times = [];
    this.#values.clear();
  }

  /** Adds a sample: the response to GET /metrics. The labels of the metrics above need no escapes. */
  add(metrics) {
    const at = this.times.push(Date.now() / 1000) - 1;
    for (const [, metric, pairs = "", value] of metrics.matchAll(/^(rafthttp_\w+)(?:\{(.*)\})? (\S+)$/gm)) {
      const [kind, ...ends] = METRICS[metric] ?? [];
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

  /** The values of a kind, in the order of the samples; null where there is none. */
  values(kind, link_, type = "") {
    const row = this.#values.get(`${kind} ${link_.key}`)?.get(type) ?? [];
    return this.times.map((_, i) => row[i] ?? null);
  }

  /** How many more there were per second, since the sample before. A count that fell has begun anew. */
  #increases(values) {
    return values.map((value, i) => {
      if (i === 0 || value === null) {
        return null;
      }
      const before = values[i - 1] ?? 0;
      return (value >= before ? value - before : value) / (this.times[i] - this.times[i - 1]);
    });
  }

  /** The messages per second of each type of which there was any. */
  ratesByType(kind, link_) {
    const types = [...(this.#values.get(`${kind} ${link_.key}`)?.keys() ?? [])];
    return types
      .map((type) => ({ type, rates: this.#increases(this.values(kind, link_, type)) }))
      .filter(({ rates }) => rates.some((rate) => rate > 0));
  }

  /** The messages per second of all types together. */
  rates(kind, link_) {
    const all = this.ratesByType(kind, link_);
    return this.times.map((_, i) => (i === 0 ? null : sum(all.map((each) => each.rates[i] ?? 0))));
  }

  /** The mean round trip between two samples, in milliseconds; null if none was measured. */
  roundTrips(link_) {
    const trips = this.#increases(this.values("trips", link_));
    const seconds = this.#increases(this.values("tripSeconds", link_));
    return trips.map((count, i) => (count > 0 ? (seconds[i] / count) * 1000 : null));
  }

  /** The entries that were committed per second. An index that appears or falls is no increase. */
  commitRates() {
    const indexes = this.values("commit", { key: "" });
    return this.#increases(indexes).map((each, i) => (indexes[i - 1] === null || indexes[i] < indexes[i - 1] ? null : each));
  }

  /** How many entries a member was behind. */
  lags(member) {
    return this.values("lag", { key: member });
  }
}
