//! Converts notification URLs of Shoutrrr (<https://containrrr.dev/shoutrrr/>) and Apprise
//! (<https://github.com/caronc/apprise/wiki>) to Dynflare's notification targets.
//!
//! Where both use the same scheme, the parts of the URL show to which of them it belongs. If they
//! cannot, the meaning with more encryption applies. These URLs contain secrets, so messages only
//! show their scheme and the names of parameters.

mod generic;
mod mail;
mod messengers;
mod url;

use crate::draft::ImportDraft;
use crate::target::DraftTarget;
use crate::tree::NamedScalar;
use dynflare_messages::event_kind::HistoryEventKind;
pub(crate) use messengers::EXAMPLE_TOPIC_REMARK;
use url::NotificationUrl;

/// The ends of the hosts of Microsoft Teams' workflows.
const TEAMS_DOMAINS: [&str; 2] = [".logic.azure.com", ".api.powerplatform.com"];

/// Adds the targets of a URL, and reports each parameter that has no effect on them.
pub(crate) fn add(draft: &mut ImportDraft, scalar: &NamedScalar) {
    let Some(mut url) = NotificationUrl::parse(&scalar.text) else {
        return draft.report_ignored(
            scalar,
            "not a valid notification URL; it must begin with a scheme such as `ntfy://`",
        );
    };

    let Some(targets) = convert(&mut url, draft, scalar).filter(|targets| !targets.is_empty())
    else {
        let reason = url.remarks.pop().unwrap_or_else(|| unusable_reason(&url));
        return draft.report_ignored(scalar, reason);
    };

    let events = take_events(&mut url);
    for remark in url.into_remarks() {
        draft.report_changed(scalar, remark);
    }
    for mut target in targets {
        if !events.is_empty() {
            target = target.with_list("on", events.iter().copied());
        }
        for entry in &mut target.entries {
            entry.place = scalar.place;
        }
        draft.add_target(scalar.place, target);
    }
}

/// The events that `on` selects, unless the conversion has passed it to the service. After a
/// mistake, the list is empty, which selects all: the user must not miss an alarm.
fn take_events(url: &mut NotificationUrl) -> Vec<&'static str> {
    let mut words = Vec::new();
    while let Some(list) = url.take(&["on"]) {
        words.extend(url::split_list(&list.to_lowercase()));
    }

    let known = HistoryEventKind::SELECTABLE.map(HistoryEventKind::as_str);
    if words.iter().any(|word| !known.contains(&word.as_str())) {
        url.remarks.push(format!(
            "the parameter `on` of the `{}://` URL has an unknown event, so all are sent; valid \
             events are {}",
            url.shown_scheme(),
            known.join(", ")
        ));
        return Vec::new();
    }
    known.into_iter().filter(|event| words.iter().any(|word| word == event)).collect()
}

/// Converts a URL by the rules of its service.
fn convert(url: &mut NotificationUrl, draft: &mut ImportDraft, scalar: &NamedScalar) -> UrlTargets {
    match (url.scheme.as_str(), url.host.as_str()) {
        (
            "generic" | "generic+http" | "generic+https" | "gotify" | "gotifys" | "ntfy" | "ntfys",
            _,
        ) if !url.has_valid_port() => None,
        ("generic" | "generic+http" | "generic+https", _) => generic::convert(url, draft, scalar),
        ("discord", _) => messengers::discord(url),
        ("https", "discord.com" | "canary.discord.com" | "ptb.discord.com" | "discordapp.com") => {
            messengers::discord(url)
        }
        ("gotify" | "gotifys", _) => messengers::gotify(url),
        ("mailto" | "mailtos", _) => mail::from_mailto(url),
        ("ntfy" | "ntfys", _) | ("https", "ntfy.sh") => messengers::ntfy(url),
        ("pover" | "pushover", _) => messengers::pushover(url),
        ("slack", _) | ("https", "hooks.slack.com") => messengers::slack(url),
        ("smtp", _) => mail::from_smtp(url),
        ("telegram" | "tgram", _) => messengers::telegram(url),
        ("http" | "https", _) => monitor(url, scalar.text.trim()),
        _ => None,
    }
}

