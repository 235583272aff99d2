//! Messages in a stream of bytes. Each one follows its length.

use std::io;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

const LEN_MAX: usize = 1 << 20;

/// Returns the frame of a message.
pub fn around(message: &[u8]) -> Vec<u8> {
    [&(message.len() as u32).to_be_bytes(), message].concat()
}

/// Returns a buffer for the message behind the first bytes of a frame.
pub fn buffer(header: [u8; 4]) -> Vec<u8> {
    let len = u32::from_be_bytes(header) as usize;
    assert!(len <= LEN_MAX, "the length of a frame is damaged");
    vec![0; len]
}

pub async fn write(stream: &mut (impl AsyncWrite + Unpin), message: &[u8]) -> io::Result<()> {
    stream.write_all(&around(message)).await?;
    stream.flush().await
}

pub async fn read(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Vec<u8>> {
    let mut header = [0; 4];
    stream.read_exact(&mut header).await?;
    let mut message = buffer(header);
    stream.read_exact(&mut message).await?;
    Ok(message)
}
