//! A sidecar that does what a test says. It is that of member 1 in cluster 2.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex};
use std::thread;

use protobuf::Message as _;
use raft::eraftpb::Message;

pub(crate) struct FakeSidecar {
    pub url: String,
    /// What was posted or put: "message TO CONTEXT", "snapshot TO CONTEXT DATA", "peers JSON", and "deleted PATH".
    pub told: Receiver<String>,
    /// What the node is sent, as text/event-stream and as frames. An empty text ends the response.
    pub events: Sender<Vec<u8>>,
    pub messages: Sender<Vec<u8>>,
    pub script: Arc<Script>,
}

pub(crate) struct Script {
    /// What each request has to bring.
    token: Option<&'static str>,
    pub run: Mutex<&'static str>,
    /// The status and the header lines of the responses to a snapshot that is posted, and to one that is asked for.
    pub snapshot: Mutex<&'static str>,
    /// The connection with the messages of the node.
    pub post: Mutex<Option<Box<dyn Connection>>>,
    tell: Sender<String>,
    events: Mutex<Receiver<Vec<u8>>>,
    messages: Mutex<Receiver<Vec<u8>>>,
}

pub(crate) trait Connection: Read + Write + Send {
    fn again(&self) -> Box<dyn Connection>;
    fn cut(&self);
}

impl Connection for TcpStream {
    fn again(&self) -> Box<dyn Connection> {
        Box::new(self.try_clone().unwrap())
    }
    fn cut(&self) {
        self.shutdown(Shutdown::Both).unwrap();
    }
}

impl Connection for UnixStream {
    fn again(&self) -> Box<dyn Connection> {
        Box::new(self.try_clone().unwrap())
    }
    fn cut(&self) {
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

    /// Its threads end with the process of the tests.
    fn serve(
        url: String,
        token: Option<&'static str>,
        accept: impl Fn() -> Box<dyn Connection> + Send + 'static,
    ) -> FakeSidecar {
        let ((tell, told), (events, sent_events), (messages, sent_messages)) = (channel(), channel(), channel());
        let script = Arc::new(Script {
            token,
            run: Mutex::new("first"),
            snapshot: Mutex::new("202 Accepted"),
            post: Mutex::new(None),
            tell,
            events: Mutex::new(sent_events),
            messages: Mutex::new(sent_messages),
        });
        let fake = FakeSidecar { url, told, events, messages, script: script.clone() };
        thread::spawn(move || {
            loop {
                let (connection, script) = (accept(), script.clone());
                thread::spawn(move || script.serve(connection));
            }
        });
        fake
    }

    /// Breaks the connection with the messages of the node.
    pub fn break_post(&self) {
        self.script.post.lock().unwrap().take().expect("a connection").cut();
    }

    /// Ends the events, and begins them anew as those of another run.
    pub fn restart(&self) {
        *self.script.run.lock().unwrap() = "second";
        self.events.send(Vec::new()).unwrap();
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
            "GET /v1/status" => respond(&mut request, "200 OK", br#"{"member": "1", "cluster": "2"}"#),
            "GET /v1/events" => {
                let run = *self.run.lock().unwrap();
                let first = format!("id: {run}-0\nevent: run\ndata: {{\"run\": \"{run}\"}}\n\n");
                respond(&mut request, "200 OK", first.as_bytes());
                pass(&self.events, &mut request);
            }
            "GET /v1/messages" => {
                respond(&mut request, "200 OK", b"");
                pass(&self.messages, &mut request);
            }
            "POST /v1/messages" => {
                *self.post.lock().unwrap() = Some(request.get_ref().again());
                while let Some(message) = body.message(&mut request) {
                    self.tell(format!("message {message}"));
                }
            }
            "PUT /v1/snapshot-rate" => {
                self.tell(format!("rate {}", String::from_utf8(body.rest(&mut request)).unwrap()));
                respond(&mut request, "200 OK", b"");
            }
            "POST /v1/snapshots?file=a%26b" => {
                let message = body.message(&mut request).unwrap();
                self.tell(format!("file {message} and {} bytes", body.rest(&mut request).len()));
                respond(&mut request, *self.snapshot.lock().unwrap(), b"");
            }
            "POST /v1/snapshots" => {
                let message = body.message(&mut request).unwrap();
                let data = String::from_utf8(body.rest(&mut request)).unwrap();
                self.tell(format!("snapshot {message} {data}"));
                respond(&mut request, *self.snapshot.lock().unwrap(), b"");
            }
            "GET /v1/snapshots/7-1200" => respond(&mut request, *self.snapshot.lock().unwrap(), b"contents"),
            "PUT /v1/peers" => {
                self.tell(format!("peers {}", String::from_utf8(body.rest(&mut request)).unwrap()));
                respond(&mut request, "200 OK", b"");
            }
            // The client was closed when it had just connected.
            "" => {}
            other => {
                self.tell(other.to_string());
                respond(&mut request, "204 No Content", b"");
            }
        }
    }

    fn tell(&self, text: String) {
        // The test may have ended.
        drop(self.tell.send(text));
    }
}

fn line(from: &mut impl BufRead) -> String {
    let mut line = String::new();
    // Nothing if the client has gone.
    drop(from.read_line(&mut line));
    line.trim_end().to_string()
}

/// The body ends with the connection, unless the headers have its length.
fn respond(to: &mut BufReader<Box<dyn Connection>>, header: &str, body: &[u8]) {
    let response = [format!("HTTP/1.1 {header}\r\nConnection: close\r\n\r\n").as_bytes(), body].concat();
    // The client may have gone.
    drop(to.get_mut().write_all(&response));
}

fn pass(texts: &Mutex<Receiver<Vec<u8>>>, to: &mut BufReader<Box<dyn Connection>>) {
    for text in texts.lock().unwrap().iter().take_while(|text| !text.is_empty()) {
        drop(to.get_mut().write_all(&text));
    }
}

struct Body {
    is_chunked: bool,
    /// What is left of it, or of the present chunk.
    length: usize,
}

impl Body {
    /// Nothing if the body or its connection has ended.
    fn take(&mut self, length: usize, from: &mut impl BufRead) -> Option<Vec<u8>> {
        let mut taken = Vec::new();
        while taken.len() < length {
            if self.length == 0 {
                let mut header = String::new();
                if !self.is_chunked || from.read_line(&mut header).ok()? == 0 {
                    return None;
                }
                self.length = usize::from_str_radix(header.trim_end(), 16).unwrap();
                if self.length == 0 {
                    self.is_chunked = false;
                    return None;
                }
            }
            let mut piece = vec![0; self.length.min(length - taken.len())];
            from.read_exact(&mut piece).ok()?;
            self.length -= piece.len();
            taken.append(&mut piece);
            if self.length == 0 && self.is_chunked {
                line(from);
            }
        }
        Some(taken)
    }

    fn message(&mut self, from: &mut impl BufRead) -> Option<String> {
        let length = u64::from_be_bytes(self.take(8, from)?.try_into().unwrap());
        let mut message = Message::default();
        message.merge_from_bytes(&self.take(length as usize, from)?).unwrap();
        Some(format!("{} {}", message.to, String::from_utf8_lossy(&message.context)))
    }

    fn rest(&mut self, from: &mut impl BufRead) -> Vec<u8> {
        std::iter::from_fn(|| self.take(1, from)).flatten().collect()
    }
}
