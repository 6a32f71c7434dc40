//! What all forms have in common. They work without scripts.
//!
//! Secrets are never sent to the browser: after an error, their fields refer to the
//! [`EarlierInput`].

use crate::earlier_input::{self, EarlierInput};
use crate::form::FormData;
use crate::start_address::ID_FIELD;
use dynflare_edit::EditError;
use dynflare_edit::concerns::{ConcernKind, NameConcern};
use dynflare_edit::plan::DnsEffect;
use dynflare_messages::hint::Hint;
use dynflare_messages::problem::{Problem, ProblemLine};
use dynflare_net::http_server::{IncomingRequest, ServerResponse};
use dynflare_provider::registry::{FieldVisibility, ProviderInfo};
use dynflare_report::block::Block;
use dynflare_report::words::capitalize;
use dynflare_web_pages::page::{
    PageBody, PageFrame, PageRoute, PageViewer, hidden, paragraph, prose, text,
};
use dynflare_web_pages::status_server::status_pages::StatusPageData;
use hyper::Method;
use hyper::header::{CACHE_CONTROL, HeaderValue, LOCATION, REFERRER_POLICY};
use maud::{Html, html};
use std::net::IpAddr;

/// How many lines of a list of changes are visible at first.
const VISIBLE_LINES: usize = 4;

/// The end of an error after which nothing was saved.
pub(super) const NOT_CHANGED: &str = "The configuration was not changed";

/// The task's form does not show what the user has answered afterwards, such as about the proxy.
const KEPT_ANSWERS: &str = "if you continue, your answers to the questions after this form still \
                            apply; to change one, go back to its question";

/// The button that ends a draft. Its value is the relative address of the next page.
pub(super) const CANCEL_FIELD: &str = "cancel";

/// The text fields that start a task. Their page is in no draft, so after Back, the browser must
/// restore them, which `autocomplete="off"` would prevent.
const RESTORED_FIELDS: [&str; 2] = ["names", "ttl"];

/// The request for a page by a browser that has access.
#[derive(Clone, Default)]
pub struct FormPage {
    /// The navigation, and the token for the forms.
    pub frame: PageFrame,
    /// Whether the request is a `POST`.
    pub is_submitted: bool,
    /// The submitted fields, or the query.
    pub form: FormData,
    /// The address of the browser, for the log of the daemon.
    pub sender: Option<IpAddr>,
    /// What the daemon knows. The setup has none.
    pub status: Option<StatusPageData>,
    /// What the user has entered in this task so far.
    pub earlier: EarlierInput,
    /// Identifies the browser, which only gets its own drafts.
    pub(super) browser: String,
    /// The ID of the draft's page that is shown.
    pub(super) draft_page: Option<String>,
    /// Whether the provider has just rejected the credentials in the form.
    pub(super) has_rejected_secrets: bool,
}

/// Why the form of a task is shown, and what the user reads above it.
#[derive(Clone, Default)]
pub struct FormPrompt {
    pub(super) problems: Vec<Problem>,
    pub(super) notes: Html,
    pub(super) has_rejected_secrets: bool,
    /// The page to show for new hostnames. `None` is the one that has their last answers.
    pub(super) step: Option<AddStep>,
}

/// One of the pages that add hostnames.
#[derive(Clone, Copy)]
pub(super) enum AddStep {
    Names,
    Provider,
    Credentials(&'static ProviderInfo),
}

impl FormPrompt {
    /// The task has failed with this error, and has changed nothing.
    pub fn after_error(error: EditError) -> Self {
        Self {
            has_rejected_secrets: matches!(error, EditError::Denied(_)),
            problems: error.with_line(NOT_CHANGED).problems(),
            ..Self::default()
        }
    }

    /// The form was sent without a valid login.
    pub(super) fn unsent() -> Self {
        let problem = Problem::error("nothing has been saved yet")
            .with_hint("check your answers, and try again");
        Self { problems: vec![problem], ..Self::default() }
    }

