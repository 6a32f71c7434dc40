//! Reads the variables of a container in which the user has only replaced another client's image
//! with Dynflare's.
//!
//! The readers are those of `dynflare import`. Unlike a file, the environment also has variables
//! for other programs, for example from a shared `env_file`, so an unknown one is no error. A known
//! one is, if Dynflare would write other records without it. Every other difference is among the
//! [`notices`].

mod notices;

use crate::draft::{ClientNetwork, DraftValue, ImportDraft, ImportPurpose};
use crate::files::InputFiles;
use crate::place::ImportPlace;
use crate::selection::{ClientSelection, selections, without_file};
use crate::tree::NodeEntry;
use crate::value::is_name;
use crate::{
    ImportError, ImportFile, ImportFindingKind, ImportedConfig, SecretPlacement, Tool, readers,
    render,
};
use dynflare_config::converters::{ClientVariables, ConvertedVariables};
use dynflare_config::origin::{ConfigInput, ConfigLocation, ConfigText};
use dynflare_config::{Diagnostic, Environment, secret_from_variables};
use dynflare_messages::step::ReplacedClient;
use dynflare_provider::registry::FieldLines;
use itertools::Itertools as _;

/// Converts the variables. `None` if they select no client.
pub(crate) fn convert_variables(environment: &Environment) -> Option<ClientVariables> {
    let names = environment.names().filter(|name| is_name(name)).collect_vec();
    let selected = selections(&names);
    let Some(first) = selected.first() else { return empty_credential(&names, environment) };

    let conversion =
        if selected.len() == 1 { first.convert(&names, environment) } else { ambiguous(&selected) };
    Some(ClientVariables { client: first.client, conversion })
}

/// The error if the variables would select a client, except that its credential is empty. Compose
/// passes an empty value for `${TOKEN}` if `.env` lacks it. An empty list of hostnames does not
/// count, because its user may want to add them in the web UI.
fn empty_credential(names: &[&str], environment: &Environment) -> Option<ClientVariables> {
    environment.empty_names().find_map(|name| {
        let selected = selections(&[names, &[name]].concat());
        let client =
            selected.iter().find(|one| one.credentials.contains(&without_file(name)))?.client;

        let hint = format!(
            "give it a value, or delete it if you no longer use the environment variables of \
             {client}"
        );
        let error = refusal(name, "it is empty").with_hint(hint);
        Some(ClientVariables { client, conversion: Err(vec![error]) })
    })
}

fn ambiguous(selected: &[&ClientSelection]) -> Result<ConvertedVariables, Vec<Diagnostic>> {
    let describe = |one: &&ClientSelection| format!("{} ({})", one.client, one.hostnames[0]);
    let message = format!(
        "this container has the environment variables of several clients: {}",
        selected.iter().map(describe).join(" and ")
    );
    let hint = format!("keep those of one client, or {}", ReplacedClient::import_step());
    Err(vec![Diagnostic::without_location(message).with_hint(hint)])
}

impl ClientSelection {
    fn convert(
        &self,
        names: &[&str],
        environment: &Environment,
    ) -> Result<ConvertedVariables, Vec<Diagnostic>> {
        let refusal = |name: &&str| Some(refusal(name, self.unsupported_reason(name)?));
        refuse(names.iter().filter_map(refusal).collect())?;

        let imported = self.import(names, environment).map_err(|error| {
            let hint = format!("if these variables are not meant for {}, delete them", self.client);
            vec![Diagnostic::without_location(error.message).with_hint(hint)]
        })?;
        refuse(lost_settings(&imported))?;

        let locations =
            imported.files.iter().map(|name| self.location(name, environment)).collect_vec();
        let document = imported.configuration(&SecretPlacement::Inline);
        let lines = imported.line_origins(&document);
        let lines = lines.map(|(start, origin)| (start, locations[origin.file].clone())).collect();

        let notices = notices::all(self, &imported, environment);
        let schedule = environment.setting("UPDATE_CRON").unwrap_or_default();
        let runs_once = self.tool == Tool::Favonia && readers::is_single_run(schedule);
        Ok(ConvertedVariables { document, lines, runs_once, notices })
    }

    /// Whether the variable is one of those with the client's hostnames.
    fn has_hostnames(&self, name: &str) -> bool {
        self.hostnames.contains(&name) || name == self.client.hostname_variable()
    }

