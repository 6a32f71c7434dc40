//! The option `source` of a record: an interface, a fixed address, or the name of a table
//! `[sources.NAME]`.
//!
//! Records also come from the labels of containers and from forms. The option therefore cannot
//! contain a program, a file or a URL. Only the tables of the configuration file define those.

use crate::records::record::RecordSettings;
use crate::sources::privacy::AllowedOperators;
use crate::sources::source_settings::{is_built_in, parse_spec};
use crate::values::diagnostic::Diagnostic;
use crate::values::value::LocatedValue;
use dynflare_core::desired::record_policy::FamilyRequirement;
use dynflare_core::quorum::VotingRight;
use dynflare_source::{Source, SourceSettings};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// Why records cannot name a source, as the end of a sentence, and a hint.
type Refusal = (&'static str, &'static str);

/// The tables `[sources.NAME]`, as records see them.
#[derive(Clone, Debug, Default)]
pub(crate) struct RecordSources {
    tables: BTreeMap<String, Result<Source, Refusal>>,
    /// The sources that records or labels may name, and those that test ports.
    pub(crate) used: Vec<Source>,
}

impl RecordSources {
    /// Adds a table. `source` is `None` if it has errors.
    pub(crate) fn add(
        &mut self,
        name: &str,
        source: Option<Source>,
        allowed: Option<&AllowedOperators>,
    ) {
        let source = match source {
            None => Err(("is invalid", "correct its table")),
            Some(_) if is_built_in(name) => Err((
                "is a public IP lookup service, which can only be used in `pool`",
                "remove the option to get your public IP address",
            )),
            Some(source) if source.vote == VotingRight::Witness => Err((
                "is not a trusted source",
                "if you trust its answers, add `trust = \"vote\"` to its table",
            )),
            Some(source) if allowed.is_some_and(|allowed| !allowed.permits(&source)) => Err((
                "would reveal this machine's IP address, but `privacy` is provider-only",
                "set `operator = \"self\"` in its table if you run it yourself",
            )),
            Some(source) => Ok(source),
        };
        self.tables.insert(name.to_owned(), source);
    }

    /// Sets the source of each record that names one. Returns the errors.
    pub(crate) fn assign(&self, records: &mut [RecordSettings]) -> Vec<Diagnostic> {
        let mut errors = Vec::new();
        // The record of an ended app is deleted, whatever its source. That of a running one can
        // already have the source of its entry in `domains`.
        let needs_source =
            |record: &&mut RecordSettings| !record.has_ended() && record.source.is_none();
        for record in records.iter_mut().filter(needs_source) {
            let Some(value) = &record.options.source else { continue };
            let found = self.find(value, record.app.is_none());
            match found.and_then(|source| check_families(source, record, value)) {
                Ok(source) => record.source = Some(source),
                Err(error) => errors.push(error.with_key("source")),
            }
        }
        // Both records of a name have the same error.
        errors.dedup();
        errors
    }

    /// A label cannot choose a fixed address, because a container could then lead visitors
    /// anywhere.
    fn find(&self, value: &LocatedValue, is_configured: bool) -> Result<Source, Diagnostic> {
        let name = value.trimmed_text()?;
        let fixed = format!("static:{}", name.trim_start_matches("static:"));
        if is_configured && (name == fixed || name.parse::<IpAddr>().is_ok()) {
            return parse_spec(
                &LocatedValue::new_untyped(fixed, value.location.clone()),
                &SourceSettings::default(),
            );
        }

        // The rest of another kind of source may contain a secret.
        let kind = name.split([':', '?']).next().unwrap_or_default();
        match self.tables.get(name) {
            Some(Ok(source)) => Ok(source.clone()),
            Some(Err((reason, hint))) => {
                Err(value.error(format!("`{name}` {reason}")).with_hint(*hint))
            }
            None if kind == "interface" => parse_spec(value, &SourceSettings::default()),
            None => {
                let message = format!(
                    "`{kind}` is neither an interface nor the name of a table `[sources.NAME]`"
                );
                let hint = "write `interface:eth0`, or define the source in a table \
                            `[sources.NAME]` and write NAME";
                Err(value
                    .error(message)
                    .with_hint(hint)
                    .with_suggestion(name, self.tables.keys().map(String::as_str)))
            }
        }
    }
}

/// Checks that the record contains an address, and that the source supports the families that it
/// requires.
fn check_families(
    source: Source,
    record: &RecordSettings,
    value: &LocatedValue,
) -> Result<Source, Diagnostic> {
    let key = record.shown_key();
    let families = record.template.families();
    if families.is_empty() {
        return Err(value.error(format!("it has no effect, because {key} contains no IP address")));
    }

    let is_required = record.family_requirement == FamilyRequirement::Required;
    let unsupported = families.iter().find(|family| !source.supports_family(**family));
    if is_required && let Some(family) = unsupported {
        let message = format!("`{}` does not support {family}, which {key} requires", source.id);
        return Err(value.error(message));
    }
    Ok(source)
}
