//! Passes a request to the page of its task, and has the last steps that they share: confirm the
//! change, and make it.

use crate::checks::DaemonChecks;
use crate::confirmations::PendingConfirmations;
use crate::layout::{self, FormPage, NOT_CHANGED};
use crate::page_task::{PageTask, ReviewedTask, TaskTexts};
use crate::questions::{OpenQuestions, closed_question};
use crate::second_click::AnsweredForm;
use crate::unsaved_forms::UnsavedForms;
use crate::{
    PageLog, accounts, add, findings, follow_setting, name, notifications, reach, review_fields,
    zone_fields,
};
use dynflare_config::{ConfigArguments, Environment};
use dynflare_daemon::trigger::{Trigger, TriggerSender};
use dynflare_edit::add::{AddAudience, AddOptions, Addition};
use dynflare_edit::draft::{ConfigDraft, has_records_argument};
use dynflare_edit::review::{AgreedEdit, Answers, Audience, Review, ReviewStep};
use dynflare_edit::transaction::{self, TaskContext};
use dynflare_edit::{EditError, removal};
use dynflare_engine::round::Interrupt;
use dynflare_messages::hint::Hint;
use dynflare_messages::problem::Problem;
use dynflare_net::http_server::ServerResponse;
use dynflare_report::words::join_some;
use dynflare_round_setup::open_adapters::OpenAdapters;
use dynflare_web_pages::page::PageRoute;
use maud::html;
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

/// The field that the server adds to a form once a saved account has turned out to be read-only.
const NEW_ACCOUNT_FIELD: &str = "needs_new_account";

/// The configuration to change, and the changes that wait for the user's answer.
pub(super) struct TaskPages {
    environment: Environment,
    arguments: ConfigArguments,
    questions: OpenQuestions,
    last_form: Option<AnsweredForm>,
    pub(super) unsaved_forms: UnsavedForms,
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
            questions: OpenQuestions::default(),
            last_form: None,
            unsaved_forms: UnsavedForms::default(),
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
            let can_resume = page.is_submitted && !matches!(error, EditError::Incomplete(_));
            let title = match error {
                EditError::Incomplete(_) => "The change is incomplete",
                _ if page.is_submitted => NOT_CHANGED,
                EditError::Invalid(_) => "This page needs a valid configuration",
                _ => "This page is not available",
            };
            let address = if can_resume {
                self.unsaved_forms.keep(page.frame.route, &page.form)
            } else {
                page.return_address(PageRoute::Home.address()).to_owned()
            };
            let back = html! { p { a href=(address) { "Back" } } };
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
        if let Some(unsaved) = self.unsaved_forms.find(page) {
            return self.show_unsaved(&draft, &unsaved);
        }

        let result = match page.frame.route {
            PageRoute::Add => self.add_names(&draft, page).await,
            PageRoute::Confirm => Box::pin(self.answer_question(&draft, page)).await,
            PageRoute::Reach => return reach::answer(&draft, page).await,
            PageRoute::Unlisted if page.is_submitted => {
                return self.review(follow_setting::change(draft, page)?, page).await;
            }
            PageRoute::Unlisted => return follow_setting::render(&draft, page).await,
            _ if !page.is_submitted => return self.show_form(&draft, page, &[]),
            PageRoute::Name if page.form.has("dismiss") => {
                return self.review(name::dismiss_note(draft, page)?, page).await;
            }
            PageRoute::Notifications if page.form.has("test") => {
                return notifications::test(&draft, page, &self.confirmations).await;
            }
            _ => self.change(draft.clone(), page).await,
        };

