// The live message view, which reads the tap on demand.

import { failure, lines, retryDelay } from "./api.js";
import { children, element, mark, write } from "./dom.js";
import { plural, time } from "./words.js";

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
  let interruption = "";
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
    write(note, plural(seen, "1 message", "# messages") + (reading && interruption ? ` · ${interruption}` : ""));
  }

  function row(line) {
    const [, at, from, to, type_, rest] = LINE.exec(line) ?? [];
    return at
      ? element(
          "li",
          {},
          element("time", {}, time(new Date(at), 3)),
          ` ${name(from)} → ${name(to)} `,
          element("b", {}, type_),
          ` ${rest}`,
        )
      : element("li", {}, line);
  }

  function onLines(received) {
    // An empty line is a keep-alive.
    for (const line of received.filter(Boolean)) {
      seen += 1;
      newest.unshift({ number: seen, line });
    }
    newest.length = Math.min(newest.length, MAX_LINES);
    if (isDrawn) {
      isDrawn = false;
      setTimeout(draw, 250);
    }
  }

  function setInterruption(words) {
    interruption = words;
    draw();
  }

  /** Replaces the rows with the messages of the selected type, until the user stops it. */
  async function read() {
    reading = new AbortController();
    const { signal } = reading;
    seen = 0;
    newest = [];
    setInterruption("");
    const path = `v1/tap${type.value ? `?type=${type.value}` : ""}`;
    while (!signal.aborted) {
      const why = await lines(path, { Accept: "text/plain" }, signal, () => setInterruption(""), onLines).then(
        () => "Disconnected",
        failure,
      );
      if (!signal.aborted) {
        setInterruption(`${why}; retrying`);
        await retryDelay();
      }
    }
  }

  function stop() {
    reading?.abort();
    reading = null;
    mark(button, "aria-pressed", "false");
    write(button, "Watch");
    draw();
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
