//! A small map from nodes to values.

use sim::NodeId;

/// A value for each process. Most runs have low numbers, so the number is the index.
#[derive(Clone, Debug)]
pub(crate) struct ByNode<T>(Vec<Option<T>>);

impl<T> Default for ByNode<T> {
    fn default() -> ByNode<T> {
        ByNode(Vec::new())
    }
}

impl<T: Default> ByNode<T> {
    #[inline(always)]
    pub(crate) fn get_mut(&mut self, node: NodeId) -> &mut T {
        if self.get(node).is_none() {
            return self.add(node);
        }
        self.0[index(node)].as_mut().expect("the value is there")
    }

    #[cold]
    #[inline(never)]
    fn add(&mut self, node: NodeId) -> &mut T {
        self.0.resize_with(self.0.len().max(index(node) + 1).next_multiple_of(16), || None);
        self.0[index(node)].insert(T::default())
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &T> {
        self.0.iter().flatten()
    }

    #[inline(always)]
    pub(crate) fn get(&self, node: NodeId) -> Option<&T> {
        self.0.get(index(node))?.as_ref()
    }
}

/// Nodes and clients alternate.
#[inline(always)]
fn index(node: NodeId) -> usize {
    2 * usize::from(node.number()) + usize::from(node.is_client())
}
