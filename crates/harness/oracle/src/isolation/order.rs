//! Incremental cycle detection: a topological order that is kept while edges arrive.
//!
//! An edge that agrees with the order costs nothing. For any other one, a search runs forwards from its head and backwards from its
//! tail, in turns, and only between the two (Haeupler et al. 2012). The side that ends first moves past the other end. One direction
//! would not do: a stale read has few ancestors there, and a slow transaction has few descendants.

use std::ops::RangeInclusive;

use super::ledger::narrow;

/// The index of a vertex.
pub(super) type Vertex = u32;

/// The end of a list of vertices or edges. The vertex and the edge with this index are placeholders.
const END: u32 = 0;

/// The distance of ranks at the end of the order.
const STRIDE: u64 = 1 << 24;

/// Indices of the arrays that have an entry for each direction.
const FORWARDS: usize = 0;
const BACKWARDS: usize = 1;

/// An acyclic graph.
#[derive(Clone, Debug)]
pub(super) struct Order {
    /// A ring in topological order, which begins and ends at [`END`].
    places: Vec<Place>,
    arcs: Vec<Arc>,
    searches: [Search; 2],
}

#[derive(Clone, Debug, Default)]
struct Place {
    /// It grows along the order, with gaps for vertices that move.
    rank: u64,
    neighbours: [Vertex; 2],
    /// The first edge in each direction.
    arcs: [u32; 2],
    /// The direction of the current search that has reached it.
    reached: Option<u8>,
}

#[derive(Clone, Debug, Default)]
struct Arc {
    /// The vertex to which it leads in each direction: its head and its tail.
    ends: [Vertex; 2],
    next: [u32; 2],
}

/// A breadth-first search.
#[derive(Clone, Debug, Default)]
struct Search {
    reached: Vec<Vertex>,
    /// The number of vertices whose edges it has begun, and the next edge.
    begun: usize,
    arc: u32,
}

enum Progress {
    Going,
    Ended,
    /// The searches met.
    Cycle,
}

impl Default for Order {
    fn default() -> Order {
        Order { places: vec![Place::default()], arcs: vec![Arc::default()], searches: Default::default() }
    }
}

impl Order {
    /// Adds a vertex to the end.
    pub(super) fn add_vertex(&mut self) -> Vertex {
        let (vertex, last) = (narrow(self.places.len()), self.place(END).neighbours[BACKWARDS]);
        self.places.push(Place::default());
        self.insert(last, &[vertex]);
        vertex
    }

    /// Adds an edge, unless it would close a cycle. Returns whether it did.
    pub(super) fn add_edge(&mut self, tail: Vertex, head: Vertex) -> bool {
        if self.place(tail).rank > self.place(head).rank && !self.reorder(tail, head) {
            return false;
        }
        let arc = narrow(self.arcs.len());
        let next = [(tail, FORWARDS), (head, BACKWARDS)]
            .map(|(vertex, direction)| std::mem::replace(&mut self.place_mut(vertex).arcs[direction], arc));
        self.arcs.push(Arc { ends: [head, tail], next });
        true
    }

    /// Moves vertices until `tail` is before `head`. Returns false if a path leads from `head` to `tail`.
    fn reorder(&mut self, tail: Vertex, head: Vertex) -> bool {
        let between = self.place(head).rank..=self.place(tail).rank;
        let mut searches = std::mem::take(&mut self.searches);
        for (direction, start) in [(FORWARDS, head), (BACKWARDS, tail)] {
            let search = &mut searches[direction];
            search.reached.clear();
            search.reached.push(start);
            (search.begun, search.arc) = (0, END);
            self.place_mut(start).reached = Some(direction as u8);
        }
        let mut direction = BACKWARDS;
        let is_acyclic = loop {
            match self.advance(&mut searches[direction], direction, &between) {
                Progress::Going => direction = 1 - direction,
                Progress::Ended => break true,
                Progress::Cycle => break false,
            }
        };
        searches.iter().flat_map(|search| &search.reached).for_each(|vertex| self.place_mut(*vertex).reached = None);
        if is_acyclic {
            let moved = &mut searches[direction].reached;
            moved.sort_unstable_by_key(|vertex| self.place(*vertex).rank);
            moved.iter().for_each(|vertex| self.remove(*vertex));
            self.insert(if direction == FORWARDS { tail } else { self.place(head).neighbours[BACKWARDS] }, moved);
        }
        self.searches = searches;
        is_acyclic
    }

