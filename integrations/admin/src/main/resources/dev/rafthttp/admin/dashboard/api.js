// A client for the HTTP API of the process that serves the dashboard. Paths are relative to the page, which a reverse
// proxy may serve under a prefix.

const TOKEN = "rafthttp-token";
export const TIMEOUT_MILLIS = 5000;

/** Late metrics are still worth charting. */
const METRICS_TIMEOUT_MILLIS = 60_000;

/** The server's tokens are printable ASCII. With other characters, fetch() may throw instead of sending the request. */
const VALID_TOKEN = /^[!-~]+$/;

const needsToken = document.querySelector('meta[name="token"]').content === "needed";

/** Thrown when the API token is missing or invalid. */
export class TokenError extends Error {}

/** Thrown when the server responds with an error. The message contains the server's explanation. */
class RejectedError extends Error {}

/** Describes why a request failed. */
export function failure(error) {
  return error instanceof RejectedError ? error.message : "No response";
}

/** Stores the token for the lifetime of the tab. */
export function useToken(token) {
  sessionStorage.setItem(TOKEN, token);
}

function invalidToken() {
  sessionStorage.removeItem(TOKEN);
  return new TokenError("Invalid token.");
}

async function request(path, headers, signal) {
  const token = sessionStorage.getItem(TOKEN);
  if (needsToken && !token) {
    throw new TokenError("");
  }
  if (token && !VALID_TOKEN.test(token)) {
    throw invalidToken();
  }
  const response = await fetch(path, {
    headers: token ? { ...headers, Authorization: `Bearer ${token}` } : headers,
    cache: "no-store",
    signal,
  });
  if (response.status === 401) {
    throw invalidToken();
  }
  if (!response.ok) {
    // A proxy's error page is not JSON.
    const isJson = response.headers.get("Content-Type")?.startsWith("application/json");
    const reason = (isJson && (await response.json()).error) || response.statusText;
    throw new RejectedError(`Request rejected with status ${response.status}${reason && `: ${reason}`}`);
  }
  return response;
}

/** Waits before a failed request is sent again. */
export function retryDelay() {
  return new Promise((again) => setTimeout(again, 1000));
}

/** Fetches a JSON document. */
export async function fetchJson(path) {
  return (await request(path, {}, AbortSignal.timeout(TIMEOUT_MILLIS))).json();
}

/** Fetches the metrics in the Prometheus text format. */
export async function metrics() {
  return (await request("metrics", {}, AbortSignal.timeout(METRICS_TIMEOUT_MILLIS))).text();
}

/** Passes arrays of lines from a streaming response to a callback, until the response ends or is aborted. */
export async function lines(path, headers, signal, onOpen, onData) {
  const response = await request(path, headers, signal);
  onOpen();
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (;;) {
    const { done, value } = await reader.read();
    if (done) {
      return;
    }
    const all = (rest + value).split("\n");
    rest = all.pop();
    onData(all);
  }
}

/**
 * Reads server-sent events. Uses fetch() because EventSource cannot send an Authorization header.
 *
 * @param after the ID of the last received event
 * @param onData called with the name, data and ID of each event
 */
export async function events(after, signal, onOpen, onData) {
  let event = {};
  await lines("v1/events", { "Last-Event-ID": after }, signal, onOpen, (received) => {
    for (const line of received) {
      if (line === "") {
        onData(event.event, JSON.parse(event.data), event.id);
        event = {};
      } else if (!line.startsWith(":")) {
        const colon = line.indexOf(": ");
        event[line.slice(0, colon)] = line.slice(colon + 2);
      }
    }
  });
}
