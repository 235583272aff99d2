//! Finds pages of a server that does not serve `/`.

use std::time::Duration;

use serde_json::Value;

use super::{Site, browser, is_path};
use crate::link::Deadline;

/// The usual places of an OpenAPI document in JSON: those of FastAPI, Spring, ASP.NET, NestJS and others.
const DOCUMENTS: [&str; 8] = [
    "/openapi.json",
    "/swagger.json",
    "/v3/api-docs",
    "/swagger/v1/swagger.json",
    "/openapi/v1.json",
    "/api-json",
    "/api/openapi.json",
    "/api-docs",
];

/// The last resort, for a server without a document.
const HEALTH_CHECKS: [&str; 8] =
    ["/health", "/healthz", "/-/healthy", "/ready", "/ping", "/status", "/version", "/metrics"];

/// Some APIs act on a `GET`. A server that obeyed one of these would be blamed for its exit.
const COMMANDS: [&str; 8] = ["shutdown", "quit", "exit", "stop", "kill", "restart", "reset", "logout"];

const PAGES_MAX: usize = 8;
const TRIES_MAX: usize = 32;

/// Returns the paths that answer with a status below 400. Each request gets the timeout.
pub(super) fn pages(site: &Site, sites: &[Site], timeout: Duration) -> Vec<String> {
    let get = |path: &str| {
        let (answer, body) = browser::get(site, path, sites, Deadline::after(timeout)).ok()?;
        answer.status().is_some_and(|status| status < 400).then_some(body)
    };
    let document = DOCUMENTS.iter().find_map(|path| routes(&get(path)?));
    let mut candidates = Vec::from_iter(site.health_path.clone());
    candidates.extend(document.into_iter().flatten().filter(|path| Some(path) != site.health_path.as_ref()));
    let working = |paths: Vec<String>| {
        Vec::from_iter(paths.into_iter().take(TRIES_MAX).filter(|path| get(path).is_some()).take(PAGES_MAX))
    };
    Some(working(candidates))
        .filter(|paths| !paths.is_empty())
        .unwrap_or_else(|| working(HEALTH_CHECKS.map(Into::into).into()))
}

/// Returns the `GET` routes without required parameters, if these bytes are a document of OpenAPI 2 or 3.
fn routes(document: &[u8]) -> Option<Vec<String>> {
    let document: Value = serde_json::from_slice(document).ok()?;
    // The URL of a server can name the real deployment, so only its path counts.
    let url = document["basePath"].as_str().or(document["servers"][0]["url"].as_str()).unwrap_or_default();
    let base = url.split_once("://").map_or(url, |(_, rest)| &rest[rest.find('/').unwrap_or(rest.len())..]);
    let needs_parameter = |item: &Value| {
        item["parameters"].as_array().is_some_and(|all| all.iter().any(|parameter| parameter["required"] == true))
    };
    let items = document["paths"].as_object()?.iter();
    let plain =
        items.filter(|(_, item)| item["get"].is_object() && !needs_parameter(item) && !needs_parameter(&item["get"]));
    let is_command = |path: &str| path.split(['/', '-', '_']).any(|word| COMMANDS.contains(&&*word.to_lowercase()));
    let paths = plain.map(|(path, _)| format!("{}{path}", base.trim_end_matches('/')));
    Some(paths.filter(|path| is_path(path) && path != "/" && !path.contains('{') && !is_command(path)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_plain_get_routes_count() {
        let document = br#"{"servers": [{"url": "https://api.example.com/v1/"}], "paths": {
            "/items": {"get": {"parameters": [{"name": "limit"}]}},
            "/items/{id}": {"get": {}},
            "/search": {"get": {"parameters": [{"name": "q", "required": true}]}},
            "/orders": {"post": {}},
            "/admin/Shutdown": {"get": {}},
            "/two words": {"get": {}}
        }}"#;
        assert_eq!(routes(document), Some(vec!["/v1/items".into()]));
        assert_eq!(routes(br#"{"basePath": "/", "paths": {"/a": {"get": {}}}}"#), Some(vec!["/a".into()]));
        assert_eq!((routes(b"<html>"), routes(b"[]")), (None, None));
    }
}
