// Renders the snapshots of the status, each of which may consist of many transfers.

import { children, element, mark, write } from "./dom.js";
import { bytes, list, plural, reasons, remaining } from "./words.js";

/** Maximum number of snapshots to list. A recovering member may need snapshots for thousands of groups. */
const MAX_ROWS = 12;

/**
 * A `RaftSnapshot` of docs/sidecar-api.yaml.
 *
 * @typedef {object} Snapshot
 * @property {string} to
 * @property {string[]} from
 * @property {string} [group]
 * @property {string} term
 * @property {string} index
 * @property {"sending" | "receiving"} side
 * @property {string} state
 * @property {string} started
 * @property {string} [ended]
 * @property {number} bytes
 * @property {number} [totalBytes]
 * @property {number} bytesPerSecond
 * @property {number} [remainingSeconds]
 * @property {number} failures
 * @property {string} [error]
 * @property {Record<string, number>} retries
 * @property {string} [lastError]
 */

/**
 * @typedef {object} Cluster
 * @property {string} form
 * @property {string | null} self
 * @property {{snapshots: Snapshot[]}} raft
 * @property {(id: string) => string} nameOf
 * @property {(text: string) => string} plain
 */

/** @type {Record<string, string>} */
const STATES = { failed: "bad", finished: "good", resuming: "warn" };

/** @type {Record<string, string>} */
const RESULTS = { delivered: "delivered, no acknowledgement seen", sent: "sent; only the leader sees the result" };

/** @param {Snapshot} snapshot */
const keyOf = ({ to, group, term, index, started }) => ["snapshot", to, group, term, index, started].join();

/**
 * Names the phase in a relay, which stores a snapshot before it forwards it. Empty elsewhere.
 *
 * @param {Snapshot} snapshot
 * @param {Cluster} cluster
 */
function phase({ side, from, to }, { form, nameOf }) {
  if (form !== "relay") {
    return "";
  }
  return side === "receiving" ? `receiving from ${list(from.map(nameOf))}` : `forwarding to ${nameOf(to)}`;
}

/**
 * @param {Snapshot} snapshot
 * @param {Cluster} cluster
 */
function result(snapshot, cluster) {
  const { state, error } = snapshot;
  if (state === "failed") {
    const during = phase(snapshot, cluster);
    return `failed${during && ` while ${during}`}: ${error}`;
  }
  return RESULTS[state] ?? state;
}

/**
 * @param {Snapshot} snapshot
 * @param {Cluster} cluster
 */
function progress(snapshot, cluster) {
  const { state, ended, side, totalBytes, bytesPerSecond, remainingSeconds } = snapshot;
  const size = bytes(snapshot.bytes) + (totalBytes ? ` of ${bytes(totalBytes)}` : "");
  if (ended) {
    return `${size}, ${result(snapshot, cluster)}`;
  }
  const during = phase(snapshot, cluster);
  const left = remainingSeconds === undefined ? [] : [remaining(remainingSeconds)];
  const parts = [size, ...(state === "transferring" ? [`${bytes(bytesPerSecond)}/s`, ...left] : [state])];
  return (during && `Phase ${side === "receiving" ? 1 : 2} of 2, ${during}: `) + parts.join(", ");
}

/**
 * Describes the failures and retries that the state does not show.
 *
 * @param {Snapshot} snapshot
 */
function setbacks({ state, failures, error, retries, lastError }) {
  const failed = failures > (state === "failed" ? 1 : 0) && plural(failures, "1 failed transfer", "# failed transfers");
  return [
    failed && (state === "failed" ? failed : `${failed}: ${error}`),
    lastError && `Retries: ${reasons(retries)}. Last error: ${lastError}`,
  ].filter(Boolean);
}

/**
 * @param {Snapshot} snapshot
 * @param {Cluster} cluster
 */
function way({ from, to, group }, { self, nameOf }) {
  const senders = list(from.map(nameOf));
  const ends = !self ? `${senders} → ${nameOf(to)}` : to === self ? `From ${senders}` : `To ${nameOf(to)}`;
  return group ? `${ends}, group ${group}` : ends;
}

/**
 * @param {HTMLElement} row
 * @param {Snapshot} snapshot
 * @param {Cluster} cluster
 */
function showRow(row, snapshot, cluster) {
  const { state, ended, totalBytes } = snapshot;
  const [name, bar, words, remarks] = row.children;
  write(name, way(snapshot, cluster));
  mark(bar, "aria-label", `Snapshot: ${way(snapshot, cluster)}`);
  if (ended || totalBytes) {
    mark(bar, "value", String(totalBytes ? snapshot.bytes / totalBytes : Number(state !== "failed")));
  } else {
    bar.removeAttribute("value");
  }
  mark(row, "data-state", STATES[state] ?? "");
  write(words, cluster.plain(progress(snapshot, cluster)));
  write(remarks, cluster.plain(setbacks(snapshot).join(". ")));
}

/**
 * @param {HTMLElement} section
 * @param {Cluster} cluster
 */
export function showSnapshots(section, cluster) {
  /** @param {Snapshot} snapshot */
  const urgency = ({ state, ended }) => (ended ? 2 : state === "queued" ? 1 : 0);
  const rows = [...cluster.raft.snapshots].sort((a, b) => urgency(a) - urgency(b));
  section.hidden = rows.length === 0;
  write(section.querySelector("h2"), rows.length > MAX_ROWS ? `Snapshots: ${MAX_ROWS} of ${rows.length}` : "Snapshots");
  const make = () => element("li", {}, element("span"), element("progress"), element("b"), element("small"));
  /** @type {(row: HTMLElement, snapshot: Snapshot) => void} */
  const show = (row, snapshot) => showRow(row, snapshot, cluster);
  children(section.querySelector("ul"), rows.slice(0, MAX_ROWS), keyOf, make, show);
}

/**
 * Returns a line of the event timeline for each snapshot that has ended.
 *
 * @param {Cluster} cluster
 */
export function snapshotLines(cluster) {
  const { raft, nameOf } = cluster;
  return raft.snapshots
    .filter((each) => each.ended)
    .map((each) => {
      const what = `Snapshot${each.group ? ` of group ${each.group}` : ""}`;
      const ends = `from ${list(each.from.map(nameOf))} to ${nameOf(each.to)}`;
      return {
        key: keyOf(each),
        at: new Date(String(each.ended)),
        state: STATES[each.state] ?? "",
        words: [`${what} ${ends}: ${progress(each, cluster)}`, ...setbacks(each)].join(". "),
      };
    });
}
