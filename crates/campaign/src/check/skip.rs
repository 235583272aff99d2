//! The end of a test that this platform cannot run.

use std::io::{self, Write};

use super::Red;
use crate::environment::settings::is_ci;

/// Says that the test of a scenario is skipped, for this reason.
///
/// # Panics
/// Panics if the variable `CI` is set, because nobody reads the log of a job that has passed.
pub fn skip_test(scenario: &str, reason: &str) {
    match verdict(scenario, reason, is_ci()) {
        // Test runners hide the output of `eprintln!` if the test passes.
        Ok(line) => _ = writeln!(io::stderr(), "{line}"),
        Err(red) => red.fail(),
    }
}

fn verdict(scenario: &str, reason: &str, is_ci: bool) -> Result<String, Red> {
    if !is_ci {
        return Ok(format!("{scenario}: SKIPPED, because {reason}"));
    }
    Err(Red(format!(
        "sim: {scenario} cannot run here, because {reason}\n  \
         to leave it out of this job, give its test `#[cfg_attr(not({SUPPORTED}), ignore)]`"
    )))
}

const SUPPORTED: &str = r#"all(target_os = "linux", target_arch = "x86_64", target_env = "gnu")"#;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn skipped_test_fails_only_under_ci() {
        let [local, in_ci] = [false, true].map(|is_ci| verdict("shop", "this is a Mac", is_ci).map_err(|red| red.0));
        assert_eq!(local.unwrap(), "shop: SKIPPED, because this is a Mac");
        assert!(in_ci.unwrap_err().starts_with("sim: shop cannot run here, because this is a Mac\n"));
    }
}
