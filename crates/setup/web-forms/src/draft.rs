//! Everything that the user has entered for an unfinished task. It stays in the server's memory,
//! because it can contain a token that the provider only shows once.
//!
//! Each submitted form that does not end its task leads to a new page of the draft. That page has
//! an address, and holds all answers that have led to it. Back, a reload and a new login therefore
//! only show a page again, and a form continues with the answers of the page that has sent it.
//! A consent only counts for a question that looks exactly the same.
//!
//! Only success, Cancel, logging out and [`MAX_DRAFTS`] end a draft.

use crate::earlier_input::EarlierInput;
use crate::form::FormData;
use crate::layout::{CANCEL_FIELD, FormPrompt};
use crate::page_task::ReviewedTask;
use crate::sessions::random_text;
use crate::start_address::{ID_FIELD, start_address, with_id};
use crate::{add, questions, zone_fields};
use dynflare_edit::add::questions::OfferedName;
use dynflare_web_pages::page::PageRoute;
use itertools::Itertools as _;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;

/// A further draft of a browser ends the one that this browser has left unused for longest.
const MAX_DRAFTS: usize = 8;

/// The same limit for all browsers together.
const MAX_DRAFTS_IN_ALL: usize = 8 * MAX_DRAFTS;

/// A further page of a draft replaces its oldest.
const MAX_PAGES: usize = 12;

/// The fields that say what a task is about.
const SUBJECT_FIELDS: [&str; 5] = ["account", "dismiss", "name", "names", "remove"];

/// The drafts of all browsers, starting with the one that was used last. Clones share them.
#[derive(Clone, Default)]
pub(super) struct TaskDrafts(Arc<Mutex<VecDeque<TaskDraft>>>);

struct TaskDraft {
    id: String,
    browser: String,
    route: PageRoute,
    subject: [String; 5],
    input: EarlierInput,
    /// The offered hostnames that the user has accepted.
    accepted: Vec<OfferedName>,
    pages: VecDeque<DraftPage>,
}

/// One step of a task.
#[derive(Clone)]
pub(super) struct DraftPage {
    /// The ID of the draft, a dot and a part of its own.
    pub(super) id: String,
    pub(super) answers: TaskAnswers,
    pub(super) content: DraftContent,
    is_answered: bool,
}

/// What a page asks.
#[derive(Clone)]
pub(super) enum DraftContent {
    /// The task's own form, because it is incomplete or the task has failed.
    Form(FormPrompt),
    Question(Box<ReviewedTask>),
}

/// What the user has said on the way to a page.
#[derive(Clone, Default)]
pub(super) struct TaskAnswers {
    pub(super) route: PageRoute,
    /// The task's own form, with its secrets.
    pub(super) form: FormData,
    /// Whether a saved account has turned out to be unable to write the new hostnames.
    pub(super) needs_new_account: bool,
    pub(super) consents: Vec<Consent>,
}

/// The answer to a question. It only counts for a question that looks exactly the same.
#[derive(Clone)]
pub(super) struct Consent {
    /// The [fingerprint](questions::fingerprint) of what the page has shown.
    pub(super) shown: String,
    pub(super) form: FormData,
}

/// What the next attempt of a task starts with.
pub(super) struct TaskAttempt {
    pub(super) draft_id: String,
    pub(super) answers: TaskAnswers,
    pub(super) accepted: Vec<OfferedName>,
    /// The question that has just got its first answer. Its plan saves the requests of a new start.
    pub(super) question: Option<Box<ReviewedTask>>,
}

/// Whether a form of this route changes the configuration, so that it has a draft.
pub(super) fn is_part_of_task(route: PageRoute, form: &FormData) -> bool {
    match route {
        PageRoute::Accounts
        | PageRoute::Add
        | PageRoute::Confirm
        | PageRoute::Name
        | PageRoute::Unlisted => true,
        PageRoute::Notifications => !form.has("test"),
        _ => false,
    }
}

