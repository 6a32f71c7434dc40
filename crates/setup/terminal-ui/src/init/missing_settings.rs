//! Finds what would be lost if a new configuration replaced the previous one, which may have
//! errors.

use dynflare_config::record::full_name;
use itertools::Itertools as _;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The parts of a document that are valid TOML.
fn parse_leniently(text: &str) -> DeTable<'_> {
    let (document, _errors) = DeTable::parse_recoverable(text);
    document.into_inner()
}

/// The names in `records`.
fn names(document: &DeTable<'_>) -> Vec<String> {
    let items = match document.get("records").map(Spanned::get_ref) {
        Some(DeValue::Array(items)) => items.iter().collect(),
        _ => document.get("records").into_iter().collect_vec(),
    };
    items.into_iter().filter_map(|item| item.get_ref().as_str()).map(full_name).collect()
}

/// The names and settings of the previous configuration that the new one does not have.
pub(super) fn missing_settings(previous: &str, new: &str) -> Vec<String> {
    let previous = parse_leniently(previous);
    let new = parse_leniently(new);

    let new_names = names(&new);
    let mut missing: Vec<String> = names(&previous).into_iter().unique().collect();
    missing.retain(|name| !new_names.contains(name));

    for (key, value) in previous.iter().filter(|(key, _)| key.get_ref() != "records") {
        let key: &str = key.get_ref();
        let full_key = |name: &Spanned<_>| format!("`{key}.{}`", name.get_ref());
        match (value.get_ref(), new.get(key).map(Spanned::get_ref)) {
            // A table with tables, such as `[notify.ntfy]`.
            (DeValue::Table(tables), Some(DeValue::Table(known))) => {
                let lost = tables.keys().filter(|name| !known.contains_key(&**name.get_ref()));
                missing.extend(lost.map(full_key));
            }
            (DeValue::Table(tables), None)
                if tables.values().all(|value| value.get_ref().is_table()) =>
            {
                missing.extend(tables.keys().map(full_key));
            }
            (_, None) => missing.push(format!("`{key}`")),
            _ => {}
        }
    }
    missing
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_what_a_new_configuration_lacks() {
        let previous = "version = 1\n\
                        listen = [\"127.0.0.1:9353\"]\n\
                        records = [\"cloudflare:example.org:A:home\", \
                        \"cloudflare:example.org:AAAA:home\", \"nas.example.org\"]\n\
                        [providers.cloudflare]\n\
                        token = \"x\"\n\
                        [notify.ntfy]\n\
                        topic = \"x\"\n\
                        [discovery]\n\
                        docker = true\n";
        let new = "version = 1\n\
                   records = [\"NAS.example.org.\"]\n\
                   [providers.cloudflare]\n\
                   token = \"y\"\n";
        let mut missing = missing_settings(previous, new);
        missing.sort();
        assert_eq!(missing, ["`discovery`", "`listen`", "`notify.ntfy`", "home.example.org"]);
        assert_eq!(missing_settings(previous, previous), [""; 0]);
    }
}
