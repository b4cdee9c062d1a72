//! The HTTP client for the sidecar's API. Each request uses a new connection.

use std::error::Error as AnyError;
use std::fs;
use std::io;
use std::path::PathBuf;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use http_body_util::{BodyExt, Empty, Full};
use hyper::body::{Body, Incoming};
use hyper::client::conn::http1;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HOST};
use hyper::{Method, Request};
use hyper_util::rt::TokioIo;
use serde_json::Value;
use tokio::task::JoinHandle;
use tokio::time::timeout;

use crate::config::Config;
use crate::dialer::{BUFFER_BYTES, Dialer};
use crate::error::Error;

/// The target size of a write. Small messages are batched up to this size.
pub(crate) const CHUNK_BYTES: usize = 64 << 10;

const DIAL_TIMEOUT: Duration = Duration::from_secs(5);
const CALL_TIMEOUT: Duration = Duration::from_secs(5);
/// The size limit for buffered responses. The largest expected response is the status of a large
/// cluster, which is a few hundred KiB.
const MAX_TEXT_BYTES: usize = 16 << 20;

pub(crate) struct Api {
    dialer: Dialer,
    token_file: Option<PathBuf>,
}

impl Api {
    pub fn new(config: &Config) -> Result<Api, Error> {
        Ok(Api { dialer: Dialer::new(config)?, token_file: config.token_file.clone() })
    }

    /// Sends a request. Returns `Error::Status` for a non-2xx response.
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
        let mut request = Request::builder().method(method).uri(path).header(HOST, &self.dialer.host);
        for &(name, value) in headers {
            request = request.header(name, value);
        }
        if let Some(file) = &self.token_file {
            let token = fs::read_to_string(file)
                .map_err(|error| io::Error::other(format!("cannot read token file {}: {error}", file.display())))?;
            request = request.header(AUTHORIZATION, format!("Bearer {}", token.trim()));
        }
        let request = request.body(body).map_err(io::Error::other)?;
        let stream = timeout(DIAL_TIMEOUT, self.dialer.dial()).await.map_err(io::Error::from)??;
        let (mut sender, connection) = http1::Builder::new()
            .max_buf_size(BUFFER_BYTES)
            .handshake(TokioIo::new(stream))
            .await
            .map_err(with_causes)?;
        // Connection errors also surface through the request, so the result can be ignored.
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
        Err(Error::Status { status: status.as_u16(), text })
    }

    /// Opens a streaming response. The timeout applies only to the response headers.
    pub async fn get(&self, path: &str) -> Result<ResponseBody, Error> {
        timeout(CALL_TIMEOUT, self.request(Method::GET, path, &[], Empty::new())).await.map_err(io::Error::from)?
    }

    /// Sends a short request with an optional JSON body and returns the response body.
    pub async fn call(&self, method: Method, path: &str, json: &str) -> Result<Bytes, Error> {
        let headers = [(CONTENT_TYPE.as_str(), "application/json")];
        let headers = if json.is_empty() { &headers[..0] } else { &headers };
        let body = Full::from(json.to_string());
        let response = async { self.request(method, path, headers, body).await?.text().await };
        timeout(CALL_TIMEOUT, response).await.map_err(io::Error::from)?
    }
}

/// Returns the URL path of a received snapshot's data.
pub(crate) fn snapshot_path(group: u64, term: u64, index: u64) -> String {
    match group {
        0 => format!("/v1/snapshots/{term}-{index}"),
        _ => format!("/v1/snapshots/{group}-{term}-{index}"),
    }
}

/// Aborts the connection task on drop.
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
    /// Returns the next chunk, or `None` at the end of the body.
    pub async fn chunk(&mut self) -> Result<Option<Bytes>, Error> {
        while let Some(frame) = self.body.frame().await {
            if let Ok(chunk) = frame.map_err(with_causes)?.into_data() {
                return Ok(Some(chunk));
            }
        }
        Ok(None)
    }

    /// Reads exactly `length` bytes.
    pub async fn read_exact(&mut self, length: usize) -> Result<Bytes, Error> {
        while self.buffer.len() < length {
            self.fill_buffer().await?;
        }
        let bytes = self.buffer.split_to(length).freeze();
        if length > 16 * BUFFER_BYTES {
            // Copy the remainder so that it does not keep the large allocation alive.
            self.buffer = BytesMut::from(&self.buffer[..]);
        }
        Ok(bytes)
    }

    /// Reads the next line and strips the line terminator.
    pub async fn read_line(&mut self) -> Result<String, Error> {
        loop {
            if let Some(length) = self.buffer.iter().position(|&byte| byte == b'\n') {
                let line = self.buffer.split_to(length + 1);
                return Ok(String::from_utf8_lossy(&line).trim_end().to_string());
            }
            self.fill_buffer().await?;
        }
    }

    async fn fill_buffer(&mut self) -> Result<(), Error> {
        let chunk = self.chunk().await?.ok_or_else(|| io::Error::other("response closed by the sidecar"))?;
        self.buffer.reserve(chunk.len().max(CHUNK_BYTES));
        self.buffer.extend_from_slice(&chunk);
        Ok(())
    }

    pub async fn text(&mut self) -> Result<Bytes, Error> {
        while let Some(chunk) = self.chunk().await? {
            self.buffer.extend_from_slice(&chunk);
            if self.buffer.len() > MAX_TEXT_BYTES {
                return Err(io::Error::other(format!("response exceeds the limit of {MAX_TEXT_BYTES} bytes")).into());
            }
        }
        Ok(self.buffer.split().freeze())
    }
}

/// Converts a hyper error to an I/O error whose message includes the chain of causes, because
/// hyper's own messages omit them.
fn with_causes(error: hyper::Error) -> io::Error {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(error) = source {
        text = format!("{text}: {error}");
        source = error.source();
    }
    io::Error::other(text)
}