impl TaskDrafts {
    /// Takes a form, which continues its draft or starts one.
    pub(super) fn take_form(
        &self,
        browser: &str,
        route: PageRoute,
        form: &FormData,
    ) -> TaskAttempt {
        let mut drafts = self.0.lock();
        let mut draft = match find_for_form(&drafts, browser, route, form) {
            Some(index) => drafts.remove(index).expect("invariant: the draft was just found"),
            None => TaskDraft::new(browser, route, form, &drafts),
        };

        let attempt = draft.take_form(form.clone());
        drafts.push_front(draft);
        attempt
    }

    /// Takes the answer to a question. `None` if this browser has no such question.
    pub(super) fn take_answer(&self, browser: &str, form: &FormData) -> Option<TaskAttempt> {
        let mut drafts = self.0.lock();
        let index = drafts.iter().position(|draft| draft.is_named_in(browser, form))?;
        let attempt = drafts[index].take_answer(form);

        drafts.make_contiguous()[..=index].rotate_right(1);
        attempt
    }

    /// Keeps a form that was sent without a valid login, and returns the address that shows it
    /// again. The answer to a question only fills in that question, and is no consent.
    pub(super) fn keep_unsent(&self, browser: &str, route: PageRoute, form: &FormData) -> String {
        if !is_part_of_task(route, form) || form.has(CANCEL_FIELD) {
            return start_address(route, form);
        }
        if route != PageRoute::Confirm {
            let attempt = self.take_form(browser, route, form);
            return self.add_page(attempt, DraftContent::Form(FormPrompt::unsent()));
        }

        let mut drafts = self.0.lock();
        let Some(draft) = drafts.iter_mut().find(|draft| draft.is_named_in(browser, form)) else {
            return start_address(route, form);
        };
        draft.input.note(&mut form.clone());
        draft.page_or_latest(form).map_or_else(|| start_address(route, form), DraftPage::address)
    }

    /// Adds the page to which an attempt has led, and returns its relative address.
    pub(super) fn add_page(&self, attempt: TaskAttempt, mut content: DraftContent) -> String {
        let TaskAttempt { draft_id, answers, .. } = attempt;
        if let DraftContent::Form(prompt) = &mut content
            && !answers.consents.is_empty()
        {
            prompt.note_kept_answers();
        }

        let id = format!("{draft_id}.{}", &random_text().expose()[..8]);
        let page = DraftPage { id, answers, content, is_answered: false };
        let address = page.address();

        // The user may have logged out during the attempt.
        let mut drafts = self.0.lock();
        let Some(draft) = drafts.iter_mut().find(|draft| draft.id == draft_id) else {
            return address;
        };
        draft.pages.push_front(page);
        draft.pages.truncate(MAX_PAGES);

        let browser = draft.browser.clone();
        let mut own = drafts.iter().positions(|draft| draft.browser == browser);
        if let Some(oldest) = own.nth(MAX_DRAFTS) {
            drafts.remove(oldest);
        }
        drafts.truncate(MAX_DRAFTS_IN_ALL);
        address
    }

    /// The page that a query names, with all that the user has entered in its draft.
    pub(super) fn open(
        &self,
        browser: &str,
        query: &FormData,
    ) -> Option<(DraftPage, EarlierInput)> {
        let drafts = self.0.lock();
        let draft = drafts.iter().find(|draft| draft.is_named_in(browser, query))?;
        Some((draft.page_or_latest(query)?.clone(), draft.input.clone()))
    }

    /// Ends a draft whose change has been saved.
    pub(super) fn end(&self, draft_id: &str) {
        self.0.lock().retain(|draft| draft.id != draft_id);
    }

    /// Ends the draft that a form names.
    pub(super) fn cancel(&self, browser: &str, form: &FormData) {
        self.0.lock().retain(|draft| !draft.is_named_in(browser, form));
    }

    /// Ends the drafts of a browser that logs out.
    pub(super) fn end_all(&self, browser: &str) {
        self.0.lock().retain(|draft| draft.browser != browser);
    }
}