    /// Why a variable cannot be used, if that does not depend on its value.
    fn unsupported_reason(&self, name: &str) -> Option<&'static str> {
        let without_number = name.trim_end_matches(|c: char| c.is_ascii_digit()).strip_suffix('_');

        if without_number.is_some_and(|base| self.has_hostnames(base)) {
            Some("numbered groups of hostnames are not supported")
        } else if without_file(name) != name && self.has_hostnames(without_file(name)) {
            Some("hostnames from files are not supported")
        } else if self.tool == Tool::Oznu && name == "CUSTOM_LOOKUP_CMD" {
            Some("Dynflare's image has no shell and no other programs")
        } else {
            None
        }
    }

    /// Each variable counts as a file, so that every place has the name of its variable.
    fn import(
        &self,
        names: &[&str],
        environment: &Environment,
    ) -> Result<ImportedConfig, ImportError> {
        // Lines without an origin belong to the first file.
        let names = names.iter().sorted_by_key(|name| !self.has_hostnames(name));

        let mut files = Vec::new();
        let mut entries = Vec::new();
        for (index, name) in names.enumerate() {
            entries.push(self.entry(name, ImportPlace::start_of(index), environment));
            files.push(ImportFile { path: name.into(), bytes: Vec::new() });
        }

        let files = InputFiles::new(&files, false).map_err(|(_, error)| error)?;
        let mut draft = ImportDraft::new(ImportPurpose::Switch, Vec::new(), files);
        let variables = draft.ledger.variables(draft.start(), entries);
        // Dynflare runs in the network of the old client, so that changes nothing.
        readers::read_variables(&mut draft, self.tool, &variables, ClientNetwork::Host)?;
        Ok(render::render_draft(draft))
    }

    /// A variable as the readers get it. They open no files, so the URLs in the file that
    /// `SHOUTRRR_FILE` names become the value of `SHOUTRRR`.
    fn entry(&self, name: &str, place: ImportPlace, environment: &Environment) -> NodeEntry {
        if self.tool == Tool::Favonia
            && name == "SHOUTRRR_FILE"
            && let Some(urls) = notification_urls_in_file(environment)
        {
            return NodeEntry::new("SHOUTRRR", place, DraftValue::Literal(urls));
        }

        let value = if self.credentials.contains(&name) {
            DraftValue::Reference(format!("env:{name}"))
        } else {
            DraftValue::Literal(environment.setting(name).unwrap_or_default().to_owned())
        };
        NodeEntry::new(name, place, value)
    }

    /// Errors only show hostnames, because most other values can contain a secret.
    fn location(&self, name: &str, environment: &Environment) -> ConfigLocation {
        let input = ConfigInput::Variable(name.into());
        match environment.setting(name) {
            Some(text) if self.has_hostnames(name) => ConfigLocation::of_text(input, text),
            _ => ConfigText::secret_location(input),
        }
    }
}

/// The content of `SHOUTRRR_FILE`. `None` if it cannot be read, or another variable replaces it.
fn notification_urls_in_file(environment: &Environment) -> Option<String> {
    if ["SHOUTRRR", "DYNFLARE_NOTIFY_FILE"].iter().any(|name| environment.get(name).is_some()) {
        return None;
    }

    let result = secret_from_variables(&["SHOUTRRR"], "the URLs", FieldLines::Several, environment);
    let (urls, _) = result?.ok()?;
    Some(urls.expose().to_owned())
}

/// The errors for the client's variables that affect the records, and have not been converted.
fn lost_settings(imported: &ImportedConfig) -> Vec<Diagnostic> {
    let findings = imported.findings.iter();
    let lost = findings
        .filter(|finding| finding.affects_records && finding.kind != ImportFindingKind::Unknown);
    let mut errors = lost.map(|finding| refusal(&finding.setting, &finding.reason)).collect_vec();

    if errors.is_empty() && imported.records == 0 {
        errors.push(refusal(&imported.files[0], "it contains no hostname that can be updated"));
    }
    errors
}

fn refusal(variable: &str, reason: &str) -> Diagnostic {
    Diagnostic::without_location(format!("cannot use ${variable}: {reason}"))
}

/// Fails if there are errors. The last one names the import.
fn refuse(mut errors: Vec<Diagnostic>) -> Result<(), Vec<Diagnostic>> {
    let Some(last) = errors.pop() else { return Ok(()) };

    let hint = format!(
        "change or delete these environment variables, or {}, and complete the result",
        ReplacedClient::import_step()
    );
    errors.push(last.with_hint(hint));
    Err(errors)
}
