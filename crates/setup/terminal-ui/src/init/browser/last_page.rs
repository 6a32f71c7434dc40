//! The last page of the setup in the browser: what will change, notifications, the password and the
//! service.

use crate::init::choices::{SetupChoices, StartMethod};
use crate::init::finish::{self, SetupResult};
use crate::manage;
use crate::terminal::TerminalSession;
use crate::terminal::review::PLANNING;
use dynflare_cli_common::exit::Exit;
use dynflare_edit::EditError;
use dynflare_edit::add::{AddAudience, Addition};
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::review::{Audience, Review, ReviewStep};
use dynflare_install::service::{self, ServiceInstallation};
use dynflare_messages::problem::Problem;
use dynflare_messages::shell::CommandReader;
use dynflare_net::http_server::ServerResponse;
use dynflare_provider::registry::FieldVisibility;
use dynflare_report::words::capitalize;
use dynflare_web_forms::layout::{self, FormField, FormPage, choice};
use dynflare_web_forms::{notification_fields, review_fields};
use dynflare_web_pages::page::PageRoute;
use maud::{Html, html};

/// The answers so far.
pub(crate) struct LastPage<'t> {
    /// `None` until the earlier pages are answered.
    pub(crate) prepared: Option<Review>,
    /// The answer of `--generate`.
    pub(crate) start: Option<StartMethod>,
    pub(crate) overwrites: bool,
    pub(crate) starts_daemon: bool,
    pub(crate) terminal: &'t TerminalSession<'t>,
}

/// The response to a request, and whether the setup ends with it.
pub(super) enum SetupResponse {
    Continue(ServerResponse),
    End(ServerResponse, Exit),
}

impl LastPage<'_> {
    /// Asks the provider what would change.
    pub(super) async fn prepare(&mut self, addition: Addition) -> Result<(), EditError> {
        // A script saves the last page in any case, so that is no consent to reveal an address.
        let is_person = addition.audience == AddAudience::Person;
        let audience = if is_person { Audience::Person } else { Audience::Confirmed };

        let review = Review::of_addition(addition, audience);
        self.prepared = Some(self.terminal.wait(PLANNING, review).await?);
        Ok(())
    }

    /// Shows the form, or saves its answers and installs the service.
    pub(super) async fn answer(&mut self, page: &FormPage) -> SetupResponse {
        let Some(review) = self.prepared.clone() else {
            return SetupResponse::Continue(layout::redirect(PageRoute::Add.address()));
        };
        if !page.is_submitted {
            return SetupResponse::Continue(self.render(page, &review, &[]));
        }

        let answers = review_fields::read_answers(&review, &page.form);
        let saved = match review.clone().answer(answers).await {
            Ok(ReviewStep::Agreed(agreed)) => self.save(agreed.into_edit(), page).await,
            Ok(ReviewStep::Ask(next)) => {
                let response = self.render(page, &next, &[]);
                self.prepared = Some(*next);
                return SetupResponse::Continue(response);
            }
            Err(error) => Err(error),
        };
        let mut result = match saved {
            Ok(result) => result,
            Err(error) => {
                return SetupResponse::Continue(self.render(page, &review, &error.problems()));
            }
        };

        let install = |config| service::install_without_password(config, self.terminal.output);
        let service = result.service.take().map(install);
        let has_failed = matches!(service, Some(ServiceInstallation::Failed { .. }));
        let exit = if has_failed { Exit::Failed } else { Exit::Success };
        SetupResponse::End(render_result(page, &result, service), exit)
    }

    async fn save(
        &self,
        mut edit: PreparedEdit,
        page: &FormPage,
    ) -> Result<SetupResult, EditError> {
        let form = &page.form;
        if !form.text("password").trim().is_empty() {
            manage::page::turn_on(&mut edit, form.text("password").trim())?;
        }
        if !form.text("notify").is_empty() && !self.terminal.is_dry_run() {
            notification_fields::add_targets(&mut edit, page).await?;
        }

        let start = match self.start {
            Some(start) => start,
            None => StartMethod::parse_answer(form.text("start")).map_err(|reason| {
                EditError::usage("cannot start Dynflare in this way", &reason, None)
            })?,
        };
        let choices = SetupChoices { edit, start, overwrites: self.overwrites };
        finish::write(&choices, self.starts_daemon, self.terminal).await
    }

    fn render(&self, page: &FormPage, review: &Review, problems: &[Problem]) -> ServerResponse {
        let offered = StartMethod::offered();
        let selected = page.form.get("start").map_or(offered[0].to_string(), str::to_owned);
        let hint = "a password turns on the web UI, where you can see the status and manage your \
                    hostnames";

        let fields = html! {
            h2 { "Changes to your records" }
            (review_fields::plan(review, page))
            // Their commands only work after saving, so the next page shows those.
            @if review.failure().is_none() {
                @for note in &review.edit().notes { (layout::note(note.advice())) }
            }
            (review_fields::choices(review, page))
            (review_fields::own_answer_field(review))
            p.quiet {
                "Nothing has been changed yet. "
                a href=(PageRoute::Add.address()) { "Correct the hostname or the credentials" }
            }
            h2 { "Notifications" }
            details open[!page.form.text("notify").is_empty()] {
                summary { "Get a message about problems and changes" }
                (notification_fields::render(page, true))
            }
            h2 { "Web UI" }
            (page.field(&FormField {
                name: "password", label: "Password (optional)", hint,
                visibility: FieldVisibility::Secret
            }, false))
            @if self.start.is_none() {
                fieldset {
                    legend { h2 { "Start Dynflare automatically" } }
                    @for method in offered {
                        (
                            choice(
                                "radio", "start", &method.to_string(),
                                method.to_string() == selected, &capitalize(method.description())
                            )
                        )
                    }
                }
            }
            div.buttons { (review_fields::buttons(review, "Save", page)) }
        };
        page.respond("Check and save", problems, &page.form(&fields))
    }
}

fn render_result(
    page: &FormPage,
    result: &SetupResult,
    service: Option<ServiceInstallation>,
) -> ServerResponse {
    let respond = |title: &str, problems: &[Problem], content: Html| {
        let body = html! {
            (content)
            @for note in &result.notes { (layout::remark(note)) }
            p { "You can close this page." }
        };
        page.respond(title, problems, &body)
    };

    match service {
        None => match &result.next_steps {
            Some(steps) => respond("Dynflare is set up", &[], html! { pre { (steps) } }),
            None => respond("Nothing was written", &[], html! {}),
        },
        Some(ServiceInstallation::Done) => {
            let content = html! {
                p { "It updates your records whenever your IP address changes, and starts with \
                     this machine." }
                p { "To see its status later, run this command on this machine:" }
                pre { (CommandReader::current().command_line("sudo dynflare status")) }
            };
            respond("Dynflare is running", &[], content)
        }
        Some(ServiceInstallation::Command(command)) => {
            let content = html! {
                p { "Run this command on this machine. It starts Dynflare now, and whenever the \
                     machine starts:" }
                pre { (command) }
            };
            respond("One step is left", &[], content)
        }
        Some(ServiceInstallation::Failed { errors }) => {
            let problem = Problem::error("the installation has failed").with_listing(errors);
            respond("The service could not be installed", &[problem], html! {})
        }
    }
}
