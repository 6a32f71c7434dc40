//! `dynflare doctor --write`: creates, changes and deletes a scratch record at each account, and
//! prints a report that can be shared.
//!
//! An interruption skips the remaining steps except for the deletion. It never cancels a write,
//! which could then take effect after the deletion.

use crate::doctor::scratch_record::{ADDRESSES, Deletion, ScratchRecord};
use crate::findings::{Finding, FindingSubject, worst};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::progress;
use dynflare_config::{AccountSettings, Settings};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_edit::lookup;
use dynflare_edit::signals::watch_signals;
use dynflare_engine::confirm::{ConfirmationSettings, Confirmer};
use dynflare_engine::round::Interrupt;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::problem::{Problem, ProblemLevel};
use dynflare_provider::registry::{AdapterKind, ProviderInfo};
use dynflare_provider::{RequestBudgets, cloudflare, custom_api, exec, rfc2136, update_url};
use dynflare_report::event::RecordEvent;
use dynflare_report::status::confirmation_text;
use dynflare_report::words::join_and;
use dynflare_round_setup::RoundSetup;
use itertools::Itertools;

const NARROW_CREDENTIALS: &str = "credentials that are limited to your hostnames can update them, \
                                  but cannot pass this test, which creates another hostname";

/// What the tests of all accounts share.
struct WriteTests<'a> {
    settings: &'a Settings,
    setup: &'a RoundSetup,
    output: &'a Output,
    interrupt: Interrupt,
}

/// The results at one account.
struct AccountResults<'a> {
    account: &'a str,
    provider: &'static ProviderInfo,
    findings: Vec<Finding>,
    /// The result of each step, without names, addresses or texts of the provider.
    steps: Vec<String>,
    cleaner: &'a Cleaner,
}

/// Tests all accounts and prints the results. `is_confirmed` is whether the user has agreed in
/// advance. `ask` asks a question, if there is a terminal.
pub(super) async fn run(
    settings: &Settings,
    is_confirmed: bool,
    ask: Option<impl AsyncFn(&str) -> bool>,
    output: &Output,
) -> Exit {
    if !is_confirmed && ask.is_none() {
        let problem = Problem::error("cannot ask for confirmation, because there is no terminal")
            .with_hint("add `--yes`");
        return output.fail(&problem, Exit::Usage);
    }

    let interrupt = watch_signals();
    let setup = RoundSetup::new(settings, &RequestBudgets::new());
    let tests = WriteTests { settings, setup: &setup, output, interrupt };
    let results = tests.run(if is_confirmed { None } else { ask }).await;
    setup.close().await;

    let Some(results) = results else { return output.cancelled("nothing was written") };
    let report = results.iter().map(AccountResults::report).collect_vec();
    let findings = results.into_iter().flat_map(|results| results.findings).collect_vec();
    let exit = crate::doctor::exit(&findings, true);
    crate::doctor::render::print_findings(&findings, &report, exit, output);
    exit
}

fn is_testable(provider: &ProviderInfo) -> bool {
    provider.adapter != AdapterKind::Push && provider.has_dns_records()
}

impl<'a> WriteTests<'a> {
    /// The results by account. `None` if the user does not agree.
    async fn run(
        &self,
        ask: Option<impl AsyncFn(&str) -> bool>,
    ) -> Option<Vec<AccountResults<'a>>> {
        let mut tests = Vec::new();
        for (account, settings) in &self.settings.accounts {
            let provider = provider_of(settings);
            let cleaner = &self.output.cleaner;
            let mut results = AccountResults {
                account,
                provider,
                findings: Vec::new(),
                steps: Vec::new(),
                cleaner,
            };
            let record = self.unless_interrupted(self.find_record(&mut results)).await?;
            tests.push((record, results));
        }

        let names =
            tests.iter().filter_map(|(record, _)| Some(record.as_ref()?.name())).collect_vec();
        if let Some(ask) = ask
            && !names.is_empty()
        {
            let question = format!("Create, change and delete {}?", join_and(&names));
            if !self.unless_interrupted(ask(&question)).await? {
                return None;
            }
        }

