//! Opens connections to the sidecar, and reads and writes their frames.

use std::fmt::Debug;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use bytes::{Buf, BytesMut};
use prost::Message as _;
use socket2::SockRef;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::proto::{FromNode, ToNode, from_node, to_node};
use crate::{Config, Error, Result};

/// How long either side may be silent or suspended. The protocol fixes the value.
pub(crate) const SESSION_TIMEOUT: Duration = Duration::from_secs(4);
pub(crate) const PING_INTERVAL: Duration = Duration::from_secs(1);
/// For a session. Small, because an urgent message cannot overtake the data in a socket buffer.
const SOCKET_BUFFER_BYTES: usize = 128 << 10;
const READ_BYTES: usize = 64 << 10;
const MAX_RESPONSE_BYTES: usize = 8 << 10;
/// The size limit of a frame. On a session, the sidecar's limit for messages is added; see rule 11 of the protocol.
const BASE_FRAME_BYTES: u64 = 2 << 20;
const MAX_VARINT_BYTES: usize = 10;

trait Stream: AsyncRead + AsyncWrite + Debug + Send + Sync + Unpin {}

impl<T: AsyncRead + AsyncWrite + Debug + Send + Sync + Unpin> Stream for T {}

/// What a connection carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    Session,
    /// One snapshot. The operating system sizes the socket buffers.
    Transfer,
}

#[derive(Debug)]
enum Address {
    Tcp(String, u16),
    #[cfg(feature = "tls")]
    Tls(String, u16, crate::tls::Tls),
    #[cfg(unix)]
    Unix(PathBuf),
}

impl Address {
    fn parse(config: &Config) -> std::result::Result<Address, &'static str> {
        const SYNTAX: &str = "expected http(s)://HOST:PORT or unix:/PATH";
        #[cfg(unix)]
        if let Some(path) = config.url.strip_prefix("unix:").filter(|path| !path.is_empty()) {
            return Ok(Address::Unix(path.into()));
        }
        let (scheme, authority) = config.url.trim_end_matches('/').split_once("://").ok_or(SYNTAX)?;
        let (host, port) = authority.rsplit_once(':').filter(|(host, _)| !host.is_empty()).ok_or(SYNTAX)?;
        let (host, port) = (host.trim_matches(['[', ']']).to_owned(), port.parse().map_err(|_| SYNTAX)?);
        match scheme {
            #[cfg(feature = "tls")]
            "http" if config.tls.is_some() => Err("TLS is configured, so the scheme must be https"),
            "http" => Ok(Address::Tcp(host, port)),
            #[cfg(feature = "tls")]
            "https" => Ok(Address::Tls(host, port, config.tls.clone().ok_or("https needs Config::ca_file")?)),
            #[cfg(not(feature = "tls"))]
            "https" => Err("https needs the feature \"tls\""),
            _ => Err(SYNTAX),
        }
    }

    async fn connect(&self, purpose: Purpose) -> io::Result<Box<dyn Stream>> {
        Ok(match self {
            Address::Tcp(host, port) => Box::new(connect_tcp(host, *port, purpose).await?),
            #[cfg(feature = "tls")]
            Address::Tls(host, port, tls) => {
                Box::new(tls.connect(host, connect_tcp(host, *port, purpose).await?).await?)
            }
            #[cfg(unix)]
            Address::Unix(path) => {
                let stream = tokio::net::UnixStream::connect(path).await.map_err(explain_denial)?;
                limit_buffers(SockRef::from(&stream), purpose)?;
                Box::new(stream)
            }
        })
    }
}

#[cfg(unix)]
fn explain_denial(error: io::Error) -> io::Error {
    if error.kind() != io::ErrorKind::PermissionDenied {
        return error;
    }
    let remedy = "run the node as the sidecar's user, or set the sidecar's --node-socket-mode";
    io::Error::new(error.kind(), format!("{error}; {remedy}"))
}

async fn connect_tcp(host: &str, port: u16, purpose: Purpose) -> io::Result<TcpStream> {
    let stream = TcpStream::connect((host, port)).await?;
    stream.set_nodelay(true)?;
    limit_buffers(SockRef::from(&stream), purpose)?;
    Ok(stream)
}