    /// Says that the form also stands for earlier answers, in a place that is never folded.
    pub(super) fn note_kept_answers(&mut self) {
        match self.problems.last_mut() {
            Some(last) => last.lines.push(ProblemLine::Sentence(KEPT_ANSWERS.to_owned())),
            None => self.notes = html! { (self.notes) (paragraph(KEPT_ANSWERS)) },
        }
    }
}

/// A field of a form.
pub struct FormField<'f> {
    /// The name in the submitted form, and the ID of the element.
    pub name: &'f str,
    /// The text above the field.
    pub label: &'f str,
    /// The explanation below the label.
    pub hint: &'f str,
    /// Whether the value is a secret.
    pub visibility: FieldVisibility,
}

impl<'f> FormField<'f> {
    /// A field whose value is no secret.
    pub(super) fn plain(name: &'f str, label: &'f str, hint: &'f str) -> Self {
        Self { name, label, hint, visibility: FieldVisibility::Plain }
    }
}

impl FormPage {
    /// Reads a request. `token` is the session's token, which each form must contain.
    pub fn new(request: &IncomingRequest<'_>, viewer: PageViewer, token: String) -> Self {
        let frame = PageFrame { token, ..PageFrame::for_request(viewer, request) };
        let page = Self { frame, ..Self::default() };
        let is_submitted = request.method == Method::POST;
        Self { is_submitted, ..page.with_form(page.frame.route, FormData::of(request)) }
    }

    /// The same browser with another form, as if it had just sent that to this route.
    #[must_use]
    pub fn with_form(&self, route: PageRoute, form: FormData) -> Self {
        let mut page = self.clone();
        page.frame.route = route;
        page.frame.return_address = find_return_address(route, &form);
        Self { is_submitted: true, form, ..page }
    }

    /// The relative address of the page on which the task has started, or `own` if it is the task's
    /// own page.
    pub(super) fn return_address<'a>(&'a self, own: &'a str) -> &'a str {
        self.frame.return_address.as_deref().unwrap_or(own)
    }

    /// A page with a heading, the reason why the last answers were not accepted, and one box.
    pub fn respond(&self, title: &str, problems: &[Problem], content: &Html) -> ServerResponse {
        self.respond_with_boxes(
            title,
            problems,
            &html! { @if !is_empty(content) { div.card.panel { (content) } } },
        )
    }

    /// The same with content that has its own boxes.
    pub(super) fn respond_with_boxes(
        &self,
        title: &str,
        problems: &[Problem],
        content: &Html,
    ) -> ServerResponse {
        let title = text(title);
        let main = html! {
            h1 { (title) }
            (self.problems(problems))
            (content)
        };
        let title = if problems.is_empty() { title } else { format!("Error: {title}") };
        self.respond_with_body(&PageBody { title, main, ..PageBody::default() })
    }

