//! A task such as "Pause" starts with a button, and has no form of its own to come back to. If it
//! fails, this page says what the user had asked for, and offers to try that again.

use crate::form::FormData;
use crate::layout::FormPage;
use crate::name;
use dynflare_config::RecordSelector;
use dynflare_edit::entries::list_names;
use dynflare_messages::problem::Problem;
use dynflare_net::http_server::ServerResponse;
use dynflare_web_pages::page::{PageRoute, hidden};
use itertools::Itertools as _;
use maud::html;

/// The fields of these buttons, apart from the options of a hostname. None of them is a secret.
const FIELDS: [&str; 5] = ["dismiss", "name", "remove", "task", "turn"];

/// The page for another attempt. `None` if the task has a form.
pub(super) fn render(page: &FormPage, problems: &[Problem]) -> Option<ServerResponse> {
    let form = &page.form;
    let title = describe(page.frame.route, form)?;

    let fields = html! {
        @for field in FIELDS { @for value in form.values(field) { (hidden(field, value)) } }
        @for (key, value) in name::changed_options(form) { (hidden(key, value)) }
        button.primary { "Try again" }
    };
    Some(page.respond_with_boxes(&title, problems, &page.form(&fields)))
}

fn describe(route: PageRoute, form: &FormData) -> Option<String> {
    Some(match route {
        PageRoute::Accounts => format!("Remove the account {}", form.get("remove")?),
        PageRoute::Name => describe_for_hostnames(form)?,
        PageRoute::Notifications => {
            format!("Remove the notification target {}", form.get("remove")?)
        }
        PageRoute::Unlisted if form.text("turn") == "off" => {
            "Stop letting your other hostnames follow".to_owned()
        }
        PageRoute::Unlisted => "Let your other hostnames follow".to_owned(),
        _ => return None,
    })
}

fn describe_for_hostnames(form: &FormData) -> Option<String> {
    let name_in = |selector| RecordSelector::parse(selector).name;
    if let Some(selector) = form.get("dismiss") {
        return Some(format!("Dismiss the note about {}", name_in(selector)));
    }

    let names = list_names(form.values("name").into_iter().map(name_in));
    Some(match form.text("task") {
        "delete" => format!("Remove {names}, and delete the DNS records"),
        "keep" => format!("Remove {names}, but keep the DNS records"),
        "pause" => format!("Pause {names}"),
        "resume" => format!("Resume {names}"),
        _ if name::has_settings_form(form) => return None,
        _ => {
            let options = name::changed_options(form);
            let options = options.iter().map(|(key, value)| format!("{key}={value}")).join(" ");
            format!("Set {options} for {names}")
        }
    })
}