fn limit_buffers(socket: SockRef<'_>, purpose: Purpose) -> io::Result<()> {
    if purpose == Purpose::Transfer {
        return Ok(());
    }
    socket.set_send_buffer_size(SOCKET_BUFFER_BYTES)?;
    socket.set_recv_buffer_size(SOCKET_BUFFER_BYTES)
}

#[derive(Debug)]
pub(crate) struct Connector {
    address: Address,
    host_header: String,
    token_file: Option<PathBuf>,
}

async fn read_token(path: &Path) -> io::Result<String> {
    let token = String::from_utf8_lossy(&tokio::fs::read(path).await?).trim().to_owned();
    if token.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Ok(token);
    }
    let problem = "the token contains whitespace or non-ASCII characters; save it as one line of UTF-8 without a byte \
                   order mark";
    Err(io::Error::new(io::ErrorKind::InvalidData, problem))
}

impl Connector {
    pub(crate) fn new(config: &Config) -> Result<Connector> {
        let url = &config.url;
        let address = Address::parse(config).map_err(|why| Error::Config(format!("invalid URL {url:?}: {why}")))?;
        let authority = url.strip_prefix("http://").or(url.strip_prefix("https://")).unwrap_or("localhost");
        let host_header = authority.trim_end_matches('/').to_owned();
        Ok(Connector { address, host_header, token_file: config.token_file.clone() })
    }

    /// Connects and upgrades to the session protocol.
    pub(crate) async fn connect(&self, purpose: Purpose) -> Result<(Reader, Writer)> {
        let mut request = format!(
            "GET /v1/session HTTP/1.1\r\nHost: {}\r\nConnection: Upgrade\r\nUpgrade: rafthttp-session\r\n",
            self.host_header
        );
        if let Some(path) = &self.token_file {
            let token = read_token(path).await.map_err(|error| {
                io::Error::new(error.kind(), format!("cannot read token file {}: {error}", path.display()))
            })?;
            request += &format!("Authorization: Bearer {token}\r\n");
        }
        let mut stream = self.address.connect(purpose).await?;
        stream.write_all((request + "\r\n").as_bytes()).await?;
        stream.flush().await?;
        let (input, output) = tokio::io::split(stream);
        let mut reader = Reader { input, buffer: BytesMut::new(), max_frame_bytes: BASE_FRAME_BYTES, is_pinged: false };
        reader.read_upgrade().await?;
        Ok((reader, Writer(output)))
    }
}

#[derive(Debug)]
pub(crate) struct Reader {
    input: ReadHalf<Box<dyn Stream>>,
    buffer: BytesMut,
    pub(crate) max_frame_bytes: u64,
    /// Whether the sidecar pings, so that silence fails a read.
    pub(crate) is_pinged: bool,
}

impl Reader {
    /// Returns the next known frame, or a Goodbye as an error. Cancel safe.
    pub(crate) async fn read(&mut self) -> Result<to_node::Frame> {
        loop {
            match self.decode()? {
                Some(ToNode { frame: Some(to_node::Frame::Goodbye(goodbye)) }) => return Err(goodbye.into_error()),
                Some(ToNode { frame: Some(frame) }) => return Ok(frame),
                Some(ToNode { frame: None }) => {}
                None => self.fill().await?,
            }
        }
    }

    /// Discards frames until the connection ends, and returns the reason.
    pub(crate) async fn drain(&mut self) -> Error {
        loop {
            if let Err(reason) = self.read().await {
                return reason;
            }
        }
    }

