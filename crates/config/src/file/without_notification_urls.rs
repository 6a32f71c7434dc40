//! Reports `$DYNFLARE_NOTIFY` as an error, for builds without `dynflare import`.

use crate::diagnostic::Diagnostic;
use crate::layers::Layers;
use crate::notify::UnreadableSecretPolicy;
use crate::secret_reader::SecretReader;

pub(crate) fn add_notification_tables(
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
