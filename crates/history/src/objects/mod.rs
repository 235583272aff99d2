//! The judge of linearizability.
//!
//! | module | content |
//! |---|---|
//! | `object` | the operations of one object, their verdict and its explanation |
//! | `recorded` | events as operations of a model |
//! | `multi_register` | registers that one operation uses together |
//! | `growing_set` | a set without removals, which needs no search |
//! | `call` | one operation on an object |

mod call;
mod growing_set;
mod multi_register;
mod object;
mod recorded;

use std::collections::BTreeMap;

pub(crate) use self::multi_register::MultiRegister;
use self::object::{Judged, Object};
use self::recorded::Recorded;
use crate::calls::{self, Invocations, Judge, feed};
use crate::event::{Error, Event, Place, clipped};
use crate::options::Options;
use crate::read::Events;
use crate::report::{Finding, Report, SHOWN_MAX};

/// All operations of a file, by object.
struct Objects<'a, M: Recorded> {
    options: &'a Options,
    has_keys: bool,
    /// Every event may have a key, and not only those of maps.
    indices: BTreeMap<Option<String>, usize>,
    objects: Vec<Object<M>>,
}

/// An operation without an answer yet.
struct Open {
    object: usize,
    call: usize,
    has_key: bool,
}

pub(crate) fn judge<M: Recorded>(events: Events<'_>, has_keys: bool, options: &Options) -> Result<Report, Error> {
    let mut objects = Objects::<M> { options, has_keys, indices: BTreeMap::new(), objects: Vec::new() };
    let counts = feed(events, Invocations::Recorded, &mut objects)?;
    let (mut first, mut before, mut finding) = (None, Place::END, Finding::Holds(""));
    for object in &objects.objects {
        // The first contradiction of the file counts.
        match object.judge(before) {
            Judged::Refuted(refutation) => (before, first) = (refutation.place, Some((object, refutation))),
            Judged::Unjudged => finding = Finding::Unjudged("there are too many possible orders"),
            Judged::Linearizable => {}
        }
    }
    if let Some((object, refutation)) = first {
        finding = object.explain(refutation, counts, options.view);
    }
    Ok(Report { promise: "linearizable", counts, finding })
}

impl<M: Recorded> Judge for Objects<'_, M> {
    type Open = Open;

    fn invoke(&mut self, mut event: Event) -> Result<Open, String> {
        let has_key = self.has_keys && calls::split_key(&mut event);
        let operation = M::operation(&event, self.options)?;
        let object = *self.indices.entry(event.key.clone()).or_insert(self.objects.len());
        if object == self.objects.len() {
            let initial = self.options.initial.as_ref();
            let operations = M::initial(initial, &event).map_err(|cause| format!("--initial: {cause}"))?;
            let text = initial.map_or("nothing".to_owned(), |value| clipped(value.to_string(), SHOWN_MAX));
            self.objects.push(Object::new(event.key.filter(|_| !M::IS_MAP), text, operations));
        }
        Ok(Open { object, call: self.objects[object].invoke(event.client, operation, event.place), has_key })
    }

    fn answer(&mut self, Open { object, call, has_key }: Open, mut event: Event) -> Result<(), String> {
        if has_key {
            calls::drop_key(&mut event);
        }
        let object = &mut self.objects[object];
        let answer = M::answer(object.operation_mut(call), &event, self.options)?;
        object.answer(call, answer, event.place);
        Ok(())
    }
}
