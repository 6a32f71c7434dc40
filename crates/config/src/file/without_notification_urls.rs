//! Reports `$DYNFLARE_NOTIFY` as an error, for builds without `dynflare import`.

use crate::diagnostic::Diagnostic;
use crate::environment::Environment;
use crate::layers::Layers;

pub(crate) fn add_notification_tables(layers: &mut Layers, _: &Environment, _: bool) {
    if let Some(reference) = &layers.notification_urls {
        let message = "this program was built without support for notification URLs";
        let error = Diagnostic::error(message, &reference.location);
        layers.diagnostics.push(error.with_hint("use a build with the feature `setup`"));
    }
}