    /// Follows one edge.
    fn advance(&mut self, search: &mut Search, direction: usize, between: &RangeInclusive<u64>) -> Progress {
        while search.arc == END {
            let Some(vertex) = search.reached.get(search.begun) else { return Progress::Ended };
            search.arc = self.place(*vertex).arcs[direction];
            search.begun += 1;
        }
        let Arc { ends, next } = self.arcs[search.arc as usize];
        search.arc = next[direction];
        let place = self.place_mut(ends[direction]);
        match place.reached {
            Some(other) if usize::from(other) != direction => return Progress::Cycle,
            None if between.contains(&place.rank) => {
                place.reached = Some(direction as u8);
                search.reached.push(ends[direction]);
            }
            _ => {}
        }
        Progress::Going
    }

    fn remove(&mut self, vertex: Vertex) {
        let [next, previous] = self.place(vertex).neighbours;
        self.link(previous, next);
    }

    /// Puts vertices right after `anchor`. If the gap is too small for their ranks, later vertices get new ones too (Dietz and Sleator 1987).
    fn insert(&mut self, anchor: Vertex, vertices: &[Vertex]) {
        let mut next = self.place(anchor).neighbours[FORWARDS];
        let mut previous = anchor;
        for vertex in vertices.iter().copied().chain([next]) {
            self.link(previous, vertex);
            previous = vertex;
        }
        let (base, mut gaps) = (self.place(anchor).rank, vertices.len() as u64 + 1);
        while next != END && self.place(next).rank - base < gaps * gaps {
            next = self.place(next).neighbours[FORWARDS];
            gaps += 1;
        }
        let stride = if next == END { STRIDE } else { (self.place(next).rank - base) / gaps };
        let mut vertex = anchor;
        for count in 1..gaps {
            vertex = self.place(vertex).neighbours[FORWARDS];
            self.place_mut(vertex).rank = base + count * stride;
        }
    }

    fn link(&mut self, first: Vertex, second: Vertex) {
        self.place_mut(first).neighbours[FORWARDS] = second;
        self.place_mut(second).neighbours[BACKWARDS] = first;
    }

    fn place(&self, vertex: Vertex) -> &Place {
        &self.places[vertex as usize]
    }

    fn place_mut(&mut self, vertex: Vertex) -> &mut Place {
        &mut self.places[vertex as usize]
    }
}

#[cfg(test)]
mod tests {
    use sim::mix;

    use super::*;

    fn assert_sorted(order: &Order) {
        let follow = |vertex: &Vertex| Some(order.place(*vertex).neighbours[FORWARDS]).filter(|next| *next != END);
        let ranks: Vec<u64> = std::iter::successors(Some(END), follow).map(|vertex| order.place(vertex).rank).collect();
        assert!(ranks.len() == order.places.len() && ranks.is_sorted_by(|one, next| one < next));
        assert!(
            order.arcs[1..]
                .iter()
                .all(|Arc { ends: [head, tail], .. }| order.place(*tail).rank < order.place(*head).rank)
        );
    }

    #[test]
    fn exactly_the_edges_that_close_a_cycle_are_refused() {
        for seed in 0..200 {
            let mut order = Order::default();
            let vertices: Vec<Vertex> = (0..24).map(|_| order.add_vertex()).collect();
            // The transitive closure, as a set of bits for each vertex.
            let mut reaches: Vec<u32> = (0..24).map(|vertex| 1 << vertex).collect();
            for edge in 0..80 {
                let [tail, head] = [0, 1].map(|end| (mix(seed, 2 * edge + end) % 24) as usize);
                if tail == head {
                    continue;
                }
                let (is_acyclic, behind) = (reaches[head] & 1 << tail == 0, reaches[head]);
                assert_eq!(order.add_edge(vertices[tail], vertices[head]), is_acyclic, "seed {seed}");
                reaches.iter_mut().filter(|set| is_acyclic && **set & 1 << tail != 0).for_each(|set| *set |= behind);
                assert_sorted(&order);
            }
        }
    }

    #[test]
    fn ranks_stay_apart_when_many_vertices_move_into_one_gap() {
        let mut order = Order::default();
        let mut chain = vec![order.add_vertex()];
        for _ in 0..20_000 {
            let vertex = order.add_vertex();
            assert!(order.add_edge(vertex, chain[chain.len() - 1]));
            chain.push(vertex);
        }
        assert_sorted(&order);
        assert!(!order.add_edge(chain[0], chain[20_000]));
    }
}