        for (record, results) in &mut tests {
            if let Some(record) = record {
                let message = format!("testing {}", record.name());
                progress::show_while(&message, self.output, Box::pin(self.test(record, results)))
                    .await;
            }
        }
        Some(tests.into_iter().map(|(_, results)| results).collect())
    }

    async fn unless_interrupted<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        tokio::select! {
            biased;
            () = self.interrupt.wait() => None,
            result = work => Some(result),
        }
    }

    /// The scratch record in the zone of the account's first record, if the account can be tested.
    async fn find_record(&self, results: &mut AccountResults<'_>) -> Option<ScratchRecord<'a>> {
        if !is_testable(results.provider) {
            // The user can do nothing about such a provider, but must not think that a test has
            // passed if none has run.
            let has_other_test = self.settings.accounts.values().map(provider_of).any(is_testable);
            let level = if has_other_test { ProblemLevel::Note } else { ProblemLevel::Warning };
            let hint = "run `dynflare update`, which shows whether it accepts an update";
            results.note_untested(level, "the provider cannot create and delete hostnames", hint);
            return None;
        }

        let Some(configured) =
            self.setup.records.iter().find(|record| record.account == results.account)
        else {
            let hint = "add one, so that the zone is known";
            results.note_untested(
                ProblemLevel::Warning,
                "no configured record uses the account",
                hint,
            );
            return None;
        };

        match ScratchRecord::next_to(configured, self.settings, self.setup).await {
            Ok(record) => Some(record),
            Err(fault) => results.note("prepare", "cannot find the zone", Err(fault)),
        }
    }

    async fn test(&self, record: &mut ScratchRecord<'_>, results: &mut AccountResults<'_>) {
        let name = record.name();
        if self.write(record, &name, results).await.is_none() && self.interrupt.is_set() {
            results.steps.push("interrupted".to_owned());
            results.add(ProblemLevel::Error, "the test was interrupted", "run it again");
        }

        if record.may_exist {
            let failure =
                format!("cannot delete {name}; delete it at the provider, or run this test again");
            match record.delete().await {
                Ok(Deletion::NothingFound) => {
                    results.steps.push("nothing found to delete".to_owned());
                }
                result => drop(results.note("delete", &failure, result)),
            }
        }

        if record.had_unclear_write {
            let message =
                format!("the provider has not answered a write, so {name} may appear again");
            results.add(
                ProblemLevel::Warning,
                &message,
                "run this test again later, which deletes it",
            );
        }
        if worst(&results.findings) <= ProblemLevel::Note {
            let message = format!("`{}`: created, changed and deleted {name}", results.account);
            results.findings.push(Finding::ok(FindingSubject::Record, message));
        }
    }

    /// Creates and changes the record, and asks the name servers. `None` after a failure or an
    /// interruption.
    async fn write(
        &self,
        record: &mut ScratchRecord<'_>,
        name: &str,
        results: &mut AccountResults<'_>,
    ) -> Option<()> {
        let [first, second] = ADDRESSES.map(Some);
        self.stop_if_interrupted()?;
        results.note(
            "prepare",
            &format!("cannot check whether {name} is free"),
            record.prepare().await,
        )?;
        if record.is_excluded_by_wildcard().await {
            let reason = "a wildcard at the provider allows no test record below it";
            let hint = "run `dynflare update`, which shows whether your own records work";
            results.note_untested(ProblemLevel::Warning, reason, hint);
            return None;
        }

        self.stop_if_interrupted()?;
        results.note("create", &format!("cannot create {name}"), record.write(first).await)?;
        self.stop_if_interrupted()?;
        let change =
            results.note("change", &format!("cannot change {name}"), record.write(second).await)?;
        self.unless_interrupted(self.ask_name_servers(record, &change, results)).await
    }

    /// `None` after an interruption.
    fn stop_if_interrupted(&self) -> Option<()> {
        if self.interrupt.is_set() { None } else { Some(()) }
    }

    async fn ask_name_servers(
        &self,
        record: &ScratchRecord<'_>,
        change: &RecordEvent,
        results: &mut AccountResults<'_>,
    ) {
        let request = match dynflare_daemon::confirmation_request(self.settings, change) {
            Some(Ok(request))
                if record.is_compared_with_dns() && results.provider.has_public_zones() =>
            {
                request
            }
            _ => return results.steps.push("name servers not asked".to_owned()),
        };

        let deadline = self.settings.general.confirm_deadline.value;
        let options = ConfirmationSettings { deadline, ..ConfirmationSettings::default() };
        let confirmation =
            Confirmer::new(self.setup.network().clone(), options).confirm(request, |_| {}).await;
        if confirmation.took_ms.is_some() {
            return results.steps.push("name servers ok".to_owned());
        }
        results.steps.push(format!(
            "name servers not confirmed ({} of {})",
            confirmation.right, confirmation.servers
        ));
        let message = self.output.cleaner.clean(&format!(
            "{}: {}",
            change.key.name,
            confirmation_text(&confirmation)
        ));

        // A company can have several adapters, which its name servers do not distinguish.
        let company = |provider: &ProviderInfo| provider.id.split('-').next();
        let operator = lookup::public_zone(self.settings, &change.key.name)
            .await
            .and_then(|(_, operator)| operator);
        if operator.map(company) == Some(company(results.provider)) {
            let hint = "no action needed: these are the provider's own name servers, and some need \
                        20 minutes";
            return results.add(ProblemLevel::Note, &message, hint);
        }

        let hint = "check that the domain uses the name servers of this provider; if they are \
                    slow, increase `confirm_deadline`";
        results.add(ProblemLevel::Warning, &message, hint);
    }
}

