use serde_json::{Value, json};

use super::*;

const TOKEN: &str = "ghpQzXwVuTsRqPoNmLkJiHgFeDcBa";

fn knowing(variables: &[(&str, &str)]) -> Values {
    knowing_all(
        variables.iter().flat_map(|(name, value)| secrets_of_variable(name, value).into_iter().map(|it| (*name, it))),
    )
}

fn knowing_all<'a>(secrets: impl IntoIterator<Item = (&'a str, &'a str)>) -> Values {
    let mut values = Values::default();
    for (name, secret) in secrets {
        values.add(name, secret, Origin::Scenario);
    }
    values
}

/// Each text has its secrets between `«` and `»`.
fn assert_masks(values: &Values, texts: &[&str]) {
    for marked in texts {
        let parts = marked.split(['«', '»']).enumerate();
        let expected = String::from_iter(parts.map(|(index, part)| if index % 2 == 0 { part } else { MASK }));
        assert_eq!(values.masked(&marked.replace(['«', '»'], "")), expected);
        assert_eq!(values.masked(&expected), expected, "a second mask changes nothing");
    }
}

#[test]
fn name_marks_a_secret_but_not_its_description() {
    for name in ["PGPASSWORD", "DB_PASS", "KEY", "apiKey", "SECRET_KEY_BASE", "PASSWORD_2", "REDISCLI_AUTH"] {
        assert!(names::may_be_secret(name), "{name}");
    }
    for name in ["PASSWORD_FILE", "TOKEN_URL", "KEY_PREFIX", "MONKEY", "MAX_TOKENS", "POSTGRES_HOST_AUTH_METHOD", ""] {
        assert!(!names::may_be_secret(name), "{name}");
    }
}

#[test]
fn credentials_of_protocols_are_masked_without_any_variable() {
    let texts = [
        "cannot reach postgres://app:«p@ss»@db:5432/shop or redis://:«1»@db",
        "https://«ghpQzXwVuTsRqPoNm»@git/a and \"amqp://app:«sec»\"… 200 bytes",
        "`GET /a?id=4&access_token=«abc»&key=«AIzaSyAbcdefghijkl»&page=2`",
        "host=db password=«1234» user=app, --db-password='«a b»'",
        r#""GET / HTTP/1.1\r\nauthorization: «Basic YTpi»\r\nX-Api-Key: «k»\r\nCookie: «a=\"1\"; b=2»\r\nHost: a\r\n""#,
        r#""HTTP/1.1 200 OK\r\nset-cookie: «sid=ab»"… 300 bytes"#,
        r#"{"user": "a", "password": "«b\"c»"} "{\"api_key\":\"«k»\",\"n\":1}" {'Authorization': '«Bearer x»'}"#,
        r#""CONNECT {\"pass\": \"«app»\", \"user\": \"app\"}""#,
        "`AUTH «secret»` `auth «app secret»` `HELLO 3 AUTH «app secret»` `CONFIG SET requirepass «secret»`",
        r#""*2\r\n$4\r\nAUTH\r\n$2\r\n«pw»\r\n*1\r\n$4\r\nPING\r\n" "AUTH «pw»\r\n" "auth «hunter2»""#,
        r#""*3\\r\\n$4\\r\\nauth\\r\\n$3\\r\\napp\\r\\n$2\\r\\n«pw»\\r\\n" "masterauth\r\n$9\r\n«sec»"… 130 bytes"#,
        r#"`ALTER ROLE a PASSWORD '«pw»' LOGIN` "CREATE USER a password \'«pw»\';\x00" `PASSWORD '«p...»`"#,
        r#""p«\x00\x00\x00\x07pw\x00»" and "p«····pw·»", arrives"#,
    ];
    assert_masks(&Values::default(), &texts);
}

