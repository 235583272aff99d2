//! The bytes between nodes.
//!
//! A connection begins with [`MAGIC`] and a [`Greeting`]. Then any number of [`Frame`]s follow. Each of these values has a
//! length and a checksum, 4 bytes each and big-endian, before its bytes in the format of `postcard`.

use std::io::{self, ErrorKind};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use store::{NodeId, Packet, Request, Response};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

/// The name and the version of the protocol.
pub(crate) const MAGIC: [u8; 8] = *b"squall/1";

/// The largest frame. A packet has at most a few messages of each group.
const BYTES_MAX: u32 = 1 << 30;

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Greeting {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    /// The address of the sender. The placement does not have that of a new node.
    pub(crate) address: String,
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Frame {
    Packet(Packet),
    Request(Request),
    Response(Response),
}

pub(crate) fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::to_allocvec(value).expect("frames are plain data")
}

pub(crate) async fn write(stream: &mut (impl AsyncWrite + Unpin), bytes: &[u8]) -> io::Result<()> {
    stream.write_u32(checked_len(bytes.len())?).await?;
    stream.write_u32(crc32c::crc32c(bytes)).await?;
    stream.write_all(bytes).await
}

pub(crate) async fn read<T: DeserializeOwned>(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<T> {
    let len = checked_len(stream.read_u32().await? as usize)?;
    let expected = stream.read_u32().await?;
    // The buffer grows with the data, so a wrong length reserves little memory.
    let mut bytes = Vec::with_capacity(len.min(1 << 16) as usize);
    if stream.take(len.into()).read_to_end(&mut bytes).await? < len as usize {
        return Err(ErrorKind::UnexpectedEof.into());
    }
    let received = crc32c::crc32c(&bytes);
    if received != expected {
        return Err(invalid(format!("expected checksum {expected:08x}, received {received:08x}")));
    }
    postcard::from_bytes(&bytes).map_err(|error| invalid(error.to_string()))
}

/// Reads the beginning of a connection to the node `own`.
pub(crate) async fn read_greeting(stream: &mut (impl AsyncRead + Unpin), own: NodeId) -> io::Result<Greeting> {
    let mut magic = [0; MAGIC.len()];
    stream.read_exact(&mut magic).await?;
    if magic != MAGIC {
        return Err(invalid(format!("expected `{}`, received `{}`", MAGIC.escape_ascii(), magic.escape_ascii())));
    }
    match read(stream).await? {
        Greeting { to, .. } if to != own => {
            Err(invalid(format!("expected a greeting for {own}, received one for {to}")))
        }
        greeting => Ok(greeting),
    }
}

fn checked_len(len: usize) -> io::Result<u32> {
    let checked = u32::try_from(len).ok().filter(|len| *len <= BYTES_MAX);
    checked.ok_or_else(|| invalid(format!("expected a frame of at most {BYTES_MAX} bytes, received {len}")))
}

fn invalid(reason: String) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, reason)
}
