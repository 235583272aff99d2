//! Decompression and digests.

use std::fmt::Write;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

use flate2::bufread::MultiGzDecoder;
use ruzstd::decoding::errors::{FrameDecoderError, ReadFrameHeaderError};
use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};
use sha2::{Digest, Sha256};

/// The limit for the files of all layers together, and for a decompressed archive.
pub(super) const BYTES_MAX: u64 = 32 << 30;

const GZIP: &[u8] = b"\x1f\x8b";
const ZSTD: &[u8] = b"\x28\xb5\x2f\xfd";

pub(super) fn too_large() -> io::Error {
    io::Error::other(format!("expected at most {} GiB of files", BYTES_MAX >> 30))
}

pub(super) fn is_compressed(start: &[u8]) -> bool {
    start.starts_with(GZIP) || start.starts_with(ZSTD)
}

/// The first bytes decide, because the manifest of `docker save` has no media types.
pub(super) fn decompressed(stream: impl Read + 'static) -> io::Result<Box<dyn Read>> {
    let mut stream: Box<dyn BufRead> = Box::new(BufReader::with_capacity(1 << 16, stream));
    Ok(match stream.fill_buf()? {
        start if start.starts_with(GZIP) => Box::new(MultiGzDecoder::new(stream)),
        start if start.starts_with(ZSTD) => Box::new(ZstdStream { stream, decoder: FrameDecoder::new() }),
        _ => stream,
    })
}

pub(super) fn digest_of(bytes: &[u8]) -> String {
    finish(Sha256::new_with_prefix(bytes))
}

pub(super) fn digest_of_file(path: &Path) -> io::Result<String> {
    let (mut file, mut hasher) = (BufReader::with_capacity(1 << 16, File::open(path)?), Sha256::new());
    while let len @ 1.. = file.fill_buf()?.len() {
        hasher.update(file.buffer());
        file.consume(len);
    }
    Ok(finish(hasher))
}

pub(super) fn finish(hasher: Sha256) -> String {
    let mut text = String::from("sha256:");
    hasher.finalize().iter().for_each(|byte| _ = write!(text, "{byte:02x}"));
    text
}

pub(super) fn expect_digest(expected: &str, received: &str) -> io::Result<()> {
    if expected == received {
        Ok(())
    } else {
        Err(io::Error::other(format!("expected the digest {expected}; received {received}")))
    }
}

/// A stream of zstd. With `zstd:chunked` it has a frame for each file, and skippable ones at its end.
struct ZstdStream {
    stream: Box<dyn BufRead>,
    decoder: FrameDecoder,
}

impl Read for ZstdStream {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        while self.decoder.can_collect() == 0 {
            if !self.decoder.is_finished() {
                self.decoder
                    .decode_blocks(&mut self.stream, BlockDecodingStrategy::UptoBlocks(1))
                    .map_err(io::Error::other)?;
            } else if self.stream.fill_buf()?.is_empty() {
                return Ok(0);
            } else {
                match self.decoder.reset(&mut self.stream) {
                    Err(FrameDecoderError::ReadFrameHeaderError(ReadFrameHeaderError::SkipFrame {
                        length, ..
                    })) => {
                        io::copy(&mut self.stream.by_ref().take(length.into()), &mut io::sink())?;
                    }
                    begun => begun.map_err(io::Error::other)?,
                }
            }
        }
        self.decoder.read(into)
    }
}