        // After an error that has changed nothing, the form is shown again.
        match result {
            Ok(_) => result,
            Err(EditError::Incomplete(_)) => {
                self.questions.close(page);
                result
            }
            Err(error) => {
                let page = page.after_error(&error);
                self.show_form(&draft, &page, &error.with_line(NOT_CHANGED).problems())
            }
        }
    }

    /// The form with the answers of this page. For a question, that is the form before it.
    fn show_form(
        &self,
        draft: &ConfigDraft,
        page: &FormPage,
        problems: &[Problem],
    ) -> Result<ServerResponse, EditError> {
        let origin = self.questions.origin(page);
        let page = origin.as_ref().unwrap_or(page);
        match page.frame.route {
            PageRoute::Accounts => accounts::render(draft, page, problems),
            PageRoute::Add => Ok(add::form_again(page, problems)),
            PageRoute::Name => name::render(draft, page, problems),
            PageRoute::Notifications => notifications::render(draft, page, problems),
            _ => Ok(closed_question(page)),
        }
    }

    /// Shows a form again that has had no effect.
    fn show_unsaved(
        &mut self,
        draft: &ConfigDraft,
        page: &FormPage,
    ) -> Result<ServerResponse, EditError> {
        // This notes the ticks of a question. Its task is prepared again.
        self.questions.take(page);

        let problem = Problem::error("nothing has been saved yet")
            .with_hint("check your answers below, and try again");
        self.show_form(draft, page, &[problem])
    }

    async fn change(
        &mut self,
        draft: ConfigDraft,
        page: &FormPage,
    ) -> Result<ServerResponse, EditError> {
        let task = match page.frame.route {
            PageRoute::Name => name::change(draft, page)?,
            PageRoute::Accounts => accounts::change(draft, page).await?,
            // Of the `ROUTES`, only the notifications are left.
            _ => notifications::change(draft, page).await?,
        };
        self.review(task, page).await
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

        let needs_new_account = page.form.has(NEW_ACCOUNT_FIELD);
        let accepted = self.questions.ticks(page).accepted;
        let options = AddOptions { needs_new_account, accepted, ..AddOptions::default() };
        let addition = match add::answer(draft.clone(), options, page).await {
            Ok(addition) => addition,
            Err(question) => return Ok(question),
        };

        let result = self.review_addition(addition, page).await;
        self.try_new_account(result, draft, page).await
    }

    /// Continues with another account if a saved one may not write the hostnames of this form.
    async fn try_new_account(
        &mut self,
        result: Result<ServerResponse, EditError>,
        draft: &ConfigDraft,
        page: &FormPage,
    ) -> Result<ServerResponse, EditError> {
        let is_refused = matches!(result, Err(EditError::NameNotAllowed(_)));
        if !is_refused || page.frame.route != PageRoute::Add || page.form.has(NEW_ACCOUNT_FIELD) {
            return result;
        }

        let mut page = page.clone();
        page.form.set(NEW_ACCOUNT_FIELD, "true");
        Box::pin(self.add_names(draft, &page)).await
    }

    async fn review(
        &mut self,
        task: PageTask,
        page: &FormPage,
    ) -> Result<ServerResponse, EditError> {
        task.edit.draft.check_writable()?;
        let review = Review::start(task.edit, Audience::Person).await?;
        self.ask_or_finish(ReviewedTask { review, texts: task.texts }, page).await
    }

    async fn review_addition(
        &mut self,
        addition: Addition,
        page: &FormPage,
    ) -> Result<ServerResponse, EditError> {
        addition.draft().check_writable()?;
        let is_person = addition.audience == AddAudience::Person;
        let audience = if is_person { Audience::Person } else { Audience::PipedAnswers };

        let review = Review::of_addition(addition, audience).await?;
        let texts = TaskTexts::new(PageRoute::Home.address());
        self.ask_or_finish(ReviewedTask { review, texts }, page).await
    }

    /// Makes the change, unless the user must see or decide something first.
    async fn ask_or_finish(
        &mut self,
        task: ReviewedTask,
        page: &FormPage,
    ) -> Result<ServerResponse, EditError> {
        match task.heading() {
            Some(heading) => Ok(self.questions.ask(&heading, task, page)),
            None => self.finish(&task.review.accept()?, &task.texts, page).await,
        }
    }

    async fn answer_question(
        &mut self,
        draft: &ConfigDraft,
        page: &FormPage,
    ) -> Result<ServerResponse, EditError> {
        let Some(origin) = self.questions.origin(page) else { return Ok(closed_question(page)) };
        // The browser repeats the answer if the user reloads the page with an error.
        let Some(task) = self.questions.take(page) else {
            return self.show_unsaved(draft, &origin);
        };

        let result = Box::pin(self.confirm(task, page)).await;
        self.try_new_account(result, draft, &origin).await
    }

    async fn confirm(
        &mut self,
        ReviewedTask { review, texts }: ReviewedTask,
        page: &FormPage,
    ) -> Result<ServerResponse, EditError> {
        review.edit().draft.check_unchanged()?;

        // If a question needs an answer of its own, the page has no other button than that.
        let answers =
            Answers { agrees_to_publish: true, ..review_fields::read_answers(&review, &page.form) };
        match Box::pin(review.answer(answers)).await? {
            ReviewStep::Ask(review) => {
                self.ask_or_finish(ReviewedTask { review: *review, texts }, page).await
            }
            ReviewStep::Agreed(agreed) => self.finish(&agreed, &texts, page).await,
        }
    }

    /// Makes the change, and leads back to where it has started.
    async fn finish(
        &mut self,
        agreed: &AgreedEdit,
        texts: &TaskTexts,
        page: &FormPage,
    ) -> Result<ServerResponse, EditError> {
        let edit = agreed.edit();
        let planned = agreed.planned();
        let lock = transaction::lock(&edit.draft).await?;
        let checks = DaemonChecks::new(page);
        let setup_link = follow_setting::link_after_setup(edit, page);
        let context =
            TaskContext { lock, interrupt: self.interrupt.clone(), after_saving: &|_| None };
        let result = transaction::run(agreed, context).await?;
        self.questions.close(page);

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
        let headline = match planned.remaining_proxy() {
            _ if !has_changes => NOT_CHANGED.to_owned(),
            Some(reason) => format!("Saved, but {reason}"),
            None if result.kept_values.is_empty() => texts.confirmation(edit),
            None => format!(
                "{}, but DNS still has {}, which Dynflare does not manage",
                texts.confirmation(edit),
                join_some(&result.kept_values)
            ),
        };
        Ok(self.confirmations.redirect(&texts.return_address, &headline, &details))
    }
}
