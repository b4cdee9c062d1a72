#!/usr/bin/env python3
"""Checks whether malformed peer traffic ends etcd. Each case starts its own member on loopback, and plays its peer.

Usage: etcd_peer_crashes.py [ETCD-BINARY]. Exits with 1 if etcd crashed in any case.
"""
import contextlib, http.server, re, struct, subprocess, sys, tempfile, threading, urllib.request

ETCD = sys.argv[1] if len(sys.argv) > 1 else "etcd"
CLIENT, MEMBER, PEER = (f"http://127.0.0.1:{port}" for port in (23790, 23791, 23792))


def varint(value):
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + varint(value >> 7)


def respond(dial, body=b"", version=None):
    """Responds to etcd's request for the msgappv2 stream."""
    dial.send_response(200)
    dial.send_header("X-Server-Version", version or dial.headers["X-Server-Version"])
    dial.end_headers()
    dial.wfile.write(body)


def post_heartbeat(dial, commit):
    """Posts a MsgHeartbeat of term 9. The IDs in etcd's request are also available from GET /members."""
    member, peer = (int(dial.headers[name], 16) for name in ("X-Server-From", "X-Raft-To"))
    fields = {1: 8, 2: member, 3: peer, 4: 9, 8: commit}  # type, to, from, term, commit
    message = b"".join(varint(number << 3) + varint(value) for number, value in fields.items())
    headers = {name: dial.headers[name] for name in ("X-Etcd-Cluster-ID", "X-Server-Version")}
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    direct.open(urllib.request.Request(MEMBER + "/raft", message, headers), timeout=10).close()


CASES = {
    "control: a link heartbeat": lambda dial: respond(dial, b"\0"),
    "control: a valid MsgHeartbeat": lambda dial: post_heartbeat(dial, commit=0),
    "huge entry count": lambda dial: respond(dial, struct.pack(">BQ", 1, 2**63 - 1)),
    "huge message length": lambda dial: respond(dial, struct.pack(">BQ", 2, 2**63 - 1)),
    "invalid protobuf": lambda dial: respond(dial, struct.pack(">BQ", 2, 5) + b"\xff" * 5),
    "malformed version": lambda dial: respond(dial, version="x"),
    "commit beyond the log": lambda dial: post_heartbeat(dial, commit=1000),
}


def crash_of(case):
    """Returns the first line of etcd's panic, or None if it still runs 5 s after the case."""
    played = threading.Event()

    class Peer(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            if self.path.startswith("/raft/stream/msgapp/"):
                with contextlib.suppress(OSError):  # etcd is still starting, or has just crashed.
                    case(self)
                played.set()

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 23792), Peer) as peer, tempfile.TemporaryDirectory() as data:
        threading.Thread(target=peer.serve_forever, daemon=True).start()
        etcd = subprocess.Popen(
            [ETCD, "--name=a", f"--data-dir={data}", f"--initial-cluster=a={MEMBER},b={PEER}",
             f"--listen-peer-urls={MEMBER}", f"--initial-advertise-peer-urls={MEMBER}",
             f"--listen-client-urls={CLIENT}", f"--advertise-client-urls={CLIENT}", "--logger=zap",
             "--log-level=fatal"], stderr=subprocess.PIPE, text=True)
        try:
            if not played.wait(60):
                raise RuntimeError("etcd requested no stream within 60 s; are ports 23790 and 23791 free?")
            log = etcd.communicate(timeout=5)[1]
            panic = re.search(r"^(panic|fatal error): .*", log, re.MULTILINE)
            return panic[0] if panic else f"exit status {etcd.returncode}"
        except subprocess.TimeoutExpired:
            return None
        finally:
            etcd.kill()
            etcd.wait()
            peer.shutdown()


print(subprocess.check_output([ETCD, "--version"], text=True).splitlines()[0], flush=True)
crashes = 0
for name, case in CASES.items():
    crash = crash_of(case)
    print(f"{name}: {crash or 'survived'}", flush=True)
    crashes += crash is not None
sys.exit(1 if crashes else 0)
