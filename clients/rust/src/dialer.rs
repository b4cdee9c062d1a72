//! Parses the sidecar's URL and opens TCP, TLS or Unix socket connections to it.

use std::io;
#[cfg(any(unix, feature = "tls"))]
use std::path::PathBuf;

use hyper::Uri;
use socket2::SockRef;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

use crate::config::Config;
use crate::error::Error;
#[cfg(feature = "tls")]
use crate::tls;

/// The size of the socket buffers and hyper's buffers. It is kept small because heartbeats cannot
/// overtake entries that are already buffered. By default, Linux would grow socket buffers to
/// several megabytes.
pub(crate) const BUFFER_BYTES: usize = 128 << 10;

pub(crate) struct Dialer {
    address: Address,
    /// The value of the `Host` header.
    pub host: String,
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

pub(crate) trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

impl Dialer {
    pub fn new(config: &Config) -> Result<Dialer, Error> {
        #[cfg(unix)]
        if let Some(path) = config.url.strip_prefix("unix:").filter(|path| path.starts_with('/')) {
            return Ok(Dialer { address: Address::Unix(path.into()), host: "localhost".into() });
        }
        let url = config.url.trim_end_matches('/').parse::<Uri>().ok();
        let (scheme, host) = match url.as_ref().map(|url| (url.scheme_str(), url.authority(), url.path())) {
            Some((Some(scheme @ ("http" | "https")), Some(host), "/")) => (scheme, host),
            _ => {
                let form = "expected http(s)://HOST:PORT or unix:/PATH";
                return Err(Error::Config(format!("invalid sidecar URL {:?}: {form}", config.url)));
            }
        };
        let port = host.port_u16().unwrap_or(if scheme == "https" { 443 } else { 80 });
        let tcp = format!("{}:{port}", host.host());
        let address = if scheme == "https" { tls_address(tcp, host.host(), config)? } else { Address::Tcp(tcp) };
        Ok(Dialer { address, host: host.to_string() })
    }

    pub async fn dial(&self) -> Result<Box<dyn Stream>, Error> {
        Ok(match &self.address {
            Address::Tcp(address) => Box::new(connect_tcp(address).await?),
            #[cfg(unix)]
            Address::Unix(path) => Box::new(tokio::net::UnixStream::connect(path).await?),
            #[cfg(feature = "tls")]
            Address::Tls { address, name, ca_file } => {
                Box::new(tls::connect(connect_tcp(address).await?, name, ca_file).await?)
            }
        })
    }
}

async fn connect_tcp(address: &str) -> io::Result<TcpStream> {
    let stream = TcpStream::connect(address).await?;
    // Reject a socket that is connected to itself. This can happen when nothing is listening on a
    // local port and the kernel picks that port as the source port.
    if stream.local_addr()? == stream.peer_addr()? {
        return Err(io::ErrorKind::ConnectionRefused.into());
    }
    stream.set_nodelay(true)?;
    SockRef::from(&stream).set_recv_buffer_size(BUFFER_BYTES)?;
    SockRef::from(&stream).set_send_buffer_size(BUFFER_BYTES)?;
    Ok(stream)
}

#[cfg(not(feature = "tls"))]
fn tls_address(_: String, _: &str, config: &Config) -> Result<Address, Error> {
    Err(Error::Config(format!("invalid sidecar URL {:?}: https requires the tls feature", config.url)))
}

#[cfg(feature = "tls")]
fn tls_address(address: String, host: &str, config: &Config) -> Result<Address, Error> {
    let name = host.trim_matches(['[', ']']).to_string();
    match config.ca_file.clone() {
        Some(ca_file) => Ok(Address::Tls { address, name, ca_file }),
        None => Err(Error::Config(format!("invalid sidecar URL {:?}: https requires Config::ca_file", config.url))),
    }
}
