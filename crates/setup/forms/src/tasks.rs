//! Passes a request to the page of its task, and has the last steps that they share: confirm the
//! change, and make it.

use crate::checks::DaemonChecks;
use crate::confirmations::PendingConfirmations;
use crate::layout::{self, FormPage, choice};
use crate::page_task::{PageQuestion, PageTask};
use crate::second_click::AnsweredForm;
use crate::{
    PageLog, accounts, add, findings, follow_setting, name, notifications, reach, sessions,
    zone_fields,
};
use dynflare_config::{ConfigArguments, Environment};
use dynflare_daemon::page::{PageRoute, hidden, prose};
use dynflare_daemon::trigger::{Trigger, TriggerSender};
use dynflare_edit::add::AddOptions;
use dynflare_edit::draft::{ConfigDraft, has_records_argument};
use dynflare_edit::entries::list_names;
use dynflare_edit::plan::DnsEffect;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::transaction::{self, TaskContext};
use dynflare_edit::{EditError, removal};
use dynflare_engine::round::Interrupt;
use dynflare_messages::hint::Hint;
use dynflare_net::http_server::ServerResponse;
use dynflare_report::words::capitalize;
use dynflare_round_setup::open_adapters::OpenAdapters;
use maud::{Markup, html};
use std::time::Instant;

/// The pages of the tasks.
pub(super) const ROUTES: [PageRoute; 8] = [
    PageRoute::Accounts,
    PageRoute::Add,
    PageRoute::Confirm,
    PageRoute::Doctor,
    PageRoute::Name,
    PageRoute::Notifications,
    PageRoute::Reach,
    PageRoute::Unlisted,
];

const NOT_CHANGED: &str = "The configuration was not changed";

/// A change that waits for the user's answer. It stays on the server, because it can contain
/// secrets.
struct PendingTask {
    id: String,
    task: PageTask,
    shown: DnsEffect,
}

/// The configuration to change, and the change that waits for the user's answer.
pub(super) struct TaskPages {
    environment: Environment,
    arguments: ConfigArguments,
    pending: Option<PendingTask>,
    last_form: Option<AnsweredForm>,
    kept_account: Option<add::KeptAccount>,
    /// The sessions at the providers. Each request has its own runtime, so they end with it.
    adapters: OpenAdapters,
    confirmations: PendingConfirmations,
    log: PageLog,
    triggers: TriggerSender,
    interrupt: Interrupt,
}

impl TaskPages {
    pub(super) fn new(
        environment: &Environment,
        arguments: &ConfigArguments,
        confirmations: PendingConfirmations,
        log: PageLog,
        triggers: TriggerSender,
        interrupt: Interrupt,
    ) -> Self {
        Self {
            environment: environment.clone(),
            arguments: arguments.clone(),
            pending: None,
            last_form: None,
            kept_account: None,
            adapters: OpenAdapters::default(),
            confirmations,
            log,
            triggers,
            interrupt,
        }
    }

    /// `arrival` is the time before the request has waited for earlier ones.
    pub(super) async fn answer(&mut self, page: &FormPage, arrival: Instant) -> ServerResponse {
        if let Some(response) =
            self.last_form.as_ref().and_then(|last| last.response_for(page, arrival))
        {
            self.confirmations.show_again(&response);
            return response;
        }

        let response = self.answer_new_request(page).await;
        if page.is_submitted {
            self.last_form = Some(AnsweredForm::new(page, response.clone(), Instant::now()));
        }
        response
    }

    async fn answer_new_request(&mut self, page: &FormPage) -> ServerResponse {
        // This also works with an invalid configuration.
        if page.frame.route == PageRoute::Doctor {
            return Box::pin(findings::answer(&self.environment, &self.arguments, page)).await;
        }

        let result = Box::pin(self.try_answer(page)).await;
        self.adapters.close().await;

        result.unwrap_or_else(|error| {
            let title = match error {
                EditError::Incomplete(_) => "The change is incomplete",
                _ if page.is_submitted => NOT_CHANGED,
                _ => "This page needs a valid configuration",
            };
            let back =
                html! { p { a href=(page.return_address(PageRoute::Home.address())) { "Back" } } };
            page.respond_with_boxes(title, &error.problems(), &back)
        })
    }

    fn open_draft(&self) -> Result<ConfigDraft, EditError> {
        let mut draft = ConfigDraft::open(&self.environment, &self.arguments)?;
        draft.is_for_browser = true;
        draft.adapters = self.adapters.clone();

        if has_records_argument(&self.arguments) {
            let (cause, hint) = if dynflare_messages::container::is_home_assistant() {
                ("the app's Configuration tab has hostnames", "to use the web UI, remove them")
            } else {
                (
                    "the hostnames were given on the command line of `run`",
                    "move them to the configuration file",
                )
            };
            return Err(EditError::failed("cannot change the configuration", cause, Some(hint)));
        }
        Ok(draft)
    }

