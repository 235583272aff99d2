//! The command lines of `squall` and `cargo squall`: exit codes of their spellings, and completions.

use crate::folder::{Folder, service};

#[test]
fn each_spelling_keeps_its_exit_code() {
    let folder = Folder::with(service("set", "sound"));
    folder.write("case.json", "");
    for (line, code, part) in [
        ("squall s.toml explain --seed 1", 0, "s  seed"),
        ("squall explain --seed s.toml 1 --scenario s", 0, "s  seed"),
        ("squall corpus s.toml list", 0, ""),
        ("squall fuzz s.toml other", 64, "no scenario matches `other`"),
        ("squall replay case.json", 64, "expected a scenario file"),
        ("squall campaign slurm --seeds 2 --shards 2", 64, "expected a scenario file"),
        ("squall s.toml corpus", 64, "expected a command"),
        ("squall fuz s.toml", 64, "a similar subcommand exists: 'fuzz'"),
        ("squall init server", 64, "expected a name with `.toml`"),
        ("squall history absent.toml", 64, "sim: absent.toml: "),
        ("cargo squall", 64, "expected a command"),
        ("cargo squall --release", 64, "expected a command"),
        ("cargo squall --locked fuzz -V", 0, "cargo-squall 0."),
        ("cargo squall fuzz --help", 0, "--against <REV>"),
        ("cargo squall history absent.edn", 64, "sim: absent.edn: "),
        ("cargo squall campaign slurm --seeds 2 --shards 2 --coverage", 64, "has no sources"),
        ("cargo squall replay --bisect absent.json", 128, "expected the file of a case"),
        ("cargo squall replay --bisect", 128, "expected the file of a case"),
        ("cargo squall --bisect replay case.json", 125, "unexpected argument '--bisect'"),
        ("cargo squall replay --colour --bisect case.json", 125, "unexpected argument '--colour'"),
    ] {
        let cargo = format!("cargo() {{ '{}' \"$@\"; }}", env!("CARGO_BIN_EXE_cargo-squall"));
        folder.run(&format!("{cargo}; {line}")).shows(code, part);
    }
}

#[test]
fn bash_completes_commands_options_and_values() {
    let folder = Folder::with("");
    folder.run("squall completions bash > squall.bash").shows(0, "");
    let script = r#". ./squall.bash; COMP_WORDS=(squall "$@") COMP_CWORD=$#
        _squall squall "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"; echo "${COMPREPLY[*]}""#;
    folder.write("complete.bash", script);
    for (typed, expected) in [
        ("tw", "twin\n"),
        ("s.toml fuzz --shr", "--shrink-time\n"),
        ("corpus p", "prune\n"),
        ("campaign s.toml kub", "kubernetes\n"),
        ("replay s.toml --trace co", "columns\n"),
    ] {
        assert_eq!(folder.run(&format!("bash complete.bash {typed}")).text, expected, "{typed}");
    }
}
