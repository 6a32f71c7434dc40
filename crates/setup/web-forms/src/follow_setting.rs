//! The page that turns `update_unlisted` on or off, after showing which hostnames would follow.

use crate::layout::FormPage;
use crate::page_task::PageTask;
use dynflare_config::Settings;
use dynflare_core::address::Family;
use dynflare_edit::EditError;
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::follow_setting::{self, FollowPreview, PreviewRecord, StayReason};
use dynflare_edit::prepared::{PreparedEdit, TaskKind};
use dynflare_net::http_server::ServerResponse;
use dynflare_report::follow_status::FollowSwitch;
use dynflare_report::hostname_search::{MAX_OFFERED, foreign_mark};
use dynflare_web_pages::page::{PageRoute, name_address, paragraph, prose, text};
use maud::{Html, html};

/// The name of the button, whose value is `on` or `off`.
const FIELD: &str = "turn";

const WARNING: &str = "Only turn this on if this machine stays at one Internet connection. If you \
                       move it to another home, or its traffic leaves through a VPN or a backup \
                       line, it takes all these hostnames along, including those for mail.";

const WAITING: &str = "A listed hostname had another IP address when Dynflare started, so this \
                       machine may only be passing through this connection. These hostnames \
                       follow once your IP address has lasted for a day.";

/// The question, with the forecast for today.
pub(super) async fn render(
    draft: &ConfigDraft,
    page: &FormPage,
) -> Result<ServerResponse, EditError> {
    let settings = draft.settings_without_secrets()?;
    let is_on = settings.general.update_unlisted.value;
    let preview = Box::pin(follow_setting::preview(draft)).await?;

    let (title, verb) = if is_on {
        ("Stop letting your other hostnames follow?", "will")
    } else {
        ("Let your other hostnames follow?", "would")
    };
    let keeping_out = format!(
        "To keep a hostname out, write `{}` into the comment of its record at Cloudflare.",
        foreign_mark(Some(&settings))
    );

    let content = html! {
        p {
            "With this setting, each hostname at Cloudflare that has your IP address gets the new \
             one when it changes, even if you create that hostname later. Turning the setting on \
             or off changes no record."
        }
        @for remark in &preview.remarks { (paragraph(&format!("{remark}."))) }

        h2 { "These " (verb) " follow" }
        @if preview.following.is_empty() {
            p #following { (explain_empty_list(&preview)) }
        } @else {
            (render_records("following", &preview.following))
        }
        @if !preview.waiting.is_empty() {
            h2 { "These " (verb) " follow after the first day" }
            p { (WAITING) }
            (render_records("waiting", &preview.waiting))
        }
        @if !preview.staying.is_empty() {
            h2 { "These " (verb) " not follow" }
            (render_records("staying", &preview.staying))
        }

        p.remark { (prose(&keeping_out)) }
        @if !is_on { p { strong { "Warning: " } (WARNING) } }
        (render_answers(draft, &settings, page))
    };
    Ok(page.respond(title, &[], &content))
}

fn explain_empty_list(preview: &FollowPreview) -> &'static str {
    if preview.is_blocked {
        "None, because the setting has no effect."
    } else if !preview.remarks.is_empty() {
        "Unknown, because Dynflare could not check all your hostnames; see above."
    } else if !preview.waiting.is_empty() {
        "None today, but those below follow later."
    } else if preview.staying.iter().any(|record| record.reason.is_some()) {
        "None today; the list below has the reasons."
    } else {
        "None today, because no other hostname has your IP address."
    }
}

/// Only the records with other addresses are shortened, because the user need not act on those.
fn render_records(id: &str, records: &[PreviewRecord]) -> Html {
    let has_other_address = |record: &PreviewRecord| id == "staying" && record.reason.is_none();
    let complete = records.iter().take_while(|record| !has_other_address(record)).count();
    let (shown, others) = records.split_at(records.len().min(complete + MAX_OFFERED));
    html! {
        ul id=(id) {
            @for record in shown {
                li {
                    (text(record.name.as_str())) " points to " code.value { (record.address) }
                    @if let Some(reason) = &record.reason {
                        ", your " (Family::of(record.address)) " address, but "
                        (prose(&describe(reason))) ". " (render_remedy(record, reason))
                    }
                }
            }
            @if !others.is_empty() { li { "and " (others.len()) " more" } }
        }
    }
}

