//! Validates documents.

use boon::{Compiler, SchemaIndex, Schemas};
use serde_json::Value;
use tests::program::root;

/// A schema of `docs/schemas`.
pub struct Schema {
    pub name: &'static str,
    pub schemas: Schemas,
    pub index: SchemaIndex,
}

impl Schema {
    pub fn named(name: &'static str) -> Schema {
        let file = root().join("docs/schemas").join(name).with_extension("json").display().to_string();
        let mut schemas = Schemas::new();
        let index = Compiler::new().compile(&file, &mut schemas).unwrap_or_else(|error| panic!("{file}: {error:#}"));
        Schema { name, schemas, index }
    }

    pub fn accept(&self, document: &Value) {
        if let Err(error) = self.schemas.validate(document, self.index) {
            panic!("docs/schemas/{}.json refuses {document}: {error:#}", self.name);
        }
    }
}