    /// The box with the reasons why something was not done.
    pub fn problems(&self, problems: &[Problem]) -> Html {
        let [first, others @ ..] = problems else { return html! {} };
        html! {
            div.problem #problem role="alert" {
                (self.problem(first))
                @if !others.is_empty() {
                    details {
                        summary { (others.len()) " more" } @for problem in others {
                            (self.problem(problem))
                        }
                    }
                }
                // These lines say what remains of a change, so they are never folded.
                @for line in problems.iter().flat_map(|problem| &problem.lines) {
                    @match line {
                        ProblemLine::Sentence(text) => (paragraph(text)),
                        ProblemLine::Listing(text) => pre { (text) },
                    }
                }
            }
        }
    }

    fn problem(&self, problem: &Problem) -> Html {
        html! {
            p { strong { (prose(&capitalize(&problem.title))) } }
            (self.frame.explanation(&problem.explanation, None))
        }
    }

    /// The response with this body.
    pub(super) fn respond_with_body(&self, body: &PageBody) -> ServerResponse {
        if self.draft_page.is_some() {
            let main = html! { (body.main) (self.cancel_form()) };
            return self.frame.respond(
                200,
                &PageBody {
                    title: body.title.clone(),
                    main,
                    has_problem: body.has_problem,
                    reload_offer: None,
                },
            );
        }

        let response = self.frame.respond(200, body);
        if !self.is_submitted {
            return response;
        }

        // A browser can only go back to the result of a form if it may keep it.
        response.with_header(CACHE_CONTROL, HeaderValue::from_static("private, no-cache"))
    }

    /// Ends the draft of this page. A question has that button among its own.
    fn cancel_form(&self) -> Html {
        let own_page = match self.frame.route {
            PageRoute::Confirm => return html! {},
            route @ (PageRoute::Accounts | PageRoute::Notifications) => route,
            _ => PageRoute::Home,
        };
        let address = self.return_address(own_page.address());
        self.form(&html! {
            div.buttons { button.secondary name=(CANCEL_FIELD) value=(address) { "Cancel" } }
        })
    }

    /// A form that is sent to this page.
    pub fn form(&self, fields: &Html) -> Html {
        let fields = html! {
            @if let Some(id) = &self.draft_page { (hidden(ID_FIELD, id)) }
            (fields)
        };
        self.frame.form(self.frame.route, &fields)
    }

    /// A field with its label and a hint. It keeps what was entered. The browser scrolls to a field
    /// that `has_focus`, so none below a message may have it.
    pub fn field(&self, field: &FormField<'_>, has_focus: bool) -> Html {
        let is_secret = field.visibility == FieldVisibility::Secret;
        self.field_of_type(field, if is_secret { "password" } else { "text" }, has_focus)
    }

    /// The same with another type of input, which can show a secret while it is typed.
    pub(super) fn field_of_type(
        &self,
        field: &FormField<'_>,
        input_type: &str,
        has_focus: bool,
    ) -> Html {
        let FormField { name, label, hint, visibility } = *field;
        let is_secret = visibility == FieldVisibility::Secret;
        let hint_id = format!("{name}-hint");
        html! {
            div.field {
                label for=(name) { (label) }
                p.quiet id=(hint_id) { (prose(&capitalize(hint))) }
                input type=(input_type) id=(name) name=(name)
                    value=[
                        (!is_secret).then(|| self.form.text(name))
                    ] autofocus[has_focus]
                    autocomplete=[(!RESTORED_FIELDS.contains(&name)).then_some("off")]
                    autocapitalize="none" spellcheck="false" aria-describedby=(hint_id);
                @if is_secret { (self.kept_secret(name)) }
            }
        }
    }

    /// The checkbox that stands for the secret which the user has entered in this field before.
    fn kept_secret(&self, field: &str) -> Html {
        if self.earlier.secret(&self.form, field).is_none() {
            return html! {};
        }

        // A token that only lacks a permission works once the user has added that.
        let name = earlier_input::checkbox_of(field);
        let label = "If I leave this empty, use what I entered before";
        html! {
            @if self.has_rejected_secrets {
                p.quiet {
                    "The credentials were rejected. Copy them again, in case a part is missing. If \
                     you have changed their permissions, leave this field empty."
                }
            }
            (hidden(&name, "false"))
            (choice("checkbox", &name, "true", true, label))
        }
    }

    /// A list from which the user chooses one value. Each option has a value and a text. The value
    /// in the form is offered even if it is none of them.
    pub(super) fn select<T: AsRef<str>>(
        &self,
        name: &str,
        label: &str,
        options: &[(T, T)],
    ) -> Html {
        let selected = self.form.text(name);
        html! {
            div.field {
                label for=(name) { (label) }
                select id=(name) name=(name) {
                    @if options.iter().all(|(value, _)| value.as_ref() != selected) {
                        option value=(selected) selected { (selected) }
                    }
                    @for (value, text) in options {
                        option value=(value.as_ref()) selected[value.as_ref() == selected]
                            { (text.as_ref()) }
                    }
                }
            }
        }
    }
}

fn find_return_address(route: PageRoute, form: &FormData) -> Option<String> {
    let address = match route {
        PageRoute::Home => route.address(),
        _ => form.get("back").filter(|address| is_return_address(address))?,
    };
    Some(address.to_owned())
}

/// Whether a task may lead back to this address, which comes from the browser.
fn is_return_address(address: &str) -> bool {
    match address.split_once('?') {
        Some((page, query)) => {
            page == PageRoute::Name.address() && query.bytes().all(|byte| byte.is_ascii_graphic())
        }
        None => address == PageRoute::Home.address(),
    }
}

