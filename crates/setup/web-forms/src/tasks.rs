//! Passes a request to the page of its task, or continues the task's [draft](crate::draft).

mod attempt;
mod result;

use crate::confirmations::PendingConfirmations;
use crate::draft::{self, DraftContent, DraftPage, TaskDrafts};
use crate::layout::{self, CANCEL_FIELD, FormPage, FormPrompt, NOT_CHANGED};
use crate::second_click::AnsweredForm;
use crate::start_address::page_or_home;
use crate::{
    PageLog, accounts, add, button_task, findings, follow_setting, name, notifications, questions,
    reach,
};
use attempt::TaskOutcome;
use dynflare_config::{ConfigArguments, Environment};
use dynflare_daemon::trigger::TriggerSender;
use dynflare_edit::EditError;
use dynflare_edit::draft::{ConfigDraft, has_records_argument};
use dynflare_engine::round::Interrupt;
use dynflare_net::http_server::ServerResponse;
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

/// The configuration to change, and the changes that wait for the user's answer.
pub(super) struct TaskPages {
    environment: Environment,
    arguments: ConfigArguments,
    pub(super) drafts: TaskDrafts,
    last_form: Option<AnsweredForm>,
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
            drafts: TaskDrafts::default(),
            last_form: None,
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
                EditError::Invalid(_) => "This page needs a valid configuration",
                _ => "This page is not available",
            };
            let address = page.return_address(PageRoute::Home.address());
            let back = html! { p { a href=(address) { "Back" } } };
            page.respond_with_boxes(title, &error.problems(), &back)
        })
    }

    fn open_config(&self) -> Result<ConfigDraft, EditError> {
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
        if page.is_submitted && draft::is_part_of_task(page.frame.route, &page.form) {
            return Box::pin(self.continue_task(page)).await;
        }
        if !page.is_submitted
            && let Some((shown, earlier)) = self.drafts.open(&page.browser, &page.form)
        {
            // The user has seen the result of the last form, so sending it again is a new attempt.
            self.last_form = None;
            return Ok(self.show_draft(&shown, &FormPage { earlier, ..page.clone() }));
        }

        let config = self.open_config()?;
        match page.frame.route {
            PageRoute::Reach => reach::answer(&config, page).await,
            PageRoute::Unlisted => follow_setting::render(&config, page).await,
            PageRoute::Notifications if page.is_submitted => {
                notifications::test(&config, page, &self.confirmations).await
            }
            // The user should not fill in forms that cannot be saved.
            PageRoute::Add if let Err(error) = config.check_can_change() => {
                Ok(page.respond("Hostnames cannot be added here", &error.problems(), &html! {}))
            }
            PageRoute::Add => Ok(add::first_page(page)),
            _ => render_form(&config, page, &FormPrompt::default()),
        }
    }

    /// Takes a form, and leads to the result of its task or to the next page of its draft.
    async fn continue_task(&self, page: &FormPage) -> Result<ServerResponse, EditError> {
        let FormPage { browser, form, .. } = page;
        if let Some(address) = form.get(CANCEL_FIELD) {
            self.drafts.cancel(browser, form);
            return Ok(layout::redirect(page_or_home(address)));
        }

        let attempt = match page.frame.route {
            PageRoute::Confirm => self.drafts.take_answer(browser, form),
            route => Some(self.drafts.take_form(browser, route, form)),
        };
        let Some(mut attempt) = attempt else { return Ok(questions::closed_question(page)) };

        let content = match self.attempt(&mut attempt, page).await {
            Ok(TaskOutcome::Ask(content)) => content,
            Ok(TaskOutcome::Done(response)) => {
                self.drafts.end(&attempt.draft_id);
                return Ok(response);
            }
            Err(error @ EditError::Incomplete(_)) => {
                self.drafts.end(&attempt.draft_id);
                return Err(error);
            }
            // A daemon that stops cannot show a further page.
            Err(error) if self.interrupt.is_set() => return Err(error),
            Err(error) => DraftContent::Form(FormPrompt::after_error(error)),
        };
        Ok(layout::redirect(&self.drafts.add_page(attempt, content)))
    }

    /// Sends no request, and changes nothing.
    fn show_draft(&self, shown: &DraftPage, page: &FormPage) -> ServerResponse {
        let mut page = page.with_form(shown.answers.route, shown.answers.form.clone());
        page.draft_page = Some(shown.id.clone());

        let prompt = match &shown.content {
            DraftContent::Question(task) => return questions::render(task, &page),
            DraftContent::Form(prompt) => prompt,
        };
        if page.frame.route == PageRoute::Add {
            return add::render(prompt, &page);
        }
        if let Some(response) = button_task::render(&page, &prompt.problems) {
            return response;
        }

        // The other forms need a valid configuration.
        page.has_rejected_secrets = prompt.has_rejected_secrets;
        let form = self.open_config().and_then(|config| render_form(&config, &page, prompt));
        form.unwrap_or_else(|error| {
            let back = html! { p { a href=(shown.address()) { "Back to the form" } } };
            page.respond_with_boxes(NOT_CHANGED, &error.problems(), &back)
        })
    }
}

fn render_form(
    config: &ConfigDraft,
    page: &FormPage,
    prompt: &FormPrompt,
) -> Result<ServerResponse, EditError> {
    match page.frame.route {
        PageRoute::Accounts => accounts::render(config, page, &prompt.problems),
        PageRoute::Name => name::render(config, page, &prompt.problems),
        PageRoute::Notifications => notifications::render(config, page, &prompt.problems),
        _ => Ok(questions::closed_question(page)),
    }
}
