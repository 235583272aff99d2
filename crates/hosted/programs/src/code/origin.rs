//! Guesses the module of a function, and whether it is the program's own. A wrong guess changes only the printed summary.

/// Parts of the paths of libraries and of generated code.
const FOREIGN_PATHS: &str = "/usr/include/ /usr/lib/ /include/c++/ /rustc/ /.cargo/ /.rustup/ /vendor/ /deps/ /third_party/ \
                             /third-party/ .pb. .gen. _gen. _generated.";
const FOREIGN_NAMESPACES: [&str; 8] = ["absl", "alloc", "boost", "core", "fmt", "google", "std", "tokio"];

/// On these hosts, the second part of an import path names the owner.
const FORGES: [&str; 4] = ["bitbucket.org/", "codeberg.org/", "github.com/", "gitlab.com/"];

pub(super) enum Language<'a> {
    /// The file of `main.main`, and the folder of the standard library, which is empty after `-trimpath`.
    Go {
        main: &'a str,
        root: &'a str,
    },
    Other,
}

pub(super) struct FunctionOrigin {
    /// A Go package, a source file or a namespace.
    pub module: String,
    /// The name within the module. All instances of a generic function have the same.
    pub name: String,
    /// False for libraries, generated code, closures, and initializers, which run also in unused modules.
    pub is_own: bool,
}

impl Language<'_> {
    pub fn origin(&self, name: &str, path: Option<&str>) -> FunctionOrigin {
        let is_foreign = |path: String| FOREIGN_PATHS.split(' ').any(|part| path.contains(part));
        let mut origin = match *self {
            Language::Go { main, root } => of_go(name, path, main, root),
            Language::Other => of_other(name, path),
        };
        origin.is_own = origin.is_own && !path.is_some_and(|path| is_foreign(format!("/{path}")));
        origin
    }
}

fn of_go(name: &str, path: Option<&str>, main: &str, root: &str) -> FunctionOrigin {
    let name = without_arguments(name, '[', ']');
    let folder_size = name.rfind('/').unwrap_or(0);
    let dot = name[folder_size..].find('.').map(|dot| folder_size + dot);
    let (package, name) = dot.map_or(("", &name[..]), |dot| (&name[..dot], &name[dot + 1..]));
    let (package, name) = (package.replace("%2e", "."), name.replace(['(', '*', ')'], ""));
    let is_implicit = |part: &str| {
        let stem = part.trim_end_matches(|character: char| character.is_ascii_digit());
        ["func", "gowrap", "deferwrap"].contains(&stem) || part.contains(['-', '·'])
    };
    let is_initializer = name == "init" || name.starts_with("init.") || name.starts_with("map.init.");
    let is_written = !is_initializer && !name.split('.').any(is_implicit);
    let is_own = is_written && path.is_some_and(|path| package == "main" || has_owner_of(main, &package, path, root));
    FunctionOrigin { module: package, name, is_own }
}

/// Whether a package has the owner of the main one, as `go.etcd.io/raft` in etcd. The builds of distributions list no modules,
/// so only the paths can tell.
fn has_owner_of(main: &str, package: &str, path: &str, root: &str) -> bool {
    let owner_parts = if FORGES.iter().any(|forge| package.starts_with(forge)) { 2 } else { 1 };
    let owner = package.split('/').take(owner_parts).collect::<Vec<_>>().join("/") + "/";
    let folder = path.rsplit_once('/').map_or("", |(folder, _)| folder);
    match folder.strip_suffix(package) {
        // The standard library, `GOPATH` and `-trimpath` have a folder for each import path.
        Some(sources) => main.starts_with(&format!("{sources}{owner}")),
        None if folder.contains("@v") => main.contains(&owner),
        None => !path.starts_with(root),
    }
}

fn of_other(name: &str, path: Option<&str>) -> FunctionOrigin {
    // The compiler splits and copies functions: `put.cold`, `Log::put [clone .isra.0]`.
    let name = without_arguments(name, '<', '>');
    let name = name.split('.').next().unwrap_or_default().trim_end_matches(" [clone ");
    let outermost = name.trim_start_matches(['<', '&']).split("::").next().unwrap_or_default();
    let is_written = !name.contains('{') && !["__", "_GLOBAL_", "_start"].iter().any(|prefix| name.starts_with(prefix));
    let is_own = is_written && !FOREIGN_NAMESPACES.contains(&outermost);
    let (module, name) = match (path, name.strip_prefix('<')) {
        (Some(path), _) => (path, name),
        // Rust's `<log::Log as Drop>::drop` belongs to its type.
        (None, Some(rest)) => (rest.split([' ', '>']).next().unwrap_or_default(), name),
        (None, None) => name.rsplit_once("::").unwrap_or(("", name)),
    };
    FunctionOrigin { module: module.to_owned(), name: name.to_owned(), is_own }
}

/// Removes the generic arguments from a name.
fn without_arguments(name: &str, open: char, close: char) -> String {
    let (mut kept, mut depth, mut last) = (String::new(), 0, ' ');
    for character in name.chars() {
        if character == open && !kept.is_empty() && !kept.trim_end_matches(open).ends_with("operator") {
            depth += 1;
        } else if depth == 0 {
            kept.push(character);
        } else if character == close && last != '-' {
            depth -= 1;
        }
        last = character;
    }
    // Rust writes `put::<T>`.
    kept.trim_end_matches("::").replace("::::", "::")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn go_functions_are_own_if_the_owner_of_main_wrote_them() {
        let trimmed = Language::Go { main: "github.com/a/db/main.go", root: "" };
        let local = Language::Go { main: "/src/cmd/main.go", root: "/go/src/" };
        for (language, name, path, is_own) in [
            (&trimmed, "github.com/a/db/log.(*Log).Put", "github.com/a/db/log/log.go", true),
            (&trimmed, "github.com/a/db/log.(*Log).Put.func1", "github.com/a/db/log/log.go", false),
            (&trimmed, "github.com/a/db/log.init.0", "github.com/a/db/log/log.go", false),
            (&trimmed, "github.com/a/db/log.(*Entry).Size", "github.com/a/db/log/log.pb.go", false),
            (&trimmed, "github.com/a/raft.Step[go.shape.*a/b.C]", "github.com/a/raft@v1.0.0/raft.go", true),
            (&trimmed, "github.com/b/raft.Step", "github.com/b/raft/raft.go", false),
            (&trimmed, "net/http.Get", "net/http/client.go", false),
            (&local, "db/log.Open", "/src/log/log.go", true),
            (&local, "sync.throw", "/go/src/runtime/panic.go", false),
            (&local, "b.io/raft.Step", "/mod/b.io/raft@v1.0.0/raft.go", false),
        ] {
            assert_eq!(language.origin(name, Some(path)).is_own, is_own, "{name}");
        }
    }

    #[test]
    fn functions_without_lines_belong_to_their_namespaces() {
        for (name, expected) in [
            ("put.cold", ("", "put", true)),
            ("db::Log<std::pair<int, int> >::put [clone .cold]", ("db::Log", "put", true)),
            ("db::Key::operator<<", ("db::Key", "operator<<", true)),
            ("<db::Log<T> as Drop>::drop", ("db::Log", "<db::Log as Drop>::drop", true)),
            ("std::sort<db::Key>", ("std", "sort", false)),
        ] {
            let FunctionOrigin { module, name, is_own } = Language::Other.origin(name, None);
            assert_eq!((&module[..], &name[..], is_own), expected);
        }
    }
}
