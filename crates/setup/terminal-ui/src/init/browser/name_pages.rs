//! The pages of the setup that ask for the hostnames and their account.

use crate::init::browser::LastPage;
use dynflare_edit::add::AddOptions;
use dynflare_edit::draft::ConfigDraft;
use dynflare_net::http_server::ServerResponse;
use dynflare_web_forms::add;
use dynflare_web_forms::form::FormData;
use dynflare_web_forms::layout::{self, FormPage, FormPrompt};
use dynflare_web_pages::page::{GUIDED_FIELD, PageRoute};

/// The new configuration, and the answers among the arguments.
pub(super) struct NamePages {
    draft: ConfigDraft,
    options: AddOptions,
    /// The form that has led to the last page. The user can go back to correct it.
    accepted_form: Option<FormData>,
    /// Whether the arguments have answered all these pages, so that no form was sent.
    were_skipped: bool,
}

impl NamePages {
    pub(super) fn new(draft: ConfigDraft, options: AddOptions) -> Self {
        Self { draft, options, accepted_form: None, were_skipped: false }
    }

    /// Asks the next question, or leads to the last page.
    pub(super) async fn answer(
        &mut self,
        mut page: FormPage,
        last_page: &mut LastPage<'_>,
    ) -> ServerResponse {
        let has_form = page.is_submitted;
        if !has_form && let Some(form) = &self.accepted_form {
            return add::render(
                &FormPrompt::default(),
                &page.with_form(PageRoute::Add, form.clone()),
            );
        }
        if !has_form {
            let guided = (GUIDED_FIELD.to_owned(), "true".to_owned());
            page.form = FormData::from(vec![self.given_names(), guided]);
            page.is_submitted = true;
        }

        let draft = self.draft.clone();
        let answered = add::answer(draft, self.options.clone(), &page);
        let addition = match answered.await {
            Ok(addition) => addition,
            Err(prompt) => return add::render(&prompt, &page),
        };

        self.were_skipped = !has_form;
        if has_form {
            self.accepted_form = Some(page.form.clone());
        }
        match last_page.prepare(addition).await {
            Ok(()) => layout::redirect(PageRoute::Save.address()),
            Err(error) => add::render(&FormPrompt::after_error(error), &page),
        }
    }

    /// If the pages were skipped, only the `last_form` shows that a script uses the setup. The
    /// hostnames are then prepared again, exactly as they were given. Returns the page with the
    /// error if they are refused.
    pub(super) async fn repeat_for_script(
        &mut self,
        last_form: &FormPage,
        last_page: &mut LastPage<'_>,
    ) -> Option<ServerResponse> {
        if !self.were_skipped || !last_form.is_submitted || last_form.form.has(GUIDED_FIELD) {
            return None;
        }

        last_page.prepared = None;
        let form = FormData::from(vec![self.given_names()]);
        let response = self.answer(last_form.with_form(PageRoute::Add, form), last_page).await;
        last_page.prepared.is_none().then_some(response)
    }

    /// The field of the first page, with the names among the arguments.
    fn given_names(&self) -> (String, String) {
        ("names".to_owned(), self.options.records.join(" "))
    }
}
