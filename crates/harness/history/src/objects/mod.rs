//! The judge of linearizability.
//!
//! | module | content |
//! |---|---|
//! | `object` | the operations of one object, their verdict and its explanation |
//! | `recorded` | events as operations of a model |
//! | `multi_register` | registers that one operation uses together |
//! | `growing_set` | a set without removals, which needs no search |
//! | `unique_writes` | a register without repeated values, which needs no search if it is linearizable |
//! | `call` | one operation on an object |

mod call;
mod growing_set;
mod multi_register;
mod object;
mod recorded;
mod unique_writes;

use std::collections::BTreeMap;

use oracle::linearizability::Answer;

pub(crate) use self::multi_register::MultiRegister;
use self::object::{Judged, Object};
use self::recorded::Recorded;
use crate::calls::{self, Invocations, Judge, feed};
use crate::error::{Cause, Error};
use crate::event::{Dialect, Event};
use crate::options::Options;
use crate::place::Place;
use crate::quote::{clipped, quoted};
use crate::read::Events;
use crate::report::{Conclusion, Report, SHOWN_MAX};

/// All operations of a file, by object.
struct Objects<'a, M: Recorded> {
    options: &'a Options,
    has_keys: bool,
    /// Every event may have a key, and not only those of maps.
    indices: BTreeMap<Option<String>, usize>,
    objects: Vec<Object<M>>,
    has_split_keys: bool,
    has_read: bool,
}

/// An operation without an answer yet.
struct Open {
    object: usize,
    call: usize,
    name: String,
    /// The key, if it was a part of the value.
    key: Option<String>,
}

pub(crate) fn judge<M: Recorded>(events: Events<'_>, has_keys: bool, options: &Options) -> Result<Report, Error> {
    let mut objects = Objects::<M> {
        options,
        has_keys,
        indices: BTreeMap::new(),
        objects: Vec::new(),
        has_split_keys: false,
        has_read: false,
    };
    let counts = feed(events, Invocations::Recorded, &mut objects)?;
    let (mut first, mut before, mut conclusion) = (None, Place::END, Conclusion::Holds(""));
    for object in &objects.objects {
        // The first contradiction of the file counts.
        match object.judge(before) {
            Judged::Refuted(refutation) => (before, first) = (refutation.place, Some((object, refutation))),
            Judged::Unjudged => conclusion = Conclusion::Unjudged("there are too many possible orders"),
            Judged::Linearizable => {}
        }
    }
    if let Some((object, refutation)) = first {
        conclusion = object.explain(refutation, counts, options.view);
    }
    let keys = if objects.has_split_keys { objects.objects.len() } else { 0 };
    Ok(Report { promise: "linearizable", counts, keys, has_read: objects.has_read, conclusion })
}

impl<M: Recorded> Judge for Objects<'_, M> {
    type Open = Open;

    fn invoke(&mut self, mut event: Event) -> Result<Open, Cause> {
        let key = (self.has_keys && calls::split_key(&mut event)).then(|| event.key.clone()).flatten();
        self.has_split_keys |= key.is_some();
        let operation = M::operation(&event, self.options)?;
        let object = *self.indices.entry(event.key.clone()).or_insert(self.objects.len());
        if object == self.objects.len() {
            let initial = self.options.initial.as_ref();
            let operations = M::initial(initial, &event).map_err(|cause| Cause::Initial(Box::new(cause)))?;
            let text = initial.map_or("nothing".to_owned(), |value| clipped(value.to_string(), SHOWN_MAX));
            self.objects.push(Object::new(event.key.filter(|_| !M::IS_MAP), text, operations));
        }
        Ok(Open {
            object,
            call: self.objects[object].invoke(event.client, operation, event.place),
            name: event.operation,
            key,
        })
    }

    fn answer(&mut self, Open { object, call, name, key }: Open, mut event: Event) -> Result<(), Cause> {
        // A log that has lost two lines would pair an answer with the wrong invocation. Our format never demanded the same name.
        if event.dialect == Dialect::Jepsen && !event.operation.is_empty() && event.operation != name {
            return Err(Cause::OtherResponse { invoked: quoted(name), answered: quoted(event.operation) });
        }
        key.iter().try_for_each(|key| calls::drop_key(&mut event, key))?;
        let object = &mut self.objects[object];
        let answer = M::answer(object.operation_mut(call), &event, self.options)?;
        self.has_read |= matches!(answer, Answer::Returned(_)) && M::reads(object.operation_mut(call));
        object.answer(call, answer, event.place);
        Ok(())
    }
}
