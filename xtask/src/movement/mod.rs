//! The command `movement` counts the keys that change their node when a cluster grows.
//!
//! # Map
//!
//! | module | content |
//! |---|---|
//! | `method` | four ways to assign keys to nodes, and the share that each is expected to move |
//! | `report` | the table and the picture |

mod method;
mod report;

use std::fs;
use std::path::PathBuf;
use std::process::ExitCode;

use campaign::cli::Exit;
use campaign::file;
use clap::Args;

use self::method::Growth;
use self::report::Report;
use crate::print_status;

const GROWTHS: [Growth; 4] =
    [Growth { from: 4, to: 5 }, Growth { from: 10, to: 11 }, Growth { from: 10, to: 12 }, Growth { from: 8, to: 16 }];

/// Count the keys that move when a cluster grows, with a plain hash and with consistent hashes.
#[derive(Args, Debug)]
pub(crate) struct Arguments {
    /// Folder for the document and its picture [default: `docs/systems` and `docs/images` of this repository]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
}

/// Runs `movement`.
///
/// | exit code | meaning |
/// |---|---|
/// | 0 | both files are written |
/// | 64 | the command line is invalid, or the folder is not writable |
pub(crate) fn main(arguments: Arguments) -> ExitCode {
    let (folder, document, to_root) = match arguments.out {
        Some(folder) => (folder, report::DOCUMENT.to_owned(), ""),
        None => {
            let docs = PathBuf::from(env!("CARGO_MANIFEST_DIR")).with_file_name("docs");
            (docs, format!("systems/{}", report::DOCUMENT), "../")
        }
    };
    let report = Report::measure(&GROWTHS);
    for (name, text) in [(document.as_str(), report.document(to_root)), (report::PICTURE, report.picture())] {
        let path = folder.join(name);
        if let Err(error) = path.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| file::write(&path, &text)) {
            print_status(&format!("{}: {error}", path.display()));
            return Exit::Usage.into();
        }
        print_status(&format!("wrote {}", path.display()));
    }
    Exit::Clean.into()
}
