//! Snapshot transfers. Each has its own connection, which its future or its [`Download`] owns.

use std::io;
use std::pin::pin;
use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::select;
use tokio::sync::{Notify, OwnedSemaphorePermit, SemaphorePermit};

use crate::connection::{Connector, Purpose, Reader, Writer};
use crate::memory::SnapshotMemory;
use crate::proto::from_node::Frame;
use crate::proto::{self, End, FetchSnapshot, SendSnapshot, SnapshotOffer, to_node};
use crate::state::SessionHandle;
use crate::system::max_in_memory_bytes;
use crate::{Error, Message, Result};

const CHUNK_BYTES: usize = 256 << 10;

/// Describes an outgoing snapshot for [`Client::send_snapshot`](crate::Client::send_snapshot).
#[derive(Clone, Debug, Default)]
pub struct Snapshot {
    /// The MsgSnap.
    pub message: Message,
    /// True if the data was taken out of the message's `snapshot.data`, so that the recipient must put it back.
    pub inline: bool,
    /// The size of the data in bytes, if known. It lets the sidecar reject data that does not fit before reading it.
    pub size: Option<u64>,
}

/// Sends a snapshot, and releases `slot` when the transfer is over and only the recipient's node has yet to respond.
pub(crate) async fn send(
    connector: &Connector,
    session: &SessionHandle,
    snapshot: Snapshot,
    data: impl AsyncRead,
    slot: SemaphorePermit<'_>,
) -> Result<()> {
    let (mut reader, mut writer) = connector.connect(Purpose::Transfer).await?;
    let Snapshot { message, inline, size } = snapshot;
    let request =
        SendSnapshot { session: session.id, message: Some(message.into_proto()), inline, size, report_progress: true };
    let ready = Notify::new();
    // A failed write only ends the upload. The reader then finds the result or the reason.
    let upload = async {
        let mut data = pin!(data);
        let mut written = writer.write([Frame::SendSnapshot(request)]).await;
        ready.notified().await;
        let mut chunk = BytesMut::new();
        while written.is_ok() {
            chunk.reserve(CHUNK_BYTES); // Reuses the allocation of the previous chunk.
            if data.read_buf(&mut chunk).await? == 0 {
                let _ = writer.write([Frame::End(End {})]).await;
                break;
            }
            written = writer.write([Frame::Chunk(chunk.split().freeze())]).await;
        }
        Ok(())
    };
    let result = async {
        let mut slot = Some(slot);
        loop {
            match reader.read().await? {
                to_node::Frame::Ready(_) => ready.notify_one(),
                to_node::Frame::Waiting(_) => drop(slot.take()),
                to_node::Frame::Result(result) => return result.into_result(),
                _ => {}
            }
        }
    };
    select! {
        result = result => result,
        Err(error) = upload => Err(error),
    }
}

/// A snapshot that waits at the sidecar. It expires with its session or its sender, or if it is not fetched within 30
/// seconds.
#[derive(Debug)]
pub struct Offer {
    id: u64,
    message: Message,
    inline: bool,
    size: u64,
    session: SessionHandle,
    connector: Arc<Connector>,
    memory: SnapshotMemory,
    slot: OwnedSemaphorePermit,
}

impl Offer {
    pub(crate) fn new(
        SnapshotOffer { id, message, inline, size }: SnapshotOffer,
        session: SessionHandle,
        connector: Arc<Connector>,
        memory: SnapshotMemory,
        slot: OwnedSemaphorePermit,
    ) -> Result<Offer> {
        Ok(Offer {
            id,
            message: Message::from_proto(message.unwrap_or_default())?,
            inline,
            size,
            session,
            connector,
            memory,
            slot,
        })
    }

    /// Returns the MsgSnap. Do not pass it to Raft without its data.
    pub fn message(&self) -> &Message {
        &self.message
    }

    /// Returns whether the data belongs in the message's `snapshot.data`.
    pub fn is_inline(&self) -> bool {
        self.inline
    }

    /// Returns the size of the data in bytes.
    pub fn size(&self) -> u64 {
        self.size
    }