impl AccountResults<'_> {
    fn add(&mut self, level: ProblemLevel, message: &str, hint: &str) {
        let message = format!("`{}`: {message}", self.account);
        self.findings.push(Finding::new(level, FindingSubject::Record, message).hint(hint));
    }

    fn note_untested(&mut self, level: ProblemLevel, reason: &str, hint: &str) {
        let message = format!("not tested, because {reason}");
        self.add(level, &message, hint);
        self.steps.push(message);
    }

    /// Notes the result of a step. `failure` is the start of the message for a fault.
    fn note<T>(&mut self, step: &str, failure: &str, result: Result<T, Fault>) -> Option<T> {
        match &result {
            Ok(_) => self.steps.push(format!("{step} ok")),
            Err(fault) => {
                self.steps.push(format!("{step} failed ({})", fault.class));
                let message = format!("`{}`: {failure}", self.account);
                let mut finding =
                    Finding::error(FindingSubject::Record, message).caused_by(fault, self.cleaner);
                if fault.class == FaultClass::Denied {
                    finding.problem.explanation.hint = finding
                        .problem
                        .explanation
                        .hint
                        .map(|hint| format!("{NARROW_CREDENTIALS}; otherwise: {hint}").into());
                }
                self.findings.push(finding);
            }
        }
        result.ok()
    }

    fn report(&self) -> String {
        format!(
            "dynflare {} at {}: {}",
            env!("CARGO_PKG_VERSION"),
            self.provider.id,
            self.steps.join(", ")
        )
    }
}

fn provider_of(account: &AccountSettings) -> &'static ProviderInfo {
    match account {
        AccountSettings::Cloudflare(_) => &cloudflare::INFO,
        AccountSettings::Exec(_) => &exec::INFO,
        AccountSettings::Http(_) => &custom_api::INFO,
        AccountSettings::Rfc2136(_) => &rfc2136::INFO,
        AccountSettings::CustomUpdateUrl(_) => &update_url::OWN,
        AccountSettings::Fields(account) => account.provider,
    }
}
