//! TCP and UDP, over IPv4 and IPv6.
//!
//! | module | holds |
//! |---|---|
//! | `address` | addresses as programs write them, and routes |
//! | `endpoint` | the addresses of a socket, and the rules for sharing a port |
//! | `interface` | the two interfaces of a host |
//! | `netlink` | the sockets of netlink |
//! | `routes` | their lists of interfaces, addresses and routes |
//! | `table` | the rows in the tables of sockets |
//! | `errors` | the entries of an error queue |
//! | `udp` | all UDP sockets |
//! | `transport` | one side of a TCP connection on the wire |
//! | `dialogue` | the requests and answers on a connection |
//! | `tcp` | one TCP socket |
//! | `connections` | all TCP sockets |
//! | `dns` | the answers to queries of DNS |
//! | `resolver` | the DNS server of a container |

pub mod address;
pub mod connections;
mod dialogue;
mod dns;
pub mod endpoint;
mod errors;
pub mod interface;
pub mod netlink;
pub mod resolver;
pub mod routes;
pub mod table;
pub mod tcp;
mod transport;
pub mod udp;
