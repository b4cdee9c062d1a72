// The API of the process that served this dashboard: its documents and its streaming responses.

const TOKEN = "rafthttp-token";
const TIMEOUT_MILLIS = 10_000;
const needsToken = document.querySelector('meta[name="token"]').content === "needed";

/** The API wants a token, and has none or a wrong one. */
export class NoToken extends Error {}

/** Keeps a token until the tab is closed. */
export function useToken(token) {
  sessionStorage.setItem(TOKEN, token);
}

async function ask(path, headers, signal) {
  const token = sessionStorage.getItem(TOKEN);
  if (needsToken && !token) {
    throw new NoToken("");
  }
  const response = await fetch(path, {
    headers: token ? { ...headers, Authorization: `Bearer ${token}` } : headers,
    cache: "no-store",
    signal,
  });
  if (response.status === 401) {
    sessionStorage.removeItem(TOKEN);
    throw new NoToken("This is not the token.");
  }
  if (!response.ok) {
    throw new Error(`${path} returned ${response.status}`);
  }
  return response;
}

/** A JSON document of the API. */
export async function document_(path) {
  return (await ask(path, {}, AbortSignal.timeout(TIMEOUT_MILLIS))).json();
}

/** The metrics, in Prometheus's text format. */
export async function metrics() {
  return (await ask("/metrics", {}, AbortSignal.timeout(TIMEOUT_MILLIS))).text();
}

/** Gives each line of a streaming response to a function, until the response ends or the signal aborts it. */
export async function lines(path, headers, signal, opened, take) {
  const response = await ask(path, headers, signal);
  opened();
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (;;) {
    const { done, value } = await reader.read();
    if (done) {
      return;
    }
    const all = (rest + value).split("\n");
    rest = all.pop();
    take(all);
  }
}

/**
 * Reads server-sent events. The browser's own EventSource cannot send a token.
 *
 * @param after the ID of the last event that is known
 * @param take gets the name, the data and the ID of each event
 */
export async function events(after, signal, opened, take) {
  let event = {};
  await lines("/v1/events", { "Last-Event-ID": after }, signal, opened, (some) => {
    for (const line of some) {
      if (line === "") {
        take(event.event, JSON.parse(event.data), event.id);
        event = {};
      } else {
        const colon = line.indexOf(": ");
        event[line.slice(0, colon)] = line.slice(colon + 2);
      }
    }
  });
}