/// The position of the draft that a form continues. The first form of a task has no ID, also if
/// the user has gone back to it, so its subject counts.
fn find_for_form(
    drafts: &VecDeque<TaskDraft>,
    browser: &str,
    route: PageRoute,
    form: &FormData,
) -> Option<usize> {
    // The user can correct new hostnames. Other pages have the forms of several tasks.
    let is_corrected =
        |draft: &TaskDraft| route == PageRoute::Add && draft.is_named_in(browser, form);
    let is_same_task =
        |draft: &TaskDraft| draft.browser == browser && draft.subject == subject_of(form);

    let named = drafts.iter().position(|draft| draft.route == route && is_corrected(draft));
    named.or_else(|| drafts.iter().position(|draft| draft.route == route && is_same_task(draft)))
}

fn subject_of(form: &FormData) -> [String; 5] {
    SUBJECT_FIELDS.map(|field| form.text(field).trim().to_owned())
}

impl TaskDraft {
    /// A user who goes back to the first form and corrects a hostname starts another task, so that
    /// gets the secrets of the previous one.
    fn new(browser: &str, route: PageRoute, form: &FormData, others: &VecDeque<Self>) -> Self {
        let previous = others.iter().find(|draft| draft.browser == browser && draft.route == route);
        Self {
            id: random_text().expose().to_owned(),
            browser: browser.to_owned(),
            route,
            subject: subject_of(form),
            input: previous.map_or_default(|draft| draft.input.without_questions()),
            accepted: Vec::new(),
            pages: VecDeque::new(),
        }
    }

    fn is_named_in(&self, browser: &str, form: &FormData) -> bool {
        let named = form.text(ID_FIELD).split_once('.');
        self.browser == browser && named.is_some_and(|(id, _)| id == self.id)
    }

    fn page(&self, form: &FormData) -> Option<&DraftPage> {
        self.pages.iter().find(|page| page.id == form.text(ID_FIELD))
    }

    fn page_or_latest(&self, form: &FormData) -> Option<&DraftPage> {
        self.page(form).or(self.pages.front())
    }

    fn take_form(&mut self, mut form: FormData) -> TaskAttempt {
        // The first form starts the questions again. The user may have abandoned them long ago.
        if !form.has(ID_FIELD) {
            self.input = self.input.without_questions();
        }

        self.input.note(&mut form);
        let subject = subject_of(&form);
        if subject != self.subject {
            self.accepted.clear();
        }

        let earlier = self.page(&form).map(|page| &page.answers);
        let mut answers =
            earlier.filter(|one| subject_of(&one.form) == subject).cloned().unwrap_or_default();
        if answers.needs_new_account && add::lacks_new_account(&form) {
            // The user may have given the saved credentials their permission.
            answers.needs_new_account = false;
            form.set("provider", "");
        }

        self.subject = subject;
        self.attempt(TaskAnswers { route: self.route, form, ..answers }, None)
    }

    fn take_answer(&mut self, form: &FormData) -> Option<TaskAttempt> {
        let page = self.pages.iter_mut().find(|page| page.id == form.text(ID_FIELD))?;
        let DraftContent::Question(task) = &page.content else { return None };
        let question = (!page.is_answered).then(|| task.clone());
        page.is_answered = true;

        let shown = questions::fingerprint(task);
        let mut answers = page.answers.clone();
        answers.consents.retain(|consent| consent.shown != shown);
        answers.consents.push(Consent { shown, form: form.clone() });

        if let Some(questions) = task.review.zone_questions() {
            self.accepted = zone_fields::accepted_names(questions, form);
        }
        self.subject = subject_of(&answers.form);
        self.input.note(&mut form.clone());
        Some(self.attempt(answers, question))
    }

    fn attempt(&self, answers: TaskAnswers, question: Option<Box<ReviewedTask>>) -> TaskAttempt {
        TaskAttempt {
            draft_id: self.id.clone(),
            answers,
            accepted: self.accepted.clone(),
            question,
        }
    }
}

impl DraftPage {
    /// Its relative address. Once the draft has ended, that leads to the start of the task.
    pub(super) fn address(&self) -> String {
        with_id(self.answers.route, &self.answers.form, &self.id)
    }
}
