//! Sends a question to the system's resolvers.
//!
//! While a Pi-hole is down, the first resolver in `resolv.conf` stays silent. The search for a
//! zone's servers has several steps and only a few seconds, so it cannot wait for that resolver in
//! each step, and also asks the next one. Other questions are asked in order, as by other programs.

use crate::confirm::Confirmer;
use crate::confirm::ask::query_resolver;
use domain::base::iana::Rcode;
use domain::base::{Message, Rtype};
use dynflare_net::BoxFuture;
use dynflare_net::dns::EncodedName;
use dynflare_net::dns::exchange::DnsTimeouts;
use std::net::SocketAddr;
use std::pin::pin;
use std::time::Duration;
use tokio::time::timeout;

/// Longer limits, because a resolver may have to ask many other servers first.
const TIMEOUTS: DnsTimeouts = DnsTimeouts {
    first: Duration::from_secs(1),
    udp: Duration::from_secs(3),
    tcp: Duration::from_secs(3),
};

/// How long a resolver has to answer before the next one is asked as well.
const HEAD_START: Duration = Duration::from_millis(500);

/// How long an empty answer waits for the previous resolver, which may have a local zone.
const EMPTY_ANSWER_DELAY: Duration = Duration::from_secs(1);

type ResolverResult = Result<Message<Vec<u8>>, ResolverError>;

type RaceResult = Result<RaceAnswer, ResolverError>;

/// The answer that has won a race between resolvers.
pub(super) struct RaceAnswer {
    pub(super) message: Message<Vec<u8>>,
    /// Whether the first resolver has not given it. That one may have a local copy of the zone.
    pub(super) is_from_later_resolver: bool,
}

/// Why no resolver has answered a query.
#[derive(Clone, Debug)]
pub(super) struct ResolverError {
    /// A clause.
    pub(super) reason: String,
    /// Whether a resolver has returned SERVFAIL.
    pub(super) is_server_failure: bool,
}

impl ResolverError {
    pub(super) fn new(reason: impl Into<String>) -> Self {
        Self { reason: reason.into(), is_server_failure: false }
    }

    fn without_resolvers() -> Self {
        Self::new("no resolver is configured")
    }

    /// The error after a later resolver has failed, too.
    fn followed_by(&self, later: Self) -> Self {
        Self { is_server_failure: self.is_server_failure || later.is_server_failure, ..later }
    }
}

impl Confirmer {
    /// Asks the resolvers in order until one answers.
    pub(super) async fn ask_resolvers(&self, name: &EncodedName, rtype: Rtype) -> ResolverResult {
        let mut failure = ResolverError::without_resolvers();
        for resolver in self.options.resolvers.addresses().await.map_err(ResolverError::new)? {
            match self.ask_resolver(resolver, name, rtype).await {
                Ok(message) => return Ok(message),
                Err(error) => failure = failure.followed_by(error),
            }
        }
        Err(failure)
    }

    /// The same, but a slow resolver does not keep the next one from being asked.
    pub(super) async fn race_resolvers(&self, name: &EncodedName, rtype: Rtype) -> RaceResult {
        let resolvers = self.options.resolvers.addresses().await.map_err(ResolverError::new)?;
        self.race(&resolvers, name, rtype).await
    }

    /// Lets the first of these resolvers race against all others.
    fn race<'a>(
        &'a self,
        resolvers: &'a [SocketAddr],
        name: &'a EncodedName,
        rtype: Rtype,
    ) -> BoxFuture<'a, RaceResult> {
        Box::pin(async move {
            let (first, others) =
                resolvers.split_first().ok_or_else(ResolverError::without_resolvers)?;
            let first = async {
                let message = self.ask_resolver(*first, name, rtype).await?;
                Ok(RaceAnswer { message, is_from_later_resolver: false })
            };
            if others.is_empty() {
                return first.await;
            }

            let later = async {
                let answer = self.race(others, name, rtype).await?;
                Ok(RaceAnswer { is_from_later_resolver: true, ..answer })
            };
            prefer_first(first, later).await
        })
    }

    async fn ask_resolver(
        &self,
        resolver: SocketAddr,
        name: &EncodedName,
        rtype: Rtype,
    ) -> ResolverResult {
        let message =
            query_resolver(resolver, self.network.socket_binding(), name, rtype, TIMEOUTS)
                .await
                .map_err(|error| {
                    ResolverError::new(format!("cannot query the resolver: {error}"))
                })?;

        match message.header().rcode() {
            Rcode::NOERROR | Rcode::NXDOMAIN => Ok(message),
            rcode => Err(ResolverError {
                reason: format!("the resolver {} returned {rcode}", resolver.ip()),
                is_server_failure: rcode == Rcode::SERVFAIL,
            }),
        }
    }
}

/// The answer to one of two queries. The second is only sent if the first fails or is slow.
async fn prefer_first(
    first: impl Future<Output = RaceResult>,
    second: impl Future<Output = RaceResult>,
) -> RaceResult {
    let mut first = pin!(first);
    let mut second = pin!(second);

    let first_result = if let Ok(result) = timeout(HEAD_START, &mut first).await {
        result
    } else {
        tokio::select! {
            biased;
            result = &mut first => result,
            result = &mut second => return after_faster_second(result, first).await,
        }
    };

    match first_result {
        Ok(answer) => Ok(answer),
        Err(failure) => second.await.map_err(|later| failure.followed_by(later)),
    }
}

/// The answer if the second query has ended while the first is still open.
async fn after_faster_second(
    second: RaceResult,
    first: impl Future<Output = RaceResult>,
) -> RaceResult {
    match second {
        Ok(answer) if answer.message.header_counts().ancount() > 0 => Ok(answer),
        Ok(empty) => match timeout(EMPTY_ANSWER_DELAY, first).await {
            Ok(Ok(answer)) => Ok(answer),
            Ok(Err(_)) | Err(_) => Ok(empty),
        },
        Err(later) => first.await.map_err(|failure| failure.followed_by(later)),
    }
}
