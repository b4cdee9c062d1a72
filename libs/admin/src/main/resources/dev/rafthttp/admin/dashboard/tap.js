// The live message view, which reads the tap on demand.

import { lines } from "./api.js";
import { children, element, mark, write } from "./dom.js";
import { plural } from "./words.js";

/** Maximum number of lines to show. Older lines are discarded. */
const MAX_LINES = 200;

const TYPES = [
  "MsgApp",
  "MsgAppResp",
  "MsgHeartbeat",
  "MsgHeartbeatResp",
  "MsgProp",
  "MsgVote",
  "MsgVoteResp",
  "MsgPreVote",
  "MsgPreVoteResp",
  "MsgSnap",
  "MsgReadIndex",
  "MsgReadIndexResp",
  "MsgTransferLeader",
  "MsgTimeoutNow",
];

/** Captures the time, sender, receiver, type and remaining columns of a line. */
const LINE = /^(\S+) +(\S+) → (\S+) +(\S+) +(.*)$/;

/**
 * Initializes the tap section.
 *
 * @param name maps a member ID to its display name
 */
export function tap(name) {
  const section = document.getElementById("tap");
  const type = document.getElementById("tap-type");
  const button = document.getElementById("tap-button");
  const note = document.getElementById("tap-note");
  const shown = section.querySelector("ol");
  type.append(...TYPES.map((each) => element("option", {}, each)));
  let reading = null;
  let seen = 0;
  let newest = [];
  let isDrawn = true;

  function draw() {
    isDrawn = true;
    children(
      shown,
      newest,
      (each) => String(each.number),
      (each) => row(each.line),
      () => {},
    );
    shown.hidden = newest.length === 0;
    write(note, plural(seen, "1 message", "# messages"));
  }

  function row(line) {
    const [, at, from, to, type_, rest] = LINE.exec(line) ?? [];
    return at
      ? element(
          "li",
          {},
          element("time", {}, at.slice(11, 23)),
          ` ${name(from)} → ${name(to)} `,
          element("b", {}, type_),
          ` ${rest}`,
        )
      : element("li", {}, line);
  }

  function onLines(received) {
    for (const line of received) {
      seen += 1;
      newest.unshift({ number: seen, line });
    }
    newest.length = Math.min(newest.length, MAX_LINES);
    if (isDrawn) {
      isDrawn = false;
      setTimeout(draw, 250);
    }
  }

  async function read() {
    const end = new AbortController();
    reading = end;
    seen = 0;
    newest = [];
    try {
      const query = type.value ? `?type=${type.value}` : "";
      await lines(`/v1/tap${query}`, { Accept: "text/plain" }, end.signal, () => write(note, "0 messages"), onLines);
    } catch (e) {
      if (!end.signal.aborted) {
        write(note, `Stopped: ${e.message}`);
      }
    } finally {
      if (reading === end) {
        stop();
      }
    }
  }

  function stop() {
    reading?.abort();
    reading = null;
    mark(button, "aria-pressed", "false");
    write(button, "Watch");
  }

  button.addEventListener("click", () => {
    if (reading) {
      stop();
    } else {
      mark(button, "aria-pressed", "true");
      write(button, "Stop");
      read();
    }
  });
  type.addEventListener("change", () => {
    if (reading) {
      reading.abort();
      read();
    }
  });
}
