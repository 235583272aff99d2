//! The breakpoints in an address space.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::rc::Rc;

use crate::code::{Location, SiteList, Sites};

/// A map of a file's code.
#[derive(Clone)]
pub struct Module {
    pub addresses: Range<usize>,
    /// The address that the first byte of the file would have.
    pub origin: usize,
    pub sites: Rc<Sites>,
    /// Its sites for preemption, once they are armed.
    pub switches: Option<Rc<SiteList>>,
}

impl Module {
    /// The address of a position in the file, if this map shows it.
    pub fn address(&self, offset: u32) -> Option<usize> {
        Some(self.origin.wrapping_add(offset as usize)).filter(|address| self.addresses.contains(address))
    }

    pub fn location(&self, address: usize) -> Location {
        Location { file: self.sites.identity, offset: address.wrapping_sub(self.origin) as u32 }
    }
}

/// The code that counts the rounds of a spin loop.
#[derive(Clone)]
pub struct Counter {
    /// The address of the first instruction that it replaces.
    pub head: usize,
    pub page: usize,
    pub place: Rc<str>,
}

#[derive(Clone, Default)]
pub struct Code {
    /// A module outlasts its map: some servers copy their code to huge pages at the same addresses, with our breakpoints.
    pub modules: Vec<Module>,
    pub counters: Vec<Counter>,
    /// Whether another thread can reach this memory. Only then are the sites for preemption in use.
    pub is_preemptible: bool,
    /// The number of hits of each such site, by its address.
    pub hits: BTreeMap<usize, u32>,
    /// Those that are not armed: the [time](crate::linux::kernel::Kernel::site_clock) at which that changes, the address, and the byte there.
    pub resting: BTreeSet<(u64, usize, u8)>,
}

impl Code {
    pub fn module(&self, address: usize) -> Option<&Module> {
        self.modules.iter().rev().find(|module| module.addresses.contains(&address))
    }

    /// Forgets the code at addresses that get other code.
    pub fn forget(&mut self, addresses: &Range<usize>) {
        self.modules.retain(|it| it.addresses.start < addresses.start || it.addresses.end > addresses.end);
        self.counters.retain(|counter| !addresses.contains(&counter.head));
        self.resting.retain(|(_, address, _)| !addresses.contains(address));
    }
}
