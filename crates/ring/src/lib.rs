//! A consistent-hash ring that does no I/O.
//!
//! A [`Ring`] is an immutable snapshot that assigns each key to a node. Each member places a chosen number of virtual
//! nodes on a circle of 2^64 positions. A key belongs to the first virtual node at or after its own position (Karger et
//! al. 1997, *Consistent Hashing and Random Trees*; virtual nodes as in DeCandia et al. 2007, *Dynamo*, §4.2). A change
//! of members creates a new snapshot, and [`Ring::diff`] returns exactly the keys that move, with their old and new
//! owners.
//!
//! ```
//! use ring::{NodeId, Ring};
//!
//! let ring = Ring::from_names(["ada", "bob", "eve"])?;
//! assert_eq!(ring.owner_of("apples").and_then(NodeId::as_str), Some("eve"));
//! assert_eq!(ring.nodes_of("apples").take(2).count(), 2, "the owner and the next node");
//!
//! // A node joins. The plan contains all moves, and each of them goes to the new node.
//! let grown = ring.with_name("dan")?;
//! let plan = ring.diff(&grown);
//! assert!(plan.moves().iter().all(|movement| movement.to.as_ref().and_then(NodeId::as_str) == Some("dan")));
//!
//! // The node leaves again. The ring then equals the original, including all tokens.
//! assert_eq!(grown.without_name("dan")?, ring);
//! assert_eq!(grown.without_name("dan")?.digest(), ring.digest());
//! # Ok::<(), ring::Error>(())
//! ```
//!
//! [`Ring::new`] takes members with weights. A [`Layout`] adds zones and a number of replicas to a ring. A [`ReplicaPlan`]
//! compares two layouts.
//!
//! # Installation
//!
//! The package is `squall-ring`, and its library is `ring`, like the library for cryptography. If you depend on both, rename
//! this one, and write `use hash_ring::Ring`:
//!
//! ```toml
//! [dependencies]
//! hash_ring = { package = "squall-ring", path = "../squall/crates/ring" }
//! ring = "0.17"
//! ```
//!
//! # Guarantees
//!
//! - **Totality**: with at least one member, every key has exactly one owner. Without members, the owner is `None`. No
//!   input causes a panic.
//! - **Safe collisions**: tokens are sorted by (position, node id, virtual node), so tokens at equal positions have a
//!   defined order. All guarantees below hold even with collisions, not only with high probability.
//! - **Order independence**: a ring depends only on the set of its members. After any sequence of joins, leaves and
//!   weight changes, equal members give equal tokens and an equal [`Digest`].
//! - **Monotonicity**: a join moves keys only to the new node, and a leave only from the removed node. A weight change
//!   moves keys only to or from the node with the new weight. Weights are numbers of virtual nodes, not shares of a
//!   total: the first V virtual nodes of a node do not depend on its weight.
//! - **Stable preference lists**: a join inserts the node into every key's clockwise order of nodes, and does not
//!   reorder the others. So a preference list changes by at most one node.
//! - **Exact plans**: a key changes its owner if and only if it lies in a range of the plan.
//!
//! A *scheme* maps names and keys to positions. The default is [`V1`]. The file `docs/systems/ring-v1.md` in the repository
//! specifies it for other languages, with test vectors.
//!
//! # Scope
//!
//! The crate reads no clock, draws no randomness, does no I/O, starts no threads, iterates over no hash map, and uses
//! neither floats nor `unsafe`. It has no switch for tests.
//!
//! It does not track failed nodes, load limits, or the distribution of new snapshots. These are decisions of the host.
//!
//! # Map
//!
//! | module | contents |
//! |---|---|
//! | `ring` | the snapshot: construction, changes, lookups |
//! | `scheme` | the mapping of names and keys to positions; V1 |
//! | `table` | the sorted tokens: building, merging, filtering, searching |
//! | `buckets` | an index for searches in constant time and sorting in linear time |
//! | `walk` | the distinct nodes clockwise from a position |
//! | `plan` | the moves between two snapshots |
//! | `layout` | replicas in different zones |
//! | `replica_plan` | the copies, drops and promotions between two layouts |
//! | `digest` | the fingerprint of a ring |
//! | `member`, `id`, `position` | the types of the interface |

mod buckets;
mod digest;
mod id;
mod layout;
mod member;
mod plan;
mod position;
mod replica_plan;
mod ring;
mod scheme;
mod table;
mod walk;

pub use digest::Digest;
pub use id::{Error, NodeId};
pub use layout::{Layout, Zone};
pub use member::Member;
pub use plan::{Move, MovementPlan};
pub use position::{KeyRange, Position};
pub use replica_plan::{ReplicaMove, ReplicaPlan, WrongMove};
pub use ring::{DEFAULT_VNODES, MAX_TOKENS, Ring};
pub use scheme::{Scheme, V1};
pub use table::Token;
pub use walk::Walk;
