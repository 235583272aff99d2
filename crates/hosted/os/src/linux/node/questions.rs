//! The questions to the engine in the middle of a step. They take no virtual time.

use std::sync::{Mutex, PoisonError};

use serde::de::DeserializeOwned;

use super::state::place;
use crate::code::{Location, Question};
use crate::linux::host::memory::Turn;
use crate::message::encode;

/// The basic blocks of which the engine has not heard yet.
static ENTERED: Mutex<Vec<Location>> = Mutex::new(Vec::new());

pub fn ask<T: DeserializeOwned>(question: &Question) -> T {
    let mut message = Vec::new();
    encode(question, &mut message);
    place().set_question(true);
    place().send(Turn::Node, &message, || None).expect("only the engine ends this process");
    place().receive(Turn::Node, &mut message, || None).expect("only the engine ends this process");
    place().set_question(false);
    postcard::from_bytes(&message).expect("each question has its type of answer")
}

pub fn note_entered(block: Location) {
    ENTERED.lock().unwrap_or_else(PoisonError::into_inner).push(block);
}

pub fn tell_entered() {
    let blocks = std::mem::take(&mut *ENTERED.lock().unwrap_or_else(PoisonError::into_inner));
    if !blocks.is_empty() {
        ask::<()>(&Question::Entered(blocks));
    }
}

/// Tells the engine that this process handles the signal of its watchdog from now on.
pub fn invite_watchdog() {
    place().set_watched(true);
}
