//! Explains a failed request to a provider: who is at fault, and the one thing to do. A fault
//! without a hint ends by itself, and the reports then advise to wait.

use crate::event::RecordEvent;
use crate::line_state::find_outage;
use crate::network_state::{NetworkState, is_unanswered};
use dynflare_core::failure::suspension::waits::Wait;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::container;
use dynflare_messages::explanation::{Explanation, fault_cause};
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::shell::{quote, without_commands};
use dynflare_messages::step::HintStep;
use dynflare_net::is_unanswered_lookup;
use dynflare_provider::credential_source::CredentialSource;
use dynflare_provider::registry::{self, without_remark};

const RETRY: &str = "run `dynflare update --retry-stopped`";

const CHANGE_SECRET: &str = "change the pod's Secret, or `secrets` in your Helm values";

/// Explains the fault of a record.
pub fn explain_fault(event: &RecordEvent, fault: &Fault, cleaner: &Cleaner) -> Explanation {
    let explanation = Explanation {
        cause: fault_cause(fault, cleaner),
        short_cause: Some(without_commands(&fault.what)),
        hint: fault_hint(event, fault),
    };
    if !is_unanswered(fault) || event.retry.was_held {
        return explanation;
    }

    // The provider can be reached over the other family if one has no route.
    let states = event.detections.iter().map(|report| (NetworkState::of(report), report));
    let states: Vec<_> = states.filter(|(state, _)| *state != NetworkState::NoRoute).collect();
    let has_working_line = states.iter().any(|(state, _)| *state == NetworkState::Works);
    if has_working_line && find_outage(&event.detections).is_none() {
        return blame_provider(&event.account, fault, explanation);
    }
    states.iter().find_map(|(state, report)| state.explain(report)).unwrap_or(explanation)
}

/// Corrects the explanation for a server that does not answer although this machine's network
/// works.
fn blame_provider(account: &str, fault: &Fault, explanation: Explanation) -> Explanation {
    let is_unresolved = is_unanswered_lookup(fault);
    if fault.hint.is_some() && !is_unresolved {
        return explanation;
    }

    // Most accounts have the ID of their provider. Only a hosted one has a page for credentials.
    let hosted = registry::find(account).filter(|info| info.credential_page.is_some());
    let (culprit, hint) = match hosted.map(|info| without_remark(info.name)) {
        Some(name) if is_unresolved => (format!("cannot look up {name}'s server"), None),
        Some(name) => (format!("{name} does not answer"), explanation.hint),
        None => (
            format!("the server of the account `{account}` does not answer"),
            Some("if it is your own server, check that it runs; otherwise, wait".into()),
        ),
    };

    let cause = format!("{culprit} ({})", explanation.cause);
    Explanation { cause, short_cause: Some(culprit), hint }
}

/// The hint of a record's fault, with the commands that end it. `None` if waiting is enough.
fn fault_hint(event: &RecordEvent, fault: &Fault) -> Option<Hint> {
    if event.refusal.may_be_for_ipv6 && event.entry.text.is_some() && !event.entry.is_behind_cgnat {
        return Some(ipv6_hint(event, fault));
    }

    // If the wait is not saved, each run by hand tries again.
    let is_held = event.saved_wait().is_some_and(Wait::can_be_lifted);
    let needs_retry = event.provider.is_suspended() || (is_held && event.entry.text.is_some());
    let ends_by_itself = fault.class.policy().is_temporary() && !event.provider.is_suspended();
    // A reply that Dynflare does not understand may need a bug report.
    let only_needs_time =
        fault.hint.is_none() && ends_by_itself && fault.class != FaultClass::Unexpected;
    if only_needs_time && !needs_retry {
        return None;
    }

    let advice = Hint::from(fault.hint.as_deref().unwrap_or(fault.class.remedy()));
    Some(match &event.refusal.rejected_credentials {
        // New credentials end the pause by themselves.
        Some(source) if needs_retry => credential_hint(advice, &event.account, source)
            .with_detail(format!("if you fixed the cause at the provider, {RETRY}")),
        Some(source) => credential_hint(advice, &event.account, source),
        None if event.provider.is_suspended() => {
            advice.and_command(format!("then {RETRY}"), HintAction::TryAgain)
        }
        None if needs_retry => {
            let advice = if only_needs_time { "wait".into() } else { advice };
            advice.and_command(format!("to try again now, {RETRY}"), HintAction::TryAgain)
        }
        None => advice,
    })
}

