//! Converts the proxies of other programs to the setting `proxy`.

use crate::draft::ImportDraft;
use crate::tree::NamedScalar;

impl ImportDraft {
    /// Sets the proxy. Without a scheme in the text, it has this one.
    pub(crate) fn set_proxy(&mut self, scalar: &NamedScalar, scheme: &str) {
        let text = scalar.text.trim();
        if text.contains('@') {
            self.report_lost(scalar, "it contains a login: add it to the configuration as `proxy`");
        } else if text.contains("://") {
            self.set("proxy", text, scalar);
        } else {
            self.set("proxy", format!("{scheme}://{text}"), scalar);
        }
    }
}
