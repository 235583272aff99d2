//! The start order of groups and services.

use std::collections::BTreeMap;

use super::table::Located;
use crate::mistake::{Mistake, Problem};

/// Takes the names that each one waits for. Returns all names, each after those.
pub(crate) fn of<'a>(mut left: BTreeMap<&'a str, Vec<Located<&'a str>>>) -> Result<Vec<String>, Mistake> {
    let mut order = Vec::new();
    while let Some(mut name) = left.keys().next().copied() {
        let mut path = vec![name];
        while let Some(other) = left[name].iter().find(|other| left.contains_key(other.value)) {
            name = other.value;
            if let Some(start) = path.iter().position(|earlier| *earlier == name) {
                let circle = path[start..].iter().chain([&name]).map(ToString::to_string);
                return Err(other.at.refuse(Problem::CircularOrder(circle.collect())));
            }
            path.push(name);
        }
        left.remove(name);
        order.push(name.to_owned());
    }
    Ok(order)
}