    fn decode(&mut self) -> io::Result<Option<ToNode>> {
        let mut rest = &self.buffer[..];
        let length = match prost::decode_length_delimiter(&mut rest) {
            Ok(length) if length as u64 <= self.max_frame_bytes => length,
            Ok(length) => {
                let error = format!("frame of {length} bytes exceeds the limit of {} bytes", self.max_frame_bytes);
                return Err(io::Error::new(io::ErrorKind::InvalidData, error));
            }
            Err(_) if self.buffer.len() < MAX_VARINT_BYTES => return Ok(None),
            Err(_) => return Err(io::Error::new(io::ErrorKind::InvalidData, "invalid frame length")),
        };
        if rest.len() < length {
            // Grow the buffer once for a chunk, instead of doubling it. A session's frames can be far larger.
            let missing = length - rest.len();
            if length > READ_BYTES && length as u64 <= BASE_FRAME_BYTES {
                self.buffer.reserve(missing);
            }
            return Ok(None);
        }
        self.buffer.advance(self.buffer.len() - rest.len());
        Ok(Some(ToNode::decode(self.buffer.split_to(length).freeze())?))
    }

    async fn fill(&mut self) -> io::Result<()> {
        // Messages share the buffer's allocation, so use it up before allocating the next.
        if self.buffer.capacity() == self.buffer.len() {
            self.buffer.reserve(READ_BYTES.max(self.buffer.len()));
        }
        // Wait in steps. A single timeout could expire while this process is stalled, although input has arrived.
        let mut silence = Duration::ZERO;
        while !self.is_pinged || silence < SESSION_TIMEOUT {
            match timeout(PING_INTERVAL, self.input.read_buf(&mut self.buffer)).await {
                Ok(Ok(0)) => {
                    return Err(io::Error::new(io::ErrorKind::UnexpectedEof, "the sidecar closed the connection"));
                }
                Ok(read) => return read.map(drop),
                Err(_) => silence += PING_INTERVAL,
            }
        }
        Err(io::Error::new(io::ErrorKind::TimedOut, format!("the sidecar was silent for {SESSION_TIMEOUT:?}")))
    }

    async fn read_upgrade(&mut self) -> Result<()> {
        let head = loop {
            match self.buffer.windows(4).position(|window| window == b"\r\n\r\n") {
                Some(end) => break String::from_utf8_lossy(&self.buffer.split_to(end + 4)).into_owned(),
                None if self.buffer.len() < MAX_RESPONSE_BYTES => self.fill().await?,
                None => return Err(io::Error::new(io::ErrorKind::InvalidData, "invalid HTTP response").into()),
            }
        };
        if head.starts_with("HTTP/1.1 101") {
            return Ok(());
        }
        let mut headers = head.lines().filter_map(|line| line.split_once(':'));
        let length = headers.find(|(name, _)| name.eq_ignore_ascii_case("content-length"));
        let length = length.and_then(|(_, value)| value.trim().parse().ok()).unwrap_or(0);
        while self.buffer.len() < MAX_RESPONSE_BYTES.min(length) {
            self.fill().await?;
        }
        let (status, body) = (head.lines().next().unwrap_or_default(), String::from_utf8_lossy(&self.buffer));
        Err(Error::Rejected(format!("the sidecar responded with {status}: {}", body.trim())))
    }
}

#[derive(Debug)]
pub(crate) struct Writer(WriteHalf<Box<dyn Stream>>);

impl Writer {
    /// Sends the frames in one write.
    pub(crate) async fn write(&mut self, frames: impl IntoIterator<Item = from_node::Frame>) -> io::Result<()> {
        let mut buffer = Vec::new();
        for frame in frames {
            let frame = FromNode { frame: Some(frame) };
            buffer.reserve(MAX_VARINT_BYTES + frame.encoded_len());
            frame.encode_length_delimited(&mut buffer)?;
        }
        self.0.write_all(&buffer).await?;
        self.0.flush().await
    }

    pub(crate) async fn shutdown(&mut self) -> io::Result<()> {
        self.0.shutdown().await
    }
}

#[cfg(test)]
mod tests {
    use super::read_token;

    #[tokio::test]
    async fn names_byte_order_mark_in_token_file() {
        let path = std::env::temp_dir().join(format!("rafthttp-token-{}", std::process::id()));
        std::fs::write(&path, "\u{feff}secret\r\n").unwrap();
        let result = read_token(&path).await;
        std::fs::remove_file(path).unwrap();
        assert!(result.unwrap_err().to_string().contains("byte order mark"));
    }
}
