//! Files from the assembler and the C compiler.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, process, thread};

use binary::{Binary, Instruction, Site, offset_of};

fn build(extension: &str, source: &str, flags: &[&str]) -> Vec<u8> {
    let name = format!("{}-{}", thread::current().name().unwrap_or_default(), process::id());
    let output = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let input = output.with_extension(extension);
    fs::write(&input, format!("{source}\n")).expect("a folder for tests");
    let status =
        Command::new("cc").args(["-shared", "-nostdlib"]).args(flags).arg(&input).arg("-o").arg(&output).status();
    assert!(status.expect("a C compiler").success());
    let bytes = fs::read(&output).expect("the compiler's output");
    _ = [input, output].map(fs::remove_file);
    bytes
}

/// Returns a file with one function, and the offset of that.
fn function(name: &str, code: &str) -> (Binary, u32) {
    let bytes =
        build("s", &format!(".ascii \"MARK\"; .type {name},@function; {name}: {code}; .size {name},.-{name}"), &[]);
    let start = bytes.windows(4).position(|window| window == b"MARK").expect("the mark") + 4;
    (Binary::parse(bytes, None).expect("an ELF file"), start as u32)
}

#[test]
fn sites_avoid_data_and_special_instructions() {
    for (code, blocks, switches) in [
        ("endbr64; call *%rax; je 1f; lock incl (%rax); 1: ret", &[4, 6, 8, 11][..], &[6, 8][..]),
        ("call *%rax; mov $39,%eax; syscall; rdtsc; cpuid; ret; nop; ud2; int3; hlt", &[0, 13], &[13]),
        ("mov $15,%rax; syscall", &[], &[]),
        ("je 1f; lock; 1: incl (%rax); ret", &[0, 5], &[]),
        ("je 1f+1; 1: mov $1,%eax; ret", &[], &[]),
        ("ret; .byte 6", &[], &[]),
        ("lea 1f(%rip),%rax; ret; 1: .byte 0x50,0x87,0", &[0], &[]),
    ] {
        let (binary, start) = function("f", code);
        let offsets = |sites: &[Site]| sites.iter().map(|site| offset_of(site) - start).collect::<Vec<_>>();
        assert_eq!([offsets(binary.blocks()), offsets(binary.switches())], [blocks, switches], "{code}");
    }
    assert!(function("Builtins_Add", "ret").0.blocks().is_empty());
}

#[test]
fn emulated_instructions_name_their_registers() {
    let (binary, _) = function("f", "cpuid; xgetbv; rdrand %bx; rdseed %r9d; rdpid %rsi");
    let found: Vec<_> = binary.emulated().iter().map(|emulated| emulated.instruction).collect();
    let random = |register, bytes| Instruction::Random { register, bytes };
    assert_eq!(
        found,
        [Instruction::Cpuid, Instruction::Xgetbv, random(3, 2), random(9, 4), Instruction::ProcessorId { register: 6 }]
    );
}

#[test]
fn a_detour_covers_no_instruction_that_others_may_reach() {
    for (code, expected) in [
        ("endbr64; call *%rax; pause; pause; pause; ret", Some((6, 6))),
        ("pause; 1: pause; jmp 1b", Some((0, 2))),
        ("pause; pause; call *%rax", Some((0, 2))),
        ("pause; pause; cpuid", Some((0, 2))),
        ("pause; ret; pause", Some((0, 2))),
        ("pause; pause; pause; jmp *%rax", Some((0, 2))),
        ("call *%rax; ud2", None),
    ] {
        let (binary, start) = function("f", code);
        assert_eq!(binary.detour(start).map(|it| (it.start - start, it.original.len())), expected, "{code}");
    }
}

#[test]
fn a_detour_keeps_the_targets_of_its_instructions() {
    for (code, expected, distances) in [
        ("1: jmp 1b", &b"\xe9\xfb\xff\xff\xff\xe9\xf8\xff\xff\xff"[..], &[1, 6][..]),
        ("1: loop 1b", b"\xe2\x02\xeb\x05\xe9\xf7\xff\xff\xff\xe9\xf4\xff\xff\xff", &[5, 10]),
        (
            "1: je 1b; cmpl $7,64(%rip)",
            b"\x0f\x84\xfa\xff\xff\xff\x83\x3d\x3c\0\0\0\x07\xe9\xf7\xff\xff\xff",
            &[2, 8, 14],
        ),
    ] {
        let (binary, start) = function("f", code);
        let detour = binary.detour(start).expect("a detour");
        assert_eq!([detour.code, detour.distances], [expected, distances], "{code}");
    }
}

