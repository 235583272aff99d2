//! The answers of Docker's DNS server (RFC 1035). No query is forwarded, so a name outside of the zone does not exist.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use crate::linux::kernel::base::Random;
use crate::zone::Zone;

const HEAD_LEN: usize = 12;
const NAME_LEN_MAX: usize = 255;
const LABEL_LEN_MAX: u8 = 63;
/// The longest datagram for a client without EDNS.
const DATAGRAM_LEN: u16 = 512;
const TTL_S: u32 = 600;

/// The kinds of record.
const A: u16 = 1;
const PTR: u16 = 12;
const MX: u16 = 15;
const AAAA: u16 = 28;
const OPT: u16 = 41;

/// The flags in a header.
const IS_ANSWER: u16 = 0x8000;
const OPERATION: u16 = 0x7800;
const IS_TRUNCATED: u16 = 0x0200;
const WANTS_RECURSION: u16 = 0x0100;
const HAS_RECURSION: u16 = 0x0080;
const SKIPS_CHECKS: u16 = 0x0010;

/// The codes of errors, which share the field of the flags.
const FORMERR: u16 = 1;
const SERVFAIL: u16 = 2;
const NXDOMAIN: u16 = 3;
const NOTIMP: u16 = 4;

#[derive(Clone, Copy)]
pub enum Carrier {
    Datagram,
    Stream,
}

struct Question<'a> {
    /// In lower case, without a final dot.
    name: String,
    kind: u16,
    /// The answer repeats them.
    bytes: &'a [u8],
    /// The longest datagram that the client takes.
    room: u16,
}

/// Returns none for bytes that are no query.
pub fn answer(zone: &Zone, query: &[u8], carrier: Carrier, random: &mut Random) -> Option<Vec<u8>> {
    let (head, rest) = query.split_first_chunk::<HEAD_LEN>()?;
    let [id, flags, questions] = [0, 2, 4].map(|at| u16::from_be_bytes([head[at], head[at + 1]]));
    let header = |own: u16, questions: usize, records: usize| {
        let flags = IS_ANSWER | HAS_RECURSION | flags & (OPERATION | WANTS_RECURSION | SKIPS_CHECKS) | own;
        [id, flags, questions as u16, records as u16, 0, 0].map(u16::to_be_bytes).concat()
    };
    let question = match Question::read(rest) {
        _ if flags & IS_ANSWER != 0 => return None,
        _ if flags & OPERATION != 0 => return Some(header(NOTIMP, 0, 0)),
        Some(question) if questions == 1 => question,
        _ => return Some(header(FORMERR, 0, 0)),
    };
    let (mut own, mut values) = question.look_up(zone).map_or_else(|code| (code, Vec::new()), |values| (0, values));
    // Docker spreads clients over replicas like this.
    for index in (1..values.len()).rev() {
        values.swap(index, random.below(index + 1));
    }
    let room = usize::from(if let Carrier::Datagram = carrier { question.room } else { u16::MAX });
    let (mut body, mut count) = (question.bytes.to_vec(), 0);
    for value in values {
        // The name is a pointer to that of the question, and the class is the Internet.
        let start = [0xc000 | HEAD_LEN as u16, question.kind, 1].map(u16::to_be_bytes).concat();
        let record = [&start[..], &TTL_S.to_be_bytes(), &(value.len() as u16).to_be_bytes(), &value].concat();
        if HEAD_LEN + body.len() + record.len() > room {
            own |= IS_TRUNCATED;
            break;
        }
        body.extend(record);
        count += 1;
    }
    Some([header(own, 1, count), body].concat())
}

/// Returns the name in a query for an address, unless the zone has that name.
pub fn outside_name(zone: Option<&Zone>, query: &[u8]) -> Option<String> {
    let Question { name, kind, .. } = Question::read(query.get(HEAD_LEN..)?)?;
    let is_plain = !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    let is_known = zone.is_some_and(|zone| zone.addresses.contains_key(&name));
    (matches!(kind, A | AAAA) && is_plain && !is_known).then_some(name)
}

