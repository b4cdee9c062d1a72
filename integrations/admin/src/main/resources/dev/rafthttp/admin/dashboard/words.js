// Formatting of numbers, times and events.

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 });
const DATE_AND_TIME = { dateStyle: "medium", timeStyle: "medium" };

/** Formats an integer with thousands separators. */
export function count(value) {
  return whole.format(value);
}

/** Selects the singular or plural text, replacing # in the plural with the number. */
export function plural(number, one, many) {
  return number === 1 ? one : many.replace("#", count(number));
}

/** Formats a rate. Rates below 10 include a fractional part. */
export function rate(value) {
  return value === null || value === undefined ? "–" : value < 10 ? short.format(value) : whole.format(value);
}

/** Formats a rate with its singular or plural unit. */
export function perSecond(value, one, many) {
  return `${rate(value)} ${rate(value) === "1" ? one : many}/s`;
}

/** Formats a duration given in nanoseconds. */
export function duration(nanos) {
  const millis = nanos / 1e6;
  return millis < 1000
    ? `${millis < 10 ? short.format(millis) : whole.format(millis)} ms`
    : `${short.format(millis / 1000)} s`;
}

/** Formats the time between two dates, which must come from the same clock. */
export function between(start, end) {
  return roughly(Math.max(0, Math.round((end - start) / 1000)));
}

/** Formats a duration given in seconds. */
export function span(seconds) {
  if (seconds <= 0) {
    return "0 s";
  }
  return seconds < 10 ? duration(seconds * 1e9) : roughly(Math.round(seconds));
}

/**
 * Strips Java exception names from an error text. If an exception has no message, its class name is converted to plain
 * words instead.
 */
export function withoutExceptions(text) {
  const words = (name) => name.replace(/(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/g, " ").toLowerCase();
  return text.replace(
    /\b(?:[a-z]\w*\.)*(?:\w+\$)?([A-Z]\w*?)?(?:Exception|(?<=\w)Error)\b(: )?/g,
    (_, name = "Failure", message) => (message ? "" : (FAILURES[name.toUpperCase()] ?? words(name))),
  );
}

const FAILURES = {
  EOF: "unexpected end of stream",
  HTTPEOF: "unexpected end of stream",
  IO: "connection failed",
  CLOSEDCHANNEL: "connection closed",
};

function roughly(seconds) {
  if (seconds < 120) {
    return `${seconds} s`;
  }
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}

export function bytes(value) {
  const units = [value === 1 ? "byte" : "bytes", "KiB", "MiB", "GiB", "TiB"];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${power === 0 ? value : short.format(value / 1024 ** power)} ${units[power]}`;
}

/**
 * Formats the compression savings. The savings can be negative, because block headers make very small or incompressible
 * messages larger.
 */
export function saved({ bytesBefore, bytesAfter }) {
  const percent = Math.trunc(100 - (100 * bytesAfter) / bytesBefore);
  return percent < 0 ? `added ${-percent} %` : `saved ${percent} %`;
}

/** Formats the time of day. Like all times on the page, it is in the browser's time zone. */
export function time(date, fractionalSecondDigits) {
  const fields = { hour: "2-digit", minute: "2-digit", second: "2-digit", fractionalSecondDigits };
  return date.toLocaleTimeString("en-GB", fields);
}

/** Converts the UTC timestamps in a server's text to the browser's time zone. */
export function withLocalTimes(text) {
  return text.replace(/\b\d{4}-\d\d-\d\dT[\d:.]+Z/g, (utc) => new Date(utc).toLocaleString("en-GB", DATE_AND_TIME));
}

/** Joins items as an English list. */
export function list(all) {
  return new Intl.ListFormat("en", { type: "conjunction" }).format(all);
}

/** Formats counts by reason, largest first. */
export function reasons(counts) {
  return Object.entries(counts)
    .filter(([, each]) => each > 0)
    .sort((a, b) => b[1] - a[1])
    .map(([reason, each]) => `${reason} ${count(each)}`)
    .join(", ");
}

/** Formats an estimate of the remaining time. */
export function remaining(seconds) {
  return `${roughly(Math.ceil(seconds))} remaining`;
}

const SENTENCES = {
  missed: (e) => ["", `${count(e.events)} earlier events were discarded`],
  "message-dropped": (e, name) => [
    "warn",
    `${count(e.messages)} × ${e.type} from ${name(e.from)} to ${name(e.to)} dropped: ${e.reason}`,
  ],
  draining: (e) => ["warn", `Shutting down within ${e.graceSeconds} s`],
  "member-removed": (e, name) => ["bad", `${name(e.member)} was removed: ${e.reason}`],
  "node-attached": (e, name) => ["good", `The node of ${name(e.member)} attached`],
  "node-detached": (e, name) => ["bad", `The node of ${name(e.member)} detached: ${e.reason}`],
  "replica-failed": (e) => ["bad", e.reason],
  "member-stopped": (e, name) => ["bad", `${name(e.member)} stopped: ${e.reason}`],
  "member-added": (e) => ["", `${e.name} was added`],
  "member-updated": (e) => ["", `${e.name} was updated`],
  "lane-detached": (e, name) => [
    "warn",
    `The ${e.lane} stream from ${name(e.from)} to ${name(e.to)} disconnected${e.reason ? `: ${e.reason}` : ""}`,
  ],
  "request-rejected": (e, name) => [
    "warn",
    `The frontend for ${name(e.frontend)} rejected a ${e.request} request${e.from ? ` from ${name(e.from)}` : ""}` +
      ` with status ${e.status}${e.total > 1 ? ` (${count(e.total)} times)` : ""}: ${e.reason}`,
  ],
  "safety-violation": (e) => ["bad", `Safety violation (${e.property}): ${e.description}`],
  "duplicate-member": (e, name) => ["bad", `Two processes claim to be ${name(e.from)}: ${e.reason}`],
};

/** Returns the display state and description of an event. */
export function sentence(kind, data, name) {
  return SENTENCES[kind]?.(data, name) ?? ["", `${kind} ${JSON.stringify(data)}`];
}
