"""Schemathesis hooks for behavior that OpenAPI cannot describe: message framing and streaming responses."""

import base64
import io
import re
import struct
import threading

import schemathesis
import urllib3
from hypothesis import strategies as st

STREAMS = {"/v1/messages", "/v1/messages/snapshots", "/v1/events", "/v1/tap"}

# How long to read a streaming response.
STREAM_READ_SECONDS = 0.1


def varint(value):
    out = bytearray()
    while value > 0x7F:
        out.append(value & 0x7F | 0x80)
        value >>= 7
    out.append(value)
    return bytes(out)


def frame(term, index):
    """Returns a framed MsgSnap from a to b, which is a valid body for both message and snapshot requests."""
    metadata = b"\x10" + varint(index) + b"\x18" + varint(term)
    snapshot = b"\x12" + varint(len(metadata)) + metadata
    message = b"\x08\x07\x10\x0b\x18\x0a\x20" + varint(term) + b"\x4a" + varint(len(snapshot)) + snapshot
    return struct.pack(">Q", len(message)) + message


def unknown_field(number, value):
    """Returns a base64-encoded varint field."""
    return base64.b64encode(varint(number << 3) + varint(value)).decode()


unsigned = st.integers(min_value=0, max_value=2**64 - 1)
positive = st.integers(min_value=1, max_value=2**64 - 1)
schemathesis.openapi.media_type("application/octet-stream", st.builds(frame, positive, positive))
schemathesis.openapi.format("uint64", unsigned.map(str))
schemathesis.openapi.format("positive-uint64", positive.map(str))
# Field numbers from 100 up are unused in all raftpb versions.
schemathesis.openapi.format("protobuf-fields", st.builds(unknown_field, st.integers(100, 2**29 - 1), unsigned))
schemathesis.openapi.format("peer-url", st.integers(1, 65535).map(lambda port: f"http://localhost:{port}"))
schemathesis.openapi.format("utc-time", st.datetimes().map(lambda time: time.isoformat() + "Z"))
schemathesis.openapi.format("event-id", st.builds("{:016x}-{}-{}".format, unsigned, st.integers(0, 99), st.integers(0, 99)))


def to_loopback(value):
    """Rewrites all URLs in the value to loopback, because the sidecar dials every configured peer."""
    if isinstance(value, dict):
        return {key: to_loopback(each) for key, each in value.items()}
    if isinstance(value, list):
        return [to_loopback(each) for each in value]
    return re.sub(r"^(https?)://.*:", r"\1://127.0.0.1:", value) if isinstance(value, str) else value


def truncate(response, **_):
    """Truncates a streaming response to the bytes received within STREAM_READ_SECONDS."""
    if response.status_code == 200:
        timer = threading.Timer(STREAM_READ_SECONDS, response.raw.shutdown)
        timer.start()
        body = bytearray()
        try:
            while part := response.raw.read1(1 << 16):
                body += part
        except urllib3.exceptions.HTTPError:
            # The stream was truncated in the middle of a chunk.
            pass
        timer.join()
        response.raw = urllib3.HTTPResponse(io.BytesIO(body), response.raw.headers, preload_content=False)
    return response


@schemathesis.hook
def before_call(context, case, kwargs):
    if case.path.startswith("/v1/peers"):
        case.body = to_loopback(case.body)
    if case.method == "GET" and case.path in STREAMS:
        kwargs["stream"] = True
        kwargs["hooks"] = {"response": truncate}


def is_lenient(value, name=None):
    """Returns whether the value contains a null, or a number where the schema specifies a decimal string."""
    if isinstance(value, dict):
        return any(is_lenient(each, key) for key, each in value.items())
    if isinstance(value, list):
        return any(is_lenient(each, name) for each in value)
    is_number = isinstance(value, (int, float)) and not isinstance(value, bool)
    return value is None or is_number and name not in ("type", "Type")


@schemathesis.hook
def filter_case(context, case):
    """Skips bodies that the schema forbids but protobuf's lenient JSON parser accepts."""
    return case.path != "/v1/messages" or not is_lenient(case.body)
