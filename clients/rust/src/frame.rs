//! Encodes and decodes the binary frames of the sidecar's HTTP API.

use std::io;

use bytes::{Buf, BufMut, Bytes};
use protobuf::Message as _;
use raft::eraftpb::Message;

use crate::api::ResponseBody;
use crate::envelope::{Address, Envelope};
use crate::error::Error;

// WIRE: these markers appear in place of the length field. If a frame has both, SEPARATE precedes
// ENVELOPE.
const SEPARATE: u64 = u64::from_be_bytes(*b"SEPARATE");
const ENVELOPE: u64 = u64::from_be_bytes(*b"ENVELOPE");
/// WIRE: the largest valid frame length. A larger value indicates a framing error.
const MAX_LENGTH: u64 = 1 << 40;
/// WIRE: a MsgSnapshot above this size is sent in a separate request. Messages above this size are
/// also encoded and decoded on a blocking thread.
pub(crate) const LARGE_BYTES: usize = 512 << 10;

pub(crate) fn encode(to: Address, message: &Message) -> io::Result<Bytes> {
    let body = message.write_to_bytes().map_err(io::Error::other)?;
    let mut header = Vec::with_capacity(4 * size_of::<u64>());
    if to.group != 0 {
        header.put_u64(ENVELOPE);
        header.put_u64(to.group);
        header.put_u64(to.member);
    }
    header.put_u64(body.len() as u64);
    // Insert the header into the existing buffer to avoid allocating another copy of a large
    // message.
    let mut frame = body;
    frame.reserve_exact(header.len());
    frame.splice(..0, header);
    Ok(frame.into())
}

/// A received frame with an undecoded body.
pub(crate) struct Frame {
    pub separate_data_bytes: Option<u64>,
    pub body: Bytes,
    group: u64,
    member: Option<u64>,
}

impl Frame {
    pub async fn read(response: &mut ResponseBody) -> Result<Frame, Error> {
        let (mut separate_data_bytes, mut group, mut member) = (None, 0, None);
        let mut length = response.read_exact(size_of::<u64>()).await?.get_u64();
        if length == SEPARATE {
            let mut header = response.read_exact(2 * size_of::<u64>()).await?;
            (separate_data_bytes, length) = (Some(header.get_u64()), header.get_u64());
        }
        if length == ENVELOPE {
            let mut header = response.read_exact(3 * size_of::<u64>()).await?;
            (group, member, length) = (header.get_u64(), Some(header.get_u64()), header.get_u64());
        }
        let length = usize::try_from(length)
            .ok()
            .filter(|_| length <= MAX_LENGTH)
            .ok_or_else(|| io::Error::other(format!("invalid frame length {length}")))?;
        Ok(Frame { separate_data_bytes, body: response.read_exact(length).await?, group, member })
    }

    pub fn decode(self) -> io::Result<Envelope> {
        let mut message = Message::default();
        message.merge_from_bytes(&self.body).map_err(io::Error::other)?;
        Ok(Envelope { group: self.group, member: self.member.unwrap_or(message.from), message })
    }
}
