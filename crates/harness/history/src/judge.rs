//! The judgement of one text.

use oracle::linearizability::{Counter, Lock, Map, Queue, Register, Set};

use crate::error::{Cause, Error};
use crate::objects::{self, MultiRegister};
use crate::options::{Model, Options};
use crate::read::Events;
use crate::report::Report;
use crate::{bank, guess, transactions};

/// Returns the model of a history, and the result.
pub(crate) fn judge(text: &str, options: &Options) -> Result<(Model, Report), Error> {
    let events = Events::new(text);
    let has_keys = options.independent.unwrap_or_else(|| guess::has_keys(events.clone()));
    let model = options.model.map_or_else(|| guess::model(events.clone(), has_keys), Ok)?;
    let misfits = [
        ("--level", options.level.is_some() && !matches!(model, Model::ListAppend | Model::RwRegister)),
        ("--initial", options.initial.is_some() && matches!(model, Model::ListAppend | Model::Lock | Model::Mutex)),
        ("--nil-is-unknown", options.nil_is_unknown && !matches!(model, Model::Register | Model::MultiRegister)),
    ];
    if let Some((option, _)) = misfits.into_iter().find(|(_, is_misfit)| *is_misfit) {
        return Err(Cause::ForeignOption { model: model.to_string(), option }.into());
    }
    let options = &Options { model: Some(model), ..options.clone() };
    let report = match model {
        Model::Register => objects::judge::<Register<String>>(events, has_keys, options),
        Model::MultiRegister => objects::judge::<MultiRegister>(events, has_keys, options),
        Model::Map => objects::judge::<Map>(events, has_keys, options),
        Model::Counter => objects::judge::<Counter>(events, has_keys, options),
        Model::Set => objects::judge::<Set<String>>(events, has_keys, options),
        Model::Queue => objects::judge::<Queue<String>>(events, has_keys, options),
        Model::Lock | Model::Mutex => objects::judge::<Lock<String>>(events, has_keys, options),
        Model::ListAppend | Model::RwRegister => transactions::judge(events, has_keys, options),
        Model::Bank => bank::judge(events, options),
    };
    Ok((model, report?))
}
