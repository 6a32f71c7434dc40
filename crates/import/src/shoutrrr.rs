//! Converts notification URLs of Shoutrrr (<https://containrrr.dev/shoutrrr/>) and Apprise
//! (<https://github.com/caronc/apprise/wiki>) to Dynflare's notification targets.
//!
//! Where both use the same scheme, the parts of the URL show to which of them it belongs. If they cannot, the meaning with
//! more encryption applies. These URLs contain secrets, so messages only show their scheme and the names of parameters.

mod generic;
mod mail;
mod messengers;
mod url;

use crate::draft::ImportDraft;
use crate::target::DraftTarget;
use crate::tree::NamedScalar;
use url::NotificationUrl;

/// Adds the targets of a URL, and reports each parameter that has no effect on them.
pub(crate) fn add(draft: &mut ImportDraft, scalar: &NamedScalar) {
    let Some(mut url) = NotificationUrl::parse(&scalar.text) else {
        return draft.report_ignored(scalar, "not a valid notification URL");
    };
    let targets = match (url.scheme.clone().as_str(), url.host.as_str()) {
        ("generic" | "generic+http" | "generic+https", _) => generic::convert(&mut url, draft, scalar),
        ("discord", _) | ("https", "discord.com" | "discordapp.com") => messengers::discord(&mut url),
        ("gotify" | "gotifys", _) => messengers::gotify(&mut url),
        ("mailto" | "mailtos", _) => mail::from_mailto(&mut url),
        ("ntfy" | "ntfys", _) | ("https", "ntfy.sh") => messengers::ntfy(&mut url),
        ("pover" | "pushover", _) => messengers::pushover(&mut url),
        ("slack", _) | ("https", "hooks.slack.com") => messengers::slack(&mut url),
        ("smtp", _) => mail::from_smtp(&mut url),
        ("telegram" | "tgram", _) => messengers::telegram(&mut url),
        _ => None,
    };
    let Some(targets) = targets.filter(|targets| !targets.is_empty()) else {
        let scheme = url.shown_scheme();
        let reason = url.remarks.pop().unwrap_or_else(|| {
            format!("this `{scheme}://` URL is incomplete or not supported; use a `webhook` or `program` target instead")
        });
        return draft.report_ignored(scalar, reason);
    };
    for remark in url.into_remarks() {
        draft.report_changed(scalar, remark);
    }
    for mut target in targets {
        target.entries.iter_mut().for_each(|entry| entry.line = scalar.line);
        draft.add_target(scalar.line, target);
    }
}

/// The targets of a URL. `None` if it cannot be converted; its last remark then says why, if it has any.
type UrlTargets = Option<Vec<DraftTarget>>;
