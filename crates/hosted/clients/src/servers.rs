//! The choice of a server.

use super::failure::Failure;
use super::link::{Deadline, Link, Server};
use super::random_below;

/// The servers of a URL. Each client begins at a random one, so that some clients are on each side of a partition.
pub(super) struct Servers {
    all: Vec<Server>,
    next: usize,
    /// Whether each operation begins at the same server. A redirection may still lead to another one.
    is_pinned: bool,
}

impl Servers {
    pub(super) fn new(all: Vec<Server>) -> Servers {
        Servers { next: random_below(all.len()), all, is_pinned: false }
    }

    /// `server` is a name with its port.
    pub(super) fn pinned(all: Vec<Server>, server: &str) -> Servers {
        let next =
            all.iter().position(|it| it.to_string() == server).expect("the harness names only servers of the URL");
        Servers { all, next, is_pinned: true }
    }

    pub(super) fn all(&self) -> &[Server] {
        &self.all
    }

    pub(super) fn named(&self, name: &str) -> &Server {
        self.all.iter().find(|server| server.name == name).expect("the harness names only servers of the URL")
    }

    /// Connects to the servers in turn, until `greet` accepts one. It must not send the operation.
    ///
    /// Of several failures it returns the one that says most: a wrong password, and not that a spare node is off.
    pub(super) fn find<T>(
        &mut self,
        deadline: Deadline,
        mut greet: impl FnMut(Link) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        if self.is_pinned {
            return Link::open(&self.all[self.next], deadline).and_then(greet);
        }
        let weight = |failure: &Failure| matches!(failure, Failure::Denied(_) | Failure::Silent(_));
        let mut failures = Vec::new();
        while failures.is_empty() || (failures.len() < self.all.len() && deadline.left().is_ok()) {
            let server = &self.all[self.next];
            self.next = (self.next + 1) % self.all.len();
            match Link::open(server, deadline).and_then(&mut greet) {
                Err(failure) if !matches!(failure, Failure::Foreign(_) | Failure::Garbage(_)) => failures.push(failure),
                result => return result,
            }
        }
        Err(failures.into_iter().max_by_key(weight).expect("the loop runs once"))
    }
}
