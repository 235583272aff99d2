//! A node of the sharded [`store`] on real sockets and files. `docs/systems/store.md` describes its use.
//!
//! ```no_run
//! # async fn serve() -> Result<(), node::Error> {
//! let settings = node::Settings::read("node1.toml".as_ref())?;
//! let node = node::Node::start(settings).await?;
//! node.run(|notice| println!("{notice}"), std::future::pending()).await
//! # }
//! ```
//!
//! # Map
//!
//! ```text
//! http ──commands──▶ driver: Store and Client ◀──frames──▶ network
//!                       ▲▼ records, syncs
//!                      disk
//! ```
//!
//! | module | contents |
//! |---|---|
//! | `node` | start and stop |
//! | `driver` | the task that owns the store and its client |
//! | `http` | the API for clients and operators |
//! | `preconditions` | entity tags, `If-Match` and `If-None-Match` |
//! | `network`, `frame` | connections between nodes, and their bytes |
//! | `listener` | a limit on open connections |
//! | `disk` | the thread that owns the journal |
//! | `metrics` | counters for Prometheus |
//! | `report`, `overview` | the state of one node, and of the cluster as a table |
//! | `http_client` | requests to the API |
//! | `settings`, `error` | the configuration file; the reasons to stop |

mod disk;
mod driver;
mod error;
mod frame;
mod http;
mod http_client;
mod listener;
mod metrics;
mod network;
mod node;
mod overview;
mod preconditions;
mod report;
mod settings;

pub use error::Error;
pub use http_client::{HttpClient, HttpError};
pub use node::Node;
pub use overview::Overview;
pub use settings::{Contact, Founder, Settings, Tuning};
