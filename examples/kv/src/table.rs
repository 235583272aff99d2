//! The replicated state. All nodes carry out the same puts in the same order, so their tables agree.

use std::collections::BTreeMap;

use crate::message::{Answer, CallId, Request};

#[derive(Default)]
pub struct Table {
    values: BTreeMap<String, String>,
    /// The number of each client's latest put.
    latest: BTreeMap<u64, u32>,
    pub put_count: u64,
}

impl Table {
    /// Carries out a request. A repeated put must have no effect:
    ///
    /// 1. A client puts x = 1, and the answer is lost.
    /// 2. Another client reads 1, and puts x = 2.
    /// 3. The first client repeats its request, and x would be 1 again.
    pub fn execute(&mut self, id: CallId, request: Request) -> Answer {
        match request {
            Request::Get(key) => Answer::Found(self.values.get(&key).cloned()),
            Request::Put(key, value) => {
                if self.latest.get(&id.client).is_none_or(|&latest| latest < id.number) {
                    self.latest.insert(id.client, id.number);
                    self.values.insert(key, value);
                    self.put_count += 1;
                }
                Answer::Stored
            }
        }
    }
}
