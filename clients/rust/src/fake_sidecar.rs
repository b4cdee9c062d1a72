//! A scripted sidecar for tests. It identifies itself as member 1 in cluster 2.

use std::collections::{HashMap, VecDeque};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Condvar, Mutex};
use std::thread;
use std::time::Duration;

use protobuf::Message as _;
use raft::eraftpb::Message;

pub(crate) const EVENTS: &str = "GET /v1/events";
pub(crate) const MESSAGES: &str = "GET /v1/messages?snapshot-data=inline";
pub(crate) const MESSAGES_WITH_SEPARATE_DATA: &str = "GET /v1/messages";
pub(crate) const SNAPSHOTS: &str = "GET /v1/messages/snapshots";
pub(crate) const POST: &str = "POST /v1/messages";

pub(crate) struct FakeSidecar {
    pub url: String,
    /// A summary of each received message or request, such as "message TO CONTEXT" or "peers JSON".
    pub recorded: Receiver<String>,
    pub script: Arc<Script>,
}

pub(crate) struct Script {
    /// The bearer token required on every request.
    token: Option<&'static str>,
    /// Status codes to return for upcoming `PUT /v1/peers` requests. If the queue is empty, the
    /// status is 200.
    pub peer_statuses: Mutex<VecDeque<&'static str>>,
    /// Tests hold this lock to pause reading of the streaming POST.
    pub read_gate: Mutex<()>,
    /// The response body for a large snapshot POST.
    pub counts: Mutex<&'static str>,
    /// The status line and headers for snapshot upload and download responses.
    pub snapshot: Mutex<&'static str>,
    /// The streaming requests of the latest session, keyed by request line.
    requests: Mutex<HashMap<String, Box<dyn Connection>>>,
    request_opened: Condvar,
    recorder: Sender<String>,
}

pub(crate) trait Connection: Read + Write + Send {
    fn duplicate(&self) -> Box<dyn Connection>;
    fn disconnect(&self);
}

impl Connection for TcpStream {
    fn duplicate(&self) -> Box<dyn Connection> {
        Box::new(self.try_clone().unwrap())
    }
    fn disconnect(&self) {
        self.shutdown(Shutdown::Both).unwrap();
    }
}

impl Connection for UnixStream {
    fn duplicate(&self) -> Box<dyn Connection> {
        Box::new(self.try_clone().unwrap())
    }
    fn disconnect(&self) {
        self.shutdown(Shutdown::Both).unwrap();
    }
}

impl FakeSidecar {
    pub fn start() -> FakeSidecar {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        FakeSidecar::serve(url, None, move || Box::new(listener.accept().unwrap().0))
    }

    pub fn start_at_socket(path: &Path, token: &'static str) -> FakeSidecar {
        let listener = UnixListener::bind(path).unwrap();
        FakeSidecar::serve(format!("unix:{}", path.display()), Some(token), move || {
            Box::new(listener.accept().unwrap().0)
        })
    }