#[test]
fn names_are_demangled() {
    for (symbol, name) in [("f", "f"), ("_ZN2db3putEi", "db::put"), ("_ZN2db3get17h0123456789abcdefE", "db::get")] {
        let (binary, start) = function(symbol, "ret");
        assert_eq!([binary.function_at(start), binary.function_at(start + 1)], [Some(name.to_owned()), None]);
    }
}

const SOURCE: &str = "\nint twice(int x) {\n  return 2 * x;\n}";

#[test]
fn lines_come_from_plain_and_compressed_tables() {
    for flags in [["-gdwarf-4", "-gz=none"], ["-gdwarf-5", "-gz"]] {
        let map = Binary::parse(build("c", SOURCE, &flags), None).expect("an ELF file").source_map();
        assert_eq!(map.lines.iter().map(|line| line.number).collect::<Vec<_>>(), [2, 3, 4]);
        assert!(map.files[0].starts_with(env!("CARGO_TARGET_TMPDIR")), "{:?}", map.files);
    }
}

#[test]
fn no_damaged_byte_causes_a_panic() {
    let bytes = build("c", SOURCE, &["-g", "-Wl,-z,noseparate-code,-z,norelro"]);
    for at in 0..bytes.len() {
        let damaged = |patch: &[u8]| [&bytes[..at], patch, bytes.get(at + patch.len()..).unwrap_or_default()].concat();
        let files = [bytes[..at].to_vec(), damaged(&[0]), damaged(&[0x7f]), damaged(&[0xff; 8])];
        for binary in files.into_iter().filter_map(|bytes| Binary::parse(bytes, None)) {
            _ = (binary.source_map(), binary.detour(at as u32), binary.function_at(at as u32));
        }
    }
}

/// All that a run learns of a file.
fn analysis(bytes: &[u8], cache: Option<&Path>) -> String {
    let binary = Binary::parse(bytes.to_vec(), cache).expect("an ELF file");
    let detours = Vec::from_iter(binary.blocks().iter().map(|site| Some(binary.detour(offset_of(site))?.code)));
    let lines = Vec::from_iter(binary.source_map().lines.into_iter().map(|line| line.blocks));
    format!("{:?}", (binary.identity(), binary.emulated(), binary.switches(), binary.blocks(), detours, lines))
}

fn empty_cache(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    _ = fs::remove_dir_all(&folder);
    folder
}

fn entries(cache: &Path) -> Vec<PathBuf> {
    fs::read_dir(cache).expect("a cache").map(|entry| entry.expect("an entry").path()).collect()
}

const LOOP: &str = r#"void spin(int (*more)()) { while (more()) __asm__("cpuid"); }"#;

#[test]
fn a_damaged_entry_of_the_cache_is_replaced_and_a_whole_one_is_used() {
    let (bytes, cache) = (build("c", LOOP, &["-g"]), empty_cache("damaged-cache"));
    let expected = analysis(&bytes, None);
    assert_eq!(analysis(&bytes, Some(&cache)), expected);
    let [entry] = &entries(&cache)[..] else { panic!("expected one entry") };
    let (whole, inode) = (fs::read(entry).unwrap(), entry.metadata().unwrap().ino());
    assert_eq!((analysis(&bytes, Some(&cache)), entry.metadata().unwrap().ino()), (expected.clone(), inode));
    for at in 0..whole.len() {
        let mut flipped = whole.clone();
        flipped[at] ^= 1;
        for damaged in [&whole[..at], &flipped] {
            fs::write(entry, damaged).unwrap();
            assert_eq!((&analysis(&bytes, Some(&cache)), &fs::read(entry).unwrap()), (&expected, &whole));
        }
    }
}

#[test]
fn files_share_no_entry_if_their_code_or_their_symbols_differ() {
    let cache = empty_cache("shared-cache");
    let files = [("f", "cpuid"), ("f", "pause"), ("Builtins_f", "pause")]
        .map(|(name, code)| build("s", &format!(".type {name},@function; {name}: {code}; .size {name},2"), &[]));
    let agree = || files.iter().all(|bytes| analysis(bytes, Some(&cache)) == analysis(bytes, None));
    assert!(agree());
    let [one, other, _] = &entries(&cache)[..] else { panic!("expected three entries") };
    fs::copy(one, other).unwrap();
    assert!(agree());
}
