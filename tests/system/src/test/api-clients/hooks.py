"""Schemathesis hooks for behavior that OpenAPI cannot describe: string formats and streaming responses."""

import io
import threading

import schemathesis
import urllib3
from hypothesis import strategies as st

STREAMS = {"/v1/events", "/v1/tap"}

# How long to read a streaming response.
STREAM_READ_SECONDS = 0.1

unsigned = st.integers(min_value=0, max_value=2**64 - 1)
positive = st.integers(min_value=1, max_value=2**64 - 1)
schemathesis.openapi.format("uint64", unsigned.map(str))
schemathesis.openapi.format("positive-uint64", positive.map(str))
schemathesis.openapi.format("utc-time", st.datetimes().map(lambda time: time.isoformat() + "Z"))
schemathesis.openapi.format("event-id",
                            st.builds("{:016x}-{}-{}".format, unsigned, st.integers(0, 99), st.integers(0, 99)))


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
    if case.method == "GET" and case.path in STREAMS:
        kwargs["stream"] = True
        kwargs["hooks"] = {"response": truncate}
