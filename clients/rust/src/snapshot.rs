//! Snapshot data that is too large for a message.

use std::collections::BTreeMap;
use std::error::Error as AnyError;
use std::future::Future;
use std::io::{self, Read};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::thread;
use std::time::Duration;

use bytes::{Buf, Bytes};
use http_body_util::Empty;
use hyper::Method;
use hyper::body::{Body, Frame};
use protobuf::Message as _;
use raft::SnapshotStatus;
use raft::eraftpb::Message;
use serde_json::{Value, json};
use tokio::sync::{Semaphore, mpsc, oneshot};

use crate::inbox::SnapshotMode;
use crate::links::Links;
use crate::outbox::{CHUNK_BYTES, Letter};
use crate::{Client, Envelope, Error};

const SNAPSHOTS: &str = "/v1/snapshots";
/// Enough that neither side waits for the other's thread.
const CHUNKS: usize = 4;
/// Enough to keep the sidecar busy, which sends 4 at a time by default, and far below its limit of connections.
const MAX_UPLOADS_TO_MEMBER: usize = 8;
/// The sidecar's `Retry-After`.
const BUSY_PAUSE: Duration = Duration::from_secs(1);

/// Pieces on their way between two threads. An empty one is the end. Without it, the other side has failed.
type Chunk = io::Result<Bytes>;

/// How far a snapshot with data has come.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SnapshotProgress {
    /// Whether this member sends it.
    pub outbound: bool,
    /// The other end.
    pub peer: u64,
    /// The group, or 0 for none.
    pub group: u64,
    /// `PEER-TERM-INDEX`, or `PEER-GROUP-TERM-INDEX`.
    pub id: String,
    /// `queued`, `resuming`, `transferring` or `completing`; at the end of an outbound one, `finished` or `failed`.
    pub state: String,
    /// How many bytes the receiver has.
    pub bytes: u64,
    /// The size, if it is known.
    pub total_bytes: Option<u64>,
    /// The rate of the last seconds.
    pub bytes_per_second: u64,
    /// The estimated time until the end.
    pub remaining: Option<Duration>,
    /// How often the transfer was interrupted and went on, by reason.
    pub retries: BTreeMap<String, u64>,
    /// Why it has failed, or else the cause of the last retry.
    pub error: Option<String>,
}

impl SnapshotProgress {
    pub(crate) fn of(outbound: bool, peer: u64, group: u64, data: &Value) -> SnapshotProgress {
        let text = |name: &str| data[name].as_str().map(String::from);
        let retries = data["retries"].as_object().into_iter().flatten();
        SnapshotProgress {
            outbound,
            peer,
            group,
            id: text("id").unwrap_or_default(),
            state: text("phase").or_else(|| text("state")).unwrap_or_default(),
            bytes: data["bytes"].as_u64().unwrap_or_default(),
            total_bytes: data["totalBytes"].as_u64(),
            bytes_per_second: data["bytesPerSecond"].as_u64().unwrap_or_default(),
            remaining: data["remainingSeconds"].as_f64().and_then(|seconds| Duration::try_from_secs_f64(seconds).ok()),
            retries: retries.map(|(reason, count)| (reason.clone(), count.as_u64().unwrap_or_default())).collect(),
            error: text("error").or_else(|| text("lastError")),
        }
    }
}

impl Client {
    /// Sends a MsgSnapshot with data that is too large for a message.
    ///
    /// It returns when the sidecar has read the whole snapshot data. Whatever happens, the
    /// node gets exactly one report of how the snapshot has ended. Do not call it on the node's thread, nor on one that runs
    /// asynchronous tasks.
    pub fn send_snapshot(&self, message: &Message, data: impl Read) -> Result<(), Error> {
        self.send_in_turn(Letter::to(0, 0, message), message, |frame| self.post(SNAPSHOTS.into(), frame, data))
    }

    /// As [`send_snapshot`](Client::send_snapshot), in a group.
    ///
    /// Any number of threads may call it: eight snapshots to a member are posted at a time, and the other calls wait in their order.
    pub fn send_group_snapshot(&self, snapshot: &Envelope, data: impl Read) -> Result<(), Error> {
        let letter = Letter::to(snapshot.member, snapshot.group, &snapshot.message);
        self.send_in_turn(letter, &snapshot.message, |frame| self.post(SNAPSHOTS.into(), frame, data))
    }

