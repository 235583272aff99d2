//! Acknowledged writes that no later read has checked. The system could have lost them unnoticed.

/// The objects of a run, by their index.
#[derive(Clone, Debug, Default)]
pub(crate) struct Unread {
    objects: Vec<Object>,
    is_healed: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Object {
    Unwritten,
    Unread,
    Read,
}

impl Unread {
    /// Takes an answered operation. It may do both, as a compare-and-swap does.
    pub(crate) fn answered(&mut self, object: usize, reads: bool, writes: bool) {
        if self.objects.len() <= object {
            self.objects.resize(object + 1, Object::Unwritten);
        }
        let object = &mut self.objects[object];
        // No fault threatens a write after the heal.
        if writes && !self.is_healed {
            *object = Object::Unread;
        } else if reads && *object == Object::Unread {
            *object = Object::Read;
        }
    }

    /// A read before the death of a node does not show what survived it.
    pub(crate) fn node_died(&mut self) {
        self.objects.iter_mut().filter(|object| **object == Object::Read).for_each(|object| *object = Object::Unread);
    }

    pub(crate) fn healed(&mut self) {
        self.is_healed = true;
    }

    /// The number of objects with such a write.
    pub(crate) fn count(&self) -> u64 {
        self.objects.iter().filter(|object| **object == Object::Unread).count() as u64
    }
}