fn describe(reason: &StayReason) -> String {
    let clause = match reason {
        StayReason::Paused(_) => "it is paused",
        StayReason::OtherVersionListed(_) => "it is only listed with the other IP version",
        StayReason::Kept => "you have removed it, and kept its DNS records",
        StayReason::Discovery => "its app is not running, or `[discovery]` excludes it",
        StayReason::OtherOwner => "the comment of its record names another owner",
        StayReason::SeveralRecords(rtype) => return format!("it has several {rtype} records"),
        StayReason::UnusedFamily(family) => {
            return format!("none of your listed hostnames is updated with {family}");
        }
        StayReason::Blocked => "the setting has no effect on this address",
        StayReason::HeldBack => {
            "it had that address before a listed hostname got it, or its domain was added since"
        }
    };
    clause.to_owned()
}

fn render_remedy(record: &PreviewRecord, reason: &StayReason) -> Html {
    let own_page = |account| name_address(account, record.name.as_str());
    let (address, label) = match reason {
        StayReason::Paused(account) => (own_page(account), "Resume it"),
        StayReason::OtherVersionListed(account) => (own_page(account), "Change its IP versions"),
        _ => (PageRoute::Add.address_with("names", &record.entry), "Add this hostname"),
    };
    html! { a href=(address) { (label) } }
}

/// The button, or what to set instead if the configuration cannot be saved.
fn render_answers(draft: &ConfigDraft, settings: &Settings, page: &FormPage) -> Html {
    let back = PageRoute::Home.address();
    let is_on = settings.general.update_unlisted.value;
    let saving = follow_setting::switch(draft.clone(), !is_on);

    if saving.and_then(|edit| edit.draft.check_writable()).is_err() {
        let setting = FollowSwitch::new(settings).and_then(|switch| switch.opposite);
        return html! {
            p {
                "The web UI cannot save this setting here."
                @if let Some(setting) = setting { (prose(&format!(" Set `{setting}` instead."))) }
            }
            p { a href=(back) { "Back" } }
        };
    }

    let value = if is_on { "off" } else { "on" };
    page.form(&html! {
        div.buttons {
            button.primary name=(FIELD) value=(value) { "Turn it " (value) }
            a.secondary href=(back) { "Cancel" }
        }
    })
}

/// The task for the user's answer.
pub(super) fn change(draft: ConfigDraft, page: &FormPage) -> Result<PageTask, EditError> {
    let (is_on, confirmation) = match page.form.text(FIELD) {
        "on" => (true, "Turned on the setting for unlisted hostnames"),
        "off" => (false, "Only your listed hostnames follow your IP address now"),
        _ => return Err(EditError::in_argument(FIELD, "it must be `on` or `off`")),
    };

    let task = PageTask::new(follow_setting::switch(draft, is_on)?, PageRoute::Home.address());
    Ok(task.confirmed_with(confirmation.to_owned()))
}

/// The link in the result of the task that adds the first hostname at Cloudflare. Call this
/// before the daemon has loaded the change.
pub(super) fn link_after_setup(edit: &PreparedEdit, page: &FormPage) -> Html {
    let had_none =
        page.status.as_ref().is_some_and(|data| data.status.borrow().following.switch.is_none());
    let is_first = edit.kind == TaskKind::Add && had_none;
    let switch = edit.draft.settings_without_secrets().ok().and_then(|new| FollowSwitch::new(&new));
    html! {
        @if is_first && switch.is_some_and(|switch| !switch.is_on) {
            p { a href=(PageRoute::Unlisted.address()) { "Let your other hostnames follow, too" } }
        }
    }
}