impl Question<'_> {
    fn read(bytes: &[u8]) -> Option<Question<'_>> {
        let (mut labels, mut rest) = (Vec::new(), bytes);
        loop {
            let (len, after) = rest.split_first().filter(|(len, _)| **len <= LABEL_LEN_MAX)?;
            let label;
            (label, rest) = after.split_at_checked((*len).into())?;
            if label.is_empty() {
                break;
            }
            labels.push(String::from_utf8_lossy(label).to_ascii_lowercase());
        }
        let name_len = Some(bytes.len() - rest.len()).filter(|len| *len <= NAME_LEN_MAX)?;
        let half = |at: usize| Some(u16::from_be_bytes(*rest.get(at..)?.first_chunk()?));
        // The record of EDNS follows the question. It has an empty name, and the length in place of its class.
        let room = half(7).filter(|_| rest[4] == 0 && half(5) == Some(OPT)).unwrap_or(0).max(DATAGRAM_LEN);
        Some(Question { name: labels.join("."), kind: half(0)?, bytes: bytes.get(..name_len + 4)?, room })
    }

    /// Returns the data of each record, or the code of an error.
    fn look_up(&self, zone: &Zone) -> Result<Vec<Vec<u8>>, u16> {
        if self.kind == PTR {
            let address = reversed(&self.name).filter(|address| zone.is_present(*address));
            let name = address.and_then(|address| zone.names.get(&address)).ok_or(NXDOMAIN)?;
            return Ok(vec![encoded(name).ok_or(SERVFAIL)?]);
        }
        let addresses = zone.addresses.get(&self.name).filter(|_| matches!(self.kind, A | AAAA | MX));
        let present = Vec::from_iter(addresses.into_iter().flatten().filter(|address| zone.is_present(**address)));
        let octets = |address: &IpAddr| match (address, self.kind) {
            (IpAddr::V4(address), A) => Some(address.octets().into()),
            (IpAddr::V6(address), AAAA) => Some(address.octets().into()),
            _ => None,
        };
        if present.is_empty() { Err(NXDOMAIN) } else { Ok(present.into_iter().filter_map(octets).collect()) }
    }
}

/// Returns the address in a name such as `2.0.0.10.in-addr.arpa`.
fn reversed(name: &str) -> Option<IpAddr> {
    if let Some(octets) = name.strip_suffix(".in-addr.arpa") {
        return Some(Ipv4Addr::from_bits(octets.parse::<Ipv4Addr>().ok()?.to_bits().swap_bytes()).into());
    }
    let digits = Vec::from_iter(name.strip_suffix(".ip6.arpa")?.rsplit('.'));
    let digits = Some(digits).filter(|digits| digits.len() == 32 && digits.iter().all(|digit| digit.len() == 1))?;
    Some(Ipv6Addr::from_bits(u128::from_str_radix(&digits.concat(), 16).ok()?).into())
}

/// Returns none for a name that DNS cannot express.
fn encoded(name: &str) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    for label in name.split('.') {
        bytes.push(u8::try_from(label.len()).ok().filter(|len| (1..=LABEL_LEN_MAX).contains(len))?);
        bytes.extend(label.bytes());
    }
    bytes.push(0);
    (bytes.len() <= NAME_LEN_MAX).then_some(bytes)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// The name `web` has 40 addresses, and the first one has a name with too long a label.
    fn zone() -> Zone {
        let addresses = Vec::from_iter((1..=40).map(|number| IpAddr::from([10, 0, 0, number])));
        let names = [(addresses[0], "x".repeat(64))].into();
        Zone { addresses: [("web".into(), addresses)].into(), names, ..Zone::default() }
    }

    fn query(name: &str, kind: u16) -> Vec<u8> {
        [&[0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0][..], &encoded(name).unwrap(), &kind.to_be_bytes(), &[0, 1]].concat()
    }

    /// Returns the flags of the answer, and the number of its records.
    fn ask(query: &[u8], carrier: Carrier) -> Option<(u16, u8)> {
        let answer = answer(&zone(), query, carrier, &mut Random(1))?;
        Some((u16::from_be_bytes([answer[2], answer[3]]), answer[7]))
    }

    #[test]
    fn long_answer_is_truncated_unless_edns_or_tcp_has_room() {
        let plain = query("web", A);
        let mut extended = [&plain[..], &[0, 0, 41, 4, 208, 0, 0, 0, 0, 0, 0]].concat();
        extended[11] = 1;
        assert_eq!(ask(&plain, Carrier::Datagram), Some((0x8380, 30)));
        assert_eq!(ask(&extended, Carrier::Datagram), Some((0x8180, 40)));
        assert_eq!(ask(&plain, Carrier::Stream), Some((0x8180, 40)));
    }

    #[test]
    fn odd_query_gets_an_error_or_no_answer() {
        let plain = query("web", A);
        let changed = |at: usize, byte: u8| [&plain[..at], &[byte], &plain[at + 1..]].concat();
        for (query, flags) in [
            (query("web", MX), Some(0x8180)),
            (query("web", 16), Some(0x8183)),
            (query("1.0.0.10.in-addr.arpa", PTR), Some(0x8182)),
            (changed(5, 2), Some(0x8181)),
            (changed(12, 0xc0), Some(0x8181)),
            (plain[..plain.len() - 1].into(), Some(0x8181)),
            (changed(2, 0x28), Some(0xa884)),
            (changed(2, 0x81), None),
            (plain[..11].into(), None),
        ] {
            assert_eq!(ask(&query, Carrier::Datagram), flags.map(|flags| (flags, 0)), "{query:?}");
        }
    }

    proptest! {
        #[test]
        fn answer_to_any_question_has_the_id_of_its_query(bytes in prop::collection::vec(0..5u8, 0..24)) {
            let query = [&query("web", A)[..HEAD_LEN], &bytes].concat();
            prop_assert!(answer(&zone(), &query, Carrier::Datagram, &mut Random(1)).unwrap().starts_with(&[0, 7]));
        }
    }
}
