//! Words for a shell, in printed commands. `shlex` would leave control characters as they are, and a report would then change them.

use std::path::Path;

/// Joins words for a shell.
pub fn shell_line(words: &[impl AsRef<str>]) -> String {
    Vec::from_iter(words.iter().map(|word| shell_quoted(Path::new(word.as_ref())))).join(" ")
}

/// Quotes a path for a shell if necessary.
pub fn shell_quoted(path: &Path) -> String {
    let plain = |character: char| character.is_alphanumeric() || "/._-+,:=@%".contains(character);
    if let Some(text) = path.to_str().filter(|text| !text.is_empty() && text.chars().all(plain)) {
        return text.to_owned();
    }
    // A report cannot contain these bytes. The shell would drop a line break at the end of such a substitution.
    let spelt = |bytes: &[u8]| bytes.iter().map(|byte| format!(r#"'"$(printf '\{byte:03o}')"'"#)).collect::<String>();
    let mut quoted = String::from('\'');
    for chunk in path.as_os_str().as_encoded_bytes().utf8_chunks() {
        for character in chunk.valid().chars() {
            match character {
                '\'' => quoted += r"'\''",
                _ if character.is_control() && character != '\n' => quoted += &spelt(character.to_string().as_bytes()),
                _ => quoted.push(character),
            }
        }
        quoted += &spelt(chunk.invalid());
    }
    quoted + "'"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_with_spaces_or_quotes_are_quoted() {
        assert_eq!(shell_quoted(Path::new("sim-seeds/raft/a-0f.json")), "sim-seeds/raft/a-0f.json");
        assert_eq!(shell_quoted(Path::new("my seeds/it's")), r"'my seeds/it'\''s'");
    }

    #[test]
    #[cfg(unix)]
    fn shell_reads_any_quoted_bytes_back() {
        use std::os::unix::ffi::OsStrExt;
        let word = |seed| sim::mix(seed, 0).to_le_bytes().map(|byte| (byte >> (seed % 3)).max(1));
        let words: Vec<[u8; 8]> = (0..60).map(word).collect();
        let quoted = words.iter().map(|word| shell_quoted(std::ffi::OsStr::from_bytes(word).as_ref()));
        let line = format!("printf %s {}", quoted.collect::<Vec<_>>().join(" "));
        assert!(!line.replace('\n', "").contains(char::is_control), "a report would change it");
        assert_eq!(std::process::Command::new("sh").args(["-c", &line]).output().unwrap().stdout, words.concat());
    }
}
