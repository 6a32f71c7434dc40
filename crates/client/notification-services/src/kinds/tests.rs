//! Tests of the consistency of the table of kinds.

use super::*;
use crate::template::placeholders;

/// The placeholders of requests in addition to those of messages.
const MORE: [&str; 4] = ["basic", "body", "msgtype", "priority"];

#[test]
fn kinds_and_their_fields_are_sorted() {
    assert!(KINDS.is_sorted_by_key(|kind| kind.name));
    assert!(PLACES.is_sorted());
    for kind in KINDS {
        assert!(kind.fields.is_sorted_by_key(|field| field.key), "{}", kind.name);
        assert!(kind.docs.starts_with("https://"), "{}", kind.name);
    }
}

#[test]
fn requests_use_only_known_placeholders() {
    for kind in KINDS {
        let ChannelTransport::Http(row) = &kind.transport else { continue };
        let path = match row.url {
            HttpChannelUrl::Base(path) => path,
            HttpChannelUrl::Setting(key) => {
                assert!(kind.fields.iter().any(|field| field.key == key), "{}", kind.name);
                ""
            }
        };
        let pings = row.pings.iter().flat_map(|row| [&row.succeeded, &row.failed, &row.test]);
        let queries = pings.filter_map(|suffix| suffix.query);
        let texts = row.headers.iter().map(|row| row.1).chain([path, row.body]).chain(queries);
        let texts = texts.chain(row.optional_members.iter().copied());
        for word in texts.flat_map(placeholders) {
            let is_known = PLACES.iter().any(|(placeholder, _)| *placeholder == word)
                || MORE.contains(&word)
                || kind.fields.iter().any(|field| field.key == word);
            assert!(is_known, "{}: {word}", kind.name);
        }
    }
}

#[test]
fn defaults_pass_the_checks_of_their_fields() {
    for field in KINDS.iter().flat_map(|kind| kind.fields) {
        let ChannelFieldRequirement::Default(text) = field.requirement else { continue };
        let fits = match field.kind {
            ChannelFieldKind::Text(check)
            | ChannelFieldKind::Secret(check)
            | ChannelFieldKind::List(check) => check(text).is_ok(),
            ChannelFieldKind::Words(words) => words.contains(&text),
            ChannelFieldKind::Number(..)
            | ChannelFieldKind::Headers
            | ChannelFieldKind::Duration(..) => false,
        };
        assert!(fits, "{}", field.key);
    }
}