/// Says that a URL cannot be converted, and which form can.
fn unusable_reason(url: &NotificationUrl) -> String {
    let host = crate::url::host(&url.host);
    let is_teams = matches!(url.scheme.as_str(), "teams" | "msteams" | "workflow" | "workflows")
        || TEAMS_DOMAINS.iter().any(|domain| host.ends_with(domain));

    let advice = match url.scheme.as_str() {
        _ if is_teams => {
            "Microsoft Teams needs a card, which you can only define in a configuration file; the \
             reference of notifications shows how"
        }
        "discord" => "write `discord://WEBHOOK/TOKEN`, or the URL that Discord shows",
        "generic" | "generic+http" | "generic+https" => {
            "write `generic+https://SERVER/PATH` or `generic+http://SERVER/PATH`"
        }
        "gotify" | "gotifys" => {
            "write `gotify://SERVER/TOKEN`, or `gotify://SERVER/TOKEN?disabletls=yes` for HTTP"
        }
        "http" | "https" => {
            "write `gotify://SERVER/TOKEN`, `ntfy://SERVER/TOPIC`, the ping URL of Healthchecks, \
             the push URL of Uptime Kuma, or `generic+https://SERVER/PATH` for any other endpoint"
        }
        "mailto" | "mailtos" => "write `mailtos://USER:PASSWORD@DOMAIN/?smtp=SERVER&to=ADDRESS`",
        "matrix" | "matrixs" => {
            "Matrix needs a configuration file, where you add it as `[notify.matrix]` or in the \
             web UI"
        }
        "mqtt" | "mqtts" => {
            "MQTT needs a configuration file, where you add it as `[notify.mqtt]` or in the web UI"
        }
        "ntfy" | "ntfys" => {
            "write `ntfy://SERVER/TOPIC`, or `ntfy://SERVER/TOPIC?disabletls=yes` for HTTP"
        }
        "pover" | "pushover" => "write `pover://USER@TOKEN`",
        "slack" => "write `slack://A/B/C`, or the URL of a webhook that Slack shows",
        "smtp" => "write `smtp://USER:PASSWORD@SERVER:587/?from=ADDRESS&to=ADDRESS`",
        "telegram" | "tgram" => "write `tgram://BOT:TOKEN/CHAT`",
        _ => {
            "write `generic+https://SERVER/PATH` for a webhook, or use a `program` notification \
             target, which needs a configuration file"
        }
    };
    format!("this `{}://` URL is incomplete or not supported; {advice}", url.shown_scheme())
}

/// The URL that Healthchecks (<https://healthchecks.io/docs/http_api/>) or Uptime Kuma shows. Both
/// can run on any server.
fn monitor(url: &mut NotificationUrl, text: &str) -> UrlTargets {
    let is_uuid =
        |word: &str| word.len() == 36 && word.chars().all(|c| c.is_ascii_hexdigit() || c == '-');
    let path: Vec<&str> = url.path.iter().map(String::as_str).collect();
    let kind = match path[..] {
        [_] | [_, _] if url.host.eq_ignore_ascii_case("hc-ping.com") => "healthchecks",
        [.., "ping", uuid] if is_uuid(uuid) => "healthchecks",
        [.., "ping", ping_key, _slug] if ping_key.len() == 22 => "healthchecks",
        [.., "api", "push", _token] => "kuma",
        _ => return None,
    };

    // The parameters stay in the URL.
    url.raw_parameters.clear();
    Some(vec![DraftTarget::new(kind).with_secret("ping_url", text)])
}

/// The targets of a URL. `None` if it cannot be converted; its last remark then says why, if it has
/// any.
type UrlTargets = Option<Vec<DraftTarget>>;
