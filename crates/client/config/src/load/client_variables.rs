//! Uses the variables of another client in place of a configuration file.
//!
//! The user has a Compose service of favonia/cloudflare-ddns with `DOMAINS` and a token, and only
//! replaces its image. The converter that the program has passed in reads these variables as an
//! import would. Every other way to name a hostname has priority, so that a forgotten `DOMAINS`
//! does not change a container that works.

use crate::discovery;
use crate::file::{DocumentSource, find, parse_document};
use crate::keys::layers::Layers;
use crate::load::arguments::ConfigArguments;
use crate::values::converters::ClientVariables;
use crate::values::environment::Environment;
use dynflare_core::saved_state::RecordListKind;
use dynflare_messages::container;

const RECORDS_VARIABLES: [&str; 2] = ["DYNFLARE_RECORDS", "RECORDS"];

/// The variables of another client, if they are the configuration.
pub fn client_variables(
    environment: &Environment,
    arguments: &ConfigArguments,
) -> Option<ClientVariables> {
    container::mark(|name| environment.get(name))?;

    let is_set = |name: &str| environment.get(name).is_some();
    let has_own_hostnames = RECORDS_VARIABLES.into_iter().any(is_set)
        || discovery::variables().any(|name| is_set(&name))
        || arguments.values().any(|(key, _)| key == "records");
    if has_own_hostnames || find(arguments.file(), environment).is_some() {
        return None;
    }
    (environment.converters?.variables)(environment)
}

/// Where the user lists the hostnames, as far as that is known without loading the settings.
pub fn record_list(environment: &Environment, arguments: &ConfigArguments) -> RecordListKind {
    if let Some(variables) = client_variables(environment, arguments) {
        return RecordListKind::Variable(variables.client.hostname_variable().to_owned());
    }
    if let Some(name) = RECORDS_VARIABLES.into_iter().find(|name| environment.get(name).is_some()) {
        return RecordListKind::Variable(name.to_owned());
    }

    let has_arguments = arguments.values().any(|(key, _)| key == "records");
    if has_arguments && container::is_home_assistant() {
        return RecordListKind::ConfigurationTab;
    }
    // With a file, the arguments may only select some of its hostnames.
    if has_arguments && find(arguments.file(), environment).is_none() {
        return RecordListKind::Arguments;
    }
    RecordListKind::File
}

/// Whether the user of this container has mounted no configuration file. The image has no editor
/// for the one that the web UI saves in the volume.
pub fn only_has_variables(environment: &Environment, arguments: &ConfigArguments) -> bool {
    if container::current().is_none() || container::is_home_assistant() {
        return false;
    }

    let Some(file) = find(arguments.file(), environment) else { return true };
    let volume = environment.setting("DYNFLARE_STATE_DIR");
    file.location.is_none() && volume.is_some_and(|volume| file.path.starts_with(volume))
}

/// Adds these variables as the lowest layer.
pub(super) fn add(variables: ClientVariables, layers: &mut Layers) {
    layers.replaced_client = Some(variables.client);

    match variables.conversion {
        Ok(converted) => {
            layers.diagnostics.extend(converted.notices);
            let source = DocumentSource::Converted(converted.lines);
            parse_document(&converted.document, &source, layers);
        }
        Err(errors) => {
            layers.diagnostics.extend(errors);
            // The values without the rejected variables must not be used.
            layers.has_syntax_error = true;
        }
    }
}
