//! The pages of the form in their order, and the effect of each submitted page.
//!
//! Each page keeps the state of the dialogue from before its answers. The user can therefore return to any earlier page,
//! and answering it again discards the later ones.

use super::form::FormData;
use super::pages::{self, PageView};
use super::preview::{self, ChangePreview};
use crate::init::dialogue::{Dialogue, DialogueStep, QuestionTopic, UserAnswer, is_asked};
use crate::init::finish::{self, SetupResult};
use crate::init::notification::NotificationDraft;
use crate::init::preset_answers::{self, PresetAnswers};
use crate::init::{InitError, InitSession, question};
use crate::service::{self, ServiceInstallation};
use dynflare_command::exit::Exit;
use dynflare_net::http_server::ServerResponse;
use dynflare_net::secret::Secret;
use dynflare_provider::registry::{AccountField, FieldVisibility};

/// A page, in the order in which the user sees them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum SetupPage {
    Provider,
    Credentials,
    Zone,
    Names,
    /// Only shown on request, because the detected addresses decide.
    Types,
    Review,
}

impl SetupPage {
    const ALL: [Self; 6] =
        [Self::Provider, Self::Credentials, Self::Zone, Self::Names, Self::Types, Self::Review];

    pub(super) fn path(self) -> &'static str {
        match self {
            Self::Provider => "/provider",
            Self::Credentials => "/access",
            Self::Zone => "/domain",
            Self::Names => "/names",
            Self::Types => "/addresses",
            Self::Review => "/review",
        }
    }

    pub(super) fn from_path(path: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|page| page.path() == path)
    }

    /// The page that contains a question.
    fn for_topic(topic: QuestionTopic) -> Self {
        match topic {
            QuestionTopic::Provider => Self::Provider,
            QuestionTopic::Credential(_) => Self::Credentials,
            QuestionTopic::Zone => Self::Zone,
            QuestionTopic::Names => Self::Names,
            QuestionTopic::Types => Self::Types,
            QuestionTopic::File | QuestionTopic::Deployment => Self::Review,
        }
    }
}

/// A page that the user has reached.
pub(super) struct SetupStage {
    pub(super) page: SetupPage,
    /// The answers before this page.
    pub(super) dialogue: Dialogue,
    preset: PresetAnswers,
    /// Results of lookups.
    pub(super) notes: Vec<String>,
    /// Why the user has to answer this page again.
    problem: Option<String>,
    /// The answers that led to the problem.
    entered: FormData,
    /// The changes to the records, on the last page.
    pub(super) preview: ChangePreview,
}

/// The setup, and the pages that the user has reached.
pub(super) struct SetupFlow<'t> {
    session: InitSession<'t>,
    stages: Vec<SetupStage>,
    form_token: Secret,
}

/// The response to a request, and the result of the setup if it has ended.
pub(super) type FlowResponse = (ServerResponse, Option<SetupResult>);

impl<'t> SetupFlow<'t> {
    /// Looks up what the first page needs.
    pub(super) async fn start(session: InitSession<'t>, form_token: Secret) -> Self {
        let mut flow = Self { session, stages: Vec::new(), form_token };
        flow.advance().await;
        flow
    }

    /// Shows a page that the user has reached. Any other path leads to the latest page.
    pub(super) fn show(&self, path: &str) -> ServerResponse {
        let page = SetupPage::from_path(path);
        match self.stages.iter().find(|stage| Some(stage.page) == page) {
            Some(stage) => self.render(200, stage, (stage.problem.as_deref(), &stage.entered)),
            None => self.redirect(),
        }
    }

    /// Applies the answers of a page.
    pub(super) async fn submit(&mut self, path: &str, form: &FormData) -> FlowResponse {
        let page = SetupPage::from_path(path);
        let Some(index) = self.stages.iter().position(|stage| Some(stage.page) == page) else {
            return (self.redirect(), None);
        };
        let page = self.stages[index].page;
        self.session.dialogue = self.stages[index].dialogue.clone();
        self.session.preset = self.stages[index].preset.clone();
        let problem = if page == SetupPage::Review {
            match self.save(form).await {
                Ok(result) => {
                    return (pages::render_result(&result, &self.session.dialogue), Some(result));
                }
                Err(problem) => problem,
            }
        } else {
            match self.answer(page, form) {
                Ok(()) => {
                    self.stages.truncate(index + 1);
                    self.stages[index].problem = None;
                    self.advance().await;
                    if let Some(last) = self.stages.last_mut().filter(|last| last.page <= page) {
                        last.entered = form.clone();
                    }
                    return (self.redirect(), None);
                }
                Err(problem) => problem,
            }
        };
        (self.render(422, &self.stages[index], (Some(&problem), form)), None)
    }

    /// Renders a page with the last answers and why they were not accepted.
    fn render(
        &self,
        status: u16,
        stage: &SetupStage,
        (problem, entered): (Option<&str>, &FormData),
    ) -> ServerResponse {
        let reached: Vec<SetupPage> = self.stages.iter().map(|stage| stage.page).collect();
        let view = PageView {
            stage,
            reached: &reached,
            problem,
            entered,
            form_token: self.form_token.expose(),
            asks_deployment: self.session.preset.deployment_kind.is_none(),
        };
        pages::render(status, &view)
    }

    /// Leads to the latest page.
    fn redirect(&self) -> ServerResponse {
        pages::redirect(self.stages.last().map_or(SetupPage::Provider, |stage| stage.page).path())
    }

