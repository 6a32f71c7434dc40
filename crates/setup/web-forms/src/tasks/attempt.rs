//! Takes a task as far as the answers in its draft allow: plans it, applies each consent whose
//! question is still the same, and makes the change if no question is left.

use crate::draft::{DraftContent, TaskAttempt};
use crate::layout::{FormPage, FormPrompt};
use crate::page_task::{PageTask, ReviewedTask, TaskTexts};
use crate::tasks::TaskPages;
use crate::{accounts, add, follow_setting, name, notifications, questions, review_fields};
use dynflare_edit::EditError;
use dynflare_edit::add::{AddAudience, AddOptions};
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::review::{Audience, Review, ReviewStep};
use dynflare_net::http_server::ServerResponse;
use dynflare_web_pages::page::PageRoute;

/// How far an attempt has got.
pub(super) enum TaskOutcome {
    Ask(DraftContent),
    /// The change is made. This response leads to its result.
    Done(ServerResponse),
}

/// What the start of a task has led to.
enum TaskStart {
    Planned(Box<ReviewedTask>),
    Incomplete(FormPrompt),
}

impl TaskPages {
    /// Continues with another account if a saved one may not write the new hostnames.
    pub(super) async fn attempt(
        &self,
        attempt: &mut TaskAttempt,
        page: &FormPage,
    ) -> Result<TaskOutcome, EditError> {
        let page = page.with_form(attempt.answers.route, attempt.answers.form.clone());
        let result = Box::pin(self.follow_answers(attempt, &page)).await;

        let is_refused = matches!(result, Err(EditError::NameNotAllowed(_)));
        if !is_refused || page.frame.route != PageRoute::Add || attempt.answers.needs_new_account {
            return result;
        }

        attempt.answers.needs_new_account = true;
        Box::pin(self.follow_answers(attempt, &page)).await
    }

    async fn follow_answers(
        &self,
        attempt: &mut TaskAttempt,
        page: &FormPage,
    ) -> Result<TaskOutcome, EditError> {
        let is_current = |task: &ReviewedTask| {
            !task.has_unread_zones && task.review.edit().draft.check_unchanged().is_ok()
        };
        let start = match attempt.question.take() {
            Some(task) if is_current(&task) => TaskStart::Planned(task),
            _ => Box::pin(start(self.open_config()?, attempt, page)).await?,
        };
        let mut task = match start {
            TaskStart::Planned(task) => task,
            TaskStart::Incomplete(prompt) => {
                return Ok(TaskOutcome::Ask(DraftContent::Form(prompt)));
            }
        };

        // Each consent is used once, because an incomplete answer leads to the same question.
        let mut unused = attempt.answers.consents.clone();
        let agreed = loop {
            if task.heading().is_none() {
                break Box::new(task.review.accept()?);
            }

            let shown = questions::fingerprint(&task);
            let Some(consent) = unused.extract_if(.., |one| one.shown == shown).next() else {
                return Ok(TaskOutcome::Ask(DraftContent::Question(task)));
            };

            // If a question needs an answer of its own, its main button gives that answer.
            let mut answers = review_fields::read_answers(&task.review, &consent.form);
            answers.agrees_to_publish = !answers.leaves_out_offered;
            match Box::pin(task.review.answer(answers)).await? {
                ReviewStep::Ask(review) => task.review = *review,
                ReviewStep::Agreed(agreed) => break agreed,
            }
            task.has_unread_zones = false;
        };
        Ok(TaskOutcome::Done(self.finish(&agreed, &task.texts, page).await?))
    }
}

/// Plans the change that the task's own form asks for.
async fn start(
    config: ConfigDraft,
    attempt: &TaskAttempt,
    page: &FormPage,
) -> Result<TaskStart, EditError> {
    let PageTask { edit, texts } = match page.frame.route {
        PageRoute::Accounts => accounts::change(config, page).await?,
        PageRoute::Add => return start_addition(config, attempt, page).await,
        PageRoute::Name if page.form.has("dismiss") => name::dismiss_note(config, page)?,
        PageRoute::Name => name::change(config, page)?,
        PageRoute::Unlisted => follow_setting::change(config, page)?,
        // Of the routes with a draft, only the notifications are left.
        _ => notifications::change(config, page).await?,
    };

    edit.draft.check_writable()?;
    let review = Review::start(edit, Audience::Person).await?;
    Ok(TaskStart::Planned(Box::new(ReviewedTask { review, texts, has_unread_zones: false })))
}

async fn start_addition(
    config: ConfigDraft,
    attempt: &TaskAttempt,
    page: &FormPage,
) -> Result<TaskStart, EditError> {
    let options = AddOptions {
        needs_new_account: attempt.answers.needs_new_account,
        accepted: attempt.accepted.clone(),
        ..AddOptions::default()
    };
    let addition = match add::answer(config, options, page).await {
        Ok(addition) => addition,
        Err(prompt) => return Ok(TaskStart::Incomplete(prompt)),
    };

    addition.draft().check_writable()?;
    let is_person = addition.audience == AddAudience::Person;
    let audience = if is_person { Audience::Person } else { Audience::PipedAnswers };
    let has_unread_zones = addition.has_unread_zones();

    let review = Review::of_addition(addition, audience).await?;
    let texts = TaskTexts::new(PageRoute::Home.address());
    Ok(TaskStart::Planned(Box::new(ReviewedTask { review, texts, has_unread_zones })))
}