/// A check box or a radio button.
pub fn choice(kind: &str, name: &str, value: &str, is_checked: bool, label: &str) -> Html {
    labelled(&html! { input type=(kind) name=(name) value=(value) checked[is_checked]; }, label)
}

/// The same in a question, where the server knows the answer. After Back, a browser would otherwise
/// restore the empty boxes with which the user has pressed "Update all".
pub(super) fn question_choice(
    kind: &str,
    name: &str,
    value: &str,
    is_checked: bool,
    label: &str,
) -> Html {
    let input = html! {
        input autocomplete="off" type=(kind) name=(name) value=(value) checked[is_checked];
    };
    labelled(&input, label)
}

fn labelled(input: &Html, label: &str) -> Html {
    html! { label.choice { (input) span { (text(label)) } } }
}

/// A remark below the main content.
pub fn note(text: &str) -> Html {
    html! { p.remark { (prose(&capitalize(text))) } }
}

/// Takes the place of a form that could not be saved, and says what the user can do instead.
pub(super) fn obstacle(error: &EditError) -> Html {
    html! {
        div.card.panel {
            @for problem in error.problems() {
                (paragraph(&problem.sentence()))
                (paragraph(problem.hint().map_or("", |hint| hint)))
            }
        }
    }
}

/// A warning or a note with its hint, as a remark.
pub fn remark(problem: &Problem) -> Html {
    note(&Hint::from(problem.sentence()).and(problem.explanation.hint.clone().unwrap_or_default()))
}

/// The changes to DNS, and the notes about them.
pub fn changes(blocks: &[Block]) -> Html {
    let mut lines = Vec::new();
    let mut remarks = Vec::new();
    for block in blocks {
        match block {
            Block::Problem(problem) => remarks.push(remark(problem)),
            other => lines.push(capitalize(&other.plain()).replace(" -> ", " → ")),
        }
    }

    let list =
        |lines: &[String]| html! { ul.changes { @for line in lines { li { (prose(line)) } } } };
    let (visible, folded) = lines.split_at(lines.len().min(VISIBLE_LINES));
    html! {
        @if !visible.is_empty() { (list(visible)) }
        @if !folded.is_empty() { details { summary { (folded.len()) " more" } (list(folded)) } }
        @for remark in remarks { (remark) }
    }
}

/// One line for each name that would change, and the warnings and notes about them.
pub fn preview(planned: &DnsEffect) -> Html {
    html! {
        @if !planned.previews.is_empty() {
            dl.facts.preview {
                @for (name, changes) in &planned.previews {
                    dt { (text(name.as_str())) }
                    dd { (text(&changes.join("; ").replace(" -> ", " → "))) }
                }
            }
        }
        @for line in &planned.lines { @if let Block::Problem(problem) = line { (remark(problem)) } }
    }
}

/// An effect that the user must see before a change, unless the [`preview`] already shows it.
pub fn concern(concern: &NameConcern) -> Html {
    if matches!(concern.kind, ConcernKind::Redirects { is_in_preview: true }) {
        return html! {};
    }
    html! { p { strong { "Warning: " } (prose(&concern.sentence())) "." } }
}

/// The name of a key as a label: `user_key` becomes `User key`.
pub(crate) fn label(key: &str, is_required: bool) -> String {
    let words = key.split('_').map(|word| match word {
        "api" | "id" | "url" => word.to_uppercase(),
        _ => word.to_owned(),
    });
    capitalize(&words.collect::<Vec<_>>().join(" ")) + if is_required { "" } else { " (optional)" }
}

/// Leads to the page with this relative address, which only has visible ASCII characters.
pub fn redirect(address: &str) -> ServerResponse {
    ServerResponse::text(303, "continue")
        .with_header(
            LOCATION,
            HeaderValue::from_bytes(address.as_bytes()).unwrap_or(HeaderValue::from_static("./")),
        )
        .with_header(REFERRER_POLICY, HeaderValue::from_static("no-referrer"))
}

/// A page without navigation that only contains a message.
pub fn message(status: u16, title: &str, text: &str) -> ServerResponse {
    PageFrame::default().message(status, title, &html! { p { (prose(text)) } })
}

/// Whether a part of a page has no content.
pub(crate) fn is_empty(part: &Html) -> bool {
    part.clone().into_string().is_empty()
}
