//! Requests to the sidecar, each on a connection of its own.

use std::error::Error as AnyError;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use http_body_util::{BodyExt, Empty, Full};
use hyper::body::{Body, Incoming};
use hyper::client::conn::http1;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HOST};
use hyper::{Method, Request, Uri};
use hyper_util::rt::TokioIo;
use serde_json::Value;
use socket2::SockRef;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::task::JoinHandle;
use tokio::time::timeout;

use crate::config::Config;
use crate::error::Error;

/// The size of a write. Small messages are batched up to it.
pub(crate) const CHUNK_BYTES: usize = 64 << 10;

const DIAL_TIMEOUT: Duration = Duration::from_secs(5);
/// Limits the buffers of the socket and of hyper, in which a heartbeat cannot overtake entries. Linux would allow megabytes.
const BUFFER_BYTES: usize = 128 << 10;
const ASK_TIMEOUT: Duration = Duration::from_secs(5);
/// An error has one line, and the status of many peers a few hundred KiB.
const MAX_TEXT_BYTES: usize = 16 << 20;

pub(crate) struct Api {
    address: Address,
    /// The header Host.
    host: String,
    token_file: Option<PathBuf>,
}

enum Address {
    Tcp(String),
    #[cfg(unix)]
    Unix(PathBuf),
    #[cfg(feature = "tls")]
    Tls {
        address: String,
        name: String,
        ca_file: PathBuf,
    },
}

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

impl Api {
    pub fn new(config: &Config) -> Result<Api, Error> {
        let token_file = config.token_file.clone();
        #[cfg(unix)]
        if let Some(path) = config.url.strip_prefix("unix:").filter(|path| path.starts_with('/')) {
            return Ok(Api { address: Address::Unix(path.into()), host: "localhost".into(), token_file });
        }
        let url = config.url.trim_end_matches('/').parse::<Uri>().ok();
        let (scheme, host) = match url.as_ref().map(|url| (url.scheme_str(), url.authority(), url.path())) {
            Some((Some(scheme @ ("http" | "https")), Some(host), "/")) => (scheme, host),
            _ => {
                let form = "expected http(s)://HOST:PORT or unix:/PATH";
                return Err(Error::Config(format!("the sidecar's URL is {:?}: {form}", config.url)));
            }
        };
        let port = host.port_u16().unwrap_or(if scheme == "https" { 443 } else { 80 });
        let tcp = format!("{}:{port}", host.host());
        let address = if scheme == "https" { secure(tcp, host.host(), config)? } else { Address::Tcp(tcp) };
        Ok(Api { address, host: host.to_string(), token_file })
    }

    async fn dial(&self) -> Result<Box<dyn Stream>, Error> {
        Ok(match &self.address {
            Address::Tcp(address) => Box::new(tcp(address).await?),
            #[cfg(unix)]
            Address::Unix(path) => Box::new(tokio::net::UnixStream::connect(path).await?),
            #[cfg(feature = "tls")]
            Address::Tls { address, name, ca_file } => Box::new(tls::secure(tcp(address).await?, name, ca_file).await?),
        })
    }

    /// Makes a request. A response that refuses it is an error.
    pub async fn request<B>(
        &self,
        method: Method,
        path: &str,
        headers: &[(&str, &str)],
        body: B,
    ) -> Result<ResponseBody, Error>
    where
        B: Body<Data = Bytes> + Send + 'static,
        B::Error: Into<Box<dyn AnyError + Send + Sync>>,
    {
        let mut request = Request::builder().method(method).uri(path).header(HOST, &self.host);
        for &(name, value) in headers {
            request = request.header(name, value);
        }
        if let Some(file) = &self.token_file {
            let token = fs::read_to_string(file).map_err(|reason| failed_file("token", file, &reason))?;
            request = request.header(AUTHORIZATION, format!("Bearer {}", token.trim()));
        }
        let request = request.body(body).map_err(io::Error::other)?;
        let stream = timeout(DIAL_TIMEOUT, self.dial()).await.map_err(io::Error::from)??;
        let (mut sender, connection) = http1::Builder::new()
            .max_buf_size(BUFFER_BYTES)
            .handshake(TokioIo::new(stream))
            .await
            .map_err(with_causes)?;
        // How it ends is told to the request too.
        let connection = Connection(tokio::spawn(async move { drop(connection.await) }));
        let response = sender.send_request(request).await.map_err(with_causes)?;
        let status = response.status();
        let mut response =
            ResponseBody { body: response.into_body(), buffer: BytesMut::new(), _connection: connection };
        if status.is_success() {
            return Ok(response);
        }
        let text = response.text().await?;
        let error =
            serde_json::from_slice::<Value>(&text).ok().and_then(|json| Some(json["error"].as_str()?.to_string()));
        let text = error.unwrap_or_else(|| String::from_utf8_lossy(&text).into_owned());
        Err(Error::Refused { status: status.as_u16(), text })
    }

    /// Opens a streaming response. Only its headers have a timeout.
    pub async fn get(&self, path: &str) -> Result<ResponseBody, Error> {
        timeout(ASK_TIMEOUT, self.request(Method::GET, path, &[], Empty::new())).await.map_err(io::Error::from)?
    }

    /// Makes a short request, with or without JSON, and returns the text of the response.
    pub async fn ask(&self, method: Method, path: &str, json: &str) -> Result<Bytes, Error> {
        let headers = [(CONTENT_TYPE.as_str(), "application/json")];
        let headers = if json.is_empty() { &headers[..0] } else { &headers };
        let body = Full::from(json.to_string());
        let asked = async { self.request(method, path, headers, body).await?.text().await };
        timeout(ASK_TIMEOUT, asked).await.map_err(io::Error::from)?
    }
}