/// The hint for a new AAAA record that the provider refuses.
fn ipv6_hint(event: &RecordEvent, fault: &Fault) -> Hint {
    let step = HintStep::set(event.step_hostname(), "type", "A");
    let clause = format!("{} if you do not need IPv6", step.words(&event.list()));

    let mut advice =
        "otherwise, check the credentials, and that the provider has an AAAA record for this \
         hostname that you may update"
            .to_owned();
    if event.provider.is_suspended() {
        advice = format!("{advice}; then {RETRY}");
    } else if let Some(hint) = &fault.hint {
        advice = format!("otherwise, {hint}");
    }
    step.hint_in(clause).with_detail(advice)
}

/// The provider's `advice` about rejected credentials, with how to replace them and where they are
/// set.
pub fn credential_hint(advice: Hint, account: &str, source: &CredentialSource) -> Hint {
    let origin = format!("Dynflare reads {}", source.description);
    let login = format!("run `dynflare login {}`", quote(account));
    let action = HintAction::LogIn(account.to_owned());

    // Credentials that have worked rarely lack a permission, so replacing them comes first.
    let has_general_advice = advice.starts_with(&source.general_advice);
    let is_general = has_general_advice || *advice == *FaultClass::Denied.remedy();
    let detail: &str = if has_general_advice { &advice } else { &source.general_advice };
    match (source.can_log_in, is_general) {
        (true, true) => Hint::command(format!("{login} to enter new credentials"), action)
            .with_detail(detail)
            .with_detail(origin),
        (true, false) => {
            advice.and_command(format!("for new credentials, {login}"), action).with_detail(origin)
        }
        (false, true) if container::is_pod() => {
            Hint::from(format!("to replace the credentials, {CHANGE_SECRET}"))
                .and(origin)
                .with_detail(detail)
        }
        (false, false) if container::is_pod() => {
            advice.and(format!("for new credentials, {CHANGE_SECRET}")).and(origin)
        }
        (false, true) => Hint::from("replace the credentials").and(origin).with_detail(detail),
        (false, false) => advice.and(origin),
    }
}

/// The hint for a fault that ends by itself. `next` is the time of the next attempt, such as
/// `in 2 minutes`.
pub fn waiting_hint(next: Option<&str>) -> Hint {
    format!("wait; Dynflare tries again {}", next.unwrap_or("in its next update check")).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn blame(account: &str, fault: &Fault) -> Explanation {
        blame_provider(account, fault, Explanation::of_texts(&fault.what, fault.hint.as_deref()))
    }

    #[test]
    fn only_a_hosted_provider_is_blamed_by_its_name() {
        let silence = Fault::new(FaultClass::Unavailable, "timed out");

        let hosted = blame("cloudflare", &silence);
        assert_eq!(hosted.cause, "Cloudflare does not answer (timed out)");
        assert_eq!(hosted.hint, None);

        let own = blame("powerdns", &silence);
        assert_eq!(own.cause, "the server of the account `powerdns` does not answer (timed out)");
        assert!(own.hint.is_some_and(|hint| hint.starts_with("if it is your own server")));
    }

    #[test]
    fn a_fault_with_advice_about_this_network_is_not_the_providers() {
        let rejected =
            Fault::new(FaultClass::Unavailable, "cannot connect").with_hint("look for a firewall");

        assert_eq!(blame("cloudflare", &rejected).cause, "cannot connect");
    }
}