    async fn try_answer(&mut self, page: &FormPage) -> Result<ServerResponse, EditError> {
        let draft = self.open_draft()?;
        let render = match page.frame.route {
            PageRoute::Add => return self.add_names(&draft, page).await,
            PageRoute::Confirm => return self.confirm(page).await,
            PageRoute::Reach => return reach::answer(&draft, page).await,
            PageRoute::Unlisted if page.is_submitted => {
                return self.review(follow_setting::change(draft, page)?, page).await;
            }
            PageRoute::Unlisted => return follow_setting::render(&draft, page).await,
            PageRoute::Name if page.is_submitted && page.form.has("dismiss") => {
                return self.review(name::dismiss_note(draft, page)?, page).await;
            }
            PageRoute::Name => name::render,
            PageRoute::Accounts => accounts::render,
            // Of the `ROUTES`, only the notifications are left.
            _ => notifications::render,
        };
        if !page.is_submitted {
            return render(&draft, page, &[]);
        }

        let task = match page.frame.route {
            PageRoute::Name => name::change(draft.clone(), page),
            PageRoute::Accounts => accounts::change(draft.clone(), page).await,
            _ if page.form.has("test") => {
                return notifications::test(&draft, page, &self.confirmations).await;
            }
            _ => notifications::change(draft.clone(), page).await,
        };
        let result = match task {
            Ok(task) => self.review(task, page).await,
            Err(error) => Err(error),
        };

        // After an error that has changed nothing, the form is shown again.
        match result {
            Ok(_) | Err(EditError::Incomplete(_)) => result,
            Err(error) => render(&draft, page, &error.with_line(NOT_CHANGED).problems()),
        }
    }

    async fn add_names(
        &mut self,
        draft: &ConfigDraft,
        page: &FormPage,
    ) -> Result<ServerResponse, EditError> {
        // The user should not fill in forms that cannot be saved.
        if !page.is_submitted
            && let Err(error) = draft.check_can_change()
        {
            return Ok(page.respond(
                "Hostnames cannot be added here",
                &error.problems(),
                &html! {},
            ));
        }

        let mut options = AddOptions::default();
        loop {
            let answered =
                add::answer(draft.clone(), options.clone(), page, &mut self.kept_account);
            let task = match answered.await {
                Ok(addition) => PageTask::for_addition(addition, PageRoute::Home.address())?,
                Err(question) => return Ok(question),
            };
            match self.review(task, page).await {
                Err(EditError::NameNotAllowed(_)) if !options.needs_new_account => {
                    options.needs_new_account = true;
                }
                result @ (Ok(_) | Err(EditError::Incomplete(_))) => return result,
                Err(error) => {
                    return Ok(add::form_again(page, &error.with_line(NOT_CHANGED).problems()));
                }
            }
        }
    }

    /// Makes the change, unless the user must decide something first.
    async fn review(
        &mut self,
        mut task: PageTask,
        page: &FormPage,
    ) -> Result<ServerResponse, EditError> {
        task.edit.draft.check_writable()?;
        let planned = task.edit.plan().await?;
        let Some(PageQuestion { title, button }) = task.required_question(&planned) else {
            return self.finish(&task, &planned, page).await;
        };

        let edit = &task.edit;
        let id = sessions::random_text().expose().to_owned();
        // If the records have changed, a ticked box may now belong to another record.
        let keeps_deletions = task.zone_questions().is_some() && !task.is_asked_again;
        let fields = html! {
            @if task.is_asked_again { p { strong { "The records have changed in the meantime, so \
                nothing was done yet." } } }
            (zone_fields::explanations(edit))
            (layout::preview(&planned))
            @for consequence in &edit.consequences { p { (prose(&capitalize(consequence))) "." } }
            @for (index, concern) in planned.concerns.iter().enumerate() {
                (layout::concern(concern))
                @if let Some(offer) = concern.deletion_offer() {
                    @let field = deletion_field(index);
                    @let is_checked = keeps_deletions && page.form.has(&field);
                    (choice("checkbox", &field, "true", is_checked, &offer))
                }
            }
            (ttl_choice(edit, page))
            (zone_fields::render(edit, task.zone_questions(), page))
            (hidden("id", &id))
            div.buttons {
                (zone_fields::submit_buttons(task.zone_questions(), button))
                a.secondary href=(page.return_address(&task.return_address)) { "Cancel" }
            }
        };
        let response = page.respond(&title, &[], &page.frame.form(PageRoute::Confirm, &fields));
        self.pending = Some(PendingTask { id, task, shown: planned });
        Ok(response)
    }