    /// As [`send_snapshot`](Client::send_snapshot), with data that the sidecar reads from a file in its `--snapshot-source-dir`.
    ///
    /// The name has no folder. It returns when the sidecar has opened the file, which may then be deleted, but not changed.
    pub fn send_snapshot_file(&self, message: &Message, name: &str) -> Result<(), Error> {
        self.send_in_turn(Letter::to(0, 0, message), message, |frame| self.post(file_path(name), frame, io::empty()))
    }

    /// As [`send_snapshot_file`](Client::send_snapshot_file), in a group. It waits while the sidecar has too many such files open.
    pub fn send_group_snapshot_file(&self, snapshot: &Envelope, name: &str) -> Result<(), Error> {
        let letter = Letter::to(snapshot.member, snapshot.group, &snapshot.message);
        self.send_in_turn(letter, &snapshot.message, |frame| {
            loop {
                match self.post(file_path(name), frame.clone(), io::empty()) {
                    Err(Error::Refused { status: 503, .. }) => thread::sleep(BUSY_PAUSE),
                    response => return response,
                }
            }
        })
    }

    /// Limits the bytes per second of all snapshots that the sidecar sends, until it is restarted.
    ///
    /// The limit is 32 KiB or more, or 0 for none. Do not call it on a thread that runs asynchronous tasks.
    pub fn set_snapshot_rate(&self, bytes_per_second: u64) -> Result<(), Error> {
        let json = json!({ "bytesPerSecond": bytes_per_second }).to_string();
        wait(self.spawn(|links| async move { links.api.ask(Method::PUT, "/v1/snapshot-rate", &json).await.map(drop) }))
    }

    fn send_in_turn(
        &self,
        mut letter: Letter,
        message: &Message,
        post: impl FnOnce(Bytes) -> Result<(), Error>,
    ) -> Result<(), Error> {
        if !letter.is_snapshot {
            return Err(io::Error::other("the message is no MsgSnapshot").into());
        }
        let new_turns = || Arc::new(Semaphore::new(MAX_UPLOADS_TO_MEMBER));
        let turns = self.links.uploads.lock().unwrap().entry(letter.to.member).or_insert_with(new_turns).clone();
        let turn = wait(self.spawn(|_| async move { Ok(turns.acquire_owned().await.map_err(io::Error::other)?) }));
        self.links.inbox.snapshot_began(letter.to, SnapshotMode::WithData);
        let response = turn.and_then(|_turn| {
            letter.message = message.write_to_bytes().map_err(io::Error::other)?;
            let mut frame = Vec::new();
            letter.put(&mut frame);
            post(frame.into())
        });
        // If the peer has not taken it, that is an event too.
        if !matches!(response, Ok(()) | Err(Error::Refused { status: 502, .. })) {
            self.links.inbox.snapshot_ended(letter.to, SnapshotStatus::Failure);
        }
        response
    }

    fn post(&self, path: String, frame: Bytes, mut data: impl Read) -> Result<(), Error> {
        let (chunks, body) = mpsc::channel(CHUNKS);
        let response = self
            .spawn(|links| async move { links.api.request(Method::POST, &path, &[], Posted(body)).await.map(drop) });
        let written = write(frame, &mut data, &chunks);
        drop(chunks);
        let response = wait(response);
        written?;
        response
    }

    /// Gives `take` the snapshot data that came with a MsgSnapshot, and then deletes it from the sidecar.
    ///
    /// Call it once for each MsgSnapshot that came with snapshot data. `term` and `index` are those of the snapshot's metadata. If
    /// `take` fails, the snapshot data stays, and can be received again. Do not call it on a thread that runs asynchronous tasks.
    pub fn receive_snapshot<T>(
        &self,
        term: u64,
        index: u64,
        take: impl FnOnce(&mut dyn Read) -> io::Result<T>,
    ) -> Result<T, Error> {
        self.receive_group_snapshot(0, term, index, take)
    }

