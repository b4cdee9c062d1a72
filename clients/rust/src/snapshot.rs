//! Snapshot transfers. Each has its own connection, which its future or its [`Download`] owns.

use std::pin::pin;
use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::select;
use tokio::sync::{Notify, SemaphorePermit};

use crate::connection::{Connector, Reader, Writer};
use crate::proto::from_node::Frame;
use crate::proto::{self, End, FetchSnapshot, SendSnapshot, SnapshotOffer, to_node};
use crate::state::SessionHandle;
use crate::{Message, Result};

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
    let (mut reader, mut writer) = connector.connect().await?;
    let Snapshot { message, inline, size } = snapshot;
    let request =
        SendSnapshot { session: session.id, message: Some(message.into_proto()), inline, size, report_progress: true };
    let ready = Notify::new();
    // A failed write only ends the upload. The reader then finds the result or the reason.
    let upload = async {
        let mut data = pin!(data);
        let mut written = writer.write([Frame::SendSnapshot(request)]).await;
        if session.reports_progress {
            ready.notified().await;
        }
        while written.is_ok() {
            let mut chunk = BytesMut::with_capacity(CHUNK_BYTES);
            if data.read_buf(&mut chunk).await? == 0 {
                let _ = writer.write([Frame::End(End {})]).await;
                break;
            }
            written = writer.write([Frame::Chunk(chunk.freeze())]).await;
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
}

impl Offer {
    pub(crate) fn new(offer: SnapshotOffer, session: SessionHandle, connector: Arc<Connector>) -> Offer {
        let SnapshotOffer { id, message, inline, size } = offer;
        Offer { id, message: Message::from_proto(message.unwrap_or_default()), inline, size, session, connector }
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
        let (reader, mut writer) = self.session.run(self.connector.connect()).await?;
        let request = Frame::FetchSnapshot(FetchSnapshot { session: self.session.id, id: self.id });
        self.session.run(async { Ok(writer.write([request]).await?) }).await?;
        Ok(Download { reader, writer, session: self.session, is_complete: false })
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
    is_complete: bool,
}

impl Download {
    /// Returns the next chunk, or `None` once the data is complete. Cancel safe.
    pub async fn chunk(&mut self) -> Result<Option<Bytes>> {
        while !self.is_complete {
            match self.session.run(self.reader.read()).await? {
                to_node::Frame::Chunk(chunk) => return Ok(Some(chunk)),
                to_node::Frame::End(_) => self.is_complete = true,
                _ => {}
            }
        }
        Ok(None)
    }

    /// Reports to the sender that Raft has accepted the snapshot.
    pub async fn accept(self) -> Result<()> {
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
