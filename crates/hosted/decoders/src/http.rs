//! HTTP/1.0 and 1.1, with the lengths of bodies by RFC 9112, section 6.3.

use httparse::{EMPTY_HEADER, Header, ParserConfig, Status};
use sim::{DependencyFault, DependencyFaults};

use super::framer::ExpectedFrame;
use super::stand_in::head_len;
use super::text::{TEXT_MAX, masked, shown};
use super::{DecodedMessage, DecodedSegment, MessageKind, PendingRequests, ProtocolDecoder, Purpose, Side};

const METHODS: [&str; 7] = ["GET", "POST", "PUT", "DELETE", "PATCH", "HEAD", "OPTIONS"];

const READS: [&str; 3] = ["GET", "HEAD", "OPTIONS"];

const HEAD_MAX: usize = 64 << 10;

#[derive(Default)]
struct HttpDecoder {
    streams: [ParseState; 2],
    pending: PendingRequests<Request>,
    /// The name, the purpose and the text of the request whose body is under way. No server acts before its end.
    unfinished: Option<(String, Purpose, String)>,
    /// Whether the last head has been that of a `HEAD`, or of the response to one.
    is_at_head: bool,
}

struct Request {
    name: String,
    purpose: Purpose,
}

enum ParseState {
    /// The lines so far.
    Head(Vec<u8>),
    Body(usize),
    ChunkSize,
    Chunk(usize),
    ChunkEnd,
    Trailers,
}

pub(super) fn recognise(start: &[u8], _port: u16) -> Option<Box<dyn ProtocolDecoder>> {
    let has_target = |rest: &[u8]| rest.starts_with(b" /") || rest.starts_with(b" http://");
    let is_http = METHODS.iter().any(|method| start.strip_prefix(method.as_bytes()).is_some_and(has_target));
    is_http.then(|| Box::<HttpDecoder>::default() as _)
}

impl Default for ParseState {
    fn default() -> ParseState {
        ParseState::Head(Vec::new())
    }
}

impl ParseState {
    fn is_idle(&self) -> bool {
        matches!(self, ParseState::Head(head) if head.is_empty())
    }
}

impl ProtocolDecoder for HttpDecoder {
    fn expects(&self, side: Side) -> ExpectedFrame {
        match self.streams[side as usize] {
            ParseState::Body(len) | ParseState::Chunk(len) => ExpectedFrame::Bytes(len),
            _ => ExpectedFrame::Line,
        }
    }

    fn take(&mut self, side: Side, part: &[u8], messages: &mut Vec<DecodedMessage>) -> Option<()> {
        self.streams[side as usize] = match std::mem::take(&mut self.streams[side as usize]) {
            ParseState::Head(head) if part.is_empty() && head.is_empty() => ParseState::default(),
            ParseState::Head(head) if part.is_empty() => {
                let head = [&head[..], b"\n"].concat();
                if side == Side::Client { self.request(&head)? } else { self.response(&head, messages)? }
            }
            // Another protocol would never send the empty line.
            ParseState::Head(head) if head.is_empty() && !part.windows(7).any(|it| it == b"HTTP/1.") => return None,
            ParseState::Head(mut head) => {
                head.extend([part, b"\n"].concat());
                (head.len() <= HEAD_MAX).then_some(ParseState::Head(head))?
            }
            ParseState::Body(len) => {
                self.end_request(side, messages);
                messages.extend((len > 0).then(|| DecodedMessage::data(shown(part, TEXT_MAX))));
                ParseState::default()
            }
            ParseState::ChunkSize => match httparse::parse_chunk_size(&[part, b"\r\n"].concat()).ok()? {
                Status::Complete((_, 0)) => ParseState::Trailers,
                Status::Complete((_, size)) => ParseState::Chunk(size.try_into().ok()?),
                Status::Partial => return None,
            },
            ParseState::Chunk(_) => {
                messages.push(DecodedMessage::data(shown(part, TEXT_MAX)));
                ParseState::ChunkEnd
            }
            ParseState::ChunkEnd => part.is_empty().then_some(ParseState::ChunkSize)?,
            ParseState::Trailers if part.is_empty() => {
                self.end_request(side, messages);
                ParseState::default()
            }
            ParseState::Trailers => ParseState::Trailers,
        };
        Some(())
    }

    fn owes_response(&self) -> bool {
        !self.pending.0.is_empty() || matches!(self.streams[Side::Server as usize], ParseState::Body(_))
    }

    fn is_idle(&self) -> bool {
        self.pending.0.is_empty() && self.streams.iter().all(ParseState::is_idle)
    }

