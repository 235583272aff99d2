//! Whole files, from their bytes to their verdicts.

mod damage;
mod formats;
mod models;
mod pages;

use clap::Parser;

use crate::error::Error;
use crate::judge::judge;
use crate::options::{Model, Options};
use crate::read::decode;
use crate::report::{Conclusion, Report};

fn judged(bytes: impl Into<Vec<u8>>, options: &str) -> Result<(Model, Report), Error> {
    #[derive(Parser)]
    struct Arguments {
        #[command(flatten)]
        options: Options,
    }
    judge(&decode(&bytes.into()), &Arguments::parse_from([""].into_iter().chain(options.split_whitespace())).options)
}

/// Returns the lines of the verdict and its explanation, or of the error.
fn said(bytes: impl Into<Vec<u8>>, options: &str) -> Vec<String> {
    match judged(bytes, options) {
        Ok((_, report)) => match &report.conclusion {
            Conclusion::Violated { explanation, .. } => [&[report.verdict("")], &explanation[..]].concat(),
            _ => vec![report.verdict("")],
        },
        Err(error) => vec![error.to_string()],
    }
}

/// Returns a `history.txt` in which each operation ends before the next one begins. An operation is `read nil -> 3`, or only `write 3`.
fn in_turns(operations: &[&str]) -> String {
    let lines = operations.iter().map(|operation| {
        let (name, values) = operation.split_once(' ').expect("a name and a value");
        let (argument, result) = values.split_once(" -> ").unwrap_or((values, values));
        format!("0\t:invoke\t:{name}\t{argument}\n0\t:ok\t:{name}\t{result}\n")
    });
    lines.collect()
}
