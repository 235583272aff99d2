//! The address spaces of processes. The real kernel has their pages, and the model knows what they show.

mod code;
mod maps;
mod regions;
mod segments;

use std::cell::{RefCell, RefMut};
use std::collections::BTreeMap;
use std::rc::Rc;

pub use self::code::{Code, Counter, Module};
pub use self::maps::{ADDRESSES, Map, Maps, PAGE_LEN};
pub use self::regions::{Backing, Region, Regions, View};
pub use self::segments::{Segment, Segments};
use super::Kernel;
use super::error::{ENOMEM, Error};

/// An address space. After `vfork`, two processes have the same.
#[derive(Default)]
pub struct Space {
    /// None while the first space is in the node's own real process.
    pub memory: RefCell<Option<Box<dyn RealMemory>>>,
    usage: RefCell<Usage>,
    maps: RefCell<Maps>,
    /// Empty for a linked program.
    regions: RefCell<Regions>,
    attached: RefCell<Attached>,
    code: RefCell<Code>,
}

/// The pages of a space in a real process. They end with this value.
pub trait RealMemory {
    /// Directs all following copies and maps to these pages.
    fn select(&self);
}

/// The bytes that a guest has taken of each region, and the number of its traps.
#[derive(Clone, Copy, Default)]
pub struct Usage {
    pub maps: usize,
    pub low_maps: usize,
    pub heap: usize,
    pub trampolines: [usize; 2],
    pub traps: usize,
    /// Whether a page can refuse a store that its region allows.
    pub has_unlisted_guards: bool,
    pub first_stack: FirstStack,
}

/// The addresses of what `execve` has put on the stack.
#[derive(Clone, Copy, Default)]
pub struct FirstStack {
    pub pointer: usize,
    /// The start and the end of the auxiliary vector.
    pub facts: [usize; 2],
    /// The start of the arguments, that of the variables, and their end.
    pub texts: [usize; 3],
}

/// The shared segments in a space, by their addresses.
pub type Attached = BTreeMap<usize, Rc<Segment>>;

impl Space {
    pub fn usage(&self) -> RefMut<'_, Usage> {
        self.usage.borrow_mut()
    }

    pub fn maps(&self) -> RefMut<'_, Maps> {
        self.maps.borrow_mut()
    }

    pub fn regions(&self) -> RefMut<'_, Regions> {
        self.regions.borrow_mut()
    }

    /// Returns the address for a new map of a file. The race detector of Go puts its shadow memory among these addresses.
    pub fn place_file(&self, len: usize) -> Result<usize, Error> {
        self.regions().gap(self.maps().reserve(len)?..ADDRESSES.end, len, PAGE_LEN).ok_or(ENOMEM)
    }

    /// Whether a store cannot fail, and no other space sees it.
    pub fn takes_private_store(&self, start: usize, len: usize) -> bool {
        !self.usage().has_unlisted_guards && self.regions().is_private_memory(start, len)
    }

    pub fn code(&self) -> RefMut<'_, Code> {
        self.code.borrow_mut()
    }

    pub fn attached(&self) -> RefMut<'_, Attached> {
        self.attached.borrow_mut()
    }

    /// Returns the space of a child, for a copy of the pages. No page may be dirty.
    pub fn fork(&self, memory: Box<dyn RealMemory>, kernel: &mut Kernel) -> Space {
        let maps = self.maps().inherit(kernel).into();
        Space {
            memory: Some(memory).into(),
            usage: self.usage.clone(),
            maps,
            regions: self.regions.clone(),
            code: self.code.clone(),
            attached: self.attached.clone(),
        }
    }

    /// Forgets all regions. No page may be dirty.
    pub fn clear(&self, kernel: &mut Kernel) {
        self.usage.take();
        self.attached.take();
        self.code.take();
        self.maps.take().forget(&(0..usize::MAX), kernel);
    }
}
