//! The command that replays a case, for printed hints.

use std::env;
use std::ffi::OsStr;

/// Returns the command in front of a case: `SIM_REPLAY`, or `cargo squall replay` if it is installed. An empty `SIM_REPLAY` means
/// neither.
#[expect(clippy::disallowed_methods, reason = "the variables change only a printed hint")]
pub(crate) fn replay_command() -> Option<String> {
    command(env::var("SIM_REPLAY").ok(), env::var_os("PATH").as_deref())
}

fn command(set: Option<String>, path: Option<&OsStr>) -> Option<String> {
    let program = format!("cargo-squall{}", env::consts::EXE_SUFFIX);
    let is_installed = || env::split_paths(path?).any(|directory| directory.join(&program).is_file()).then_some(());
    match set {
        Some(set) => Some(set).filter(|set| !set.is_empty()),
        None => is_installed().map(|()| "cargo squall replay".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn cargo_squall_is_named_only_if_it_is_installed() {
        let directory = env::temp_dir().join(format!("campaign-path-{}", std::process::id()));
        fs::create_dir_all(&directory).expect("a directory can be created");
        let path = env::join_paths(["/nowhere".as_ref(), directory.as_path()]).expect("a valid path");
        assert_eq!(command(None, Some(&path)), None);
        fs::write(directory.join(format!("cargo-squall{}", env::consts::EXE_SUFFIX)), "")
            .expect("a file can be written");
        let installed = command(None, Some(&path));
        fs::remove_dir_all(&directory).expect("the directory can be removed");
        assert_eq!(installed.as_deref(), Some("cargo squall replay"));
        assert_eq!(command(Some("cargo xtask replay".into()), None).as_deref(), Some("cargo xtask replay"));
        assert_eq!(command(Some(String::new()), Some(&path)), None);
    }
}
