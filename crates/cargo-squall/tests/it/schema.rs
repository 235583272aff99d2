//! The schema of scenario files has the keys and the words that the reader expects.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::folder::Folder;

#[test]
fn schema_offers_what_a_mistake_offers() {
    let schema: Value = serde_json::from_str(include_str!("../../../../docs/schemas/scenario.json")).unwrap();
    let folder = Folder::with("");
    // A dot stands for a key of a table, and a star for any name.
    for (mistake, place) in [
        ("x = 1", ""),
        ("processor = 'x'", ".processor"),
        ("setup.x = 1", ".setup"),
        ("check.x = 1", ".check"),
        ("known.a.x = 1", ".known*"),
        ("faults.x = 1", ".faults"),
        ("faults.only = ['x']", ".faults.only/items"),
        ("faults.crash_model = 'x'", ".faults.crash_model"),
        ("faults.styles.x = 1", ".faults.styles/anyOf/1"),
        ("nodes.a.x = 1", ".nodes*"),
        ("nodes.a.limits.x = 1", ".nodes*.limits"),
        ("nodes.a.survival = 'x'", ".nodes*.survival"),
        ("nodes.a.rollback = 'x'", ".nodes*.rollback"),
        ("nodes.a.versions = [{ x = 1 }]", ".nodes*.versions/items"),
        ("nodes.a.members.x = 1", ".nodes*.members"),
        ("actions.a.x = 1", ".actions*"),
        ("clients.x = 1", ".clients"),
        ("clients.heavy.x = 1", ".clients.heavy"),
        ("clients.model = 'x'", ".clients.model"),
        ("clients.delivery = 'x'", ".clients.delivery"),
        ("clients.isolation = 'x'", ".clients.isolation"),
    ] {
        folder.write("s.toml", mistake);
        let ended = folder.run("squall list s.toml");
        let expected: BTreeSet<&str> = ended.shows(64, "`x`, expected").text.split('`').skip(3).step_by(2).collect();
        let part = schema.pointer(&place.replace('.', "/properties/").replace('*', "/additionalProperties")).unwrap();
        let keys = part["properties"].as_object().into_iter().flatten().map(|(key, _)| key.as_str());
        let words = part["enum"].as_array().into_iter().flatten().filter_map(Value::as_str);
        assert_eq!(BTreeSet::from_iter(keys.chain(words)), expected, "{mistake}");
    }
}
