//! Tests of the secrets that only their origin tells, and of the settings beside them.

use base64::prelude::{BASE64_STANDARD, Engine};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::json;

use super::*;

/// As generators make them: letters and digits, hex, Base64, and any characters.
const SECRETS: &str =
    "[A-Za-z0-9]{16,40}|[0-9a-f]{16,64}|[A-Za-z0-9+/]{22,44}|[!-~]{16,30}|[a-z][ -~äöüßé€]{16,30}[0-9]";

/// The values in which a program finds a secret, in place of `@@`.
const VALUES: [&str; 4] = ["@@", "https://@@@errors.example/1", "Name=a;Other=@@;Port=1", "-v @@"];

const IN_FORM: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'*');

fn in_shell(variables: &[(&str, &str)]) -> Values {
    let mut values = Values::default();
    variables.iter().for_each(|(name, value)| values.add_variable(name, value, Grounds::Shell));
    values
}

/// Returns a secret as programs send it, and as reports print it.
fn outputs(secret: &str) -> Vec<String> {
    let in_ascii = secret.replace(|it: char| !it.is_ascii(), "?").replace('`', "'");
    let once = |(at, letter): &(usize, char)| !"? ".contains(*letter) || !in_ascii[..*at].ends_with(*letter);
    vec![
        secret.to_owned(),
        format!("{}...", &secret[..secret.floor_char_boundary(10)]),
        format!("{:?}", json!(secret).to_string()),
        secret.as_bytes().escape_ascii().to_string(),
        html_escape::encode_quoted_attribute(secret).into_owned(),
        utf8_percent_encode(secret, IN_FORM).to_string(),
        secret.bytes().map(|byte| format!("{byte:02x}")).collect(),
        BASE64_STANDARD.encode(format!("ann:{secret}")).split_off(6),
        if secret.contains('?') {
            secret.to_owned()
        } else {
            in_ascii.char_indices().filter(once).map(|it| it.1).collect()
        },
    ]
}

/// Returns the first six characters in a row that a text has kept of a secret. Quotes and backslashes alone tell nothing.
fn remnant(secret: &str, text: &str) -> Option<String> {
    let is_kept = |piece: &String| piece.contains(char::is_alphanumeric) && text.contains(piece);
    Vec::from_iter(secret.chars()).windows(6).map(String::from_iter).find(is_kept)
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn secret_of_any_name_is_in_no_text_and_no_case(name in "[A-Z][A-Z_]{3,12}", secret in SECRETS, origin in 0..3, form in 0..VALUES.len()) {
        // A field of a longer value has no delimiters of its own.
        let value = if secret.chars().all(char::is_alphanumeric) { VALUES[form].replacen("@@", &secret, 1) } else { secret.clone() };
        let mut values = Values::default();
        match origin {
            0 => values.add_variable(&name, &value, Grounds::Shell),
            1 => {
                let line = format!("# settings\nexport {name}={}\n", json!(value));
                shell::assignments(&line).iter().for_each(|(name, value)| values.add_variable(name, value, Grounds::Private));
            }
            _ => values.add_recorded(&name, &value),
        }
        values.add_given(&value, Origin::Scenario);
        for output in outputs(&secret) {
            let line = format!("got {output} then");
            prop_assert_eq!(remnant(&output, &values.masked(&line)), None, "{}", output);
            let stored = values.masked_json(&json!({ "point": line }).to_string());
            prop_assert_eq!(remnant(&output, &stored), None, "{}", stored);
            prop_assert_eq!(values.restored_json(&stored), json!({ "point": line }).to_string());
        }
    }
}

#[test]
fn settings_of_a_shell_are_not_masked() {
    let path = format!("{}:/usr/x9Kq2LmZ/bin", env!("CARGO_MANIFEST_DIR"));
    for value in [
        &path,
        "--sysroot=/tmp/tmp.x9Kq2LmZ7w",
        "en_US.UTF-8",
        "xterm-256color",
        "1.95.0-x86_64-unknown-linux-gnu",
        "feature/SHOP-123-add-s3-v2",
        "dependabot/cargo/serde_json-1.0.140",
        "tests::reads_in_time_after_2_retries",
        "info,h2=off,shop::orders=debug",
        "postgres://shop@localhost:5432/shop_development?sslmode=disable",
        "12345678901",
        "0xf268e0c600000001",
        "2027-01-09T10:00:00Z",
        "注文を保存できませんでしたのでもう一度お試しください",
    ] {
        assert_eq!(in_shell(&[("SETTING", value)]).masked(value), value);
    }
}

#[test]
fn names_from_source_code_in_a_recording_are_not_masked() {
    let mut values = Values::default();
    for value in ["createCustomerOrder", "query Orders { orders { customerName getUserById } }", "Grüße aus Köln"] {
        values.add_recorded("field", value);
        assert_eq!(values.masked(value), value);
    }
}

#[test]
fn variable_with_a_word_of_the_program_changes_no_key_and_no_case() {
    let values = in_shell(&[("BRANCH", "fix/OrderService"), ("SHA", "4bed1c3e9f8e7d6c5b4a")]);
    assert_eq!(values.masked("OrderService has failed"), "*** has failed");
    assert_eq!(values.masked_for_key("OrderService has failed"), "OrderService has failed");
    let case = json!({
        "scenario": "OrderService",
        "command": { "test": { "line": "pytest -k OrderService", "directory": "OrderService" } },
        "plan": { "point": "line \"OrderService is ready\"" },
        "found": { "commit": "4bed1c3e9f8e7d6c5b4a" },
    });
    assert_eq!(values.masked_json(&case.to_string()), case.to_string());
}

#[test]
fn name_of_a_test_is_no_secret_but_its_parameter_is() {
    let mut values = in_shell(&[("BRANCH", "fix/TestOAuth2Login"), ("A", "x9Kq2LmZ")]);
    for name in ["TestOAuth2Login/x9Kq2LmZ", "a.py::test_login[x9Kq2LmZ]", "login with x9Kq2LmZ", "login_x9Kq2LmZ"] {
        values.add_test(name);
        assert_eq!(values.masked(name), name.replace("x9Kq2LmZ", MASK));
    }
}

#[test]
fn command_names_the_variable_of_an_unusual_value() {
    let mut values = in_shell(&[("STORAGE", "x9Kq2LmZ"), ("DB", "postgres://app:w7Hp3NcV@db/shop")]);
    let typed = "MAILER=r4Ty8UbX APP=shop:createApplication t x9Kq2LmZ postgres://app:w7Hp3NcV@db/shop";
    let stored =
        "MAILER=[secret:MAILER] APP=shop:createApplication t [secret:STORAGE] postgres://app:[secret:DB]@db/shop";
    assert_eq!(values.with_placeholders(typed), stored);
    assert_eq!(values.filled(stored).unwrap(), typed);
    assert_eq!(in_shell(&[("STORAGE", "local")]).filled("t [secret:STORAGE]").unwrap(), "t local");
}