    /// Starts to fetch the data.
    ///
    /// # Errors
    ///
    /// Fails if the session has ended, or the sidecar cannot be reached.
    pub async fn fetch(self) -> Result<Download> {
        let (reader, mut writer) = self.session.run(self.connector.connect(Purpose::Transfer)).await?;
        let request = Frame::FetchSnapshot(FetchSnapshot { session: self.session.id, id: self.id });
        self.session.run(async { Ok(writer.write([request]).await?) }).await?;
        Ok(Download {
            reader,
            writer,
            session: self.session,
            size: self.size,
            received: 0,
            end: None,
            memory: self.memory,
            reservation: None,
            _slot: self.slot,
        })
    }
}

/// The data of a received snapshot. Read it, pass the snapshot to Raft, and then [`accept`](Download::accept) it.
///
/// Dropping it fails the transfer. Its methods fail when the connection or the session ends.
#[derive(Debug)]
pub struct Download {
    reader: Reader,
    writer: Writer,
    pub(crate) session: SessionHandle,
    size: u64,
    received: u64,
    /// How the data ended.
    end: Option<Result<()>>,
    memory: SnapshotMemory,
    /// The memory for the data that was read to the end.
    pub(crate) reservation: Option<OwnedSemaphorePermit>,
    _slot: OwnedSemaphorePermit,
}

impl Download {
    /// Returns the next chunk, or `None` once the data is complete. Fails unless it has the offered size. Cancel safe.
    pub async fn chunk(&mut self) -> Result<Option<Bytes>> {
        let invalid = |error: String| Err(io::Error::new(io::ErrorKind::InvalidData, error).into());
        let (size, received) = (self.size, self.received);
        loop {
            if let Some(end) = &self.end {
                return end.clone().map(|()| None);
            }
            self.end = Some(match self.session.run(self.reader.read()).await {
                Ok(to_node::Frame::Chunk(chunk)) if chunk.len() as u64 <= size - received => {
                    self.received += chunk.len() as u64;
                    return Ok(Some(chunk));
                }
                Ok(to_node::Frame::Chunk(_)) => {
                    invalid(format!("snapshot data exceeds the offered size of {size} bytes"))
                }
                Ok(to_node::Frame::End(_)) if received == size => Ok(()),
                Ok(to_node::Frame::End(_)) => invalid(format!("snapshot data ended after {received} of {size} bytes")),
                Ok(_) => continue,
                Err(error) => Err(error),
            });
        }
    }

    /// Reads the remaining data into memory. The limit is half of the memory that the process may use, according to
    /// its container, `ulimit -v` and the machine; on systems other than Linux, 2 GiB.
    ///
    /// It first waits until the data fits in [`Config::snapshot_memory_bytes`](crate::Config::snapshot_memory_bytes),
    /// where it counts until the download is accepted, rejected or dropped.
    pub async fn read_to_end(&mut self) -> Result<Vec<u8>> {
        let size = self.size - self.received;
        let rejected = |problem: &str| {
            Error::Rejected(format!(
                "snapshot data of {size} bytes {problem}; send it with send_snapshot, and stream it with \
                 Download::chunk (for raft-rs, enable Transport::stream_snapshots)"
            ))
        };
        // Finding the limit takes longer than reading a chunk.
        let limit = if size > CHUNK_BYTES as u64 { max_in_memory_bytes() } else { size };
        if size > limit {
            return Err(rejected(&format!("exceeds the in-memory limit of {limit} bytes")));
        }
        if self.reservation.is_none() {
            // The open fetch keeps the offer from expiring.
            self.reservation = Some(self.session.run(async { Ok(self.memory.reserve(size).await) }).await?);
        }
        let mut data = Vec::new();
        data.try_reserve_exact(size.try_into().unwrap_or(usize::MAX)).map_err(|_| rejected("cannot be allocated"))?;
        while let Some(chunk) = self.chunk().await? {
            data.extend_from_slice(&chunk);
        }
        Ok(data)
    }

    /// Reports to the sender that Raft has accepted the snapshot, after discarding any unread data.
    pub async fn accept(mut self) -> Result<()> {
        while self.chunk().await?.is_some() {}
        self.respond(String::new()).await
    }

    /// Reports a failure to the sender. The data need not have been read.
    pub async fn reject(self, reason: &str) -> Result<()> {
        self.respond(if reason.is_empty() { "no reason given" } else { reason }.to_owned()).await
    }

    async fn respond(mut self, error: String) -> Result<()> {
        let respond = async {
            self.writer.write([Frame::Result(proto::Result { error })]).await?;
            // Let the sidecar close first. Closing a socket that has unread input could lose the result.
            self.reader.drain().await;
            Ok(())
        };
        self.session.run(respond).await
    }
}
