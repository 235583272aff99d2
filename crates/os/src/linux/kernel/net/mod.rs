//! TCP and UDP, over IPv4 and IPv6.
//!
//! | module | holds |
//! |---|---|
//! | `address` | addresses as programs write them, and routes |
//! | `endpoint` | the addresses of a socket, and the rules for sharing a port |
//! | `interface` | the two interfaces of a host |
//! | `netlink` | the lists of interfaces, addresses and routes |
//! | `udp` | all UDP sockets |
//! | `transport` | one side of a TCP connection on the wire |
//! | `dialogue` | the requests and answers on a connection |
//! | `tcp` | one TCP socket |
//! | `connections` | all TCP sockets |

pub mod address;
pub mod connections;
mod dialogue;
pub mod endpoint;
pub mod interface;
pub mod netlink;
pub mod tcp;
mod transport;
pub mod udp;