#[test]
fn text_that_only_resembles_a_credential_stays() {
    let texts = [
        "http://web:8080/a@b redis://app@db http://web:80… `GET /kv?key=apple&token=17`",
        "\"auth failed\" ERR AUTH <password> called without any password; authorization: denied",
        "password authentication failed for user \"app\"; lease token=5, Lock { token: 7, key: \"a\" }",
        r#""POST / HTTP/1.1\r\nIdempotency-Key: a1\r\n" api's request to db:6379 "AUTH" requirepass is set"#,
        r#"call("/items?token=" + environ["KEY"])"#,
        "squall replay s.toml --seed 0x1 --knob token=1..5 é\\",
    ];
    assert_masks(&Values::default(), &texts);
}

#[test]
fn value_is_masked_also_if_it_is_escaped_or_cut_off() {
    let url = "postgres://app:Wx%2Fyz12@db/shop";
    let values = knowing(&[("PASSWORD", "a\"b/c d'é9"), ("TOKEN", TOKEN), ("DATABASE_URL", url)]);
    let texts = [
        r#"«a"b/c d'é9» «a\"b/c d'é9» «a\\\"b/c d'é9» «a\"b/c d\'\xc3\xa99»"#,
        "/«a%22b%2Fc%20d%27%C3%A99»/«a%22b%2Fc+d%27%C3%A99»/ logs in with «Wx/yz12» at db/shop",
        "«ghpQzXwVuTsRqPoNmLkJiHgFeDcBa» \"«ghpQz»\"… `«ghpQzX»...` …«eDcBa» x«XwVuTsRqPoNmLkJiH»x ghpQz",
    ];
    assert_masks(&values, &texts);
}

#[test]
fn value_is_masked_in_the_key_of_a_line_and_comes_back_for_a_replay() {
    for value in ["Canary!Horse@Staple", "Canary Horse+7/Staple", "CanaryStaple!"] {
        let (values, key) = (knowing(&[("PASSWORD", value)]), crate::template::of_plain(&format!("uses {value} now")));
        assert_eq!(values.masked(&key), "uses *** now");
        let stored = values.with_references(&key);
        assert!(!stored.contains("Canary") && values.restored(&stored) == key, "{stored}");
    }
}

#[test]
fn whole_value_of_a_secret_option_is_masked() {
    let table: [(&[&str], &str); 7] = [
        (&["db", "--pass", "MadeUpWord", "--name", "OtherWord"], "«MadeUpWord» OtherWord"),
        (&["db", "--pass=MadeUpWord", "OtherWord"], "«MadeUpWord» OtherWord"),
        (&["db", "--password", "correct horse battery"], "«correct horse battery» is correct"),
        (&["sh", "-c", "db --password 'correct horse battery'; OtherWord"], "«correct horse battery» OtherWord"),
        (&["sh", "-c", "su -c 'db --requirepass MadeUpWord redis://:MadeUpToo@db'"], "«MadeUpWord» «MadeUpToo»"),
        (&["sh", "-c", "db --pass \"$DB_PASS\" redis://:$DB_PASS@db"], "DB_PASS is not set"),
        (&["db", "--auth", "--bind_ip_all", "--key", "/etc/tls/key.pem"], "--bind_ip_all /etc/tls/key.pem"),
    ];
    for (command, text) in table {
        assert_masks(&knowing_all(secrets_of_command(command)), &[text]);
    }
}

#[test]
fn common_or_public_value_is_masked_only_in_the_place_of_a_credential() {
    let variables = ["postgres", "1", "100000", "/etc/tls/key.pem", "order-service", "development-secret"];
    let mut values = knowing(&variables.map(|value| ("SECRET", value)));
    values.add_public("tests/order-service.toml");
    let texts = [
        "postgres1 reads 100000 bytes of /etc/tls/key.pem at postgres://postgres:«postgres»@db",
        "replay order-service.toml in development with «development-secret»",
    ];
    assert_masks(&values, &texts);
}

