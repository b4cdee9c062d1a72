//! Streams snapshot data to and from the sidecar, so that the data need not fit in memory.

use std::collections::HashMap;
use std::error::Error as AnyError;
use std::future::Future;
use std::io::{self, Read};
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, ready};
use std::thread;
use std::time::Duration;

use bytes::{Buf, Bytes};
use http_body_util::Empty;
use hyper::Method;
use hyper::body::{Body, Frame};
use raft::eraftpb::{Message, MessageType};
use serde_json::json;
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::time::timeout;

use crate::api::{CHUNK_BYTES, snapshot_path};
use crate::envelope::Address;
use crate::error::Error;
use crate::frame;
use crate::session::Shared;

const SNAPSHOTS: &str = "/v1/snapshots";
/// The number of chunks that the channel can hold. It is large enough to keep both the caller's
/// thread and the client's thread busy.
const CHANNEL_CAPACITY: usize = 4;
/// The maximum number of concurrent uploads per member. It is higher than the sidecar's default of
/// 4 concurrent transfers, but well below the sidecar's connection limit.
const MAX_UPLOADS_PER_MEMBER: usize = 8;
/// The delay before a rejected upload is retried. It matches the sidecar's `Retry-After` header.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// How long an upload waits for the client to connect. If the sidecar is running, connecting takes
/// far less time than this.
const SESSION_TIMEOUT: Duration = Duration::from_secs(5);

/// A chunk of data passed between threads. An empty chunk marks the end of the data; if the channel
/// closes earlier, the sender has failed.
type Chunk = io::Result<Bytes>;

/// Runs blocking snapshot requests on the client's runtime.
pub(crate) struct Snapshots {
    shared: Arc<Shared>,
    runtime: Handle,
    /// Limits the concurrent uploads to each member.
    uploads: Mutex<HashMap<u64, Arc<Semaphore>>>,
}

impl Snapshots {
    pub fn new(shared: Arc<Shared>, runtime: Handle) -> Snapshots {
        Snapshots { shared, runtime, uploads: Mutex::default() }
    }

    pub fn send(&self, to: Address, message: &Message, data: impl Read) -> Result<(), Error> {
        self.upload(to, message, |frame| self.post(SNAPSHOTS.into(), frame, data))
    }

    pub fn send_file(&self, to: Address, message: &Message, name: &str) -> Result<(), Error> {
        self.upload(to, message, |frame| self.post(file_path(name), frame, io::empty()))
    }

    /// Like `send_file`, but retries while the sidecar responds with 503.
    pub fn send_file_with_retry(&self, to: Address, message: &Message, name: &str) -> Result<(), Error> {
        self.upload(to, message, |frame| {
            loop {
                match self.post(file_path(name), frame.clone(), io::empty()) {
                    Err(Error::Status { status: 503, .. }) => thread::sleep(RETRY_DELAY),
                    response => return response,
                }
            }
        })
    }

    pub fn set_rate(&self, bytes_per_second: u64) -> Result<(), Error> {
        let json = json!({ "bytesPerSecond": bytes_per_second }).to_string();
        wait(
            self.spawn(
                |shared| async move { shared.api.call(Method::PUT, "/v1/snapshot-rate", &json).await.map(drop) },
            ),
        )
    }

    fn upload(
        &self,
        to: Address,
        message: &Message,
        post: impl FnOnce(Bytes) -> Result<(), Error>,
    ) -> Result<(), Error> {
        if message.get_msg_type() != MessageType::MsgSnapshot {
            let kind = message.get_msg_type();
            return Err(io::Error::other(format!("cannot send {kind:?} as a snapshot")).into());
        }
        let new_semaphore = || Arc::new(Semaphore::new(MAX_UPLOADS_PER_MEMBER));
        let semaphore = self.uploads.lock().unwrap().entry(to.member).or_insert_with(new_semaphore).clone();
        let _permit = wait(self.spawn(|shared| async move {
            let permit = semaphore.acquire_owned().await.map_err(io::Error::other)?;
            // Ignore a timeout here. If there is still no session, `track_snapshot` below reports
            // the snapshot as failed.
            drop(
                timeout(SESSION_TIMEOUT, shared.is_connected.subscribe().wait_for(|&is_connected| is_connected)).await,
            );
            Ok(permit)
        }));
        let outbox = &self.shared.outbox;
        let session = outbox.track_snapshot(to).ok_or_else(|| io::Error::other("not connected to the sidecar"))?;
        let response = frame::encode(to, message).map_err(Error::from).and_then(post);
        // After a 202 or 502 response, the sidecar reports the result in an event. In all other
        // cases, the failure must be reported here.
        if !matches!(response, Ok(()) | Err(Error::Status { status: 502, .. })) {
            outbox.fail_snapshot(session, to);
        }
        response
    }

