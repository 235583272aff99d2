# Usage: project.sh squall|turmoil
#
# Writes a package of that name with small tests. Each has types of its own, so the compiler builds the engine for each.
set -e
mkdir "$1"
cd "$1"
if [ "$1" = squall ]; then
    dependency="{ path = '$ROOT/crates/squall', default-features = false }"
    test='
        struct Silence;

        #[derive(Clone, Debug, Hash)]
        struct Message;
        impl squall::Payload for Message {}

        impl squall::Protocol for Silence {
            type Message = Message;
            type Fact = squall::NoFact;
            type Operation = ();
            type Reply = ();
        }

        #[test]
        fn runs() {
            squall::scenario::<squall::Idle<Silence>>("unedited").check();
        }'
else
    dependency='"=0.7.2"'
    test='
        #[test]
        fn runs() {
            let mut sim = turmoil::Builder::new().build();
            sim.client("unedited", async { Ok(()) });
            sim.run().unwrap();
        }'
fi
for number in $(seq $SIZE); do echo "#[cfg(test)] mod test_$number { $test }"; done > lib.rs

cat > Cargo.toml <<END
[package]
name = "project"
edition = "2024"
[lib]
path = "lib.rs"
[workspace]
# As in the tutorials. Cargo does this by itself for crates from a registry, but not for those with a path.
[profile.dev.package]
"*".incremental = false
[dev-dependencies]
$1 = $dependency
END
# Both projects get the versions of this workspace.
cp "$ROOT/crates/lab/Cargo.lock" .
cargo fetch
