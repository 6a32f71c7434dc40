//! Reports `$DYNFLARE_NOTIFY` as an error, for builds without `dynflare import`.

use crate::config::diagnostic::Diagnostic;
use crate::config::layers::Layers;
use crate::config::notify::UnreadableSecretPolicy;
use crate::config::secret_reader::SecretReader;

pub(in crate::config) fn add_notification_tables(
    layers: &mut Layers,
    _: UnreadableSecretPolicy,
    secrets: &mut SecretReader<'_>,
    errors: &mut Vec<Diagnostic>,
) {
    if let (Some(reference), Some(_)) = (&layers.notification_urls, secrets.environment) {
        errors.push(Diagnostic::missing_feature(
            "support for notification URLs",
            "setup",
            &reference.location,
        ));
    }
}