    /// As [`receive_snapshot`](Client::receive_snapshot), in a group.
    pub fn receive_group_snapshot<T>(
        &self,
        group: u64,
        term: u64,
        index: u64,
        take: impl FnOnce(&mut dyn Read) -> io::Result<T>,
    ) -> Result<T, Error> {
        let path = match group {
            0 => format!("{SNAPSHOTS}/{term}-{index}"),
            _ => format!("{SNAPSHOTS}/{group}-{term}-{index}"),
        };
        let (chunks, received) = mpsc::channel(CHUNKS);
        let (begun, getting) = oneshot::channel();
        let from = path.clone();
        drop(self.spawn(|links| async move {
            let response = links.api.request(Method::GET, &from, &[], Empty::new()).await;
            let mut response = match response {
                Ok(response) => response,
                Err(reason) => return begun.send(Err(reason)).map_err(drop),
            };
            begun.send(Ok(())).map_err(drop)?;
            loop {
                let chunk = response.piece().await.map(Option::unwrap_or_default).map_err(io::Error::other);
                let is_last = !matches!(&chunk, Ok(bytes) if !bytes.is_empty());
                chunks.send(chunk).await.map_err(drop)?;
                if is_last {
                    return Ok(());
                }
            }
        }));
        wait(getting)?;
        let taken = take(&mut Received { chunks: received, rest: Bytes::new(), is_whole: false })?;
        wait(self.spawn(|links| async move { links.api.ask(Method::DELETE, &path, "").await }))?;
        Ok(taken)
    }

    /// Runs a task on the client's thread. There is no response if the client is closed.
    fn spawn<T: Send + 'static, F>(&self, task: impl FnOnce(Arc<Links>) -> F) -> oneshot::Receiver<T>
    where
        F: Future<Output = T> + Send + 'static,
    {
        let (sender, receiver) = oneshot::channel();
        let task = task(self.links.clone());
        self.runtime.spawn(async move { drop(sender.send(task.await)) });
        receiver
    }
}

fn file_path(name: &str) -> String {
    let escape = |byte: u8| if byte.is_ascii_alphanumeric() { char::from(byte).into() } else { format!("%{byte:02X}") };
    format!("{SNAPSHOTS}?file={}", name.bytes().map(escape).collect::<String>())
}

fn wait<T>(response: oneshot::Receiver<Result<T, Error>>) -> Result<T, Error> {
    response.blocking_recv().unwrap_or_else(|_| Err(io::Error::other("the client is closed").into()))
}

/// Writes a frame with the message, and after it the snapshot data. If nobody reads any more, the response of the sidecar says why.
fn write(frame: Bytes, data: &mut impl Read, chunks: &mpsc::Sender<Chunk>) -> io::Result<()> {
    let mut chunk = frame;
    while chunks.blocking_send(Ok(chunk.clone())).is_ok() && !chunk.is_empty() {
        let mut read = Vec::with_capacity(CHUNK_BYTES);
        data.take(CHUNK_BYTES as u64).read_to_end(&mut read)?;
        chunk = read.into();
    }
    Ok(())
}

/// The body of `POST /v1/snapshots`.
struct Posted(mpsc::Receiver<Chunk>);

impl Body for Posted {
    type Data = Bytes;
    type Error = Box<dyn AnyError + Send + Sync>;

    fn poll_frame(mut self: Pin<&mut Self>, context: &mut Context) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        Poll::Ready(match ready!(self.0.poll_recv(context)) {
            Some(Ok(chunk)) if chunk.is_empty() => None,
            Some(chunk) => Some(chunk.map(Frame::data).map_err(Into::into)),
            None => Some(Err("the snapshot data was not read to its end".into())),
        })
    }
}

struct Received {
    chunks: mpsc::Receiver<Chunk>,
    rest: Bytes,
    is_whole: bool,
}

impl Read for Received {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.rest.is_empty() && !self.is_whole {
            self.rest = self.chunks.blocking_recv().unwrap_or_else(|| Err(io::Error::other("the client is closed")))?;
            self.is_whole = self.rest.is_empty();
        }
        let length = buffer.len().min(self.rest.len());
        self.rest.copy_to_slice(&mut buffer[..length]);
        Ok(length)
    }
}
