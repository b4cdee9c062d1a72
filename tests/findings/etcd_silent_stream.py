#!/usr/bin/env python3
"""Checks whether etcd closes a peer stream on which nothing arrives. Its read timeout is 5 s.

Usage: etcd_silent_stream.py [ETCD-BINARY]. Exits with 1 if the stream is still open after 40 s.
"""
import http.server, queue, subprocess, sys, tempfile, threading, time

ETCD = sys.argv[1] if len(sys.argv) > 1 else "etcd"
CLIENT, MEMBER, PEER = (f"http://127.0.0.1:{port}" for port in (23790, 23791, 23792))
events = queue.Queue()


class SilentPeer(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if not self.path.startswith("/raft/stream/message/"):
            return
        self.send_response(200)
        self.send_header("X-Server-Version", self.headers["X-Server-Version"])
        self.end_headers()
        events.put(time.monotonic())
        try:
            self.rfile.read()  # Returns when etcd closes the connection.
        finally:
            events.put(time.monotonic())

    def log_message(self, *_):
        pass


peer = http.server.ThreadingHTTPServer(("127.0.0.1", 23792), SilentPeer)
threading.Thread(target=peer.serve_forever, daemon=True).start()
print(subprocess.check_output([ETCD, "--version"], text=True).splitlines()[0], flush=True)
with tempfile.TemporaryDirectory() as data:
    etcd = subprocess.Popen(
        [ETCD, "--name=a", f"--data-dir={data}", f"--initial-cluster=a={MEMBER},b={PEER}",
         f"--listen-peer-urls={MEMBER}", f"--initial-advertise-peer-urls={MEMBER}",
         f"--listen-client-urls={CLIENT}", f"--advertise-client-urls={CLIENT}", "--logger=zap", "--log-level=fatal"])
    try:
        opened = events.get(timeout=60)
        try:
            print(f"etcd closed the silent stream after {events.get(timeout=40) - opened:.0f} s")
        except queue.Empty:
            sys.exit("the silent stream is still open after 40 s")
    finally:
        etcd.kill()
        etcd.wait()