    fn post(&self, path: String, frame: Bytes, mut data: impl Read) -> Result<(), Error> {
        let (chunks, body) = mpsc::channel(CHANNEL_CAPACITY);
        let response = self.spawn(|shared| async move {
            shared.api.request(Method::POST, &path, &[], UploadBody(body)).await.map(drop)
        });
        let written = write(frame, &mut data, &chunks);
        drop(chunks);
        let response = wait(response);
        written?;
        response
    }

    pub fn receive<T>(
        &self,
        group: u64,
        term: u64,
        index: u64,
        read: impl FnOnce(&mut dyn Read) -> io::Result<T>,
    ) -> Result<T, Error> {
        let path = snapshot_path(group, term, index);
        let (chunks, received) = mpsc::channel(CHANNEL_CAPACITY);
        let (started, start_result) = oneshot::channel();
        let request_path = path.clone();
        drop(self.spawn(|shared| async move {
            let response = shared.api.request(Method::GET, &request_path, &[], Empty::new()).await;
            let mut response = match response {
                Ok(response) => response,
                Err(reason) => return started.send(Err(reason)).map_err(drop),
            };
            started.send(Ok(())).map_err(drop)?;
            loop {
                let chunk = response.chunk().await.map(Option::unwrap_or_default).map_err(io::Error::other);
                let is_last = !matches!(&chunk, Ok(bytes) if !bytes.is_empty());
                chunks.send(chunk).await.map_err(drop)?;
                if is_last {
                    return Ok(());
                }
            }
        }));
        wait(start_result)?;
        let result = read(&mut DownloadReader { chunks: received, rest: Bytes::new(), is_eof: false })?;
        wait(self.spawn(|shared| async move { shared.api.call(Method::DELETE, &path, "").await }))?;
        Ok(result)
    }

    /// Runs a task on the client's thread and returns a channel for its result. If the client is
    /// closed, the channel closes without a value.
    fn spawn<T: Send + 'static, F>(&self, task: impl FnOnce(Arc<Shared>) -> F) -> oneshot::Receiver<T>
    where
        F: Future<Output = T> + Send + 'static,
    {
        let (sender, receiver) = oneshot::channel();
        let task = task(self.shared.clone());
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

/// Writes the message frame followed by the snapshot data. If the request is aborted, stops writing
/// and returns `Ok`, because the caller obtains the error from the response.
fn write(frame: Bytes, data: &mut impl Read, chunks: &mpsc::Sender<Chunk>) -> io::Result<()> {
    let mut chunk = frame;
    while chunks.blocking_send(Ok(chunk.clone())).is_ok() && !chunk.is_empty() {
        let mut read = Vec::with_capacity(CHUNK_BYTES);
        data.take(CHUNK_BYTES as u64).read_to_end(&mut read)?;
        chunk = read.into();
    }
    Ok(())
}

/// The request body of `POST /v1/snapshots`.
struct UploadBody(mpsc::Receiver<Chunk>);

impl Body for UploadBody {
    type Data = Bytes;
    type Error = Box<dyn AnyError + Send + Sync>;

    fn poll_frame(mut self: Pin<&mut Self>, context: &mut Context) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        Poll::Ready(match ready!(self.0.poll_recv(context)) {
            Some(Ok(chunk)) if chunk.is_empty() => None,
            Some(chunk) => Some(chunk.map(Frame::data).map_err(Into::into)),
            None => Some(Err("snapshot upload aborted before the end of the data".into())),
        })
    }
}

struct DownloadReader {
    chunks: mpsc::Receiver<Chunk>,
    rest: Bytes,
    is_eof: bool,
}

impl Read for DownloadReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.rest.is_empty() && !self.is_eof {
            self.rest = self.chunks.blocking_recv().unwrap_or_else(|| Err(io::Error::other("the client is closed")))?;
            self.is_eof = self.rest.is_empty();
        }
        let length = buffer.len().min(self.rest.len());
        self.rest.copy_to_slice(&mut buffer[..length]);
        Ok(length)
    }
}
