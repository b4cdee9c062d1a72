//! A sidecar whose frames a test reads and writes. It sends no pings, so it looks frozen after four seconds.

use prost::Message as _;
use rafthttp_sidecar::Config;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

pub use crate::proto::from_node::Frame as In;
pub use crate::proto::to_node::Frame as Out;
use crate::proto::{self, FromNode, Hello, ToNode, Welcome};
use crate::soon;

pub const WELCOME: Out = Out::Welcome(Welcome { session: 7, max_message_bytes: 1000, reports_progress: true });

pub struct Sidecar(TcpListener);

pub struct Connection(pub BufReader<TcpStream>);

impl Sidecar {
    pub async fn start() -> (Sidecar, Config) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let config = Config::new(format!("http://{}", listener.local_addr().unwrap()), 1, 1);
        (Sidecar(listener), config)
    }

    /// Accepts a connection, and responds to its request.
    pub async fn respond(&self, response: &str) -> Connection {
        let mut stream = BufReader::new(soon(self.0.accept()).await.unwrap().0);
        let mut request = String::new();
        while !request.ends_with("\r\n\r\n") {
            assert_ne!(stream.read_line(&mut request).await.unwrap(), 0);
        }
        stream.write_all(response.as_bytes()).await.unwrap();
        Connection(stream)
    }

    /// Accepts and upgrades a connection, and returns it with its first frame.
    pub async fn accept(&self) -> (Connection, In) {
        let mut connection = self.respond("HTTP/1.1 101 Switching Protocols\r\n\r\n").await;
        let first = connection.read().await.unwrap();
        (connection, first)
    }

    pub async fn session(&self) -> (Connection, Hello) {
        let (mut connection, In::Hello(hello)) = self.accept().await else { panic!("expected a Hello") };
        connection.write(WELCOME).await;
        (connection, hello)
    }
}

impl Connection {
    /// Returns the next frame other than a ping, or `None` when the client has closed the connection.
    pub async fn read(&mut self) -> Option<In> {
        loop {
            match self.read_any().await? {
                In::Ping(_) => {}
                frame => return Some(frame),
            }
        }
    }

    /// Like [`Connection::read`], but also returns pings.
    pub async fn read_any(&mut self) -> Option<In> {
        let mut prefix = Vec::new();
        while prefix.last().is_none_or(|byte| *byte >= 0x80) {
            prefix.push(soon(self.0.read_u8()).await.ok()?);
        }
        let mut frame = vec![0; prost::decode_length_delimiter(&prefix[..]).unwrap()];
        self.0.read_exact(&mut frame).await.ok()?;
        Some(FromNode::decode(&frame[..]).unwrap().frame.unwrap())
    }

    pub async fn write(&mut self, frame: Out) {
        self.0.write_all(&ToNode { frame: Some(frame) }.encode_length_delimited_to_vec()).await.unwrap();
    }
}

pub fn result(error: &str) -> proto::Result {
    proto::Result { error: error.into() }
}