    fn faults(&self, DecodedSegment { side, bytes, messages, .. }: &DecodedSegment<'_>) -> DependencyFaults {
        let mut counted = messages.iter().filter(|message| message.role != MessageKind::Data);
        let is_alone = counted.next().is_some() && counted.next().is_none();
        let is_refusable = is_alone && self.pending.0.len() == 1 && self.streams.iter().all(ParseState::is_idle);
        // A client may have read the first segments of a head.
        let is_replaceable = is_alone && self.pending.0.is_empty() && bytes.starts_with(b"HTTP/1.");
        let has_body = self.is_within_response() || messages.last().is_some_and(|last| last.role == MessageKind::Data);
        match side {
            Side::Client => DependencyFaults::NONE
                .with_if(DependencyFault::Unavailable, is_refusable)
                .with_if(DependencyFault::TooManyRequests, is_refusable),
            // A client cannot notice the early end of a body without a length. The decoder leaves such a body at once.
            Side::Server => DependencyFaults::NONE
                .with_if(DependencyFault::GatewayTimeout, is_replaceable)
                .with_if(DependencyFault::Truncation, is_replaceable && has_body && head_len(bytes).is_some()),
        }
    }

    fn is_http(&self) -> bool {
        true
    }

    fn is_at_head(&self) -> bool {
        self.is_at_head
    }

    fn is_within_response(&self) -> bool {
        !matches!(self.streams[Side::Server as usize], ParseState::Head(_))
    }
}

impl HttpDecoder {
    fn request(&mut self, head: &[u8]) -> Option<ParseState> {
        let mut headers = room_for(head);
        let mut request = httparse::Request::new(&mut headers);
        request.parse(head).ok().filter(Status::is_complete)?;
        let (method, target) = (request.method?, request.path?);
        let path = target.split('?').next().unwrap_or(target);
        let name = format!("{} {}", masked(method.as_bytes()), masked(path.as_bytes()));
        let purpose = if READS.contains(&method) { Purpose::Other } else { Purpose::Write };
        let text = shown(format!("{method} {target}").as_bytes(), TEXT_MAX);
        self.is_at_head = method == "HEAD";
        let pending = Request { name: name.clone(), purpose };
        self.pending.push(pending).filter(|()| method != "CONNECT")?;
        self.unfinished = Some((name, purpose, text));
        Some(body_of(request.headers)?.unwrap_or(ParseState::Body(0)))
    }

    /// A client can act on the status, so the response counts from the end of its head.
    fn response(&mut self, head: &[u8], messages: &mut Vec<DecodedMessage>) -> Option<ParseState> {
        let mut headers = room_for(head);
        let mut response = httparse::Response::new(&mut headers);
        let mut parser = ParserConfig::default();
        parser.allow_obsolete_multiline_headers_in_responses(true).allow_spaces_after_header_name_in_responses(true);
        parser.parse_response(&mut response, head).ok().filter(Status::is_complete)?;
        let status = response.code?;
        let text = shown(format!("{status} {}", response.reason.unwrap_or_default()).as_bytes(), TEXT_MAX);
        if status < 200 && status != 101 {
            messages.push(DecodedMessage::data(text));
            return Some(ParseState::default());
        }
        let request = self.pending.0.pop_front()?;
        self.is_at_head = request.name.starts_with("HEAD ");
        messages.push(DecodedMessage::response(
            request.name,
            request.purpose,
            super::ResponseStatus::Http(status),
            text,
        ));
        match status {
            101 => None,
            _ if self.is_at_head || [204, 304].contains(&status) => Some(ParseState::default()),
            // A body without a length lasts until the connection ends.
            _ => body_of(response.headers)?,
        }
    }

    fn end_request(&mut self, side: Side, messages: &mut Vec<DecodedMessage>) {
        if let Some((name, purpose, text)) = self.unfinished.take_if(|_| side == Side::Client) {
            messages.push(DecodedMessage::request(&name, purpose, false, text));
        }
    }
}

fn room_for(head: &[u8]) -> Vec<Header<'static>> {
    vec![EMPTY_HEADER; head.split(|byte| *byte == b'\n').count()]
}

/// Returns the body that these headers announce, if any. The outer none is for a length that is no number.
fn body_of(headers: &[Header<'_>]) -> Option<Option<ParseState>> {
    let last_item = |name: &str| {
        let header = headers.iter().rfind(|header| header.name.eq_ignore_ascii_case(name))?;
        header.value.rsplit(|byte| *byte == b',').next().map(<[u8]>::trim_ascii)
    };
    Some(match (last_item("transfer-encoding"), last_item("content-length")) {
        (Some(coding), _) => coding.eq_ignore_ascii_case(b"chunked").then_some(ParseState::ChunkSize),
        (None, Some(length)) => Some(ParseState::Body(str::from_utf8(length).ok()?.parse().ok()?)),
        (None, None) => None,
    })
}
