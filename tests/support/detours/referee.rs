//! The rules for each form that the user sends. The referee only knows what the user has seen and
//! entered, and what the servers have got.

use super::home::{DetourHome, NotificationServer};
use super::tab::BrowserTab;
use crate::support::web_page::{Button, FieldKind, Form};
use dynflare_testkit::cloudflare::FakeRecord;
use std::collections::BTreeMap;

/// A secret only reaches the server for which it was entered.
pub(super) fn check_secrets(home: &DetourHome) -> Result<(), String> {
    for server in NotificationServer::ALL {
        let requests = home.server(server).take_requests();
        let others = NotificationServer::ALL.into_iter().filter(|other| *other != server);
        let mut foreign = others.flat_map(|other| [other.token(), other.topic()]);

        if let Some(secret) = foreign.find(|secret| requests.contains(secret)) {
            return Err(format!("another server has got the secret {secret}"));
        }
    }
    Ok(())
}

/// If a page shows a preview, its main button only writes what that preview and the visible ticks
/// say.
pub(super) struct PreviewPromise {
    /// The text for each hostname.
    preview: BTreeMap<String, String>,
    form: Form,
    records: Vec<FakeRecord>,
}

impl PreviewPromise {
    /// Call this before the form is sent. `None` if the rule does not apply.
    pub(super) fn of(
        tab: &BrowserTab,
        form: &Form,
        button: &Button,
        home: &DetourHome,
    ) -> Option<Self> {
        let (_, rest) = tab.response().body.split_once("<dl class=\"facts preview\">")?;
        let (list, _) = rest.split_once("</dl>")?;

        let list = list.replace("<wbr>", "");
        let entries = list.split("<dt>").filter_map(|entry| entry.split_once("</dt>"));
        let preview = entries.map(|(name, text)| (name.to_owned(), text.to_owned())).collect();
        button.is_main.then(|| Self { preview, form: form.clone(), records: home.records() })
    }

    pub(super) fn check(&self, home: &DetourHome) -> Result<(), String> {
        let records = home.records();
        for written in records.iter().filter(|record| !contains(&self.records, record)) {
            if !self.allows_writing(written) {
                return Err(format!("the page has not announced {written:?}"));
            }
        }
        for removed in self.records.iter().filter(|record| !contains(&records, record)) {
            if !self.preview.contains_key(&removed.name) && !self.is_ticked("also", &removed.name) {
                return Err(format!("the page has not announced the end of {removed:?}"));
            }
        }

        // On a later page, the user has already agreed to that with its own button.
        if self.form.field("also").is_some() && home.config().contains("update_unlisted") {
            return Err("the page has not announced that future sites follow".to_owned());
        }
        Ok(())
    }

    fn allows_writing(&self, record: &FakeRecord) -> bool {
        let Some(text) = self.preview.get(&record.name) else {
            return self.is_ticked("also", &record.name);
        };
        let after = text.rsplit('→').next().unwrap_or_default();

        let has_proxy = if after.contains("as you choose below") {
            self.is_ticked("use_proxy", &record.name)
                || self.is_ticked(&format!("use_proxy.{}", record.name), "true")
        } else {
            after.contains("via Cloudflare")
        };
        after.contains(&record.content) && record.proxied == has_proxy
    }

    fn is_ticked(&self, name: &str, value: &str) -> bool {
        let mut visible = self.form.fields.iter().filter(|field| field.kind != FieldKind::Hidden);
        visible.any(|field| field.name == name && field.value.as_deref() == Some(value))
    }
}

fn contains(records: &[FakeRecord], wanted: &FakeRecord) -> bool {
    records.iter().any(|record| {
        record.name == wanted.name
            && record.content == wanted.content
            && record.proxied == wanted.proxied
    })
}