#[test]
fn secrets_of_runs_are_masked_for_as_long_as_the_list_has_room() {
    let (mut values, mut passwords) = (Values::default(), (0..).map(|seed| format!("xq{seed}-Password")));
    let mut added = Vec::new();
    while values.has_room() {
        added.push(passwords.next().unwrap());
        values.add("PASSWORD", added.last().unwrap(), Origin::Run);
    }
    assert!(added.iter().rev().step_by(500).all(|password| values.masked(password) == MASK));
    let late = passwords.next().unwrap();
    values.add("PASSWORD", &late, Origin::Run);
    assert_ne!(values.masked(&late), MASK);
}

/// Each secret is between `«` and `»`, behind the name of its placeholder.
#[test]
fn command_has_placeholders_that_no_mask_breaks_and_gets_its_secrets_back() {
    for marked in [
        "API_TOKEN=«API_TOKEN:abc» STRIPE_KEY=«STRIPE_KEY:sk_Made_Up» sh t.sh --password «PASSWORD:MadeUp1» -v",
        "'DB_PASS=«DB_PASS:made up 1»' go test -token «TOKEN:MadeUp2» --api-key=«API_KEY:MadeUp3» ./...",
        "pytest --db postgres://app:«PASSWORD:pw»@db/shop --password '«PASSWORD_2:made up 2»' «GH_TOKEN:MadeUp0»",
        "curl -u app:«PASSWORD:pw» -H 'Authorization: «AUTHORIZATION:Bearer MadeUp4»' http://api/orders",
        "sh -c 'DB_PASS=«DB_PASS:MadeUp5» ./t.sh && redis-cli -a «PASSWORD:MadeUp6» ping'",
        "SECRET_KEY=test USE_API_KEY=false STRIPE=«PASSWORD:sk_live_MadeUp7» t --token '«TOKEN:$Made8Up»'",
        "python -u t.py::a --key apple --no-auth /etc/passwd -k token && sh -c 't --password $PASSWORD'",
    ] {
        let text = |secret: &dyn Fn(&str, &str) -> String| {
            let parts = marked.split(['«', '»']).enumerate();
            String::from_iter(parts.map(|(index, part)| match part.split_once(':') {
                Some((name, value)) if index % 2 == 1 => secret(name, value),
                _ => part.to_owned(),
            }))
        };
        let (typed, stored) = (text(&|_, value| value.into()), text(&|name, _| format!("[secret:{name}]")));
        let mut values = knowing(&[("GH_TOKEN", "MadeUp0")]);
        assert_eq!(values.with_placeholders(&typed), stored);
        assert_eq!([values.with_placeholders(&stored), values.masked(&stored)], [&*stored; 2]);
        assert_eq!(values.filled(&stored).as_ref(), Ok(&typed));
        assert_eq!(Values::default().filled(&stored).is_ok(), typed == stored);
    }
}

#[test]
fn dotenv_has_quotes_comments_and_values_of_several_lines() {
    let found = shell::assignments("# a note\nexport A=1 # one\nB = \"x=\\\"\ny\" # two\r\nC='#3'\r\nD=\nE=\"open");
    let expected = [("A", "1"), ("B", "x=\"\ny"), ("C", "#3"), ("D", ""), ("E", "\"open")];
    assert_eq!(found, expected.map(|(name, value)| (name.to_owned(), value.to_owned())));
}

#[test]
fn words_of_another_command_are_not_public() {
    let words = "fuzz --suite a s.toml --command=b --out c -- d".split(' ').map(String::from);
    assert_eq!(shell::own_words(words), ["fuzz", "s.toml", "--out", "c"]);
}

#[test]
fn home_directory_is_replaced_only_as_a_whole() {
    let text = "sim.input./home/ann/a, (/home/ann). /home/anna /home/ann.b /mnt/home/ann -I/home/ann";
    let expected = "sim.input.~/a, (~). /home/anna /home/ann.b /mnt/home/ann -I~";
    assert_eq!(home::replaced(text, "/home/ann", "~"), expected);
}

