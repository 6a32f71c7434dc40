//! Collects the answers of the servers, and determines the state of the confirmation.

use crate::confirm::ask::ConfirmationAnswer;
use crate::confirm::servers::ServerSearchOutcome;
use crate::confirm::{Confirmation, ConfirmationState};
use dynflare_core::pacing::millis;
use std::net::SocketAddr;
use tokio::time::Instant;

/// The servers and their answers.
pub(super) struct ServerConfirmations {
    start: Instant,
    servers: Vec<CountedServer>,
    /// The result of the last search for the servers.
    pub(super) search: Option<ServerSearchOutcome>,
}

struct CountedServer {
    address: SocketAddr,
    name: Option<String>,
    answer: Option<ConfirmationAnswer>,
    confirmed_at: Option<Instant>,
}

impl ServerConfirmations {
    pub(super) fn new(start: Instant) -> Self {
        Self { start, servers: Vec::new(), search: None }
    }

    /// Adds a server and returns its index, or `None` if it was added before.
    pub(super) fn add_server(
        &mut self,
        address: SocketAddr,
        name: Option<String>,
    ) -> Option<usize> {
        if let Some(existing) = self.servers.iter_mut().find(|existing| existing.address == address)
        {
            existing.name = existing.name.take().or(name);
            return None;
        }
        self.servers.push(CountedServer { address, name, answer: None, confirmed_at: None });
        Some(self.servers.len() - 1)
    }

    pub(super) fn note_answer(&mut self, index: usize, answer: ConfirmationAnswer) {
        let server = &mut self.servers[index];
        server.confirmed_at = (answer == ConfirmationAnswer::Confirmed).then(Instant::now);
        server.answer = Some(answer);
    }

    /// Whether the result is final before the deadline.
    pub(super) fn is_complete(&self) -> bool {
        self.search.as_ref().is_some_and(ServerSearchOutcome::is_final)
            && self.relevant_servers().all(|server| server.confirmed_at.is_some())
    }

    /// The servers that this machine can ask. If it can ask none of them, all are returned, because
    /// then the machine's network is probably down.
    fn relevant_servers(&self) -> impl Iterator<Item = &CountedServer> {
        let is_relevant =
            |server: &CountedServer| server.answer != Some(ConfirmationAnswer::Unreachable);
        let any = self.servers.iter().any(is_relevant);
        self.servers.iter().filter(move |server| !any || is_relevant(server))
    }

    pub(super) fn confirmation(
        &self,
        state: ConfirmationState,
        reason: Option<String>,
    ) -> Confirmation {
        let to_u32 = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        let confirmed =
            self.relevant_servers().filter(|server| server.confirmed_at.is_some()).count();
        Confirmation {
            servers: to_u32(self.relevant_servers().count()),
            right: to_u32(confirmed),
            took_ms: None,
            state,
            why: reason,
        }
    }

    /// The current state, for a report.
    pub(super) fn progress(&self) -> Confirmation {
        self.confirmation(ConfirmationState::Waiting, self.failure_reason())
    }

    /// The final state.
    pub(super) fn result(&self) -> Confirmation {
        let has_answered = |server: &CountedServer| {
            matches!(
                server.answer,
                Some(ConfirmationAnswer::Confirmed | ConfirmationAnswer::Unconfirmed(_))
            )
        };
        if !self.servers.iter().any(has_answered) {
            let why = self.failure_reason();
            return Confirmation {
                state: ConfirmationState::NotPossible,
                why,
                ..Confirmation::default()
            };
        }
        if !self.is_complete() {
            return self.confirmation(ConfirmationState::Partly, self.failure_reason());
        }
        let last = self
            .relevant_servers()
            .filter_map(|server| server.confirmed_at)
            .max()
            .unwrap_or(self.start);
        Confirmation {
            took_ms: Some(millis(last - self.start)),
            ..self.confirmation(ConfirmationState::Confirmed, None)
        }
    }

    /// Why the change is not confirmed: the first server without the new values, and the number of
    /// others.
    fn failure_reason(&self) -> Option<String> {
        let mut unconfirmed =
            self.relevant_servers().filter(|server| server.confirmed_at.is_none());
        let Some(first) = unconfirmed.next() else {
            return match &self.search {
                None => Some("the zone's name servers are not known yet".to_owned()),
                Some(ServerSearchOutcome::Found(_)) => None,
                Some(
                    ServerSearchOutcome::NoServers(reason)
                    | ServerSearchOutcome::Incomplete(_, reason),
                ) => Some(reason.clone()),
                Some(ServerSearchOutcome::Failed(error)) => Some(error.reason.clone()),
            };
        };
        let others = match unconfirmed.count() {
            0 => String::new(),
            others => format!(", and {others} more"),
        };
        Some(format!("{} {}{others}", first.label(), first.reason()))
    }
}

impl CountedServer {
    fn label(&self) -> String {
        match &self.name {
            Some(name) => format!("{name} ({})", self.address.ip()),
            None => self.address.to_string(),
        }
    }

    fn reason(&self) -> &str {
        match &self.answer {
            None => "has not answered yet",
            Some(ConfirmationAnswer::Confirmed) => "returns the new values",
            Some(ConfirmationAnswer::Unconfirmed(reason) | ConfirmationAnswer::Unknown(reason)) => {
                reason
            }
            Some(ConfirmationAnswer::Unreachable) => "cannot be reached from this machine",
        }
    }
}