    /// Runs the lookups up to the next page that the user has to answer.
    async fn advance(&mut self) {
        let (mut notes, mut problem) = (Vec::new(), None);
        loop {
            let topic = match self.session.dialogue.next() {
                DialogueStep::LookUp(lookup) => {
                    let feedback = self.session.run_lookup(lookup).await;
                    if feedback.repeats_question {
                        problem = Some(feedback.lines.join("\n"));
                    } else {
                        notes.extend(feedback.lines);
                    }
                    continue;
                }
                DialogueStep::Ask(topic) => topic,
                DialogueStep::Done => QuestionTopic::Deployment,
            };
            let page = SetupPage::for_topic(topic);
            if page == SetupPage::Review {
                let preview = preview::plan(&self.session).await;
                return self.add_stage(page, notes, problem, preview);
            }
            match self.session.answer_from_preset(topic) {
                Ok(true) => continue,
                Ok(false) | Err(InitError::Cancelled) => {}
                Err(InitError::Failed(text, _)) => problem = Some(text),
            }
            self.add_stage(page, std::mem::take(&mut notes), problem.take(), ChangePreview::default());
            if page != SetupPage::Types {
                return;
            }
            let default =
                question::for_topic(topic, &self.session.dialogue, &self.session.default_path).default;
            let answer = UserAnswer::Text(default.map(|(text, _)| text).unwrap_or_default());
            if let Err(reason) = self.session.dialogue.answer(topic, answer) {
                debug_assert!(false, "the default is invalid: {reason}");
                return;
            }
        }
    }

    /// Adds a page. It replaces itself and later ones if the user has to answer it again.
    fn add_stage(
        &mut self,
        page: SetupPage,
        notes: Vec<String>,
        problem: Option<String>,
        preview: ChangePreview,
    ) {
        self.stages.retain(|stage| stage.page < page);
        self.stages.push(SetupStage {
            page,
            dialogue: self.session.dialogue.clone(),
            preset: self.session.preset.clone(),
            notes,
            problem,
            entered: FormData::default(),
            preview,
        });
    }

    /// Stores the answers of a page, or returns the reason why one is invalid.
    fn answer(&mut self, page: SetupPage, form: &FormData) -> Result<(), String> {
        let dialogue = &mut self.session.dialogue;
        let mut answer = |topic, text: String| dialogue.answer(topic, UserAnswer::Text(text));
        match page {
            SetupPage::Provider => answer(QuestionTopic::Provider, form.text("provider").to_owned()),
            SetupPage::Credentials => self.answer_credentials(form),
            SetupPage::Zone => answer(QuestionTopic::Zone, form.text("zone").to_owned()),
            SetupPage::Names => {
                let names = form.all("existing").chain([form.text("new")]);
                answer(QuestionTopic::Names, names.collect::<Vec<_>>().join(","))
            }
            SetupPage::Types => answer(QuestionTopic::Types, form.text("types").to_owned()),
            SetupPage::Review => Ok(()),
        }
    }

    fn answer_credentials(&mut self, form: &FormData) -> Result<(), String> {
        let fields = self.session.dialogue.info.map_or(&[][..], |info| info.setup_fields());
        for field in fields.iter().filter(|field| is_asked(field)) {
            if self.session.dialogue.credentials.contains_key(field.key) {
                continue;
            }
            let answer = self.credential(field, form.text(field.key))?;
            self.session.dialogue.answer(QuestionTopic::Credential(field), answer)?;
        }
        Ok(())
    }

    /// Unlike in the terminal, an answer cannot refer to a file or to the output of a program: the form must not give
    /// access to this machine.
    fn credential(&self, field: &'static AccountField, text: &str) -> Result<UserAnswer, String> {
        if preset_answers::is_reference(text) {
            return Err(format!("enter the value of `{}` itself, not a reference to it", field.key));
        }
        if field.visibility == FieldVisibility::Plain || text.trim().is_empty() {
            return Ok(UserAnswer::Text(text.to_owned()));
        }
        preset_answers::resolve_secret(field, &Secret::new(text), self.session.environment)
            .map(|(answer, _)| answer)
    }

    /// Writes the configuration, or returns the reason why that is not possible.
    async fn save(&mut self, form: &FormData) -> Result<SetupResult, String> {
        if let Some(kind) = form.get("notify").filter(|kind| !kind.is_empty()) {
            let draft = NotificationDraft::new(kind, |key| form.text(&pages::notification_field(kind, key)))?;
            self.session.dialogue.notification = Some(draft);
            preview::test_notification(&self.session).await?;
        }
        let default_path = self.session.default_path.display().to_string();
        let deployment = form.text("deployment").to_owned();
        for (topic, text) in [(QuestionTopic::File, default_path), (QuestionTopic::Deployment, deployment)] {
            if !self.session.answer_from_preset(topic).map_err(text_of)? {
                self.session.dialogue.answer(topic, UserAnswer::Text(text))?;
            }
        }
        self.session.choose_service();
        let mut result = finish::write(&self.session).map_err(text_of)?;
        if let (true, Some(path)) = (self.session.installs_service, &self.session.dialogue.file) {
            let (written, output) = (&result.written, self.session.output);
            result.service = service::install_without_password(path, written, output).await;
            if let Some(ServiceInstallation::Failed { .. } | ServiceInstallation::Restored { .. }) =
                result.service
            {
                result.exit = Exit::Failed;
            }
        }
        Ok(result)
    }
}

/// The message of an error.
fn text_of(error: InitError) -> String {
    match error {
        InitError::Failed(text, _) => text,
        InitError::Cancelled => "the setup was cancelled".to_owned(),
    }
}
