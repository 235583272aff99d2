//! The same core in the simulator and over real sockets.

mod client;
mod server;
mod simulated;
mod sockets;
