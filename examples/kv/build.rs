//! Only this repository needs this file. Its failing tests print `cargo xtask replay`, which does not know the scenarios of an example.

fn main() {
    println!("cargo::rustc-env=SIM_REPLAY=");
    println!("cargo::rerun-if-changed=build.rs");
}
