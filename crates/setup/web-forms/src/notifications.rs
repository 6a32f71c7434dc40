//! The page of the notification targets.

use crate::confirmations::PendingConfirmations;
use crate::layout::{self, FormField, FormPage};
use crate::notification_fields;
use crate::page_task::{PageQuestion, PageTask};
use dynflare_cli_common::notification_targets::{monitor_advice, warnings};
use dynflare_config::SecretsToRead;
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::draft::variables::NOTIFY_STEP;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::{EditError, notifications};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::problem::Problem;
use dynflare_net::http_server::ServerResponse;
use dynflare_net::resource::Resource;
use dynflare_notification_services::kinds::ChannelPurpose;
use dynflare_notification_services::settings::NewsKind;
use dynflare_notification_services::settings::{ChannelFieldValue, NotificationSettings};
use dynflare_report::status::DaemonProblem;
use dynflare_report::words::{capitalize, join_and};
use dynflare_web_pages::page::{PageRoute, prose, text};
use itertools::Itertools as _;
use maud::html;

/// The keys that name the receiver. Of these, only the topic of ntfy is a secret.
const RECEIVER_KEYS: [&str; 4] = ["chat_id", "room_id", "to", "topic"];

/// How many characters at the end of a secret topic are shown.
const SHOWN_TOPIC_END: usize = 4;

/// A shorter topic would be too easy to guess from its end.
const MIN_TOPIC_LENGTH: usize = 12;

pub(super) fn render(
    draft: &ConfigDraft,
    page: &FormPage,
    problems: &[Problem],
) -> Result<ServerResponse, EditError> {
    let settings = draft.settings(SecretsToRead::Notifications)?;
    let cleaner = settings.cleaner();

    let hint = "a label for this notification target, such as `phone`";
    let fields = html! {
        (notification_fields::render(page, false))
        (page.field(&FormField::plain("label", "Name (optional)", hint), false))
        button.primary { "Test and save" }
    };
    let is_open = settings.notify.is_empty() || page.is_submitted && page.form.has("label");

    let warnings = warnings(&settings);
    let content = html! {
        @for (name, target) in &settings.notify {
            div.card.panel {
                h2 {
                    (text(name)) @if name != target.kind.name { " " small { (target.kind.title) } }
                }
                p.quiet { (cleaner.clean(&describe_receiver(target))) }
                @if target.kind.purpose == ChannelPurpose::Events {
                    p.quiet { (describe_events(&target.event_kinds)) }
                }
                @if let Some(advice) = monitor_advice(&settings, name) {
                    p.quiet { (prose(&capitalize(advice.steps()))) }
                }
                @if let Some(warning) = warnings.get(name.as_str()) {
                    (page.problems(&[describe_loss(warning, &cleaner)]))
                }
                (page.form(&html! { div.buttons {
                    button.secondary name="test" value=(name) { "Send a test message" }
                    @if draft.file.get(&["notify", name]).is_some() {
                        button.secondary.danger name="remove" value=(name) { "Remove" }
                    }
                } }))
            }
        }
        @if let Err(error) = check_can_add(draft) {
            (layout::obstacle(&error))
        } @else {
            div.card.panel {
                details open[is_open] {
                    summary {
                        @if settings.notify.is_empty() {
                            "Get notified about problems and IP address changes"
                        } @else { "Add another notification target" }
                    }
                    (page.form(&fields))
                }
            }
        }
    };
    Ok(page.respond_with_boxes("Notifications", problems, &content))
}

/// The button for a test message follows, so the hint needs no command.
fn describe_loss(warning: &DaemonProblem, cleaner: &Cleaner) -> Problem {
    let advice = warning.page_hint.as_ref().map(|hint| cleaner.clean(hint.advice()));
    warning.to_problem(cleaner).with_optional_hint(advice)
}

