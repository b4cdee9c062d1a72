"""The store's client-facing HTTP API, identical to the one in examples/etcd-raft."""

import queue
import threading
import time
import urllib.parse
import uuid
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

TIMEOUT_SECONDS = 5
MAX_BODY_BYTES = 1 << 20


class Request:
    """A client command. The node completes it by calling `succeed` or `fail` exactly once."""

    def __init__(self, command: list[str]):
        self.id = uuid.uuid4().hex
        self.command = command
        self.deadline = time.monotonic() + TIMEOUT_SECONDS
        self.response = queue.SimpleQueue()

    def succeed(self, body: str):
        self.response.put((200, body))

    def fail(self, reason: str):
        self.response.put((503, reason + "\n"))


def member_id(text: str) -> str:
    """Normalizes a hexadecimal member ID."""
    if not 0 < int(text, 16) < 2**64:
        raise ValueError(f"invalid member ID {text}: must be a nonzero 64-bit hexadecimal number")
    return f"{int(text, 16):x}"


def _peer_url(text: str) -> str:
    """Validates a peer URL, because the sidecar would reject an invalid one only after it was committed."""
    url = urllib.parse.urlsplit(text)
    if url.scheme not in ("http", "https") or not url.hostname or not url.port or url.path:
        raise ValueError(f"invalid peer URL {text!r}: expected http://HOST:PORT")
    return text


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def _command(self):
        length = int(self.headers.get("Content-Length", 0))
        if not 0 <= length <= MAX_BODY_BYTES:
            raise ValueError(f"invalid Content-Length {length}: must be between 0 and {MAX_BODY_BYTES}")
        body = self.rfile.read(length).decode()
        match self.command, *self.path.split("/", 2)[1:]:
            case "GET", "status":
                return ["status"]
            case "GET", "kv", key:
                return ["get", key]
            case "PUT", "kv", key if key:
                return ["put", key, body]
            case "PUT", "members", member:
                return ["add", member_id(member), _peer_url(body)]
            case "DELETE", "members", member:
                return ["remove", member_id(member)]
            case "PUT", "leader", member:
                return ["transfer", member_id(member)]
        raise ValueError(f"unknown endpoint {self.command} {self.path}")

    def _serve(self):
        try:
            request = Request(self._command())
        except ValueError as error:
            self.close_connection = True  # The body may be unread.
            self._respond(400, f"{error}\n")
            return
        self.server.submit(request)
        self._respond(*request.response.get())

    do_GET = do_PUT = do_DELETE = _serve

    def _respond(self, status, text):
        body = text.encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_request(self, *_):
        """Disables the access log."""


class _Server(ThreadingHTTPServer):
    request_queue_size = 128


def start(address: str, submit: Callable[[Request], object]):
    """Starts a background HTTP server whose threads call `submit` for each client request."""
    host, _, port = address.rpartition(":")
    server = _Server((host, int(port)), _Handler)
    server.submit = submit
    threading.Thread(target=server.serve_forever, daemon=True).start()
