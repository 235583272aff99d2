//! The keys that only `x-squall` has. It shares all others with a TOML file.

use std::marker::PhantomData;

use crate::keys::table::{KeyTable, Located, ValueParser, tables};
use crate::keys::tree::{SyntaxNode, SyntaxValue};
use crate::mistake::{KeyPosition, Mistake};

tables! {
    struct ProjectKeys {
        /// The [test templates](../guides/servers/test-commands.md) to use. The default is all templates, and `[]` turns test commands off.
        templates: Lenient<Vec<String>>,
        /// Whether commands and faults wait for this event, besides the readiness of all services. The default is `true` with test commands.
        setup_complete: Lenient<bool>,
    }

    struct ServiceKeys {
        /// Whether a run [waits for the service's exit](../guides/servers/starts-and-exits.md).
        completes: Lenient<bool>,
        /// Keys of the service that Squall must not read.
        ignore: Lenient<Vec<String>>,
        /// The paths for the service's [default traffic](../guides/servers/default-traffic.md), in place of `/`. `[]` turns that
        /// traffic off.
        paths: Lenient<Vec<String>>,
    }
}

/// A value of the kind `K`, with the lenient spellings of Compose. It stays a node, because a service outside of the active profiles may have any value.
pub(crate) struct Lenient<K>(PhantomData<K>);

impl<K> ValueParser for Lenient<K> {
    type Value = SyntaxNode;

    fn read(node: &SyntaxNode) -> Result<SyntaxNode, Mistake> {
        Ok(node.clone())
    }

    fn absent(at: &KeyPosition) -> Result<SyntaxNode, Mistake> {
        Ok(SyntaxNode { at: at.clone(), value: SyntaxValue::Null })
    }
}
