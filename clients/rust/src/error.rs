use std::sync::Arc;
use std::{fmt, io};

use crate::proto::goodbye::Reason;
use crate::proto::{self, Goodbye};

/// A result whose error is this crate's [`Error`].
pub type Result<T> = std::result::Result<T, Error>;

/// Why an operation failed, or why the client stopped.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Error {
    /// The [`Config`](crate::Config) is invalid.
    Config(String),
    /// The sidecar belongs to another member or cluster. The node must stop.
    WrongMember(String),
    /// The member was removed from the cluster. The node must stop, and its ID must not be reused.
    Removed(String),
    /// The client was closed.
    Closed,
    /// There is no session, or the session ended during the operation.
    Disconnected,
    /// The sidecar or the recipient rejected the operation.
    Rejected(String),
    /// A connection failed, or the snapshot data could not be read.
    Io(Arc<io::Error>),
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Config(detail) | Error::Rejected(detail) => f.write_str(detail),
            Error::WrongMember(detail) => write!(f, "wrong sidecar: {detail}"),
            Error::Removed(detail) => write!(f, "removed from the cluster: {detail}"),
            Error::Closed => f.write_str("the client is closed"),
            Error::Disconnected => f.write_str("not connected to the sidecar"),
            Error::Io(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for Error {}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Error {
        Error::Io(Arc::new(error))
    }
}

impl Goodbye {
    pub(crate) fn into_error(self) -> Error {
        match self.reason() {
            Reason::WrongMember => Error::WrongMember(self.detail),
            Reason::Removed => Error::Removed(self.detail),
            _ => io::Error::other(format!("the sidecar closed the connection: {}", self.detail)).into(),
        }
    }
}

impl proto::Result {
    pub(crate) fn into_result(self) -> Result<()> {
        if self.error.is_empty() { Ok(()) } else { Err(Error::Rejected(self.error)) }
    }
}
