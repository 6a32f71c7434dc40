//! The last page of the setup in the browser: what will change, notifications, the password and the service.

use crate::init::choices::{SetupChoices, StartMethod};
use crate::init::finish::{self, SetupResult};
use crate::manage;
use crate::terminal::TerminalSession;
use dynflare_command::exit::Exit;
use dynflare_command::options::StepMode;
use dynflare_daemon::page::PageRoute;
use dynflare_edit::EditError;
use dynflare_edit::plan::DnsEffect;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_forms::layout::{self, FormField, FormPage, choice};
use dynflare_forms::{notification_fields, ttl_choice};
use dynflare_install::service::{self, ServiceInstallation};
use dynflare_net::http_server::ServerResponse;
use dynflare_provider::registry::FieldVisibility;
use dynflare_report::problem::Problem;
use dynflare_report::words::capitalize;
use maud::html;

/// The answers so far.
pub(crate) struct LastPage<'t> {
    /// The names and their account, with what the first update will do.
    pub(crate) prepared: Option<(PreparedEdit, Result<DnsEffect, EditError>)>,
    /// The answer of `--generate`.
    pub(crate) start: Option<StartMethod>,
    pub(crate) overwrites: bool,
    pub(crate) starts_daemon: bool,
    pub(crate) terminal: &'t TerminalSession<'t>,
}

impl LastPage<'_> {
    /// Asks the provider what would change.
    pub(super) async fn prepare(&mut self, mut edit: PreparedEdit) {
        let planned = self.terminal.plan(&mut edit).await;
        self.prepared = Some((edit, planned));
    }

    /// Returns the response, and the exit code if the setup has ended.
    pub(super) async fn answer(&self, page: &FormPage) -> (ServerResponse, Option<Exit>) {
        let Some((edit, planned)) = &self.prepared else {
            return (layout::redirect(PageRoute::Add.address()), None);
        };
        if !page.is_submitted {
            return (self.render(page, edit, planned, &[]), None);
        }
        let mut result = match self.save(edit.clone(), page).await {
            Ok(result) => result,
            Err(error) => return (self.render(page, edit, planned, &error.problems()), None),
        };
        let install = |config| service::install_without_password(config, self.terminal.output);
        let service = result.service.take().map(install);
        let has_failed = matches!(service, Some(ServiceInstallation::Failed { .. }));
        (render_result(page, &result, service), Some(if has_failed { Exit::Failed } else { Exit::Success }))
    }

    async fn save(&self, mut edit: PreparedEdit, page: &FormPage) -> Result<SetupResult, EditError> {
        let form = &page.form;
        if form.get("shorten_ttl").is_some() {
            edit.shorten_ttls()?;
        }
        if !form.text("password").trim().is_empty() {
            manage::page::turn_on(&mut edit, form.text("password").trim())?;
        }
        if !form.text("notify").is_empty() && self.terminal.invocation.steps == StepMode::Apply {
            notification_fields::add_target(&mut edit, page).await?;
        }
        let start = self.start.map_or_else(|| StartMethod::parse_answer(form.text("start")), Ok);
        let start =
            start.map_err(|reason| EditError::usage("cannot start Dynflare in this way", &reason, None))?;
        let choices = SetupChoices { edit, start, overwrites: self.overwrites };
        finish::write(&choices, self.starts_daemon, self.terminal).await
    }

    fn render(
        &self,
        page: &FormPage,
        edit: &PreparedEdit,
        planned: &Result<DnsEffect, EditError>,
        problems: &[Problem],
    ) -> ServerResponse {
        let offered = StartMethod::offered();
        let selected = page.form.get("start").map_or(offered[0].to_string(), str::to_owned);
        let hint = "with a password, you can see the status and change the names in a browser later";
        let fields = html! {
            h2 { "Changes to your records" }
            @match planned {
                Ok(planned) => {
                    (layout::changes(&planned.lines))
                    @for note in &edit.notes { (layout::note(note)) }
                    @for concern in &planned.concerns { (layout::concern(concern)) }
                },
                Err(error) => (page.problems(&error.problems())),
            }
            (ttl_choice(edit))
            p.quiet { "Nothing has been changed yet. " a href=(PageRoute::Add.address()) { "Start again" } }
            h2 { "Notifications" }
            details open[!page.form.text("notify").is_empty()] {
                summary { "Get a message about problems and changes" }
                (notification_fields::render(page, true))
            }
            h2 { "Status page" }
            (page.field(&FormField { name: "password", label: "Password (optional)", hint, visibility: FieldVisibility::Secret }, false))
            @if self.start.is_none() {
                fieldset {
                    legend { h2 { "Start Dynflare automatically" } }
                    @for method in offered {
                        (choice("radio", ("start", &method.to_string()), method.to_string() == selected, &capitalize(&method.description())))
                    }
                }
            }
            button.primary { "Save" }
        };
        page.respond("Check and save", problems, &page.form(&fields))
    }
}

fn render_result(
    page: &FormPage,
    result: &SetupResult,
    service: Option<ServiceInstallation>,
) -> ServerResponse {
    let (title, problem, body) = match service {
        None => match &result.next_steps {
            Some(steps) => ("Dynflare is set up", None, html! { pre { (steps) } }),
            None => ("Nothing was written", None, html! {}),
        },
        Some(ServiceInstallation::Done) => (
            "Dynflare is running",
            None,
            html! {
                p { "It updates your records whenever your address changes, and starts with this machine." }
                p { "To see its status later, run this command on this machine:" }
                pre { "sudo dynflare status" }
            },
        ),
        Some(ServiceInstallation::Command(command)) => (
            "One step is left",
            None,
            html! {
                p { "Run this command on this machine. It starts Dynflare now, and whenever the machine starts:" }
                pre { (command) }
            },
        ),
        Some(ServiceInstallation::Failed { errors }) => (
            "The service could not be installed",
            Some(Problem::error("the installation has failed").with_listing(errors)),
            html! {},
        ),
    };
    let body = html! { (body) @for note in &result.notes { (layout::remark(note)) } p { "You can close this page." } };
    page.respond(title, problem.as_slice(), &body)
}
