//! The invented machine, and the files of the real one.

use std::ffi::CStr;
use std::fs::{self, File};
use std::io::{self, Write};
use std::net::{ToSocketAddrs, UdpSocket};
use std::os::fd::AsFd;
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::{Path, PathBuf};
use std::{mem, thread};

use squall_async::NodeId;

use super::run::{Run, checked, on_both};
use crate::node;

/// A real folder, which only the test fills, and not its copy.
struct Folder(PathBuf);

impl Folder {
    fn new(name: &str, fill: impl FnOnce(&Path) -> io::Result<()>) -> Folder {
        let path = node::folder(name);
        if !node::is_copy() {
            fs::create_dir_all(&path).and_then(|()| fill(&path)).unwrap();
        }
        Folder(path)
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

fn names(folder: impl AsRef<Path>) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let mut names: Vec<String> = entries.collect();
    names.sort();
    names
}

#[test]
fn libc_resolves_names_and_numbers() {
    let main = || {
        let resolved =
            |name: &str| Some((name, 80).to_socket_addrs().ok()?.map(|it| it.to_string()).collect::<Vec<_>>());
        assert_eq!(resolved("n2").unwrap(), ["10.0.0.2:80"]);
        assert_eq!(resolved("localhost").unwrap(), ["127.0.0.1:80"]);
        // The standard library leaves this form of a number to libc.
        assert_eq!(resolved("10.2").unwrap(), ["10.0.0.2:80"]);
        assert_eq!(resolved("n3.invalid"), None);
    };
    let mut run = Run::new("names", main);
    run.case.nodes.push(NodeId::node(2));
    run.to_end();
}

#[test]
fn libc_describes_the_invented_machine() {
    let main = || unsafe {
        assert_eq!(CStr::from_ptr((*libc::getpwuid(libc::getuid())).pw_name), c"user");
        assert_eq!(CStr::from_ptr((*libc::getgrgid(libc::getgid())).gr_name), c"user");
        let asked = [libc::_SC_NPROCESSORS_ONLN, libc::_SC_NPROCESSORS_CONF, libc::_SC_PHYS_PAGES, libc::_SC_OPEN_MAX];
        assert_eq!(asked.map(|name| libc::sysconf(name)), [1, 1, 4 << 20, 65_536]);
        assert_eq!((thread::available_parallelism().unwrap().get(), libc::sched_getcpu()), (1, 0));
        let mut local = mem::zeroed();
        libc::localtime_r(&(3 * 3_600), &mut local);
        assert_eq!((local.tm_hour, CStr::from_ptr(local.tm_zone)), (3, c"UTC"));
        assert!(names("/etc").contains(&"machine-id".into()));
    };
    Run::new("described", main).to_end();
}

#[test]
fn two_runs_see_the_same_invented_files() {
    fn print(path: &Path) {
        match fs::symlink_metadata(path).unwrap().file_type() {
            kind if kind.is_dir() => fs::read_dir(path).unwrap().for_each(|entry| print(&entry.unwrap().path())),
            kind if kind.is_file() => println!("{path:?} {:?}", fs::read_to_string(path).unwrap()),
            _ => println!("{path:?} {:?}", fs::read_link(path).ok()),
        }
    }
    let run = Run::new("same_files", || ["/proc", "/sys", "/dev"].map(Path::new).into_iter().for_each(print));
    let lines = run.to_end();
    assert!(lines.contains(&r#""/proc/sys/kernel/hostname" "n1\n""#.into()), "{lines:#?}");
    assert_eq!(lines, run.to_end());
}

#[test]
fn paths_through_the_links_of_proc_resolve_as_on_linux() {
    on_both("proc_links", || {
        assert_eq!(fs::read_link("/proc/self").unwrap(), Path::new(&std::process::id().to_string()));
        assert_eq!(fs::read_link("/proc/thread-self/cwd").unwrap(), std::env::current_dir().unwrap());
        assert_eq!(fs::read("/proc/self/root/etc/passwd").unwrap(), fs::read("/etc/passwd").unwrap());
        assert!(fs::read_to_string("/proc/net/dev").unwrap().contains(" lo:"));
        for path in ["/dev/fd/01", "/proc/self/task/0", "/proc/self/missing", "/proc/01", "/proc/self/stat/more"] {
            assert!(fs::symlink_metadata(path).is_err(), "{path}");
        }
    });
}

#[test]
fn proc_describes_the_threads_and_the_machine() {
    let main = || {
        let text = |path: &str| fs::read_to_string(path).unwrap();
        let [first, own] =
            thread::spawn(move || ["/proc/self/stat", "/proc/thread-self/stat"].map(text)).join().unwrap();
        let fields: Vec<&str> = first.split(' ').collect();
        assert_eq!((fields.len(), fields[1].len()), (52, 17), "{first}");
        assert_eq!(
            [1, 3, 20, 22, 24, 38].map(|number| fields[number - 1]),
            ["1", "S", "2", "100000000", "16384", "17"]
        );
        assert!(own.starts_with("2 (") && own.contains(") R "), "{own}");
        assert!(text("/proc/uptime").starts_with("1000000."));
        let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs();
        assert!(text("/proc/stat").contains(&format!("\nbtime {}\n", now - 1_000_000)));
        assert!(text("/proc/net/if_inet6").contains("\nfd00000000000000000000000a000001 02 "));
        assert!(text("/proc/self/mountinfo").contains("\n5 4 0:22 / /dev/shm rw,relatime - tmpfs tmpfs rw\n"));
        assert_ne!(text("/proc/sys/kernel/random/uuid"), text("/proc/sys/kernel/random/uuid"));
    };
    Run::new("proc_values", main).to_end();
}

#[test]
fn real_folder_shows_its_files_beside_those_of_the_program() {
    let folder = Folder::new("mixed", |path| {
        assert!(std::process::Command::new("mkfifo").arg(path.join("fifo")).status()?.success());
        fs::write(path.join("real"), "text")
    });
    let path = folder.0.clone();
    let main = move || {
        assert_eq!(fs::read_to_string(path.join("real")).unwrap(), "text");
        assert_eq!(File::open(path.join("fifo")).unwrap_err().kind(), io::ErrorKind::NotFound);
        let (file, folder) = (fs::metadata(path.join("real")).unwrap(), fs::metadata(&path).unwrap());
        assert_eq!((file.uid(), folder.mtime()), (unsafe { libc::getuid() }, 0));
        fs::write(path.join("own"), "").unwrap();
        assert_eq!(names(&path), ["own", "real"]);
        fs::remove_dir_all(&path).unwrap();
        assert!(!path.exists());
        fs::create_dir(&path).unwrap();
        assert_eq!(names(&path), [""; 0]);
    };
    Run::new("mixed", main).to_end();
    assert_eq!(names(&folder.0), ["fifo", "real"]);
}

#[test]
fn real_links_lead_to_the_invented_machine() {
    let links =
        [("name", "/etc/hostname"), ("etc", "../../etc"), ("proc", "/proc"), ("log", "/dev/stderr"), ("twice", "name")];
    let folder =
        Folder::new("links", |path| links.iter().try_for_each(|(name, target)| symlink(target, path.join(name))));
    let path = folder.0.clone();
    let main = move || {
        for name in ["name", "etc/hostname", "proc/sys/kernel/hostname", "twice"] {
            assert_eq!(fs::read_to_string(path.join(name)).unwrap(), "n1\n", "{name}");
        }
        assert_eq!(fs::read_link(path.join("name")).unwrap(), Path::new("/etc/hostname"));
        fs::write(path.join("log"), "by a link\n").unwrap();
        fs::write("/dev/stderr", "directly\n").unwrap();
    };
    assert_eq!(Run::new("links", main).to_end(), ["by a link", "directly"]);
}

#[test]
fn real_shared_memory_is_hidden() {
    let path = Path::new("/dev/shm").join(node::folder("memory").file_name().unwrap());
    let folder = Folder(path.clone());
    fs::create_dir_all(&folder.0).unwrap();
    Run::new("memory", move || assert!(!path.exists())).to_end();
}

#[test]
fn logs_that_the_test_has_opened_belong_to_the_node() {
    let folder = Folder::new("logs", |path| fs::write(path.join("log"), "old "));
    let path = folder.0.join("log");
    let log = File::options().append(true).open(&path).unwrap();
    let stderr = File::from(io::stderr().as_fd().try_clone_to_owned().unwrap());
    let main = move || {
        write!(&log, "new").unwrap();
        assert_eq!(fs::read_to_string(&path).unwrap(), "old new");
        writeln!(&stderr, "a line").unwrap();
    };
    let lines = Run::new("logs", main).to_end();
    assert_eq!(fs::read_to_string(folder.0.join("log")).unwrap(), "old ");
    let is_discarded = fs::read_link("/proc/self/fd/2").unwrap() == Path::new("/dev/null");
    assert_eq!(lines, ["a line"][usize::from(is_discarded)..]);
}

#[test]
fn socket_that_the_test_has_opened_is_a_limit() {
    let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
    let own = socket.local_addr().unwrap();
    let (explanation, _) = Run::new("inherited_socket", move || drop(socket.send_to(b"a", own))).to_failure();
    assert!(explanation.contains("that the test has opened, which is not simulated"), "{explanation}");
}

#[test]
fn absent_call_fails_and_is_counted() {
    let probe = || assert_eq!(checked(unsafe { libc::syscall(libc::SYS_userfaultfd, 0) }), Err(libc::ENOSYS));
    let run = Run::new("absent", probe);
    run.to_end();
    assert_eq!(run.outcome().0.reached.get("sim.absent.userfaultfd"), Some(&1));
}