fn check_can_add(draft: &ConfigDraft) -> Result<(), EditError> {
    draft.check_has_file(NOTIFY_STEP)?;
    draft.check_can_change()?;

    // A file without names would make a container healthy that has lost its configuration.
    if draft.is_new() && draft.settings_without_secrets()?.is_without_records() {
        let cause = "there is no configuration yet";
        return Err(EditError::failed(
            "cannot add a notification target",
            cause,
            Some("add a hostname first"),
        ));
    }
    Ok(())
}

/// The receiver and the server of a target, without secrets.
fn describe_receiver(target: &NotificationSettings) -> String {
    let receivers = RECEIVER_KEYS.iter().filter_map(|key| match target.values.get(key)? {
        ChannelFieldValue::Text(text) => Some(text.clone()),
        ChannelFieldValue::List(texts) => Some(texts.join(", ")),
        ChannelFieldValue::Secret(topic) if *key == "topic" => describe_topic(topic.expose()),
        _ => None,
    });
    let server = match target.resource() {
        Some(Resource::Host(text) | Resource::Program(text)) => Some(text),
        _ => None,
    };
    format!("Sends to {}", receivers.chain(server).join(" at "))
}

/// Tells several topics at the same server apart.
fn describe_topic(topic: &str) -> Option<String> {
    let length = topic.chars().count();
    if length < MIN_TOPIC_LENGTH {
        return None;
    }

    let end: String = topic.chars().skip(length - SHOWN_TOPIC_END).collect();
    Some(format!("the topic …{end}"))
}

fn describe_events(kinds: &[NewsKind]) -> String {
    if kinds.is_empty() {
        return "Gets no events".to_owned();
    }
    if NewsKind::ALL.iter().all(|kind| kinds.contains(kind)) {
        return "Gets all events".to_owned();
    }

    let events = kinds.iter().map(|kind| match kind {
        NewsKind::Changed => "IP address changes",
        NewsKind::ChangedIpv4 => "IPv4 address changes",
        NewsKind::ChangedIpv6 => "IPv6 address changes",
        NewsKind::Failing => "failed updates",
        NewsKind::Recovered => "recoveries",
        NewsKind::Refused => "refused updates",
        NewsKind::Config => "configuration errors",
    });
    format!("Only gets {}", join_and(&events.collect_vec()))
}

pub(super) async fn change(draft: ConfigDraft, page: &FormPage) -> Result<PageTask, EditError> {
    if let Some(name) = page.form.get("remove") {
        let edit = notifications::remove(draft, &[name.to_owned()])?;
        let mut task = PageTask::new(edit, PageRoute::Notifications.address());
        task.texts.question = Some(PageQuestion::new(
            &format!("Stop sending notifications to {name}?"),
            "Remove the notification target",
        ));
        return Ok(task);
    }

    check_can_add(&draft)?;
    let mut edit = PreparedEdit::new(draft);
    let names = notification_fields::add_targets(&mut edit, page).await?;

    // The next page shows this advice next to the target.
    let settings = edit.draft.settings(SecretsToRead::Notifications)?;
    let advice = names.iter().filter_map(|name| monitor_advice(&settings, name)).collect_vec();
    edit.notes.retain(|note| !advice.contains(note));

    edit.summary = format!("added the notification target {}", join_and(&names)).into();
    Ok(PageTask::new(edit, PageRoute::Notifications.address()))
}

pub(super) async fn test(
    draft: &ConfigDraft,
    page: &FormPage,
    confirmations: &PendingConfirmations,
) -> Result<ServerResponse, EditError> {
    let name = page.form.text("test");
    let settings = draft.settings(SecretsToRead::Notifications)?;
    if !settings.notify.contains_key(name) {
        return render(draft, page, &[Problem::error("this notification target no longer exists")]);
    }

    match notifications::test(&settings, &[name.to_owned()]).await {
        Ok(()) => Ok(confirmations.redirect(
            PageRoute::Notifications.address(),
            &format!("Sent a test message to {name}"),
            &html! {},
        )),
        Err(error) => render(draft, page, &error.problems()),
    }
}