    async fn confirm(&mut self, page: &FormPage) -> Result<ServerResponse, EditError> {
        let pending =
            self.pending.take_if(|pending| page.is_submitted && pending.id == page.form.text("id"));
        let Some(PendingTask { mut task, shown, .. }) = pending else {
            let content = html! {
                p { "It was already answered, or another question has replaced it." }
                p {
                    a href=(PageRoute::History.address()) { "The history" }
                        " shows what was changed."
                }
            };
            return Ok(page.respond("This question is no longer open", &[], &content));
        };

        // The question may have been open for long, and the user has only agreed to what it showed.
        task.edit.draft.check_unchanged()?;
        let mut planned = task.edit.plan().await?;
        if !planned.is_same_as(&shown) {
            task.question = Some(PageQuestion::new("Continue?", "Continue"));
            task.is_asked_again = true;
            return self.review(task, page).await;
        }

        if task.zone_questions().is_some_and(|one| zone_fields::lacks_answer(one, &page.form)) {
            task.is_asked_again = false;
            return self.review(task, page).await;
        }

        let has_choices = task.zone_questions().is_some();
        if has_choices {
            task.apply_answers(&page.form).await?;
        }

        for (index, concern) in shown.concerns.iter().enumerate() {
            if page.form.has(&deletion_field(index)) {
                task.edit.delete_other_family(concern)?;
            }
        }
        let shortens_ttls = page.form.has("shorten_ttl");
        if shortens_ttls {
            task.edit.shorten_ttls()?;
        }

        if shortens_ttls || has_choices || !shown.concerns.is_empty() {
            planned = task.edit.plan().await?;
        }
        if has_choices && planned.goes_beyond(&shown) {
            // The user has already answered the question about the TTL.
            task.edit.long_ttls.clear();
            task.is_asked_again = false;
            return self.review(task, page).await;
        }

        task.edit.save_consent(&planned)?;
        self.finish(&task, &planned, page).await
    }

    /// Makes the change, and leads back to where it has started.
    async fn finish(
        &self,
        task: &PageTask,
        planned: &DnsEffect,
        page: &FormPage,
    ) -> Result<ServerResponse, EditError> {
        let edit = &task.edit;
        let lock = transaction::lock(&edit.draft).await?;
        let checks = DaemonChecks::new(page);
        let setup_link = follow_setting::link_after_setup(edit, page);
        let context =
            TaskContext { lock, interrupt: self.interrupt.clone(), after_saving: &|_| None };
        let result = transaction::run(edit, planned, context).await?;

        let has_changes = result.has_changed_config || planned.has_changes();
        if has_changes && let Some(sender) = page.sender {
            (self.log)(format!("page: change from {sender} ({})", edit.summary));
        }

        // The next page must not show the state from before the change. A new configuration starts
        // a check by itself.
        if result.has_changed_config {
            checks.wait_for_new_config().await;
        } else if has_changes {
            self.triggers.try_send(Trigger::Kick).ok();
            checks.wait_for_next().await;
        }

        let emptied = removal::emptied_accounts(edit)?.into_iter().map(|account| {
            Hint::from(format!(
                "the account `{account}` has no hostnames left; you can remove it under Accounts"
            ))
        });
        let details = html! {
            (zone_fields::explanations(edit))
            @if !result.lines.is_empty() {
                details { summary { "Changes in DNS" } (layout::changes(&result.lines)) }
            }
            (zone_fields::warnings(edit))
            @for note in result.notes.into_iter().chain(emptied) {
                (page.frame.optional_advice(&note))
            }
            (setup_link)
        };
        let headline = if has_changes { &task.confirmation } else { NOT_CHANGED };
        Ok(self.confirmations.redirect(&task.return_address, headline, &details))
    }
}

/// The field with which the user chooses to delete the record of a concern.
fn deletion_field(index: usize) -> String {
    format!("delete_{index}")
}

/// The offer to shorten long TTLs, if there are any.
pub fn ttl_choice(edit: &PreparedEdit, page: &FormPage) -> Markup {
    let Some(first) = edit.long_ttls.first() else { return html! {} };
    let ttl = first.recommended;
    let effect = if edit.long_ttls.len() == 1 {
        first.description()
    } else {
        let names = list_names(edit.long_ttls.iter().map(|long| &long.selector.name));
        format!(
            "after an IP address change, visitors of {names} may get the old address for \
                 more than {ttl} seconds"
        )
    };

    let is_checked = !zone_fields::is_shown_again(page) || page.form.has("shorten_ttl");
    html! {
        p { (prose(&capitalize(&effect))) "." }
        @let offer = format!("Shorten the TTL to {ttl} seconds");
        (choice("checkbox", "shorten_ttl", "true", is_checked, &offer))
    }
}