/// The path of a received snapshot's separate data.
pub(crate) fn snapshot_path(group: u64, term: u64, index: u64) -> String {
    match group {
        0 => format!("/v1/snapshots/{term}-{index}"),
        _ => format!("/v1/snapshots/{group}-{term}-{index}"),
    }
}

async fn tcp(address: &str) -> io::Result<TcpStream> {
    let stream = TcpStream::connect(address).await?;
    // While nobody listens at a local port, the kernel may choose it as the source, and TCP connects it to itself.
    if stream.local_addr()? == stream.peer_addr()? {
        return Err(io::ErrorKind::ConnectionRefused.into());
    }
    stream.set_nodelay(true)?;
    SockRef::from(&stream).set_recv_buffer_size(BUFFER_BYTES)?;
    SockRef::from(&stream).set_send_buffer_size(BUFFER_BYTES)?;
    Ok(stream)
}

/// Ends when it is dropped.
struct Connection(JoinHandle<()>);

impl Drop for Connection {
    fn drop(&mut self) {
        self.0.abort();
    }
}

pub(crate) struct ResponseBody {
    body: Incoming,
    buffer: BytesMut,
    _connection: Connection,
}

impl ResponseBody {
    /// The next piece of the body, or none at its end.
    pub async fn piece(&mut self) -> Result<Option<Bytes>, Error> {
        while let Some(frame) = self.body.frame().await {
            if let Ok(piece) = frame.map_err(with_causes)?.into_data() {
                return Ok(Some(piece));
            }
        }
        Ok(None)
    }

    /// Exactly so many bytes.
    pub async fn take(&mut self, length: usize) -> Result<Bytes, Error> {
        while self.buffer.len() < length {
            self.more().await?;
        }
        let bytes = self.buffer.split_to(length).freeze();
        if length > 16 * BUFFER_BYTES {
            // The remainder would keep the large allocation alive.
            self.buffer = BytesMut::from(&self.buffer[..]);
        }
        Ok(bytes)
    }

    /// The next line, without its end.
    pub async fn line(&mut self) -> Result<String, Error> {
        loop {
            if let Some(length) = self.buffer.iter().position(|&byte| byte == b'\n') {
                let line = self.buffer.split_to(length + 1);
                return Ok(String::from_utf8_lossy(&line).trim_end().to_string());
            }
            self.more().await?;
        }
    }

    async fn more(&mut self) -> Result<(), Error> {
        let piece = self.piece().await?.ok_or_else(|| io::Error::other("the sidecar ended its response"))?;
        self.buffer.reserve(piece.len().max(CHUNK_BYTES));
        self.buffer.extend_from_slice(&piece);
        Ok(())
    }

    pub async fn text(&mut self) -> Result<Bytes, Error> {
        while let Some(piece) = self.piece().await? {
            self.buffer.extend_from_slice(&piece);
            if self.buffer.len() > MAX_TEXT_BYTES {
                return Err(io::Error::other(format!("the response has more than {MAX_TEXT_BYTES} bytes")).into());
            }
        }
        Ok(self.buffer.split().freeze())
    }
}

/// hyper's errors keep what has happened in their sources.
fn with_causes(error: hyper::Error) -> io::Error {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(error) = source {
        text = format!("{text}: {error}");
        source = error.source();
    }
    io::Error::other(text)
}

fn failed_file(what: &str, file: &Path, reason: &dyn AnyError) -> io::Error {
    io::Error::other(format!("cannot use the {what} in {}: {reason}", file.display()))
}

#[cfg(not(feature = "tls"))]
fn secure(_: String, _: &str, config: &Config) -> Result<Address, Error> {
    Err(Error::Config(format!("the sidecar's URL is {:?}: https needs the feature tls of this crate", config.url)))
}

#[cfg(feature = "tls")]
fn secure(address: String, host: &str, config: &Config) -> Result<Address, Error> {
    let name = host.trim_matches(['[', ']']).to_string();
    match config.ca_file.clone() {
        Some(ca_file) => Ok(Address::Tls { address, name, ca_file }),
        None => Err(Error::Config(format!("the sidecar's URL is {:?}: https needs a ca_file", config.url))),
    }
}

#[cfg(feature = "tls")]
mod tls {
    use std::io;
    use std::path::Path;
    use std::sync::Arc;

    use tokio::net::TcpStream;
    use tokio_rustls::TlsConnector;
    use tokio_rustls::client::TlsStream;
    use tokio_rustls::rustls::pki_types::pem::PemObject;
    use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
    use tokio_rustls::rustls::{ClientConfig, RootCertStore};

    use super::failed_file;

    pub async fn secure(stream: TcpStream, name: &str, ca_file: &Path) -> io::Result<TlsStream<TcpStream>> {
        let failed = |reason: &dyn std::error::Error| failed_file("CA", ca_file, reason);
        let mut trusted = RootCertStore::empty();
        for certificate in CertificateDer::pem_file_iter(ca_file).map_err(|reason| failed(&reason))? {
            let certificate = certificate.map_err(|reason| failed(&reason))?;
            trusted.add(certificate).map_err(|reason| failed(&reason))?;
        }
        // It has no key exchange that withstands quantum computers. Neither has the sidecar's JVM.
        #[allow(deprecated)]
        let provider = tokio_rustls::rustls::crypto::ring::default_provider();
        let config = ClientConfig::builder_with_provider(Arc::new(provider))
            .with_safe_default_protocol_versions()
            .map_err(io::Error::other)?
            .with_root_certificates(trusted)
            .with_no_client_auth();
        let name = ServerName::try_from(name.to_string()).map_err(io::Error::other)?;
        TlsConnector::from(Arc::new(config)).connect(name, stream).await
    }
}
