//! Adds the notification targets of `$DYNFLARE_NOTIFY`, as if the configuration file contained
//! their tables.

use crate::file::document::{DocumentSource, parse_document};
use crate::keys::layers::Layers;
use crate::notify::skipped_notice;
use crate::values::diagnostic::Diagnostic;
use crate::values::environment::Environment;
use crate::values::numbered_names::unused_name;
use crate::values::origin::{ConfigLocation, ConfigText};
use crate::values::pasted;

/// Converts the URLs to tables. With `skips_unreadable`, URLs that cannot be read are no error.
pub(crate) fn add_notification_tables(
    layers: &mut Layers,
    environment: &Environment,
    skips_unreadable: bool,
) {
    let Some(reference) = layers.notification_urls.clone() else { return };
    let Some(converters) = environment.converters else {
        let message = "this binary was built without support for notification URLs";
        let error = Diagnostic::error(message, &reference.location);
        return layers.diagnostics.push(error.with_hint("use a build with the feature `setup`"));
    };

    let urls = match reference.read_text(environment, &mut layers.diagnostics) {
        Ok(urls) => urls,
        Err(error) if skips_unreadable => {
            return layers.diagnostics.push(skipped_notice(error, "them"));
        }
        Err(error) => return layers.diagnostics.push(error),
    };
    let urls = pasted::without_invisible(urls.expose());
    let urls = pasted::unquoted(urls.trim()).unwrap_or(&urls);

    let tables = match (converters.notification_urls)(urls) {
        Ok(tables) => tables,
        Err(message) => {
            // The reason contains no secrets, and masking would destroy its example of a URL.
            let error = Diagnostic::error("", &reference.location).with_message(message);
            return layers.diagnostics.push(error);
        }
    };

    let source = masked_source(&reference.location);
    for table in tables {
        let name = unused_name(table.kind, |name| !layers.notify.contains_key(name));
        let document = format!("version = 1\n[notify.{name}]\n{}", table.toml);
        parse_document(&document, &source, layers);

        for remark in &table.remarks {
            let message = format!("`{name}`: {remark}");
            layers.diagnostics.push(Diagnostic::note(message, &reference.location));
        }
    }
}

/// The source of a document that was created from a secret value.
fn masked_source(location: &ConfigLocation) -> DocumentSource {
    let masked = ConfigText::secret_location(location.config_text().input.clone());
    DocumentSource::Converted(vec![(0, masked)])
}