    /// Starts the server threads, which run until the test process exits.
    fn serve(
        url: String,
        token: Option<&'static str>,
        accept: impl Fn() -> Box<dyn Connection> + Send + 'static,
    ) -> FakeSidecar {
        let (recorder, recorded) = channel();
        let script = Arc::new(Script {
            token,
            peer_statuses: Mutex::default(),
            read_gate: Mutex::default(),
            counts: Mutex::new(r#"{"accepted": 1, "dropped": 0}"#),
            snapshot: Mutex::new("202 Accepted"),
            requests: Mutex::default(),
            request_opened: Condvar::new(),
            recorder,
        });
        let fake = FakeSidecar { url, recorded, script: script.clone() };
        thread::spawn(move || {
            loop {
                let (connection, script) = (accept(), script.clone());
                thread::spawn(move || script.serve(connection));
            }
        });
        fake
    }

    /// Waits until all requests of a session are open.
    pub fn await_session(&self) {
        let (requests, timeout) = (self.script.requests.lock().unwrap(), Duration::from_secs(60));
        let wait = self.script.request_opened.wait_timeout_while(requests, timeout, |all| !all.contains_key(POST));
        assert!(!wait.unwrap().1.timed_out(), "timed out waiting for a session");
    }

    /// Writes to a streaming response in the current session.
    pub fn write(&self, request: &str, bytes: impl AsRef<[u8]>) {
        self.await_session();
        let mut connection = self.script.requests.lock().unwrap()[request].duplicate();
        connection.write_all(bytes.as_ref()).unwrap();
    }

    /// Runs an action that terminates the session, then waits for the client to reconnect.
    pub fn expect_reconnect(&self, request: &str, action: impl FnOnce(&mut dyn Connection)) {
        self.await_session();
        let mut old = std::mem::take(&mut *self.script.requests.lock().unwrap());
        action(old.get_mut(request).unwrap().as_mut());
        self.await_session();
    }

    pub fn disconnect(&self, request: &str) {
        self.expect_reconnect(request, |connection| connection.disconnect());
    }
}

impl Script {
    fn serve(&self, connection: Box<dyn Connection>) {
        let mut request = BufReader::new(connection);
        let first = line(&mut request);
        let headers: Vec<String> =
            std::iter::repeat_with(|| line(&mut request)).take_while(|line| !line.is_empty()).collect();
        let header = |name: &str| headers.iter().find_map(|line| line.strip_prefix(name));
        if header("authorization: Bearer ") != self.token {
            return respond(&mut request, "401 Unauthorized", br#"{"error": "no token"}"#);
        }
        let mut body = Body { is_chunked: header("transfer-encoding: ").is_some(), length: 0 };
        body.length = header("content-length: ").map_or(0, |length| length.parse().unwrap());
        match first.trim_end_matches(" HTTP/1.1") {
            "GET /v1/status" => {
                respond(&mut request, "200 OK", br#"{"member": "1", "cluster": "2", "peers": [{"id": "3"}]}"#)
            }
            name @ (EVENTS | MESSAGES | MESSAGES_WITH_SEPARATE_DATA | SNAPSHOTS) => {
                // Register the connection before responding, because the client sends its next
                // request as soon as it receives the response.
                self.register(name, request.get_ref().duplicate());
                respond(&mut request, "200 OK", if name == EVENTS { b"event: run\ndata: {}\n\n" } else { b"" });
            }
            POST if body.is_chunked => {
                self.register(POST, request.get_ref().duplicate());
                while let Some(message) = body.message(&mut request) {
                    self.record(format!("message {message}"));
                    drop(self.read_gate.lock());
                }
            }
            POST => {
                self.record(format!("large {}", body.message(&mut request).unwrap()));
                respond(&mut request, "200 OK", self.counts.lock().unwrap().as_bytes());
            }
            "PUT /v1/snapshot-rate" => {
                self.record(format!("rate {}", String::from_utf8(body.rest(&mut request)).unwrap()));
                respond(&mut request, "200 OK", b"");
            }
            "POST /v1/snapshots?file=a%26b" => {
                let message = body.message(&mut request).unwrap();
                self.record(format!("file {message} and {} bytes", body.rest(&mut request).len()));
                respond(&mut request, *self.snapshot.lock().unwrap(), b"");
            }
            "POST /v1/snapshots" => {
                let message = body.message(&mut request).unwrap();
                let data = String::from_utf8(body.rest(&mut request)).unwrap();
                self.record(format!("snapshot {message} {data}"));
                respond(&mut request, *self.snapshot.lock().unwrap(), b"");
            }
            "GET /v1/snapshots/7-1200" => respond(&mut request, *self.snapshot.lock().unwrap(), b"contents"),
            "PUT /v1/peers" => {
                let peers = String::from_utf8(body.rest(&mut request)).unwrap();
                let status = self.peer_statuses.lock().unwrap().pop_front().unwrap_or("200 OK");
                self.record(format!("peers {peers}"));
                respond(&mut request, status, b"");
            }
            // The client disconnected before sending a request.
            "" => {}
            other => {
                self.record(other.to_string());
                respond(&mut request, "204 No Content", b"");
            }
        }
    }

    fn register(&self, name: &str, connection: Box<dyn Connection>) {
        self.requests.lock().unwrap().insert(name.into(), connection);
        self.request_opened.notify_all();
    }

    fn record(&self, text: String) {
        // Ignore the error, because the test may already have finished.
        drop(self.recorder.send(text));
    }
}

fn line(reader: &mut impl BufRead) -> String {
    let mut line = String::new();
    // The line is empty if the client has disconnected.
    drop(reader.read_line(&mut line));
    line.trim_end().to_string()
}

/// Writes a response. If there is no Content-Length header, the body ends when the connection is
/// closed.
fn respond(to: &mut BufReader<Box<dyn Connection>>, header: &str, body: &[u8]) {
    let response = [format!("HTTP/1.1 {header}\r\nConnection: close\r\n\r\n").as_bytes(), body].concat();
    // Ignore the error, because the client may have disconnected.
    drop(to.get_mut().write_all(&response));
}

struct Body {
    is_chunked: bool,
    /// The bytes remaining in the body, or in the current chunk if chunked.
    length: usize,
}

impl Body {
    /// Reads `length` bytes. Returns `None` at the end of the body or if the connection is closed.
    fn take(&mut self, length: usize, reader: &mut impl BufRead) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        while bytes.len() < length {
            if self.length == 0 {
                let mut header = String::new();
                if !self.is_chunked || reader.read_line(&mut header).ok()? == 0 {
                    return None;
                }
                self.length = usize::from_str_radix(header.trim_end(), 16).unwrap();
                if self.length == 0 {
                    self.is_chunked = false;
                    return None;
                }
            }
            let mut chunk = vec![0; self.length.min(length - bytes.len())];
            reader.read_exact(&mut chunk).ok()?;
            self.length -= chunk.len();
            bytes.append(&mut chunk);
            if self.length == 0 && self.is_chunked {
                line(reader);
            }
        }
        Some(bytes)
    }

    fn message(&mut self, reader: &mut impl BufRead) -> Option<String> {
        let length = u64::from_be_bytes(self.take(8, reader)?.try_into().unwrap());
        let mut message = Message::default();
        message.merge_from_bytes(&self.take(length as usize, reader)?).unwrap();
        Some(format!("{} {}", message.to, String::from_utf8_lossy(&message.context)))
    }

    fn rest(&mut self, reader: &mut impl BufRead) -> Vec<u8> {
        std::iter::from_fn(|| self.take(1, reader)).flatten().collect()
    }
}