#[test]
fn path_of_an_old_case_loses_the_home_directory_of_any_user() {
    for (path, expected) in [
        ("/home/ann/.local/lib", "[home]/.local/lib"),
        ("/home/ann", "[home]"),
        ("/root", "[home]"),
        ("/rootfs/a", "/rootfs/a"),
        ("/home/", "/home/"),
        ("/home/linuxbrew/bin", "/home/linuxbrew/bin"),
    ] {
        assert_eq!(home::hidden_for_any_user(path), expected);
    }
}

#[test]
fn fields_of_a_replay_get_their_secrets_back_and_other_fields_do_not() {
    let values = knowing(&[("PASSWORD", "FirstWord"), ("PASSWORD", "Other\"Word"), ("TOKEN", TOKEN)]);
    let document = |message: &str| {
        let fact = format!("line \"AUTH Other\"Word FirstWord {}\" [secret:", &TOKEN[..20]);
        json!({"fact": fact, "reached": ["a", "FirstWord"], "labels": {"got FirstWord": 1}, "message": message})
    };
    let masked = values.masked_json(&document("got FirstWord").to_string());
    assert!(!masked.contains("Word") && !masked.contains("ghp"), "{masked}");
    assert_eq!(serde_json::from_str::<Value>(&values.restored_json(&masked)).unwrap(), document("got ***"));
    assert_eq!(Values::default().restored_json(&masked), masked);
}

#[test]
fn reference_follows_a_changed_variable_and_no_secret_of_a_run_gets_one() {
    let stored = knowing(&[("PASSWORD", "FirstWord")]).with_references("got FirstWord");
    assert_eq!(knowing(&[("PASSWORD", "LaterWord")]).restored(&stored), "got LaterWord");
    let mut values = Values::default();
    values.add("PASSWORD", "FirstWord", Origin::Run);
    assert_eq!([values.with_references("FirstWord"), values.masked("FirstWord")], ["FirstWord", MASK]);
}

#[test]
fn secret_within_a_longer_value_is_masked_alone() {
    let values = knowing(&[
        ("REDIS_ARGS", "--save 60 --requirepass MadeUp9redis"),
        ("POSTGRES_INITDB_ARGS", "--auth=scram-sha-256"),
        ("JAVA_OPTS", "-Xmx1g -Ddb.password=MadeUp9java"),
        ("MYSQL_DSN", "app:Made@Up/9@tcp(db:3306)/shop"),
        ("ALERT_WEBHOOK_URL", "http://chat:8065/T1/MadeUp9webhooktoken?wait=true"),
        ("STRIPE_WEBHOOK_URL", "http://api:8000/webhooks/stripe-payment-events"),
    ]);
    let texts = [
        "--save 60 and scram-sha-256, with «MadeUp9redis», «MadeUp9java» and «Made@Up/9» at db:3306",
        "POST /T1/«MadeUp9webhooktoken» and POST /webhooks/stripe-payment-events",
    ];
    assert_masks(&values, &texts);
}

#[test]
fn logged_credentials_are_masked_without_any_variable() {
    let texts = [
        r#"dial app:«pw»@tcp(db:3306)/shop, {"dsn":"app:«pw»@unix(/tmp/db)/shop"}"#,
        "POST https://hooks.slack.com/services/T1/B1/«QzXwVuTsRqPoNm12» failed",
        "got authorization: bearer «eyJhbGci.OiJI.UzI1» and x-api-key: «sk_9made_up» from 10.0.0.1",
        "map[X-Auth-Token:[«MadeUp9token»]] [(b'x-api-key', b'«MadeUp9token»')] sent Basic «YXBwOnNlY3JldA==»",
        "http://token-service:8000/v1/issue, secret-store: ConnectionRefusedError, fencing-token: node1-epoch7",
        "Basic authentication failed, bearer token expired, x-api-key: missing, http://api/webhooks/3fa2b6c8d9e04f11a2",
    ];
    assert_masks(&Values::default(), &texts);
}
