//! The interface that every address source implements.
//!
//! A source belongs to an operator and asks one service or device for the address of one family. It
//! only translates a protocol: it does not retry, log, print or decide. A question can be dropped
//! at any await point, which releases its resources. Every failure is a [`Fault`], and so is any
//! answer that is not exactly one address of the requested family.
//!
//! [`table`] contains the built-in sources, [`spec`] parses user-defined ones, and [`detection`]
//! asks them.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

mod command;
pub mod detection;
mod dns;
mod echo;
mod failure;
mod family_endpoints;
mod file;
mod filters;
mod fixed;
pub mod fuzzing;
mod http;
pub mod interception;
pub mod interface;
mod pattern;
mod priority;
pub mod privacy;
#[cfg(test)]
mod random_input;
mod refusal;
mod retry_timer;
pub mod router;
mod server;
pub mod settings;
mod spec;
mod stun;
pub mod table;
mod text;
pub mod time_limits;
mod tunnel;

pub use detection::{Detection, DetectionContext, SourceAnswer, Widening};
pub use echo::ConnectBackServer;
pub use failure::SourceError;
pub use filters::AddressFilters;
pub use interface::InterfaceSpecError;
pub use pattern::LinePattern;
pub use settings::SourceSettings;
pub use table::{BuiltInSource, SOURCES, SharedRiskGroup, SourceKind};
use text::{excerpt, not_an_address, one_address};

use async_trait::async_trait;
use dynflare_core::address::{Family, Prefix, SpecialPurposeBlock};
use dynflare_core::fault::Fault;
use dynflare_core::quorum::breaker::SourcePriority;
use dynflare_core::quorum::{Opinion, VotingRight};
use dynflare_net::resource::Resource;
use dynflare_net::{BaseUrl, ConnectionRoute, Network};
use itertools::Itertools;
use parking_lot::Mutex;
use std::fmt;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// The largest answer that is read, in bytes. A longer one cannot be a single address.
const LIMIT: usize = 4096;

/// The parameters of a question to a source.
#[derive(Clone, Copy, Debug)]
pub struct SourceQuestion<'a> {
    /// The requested family. The socket is forced to it.
    pub family: Family,
    /// The route for the sockets: the forced family and the source address that all questions of
    /// the detection share.
    pub route: ConnectionRoute,
    /// The network settings.
    pub network: &'a Network,
    /// The time limit for the answer.
    pub timeout: Duration,
    /// Which addresses are accepted, for sources that can choose among several.
    pub filters: &'a AddressFilters,
    /// Receives additional information from the source.
    pub details: &'a Mutex<AnswerDetails>,
}

/// Additional information from a source that explains its answer.
#[derive(Clone, Debug, Default)]
pub struct AnswerDetails {
    /// The network that contains the address, if the source knows it.
    pub network: Option<Prefix>,
    /// Other addresses of this machine, if the user wants to publish all of them.
    pub additional_addresses: Vec<IpAddr>,
    /// Messages, for example why other addresses were skipped.
    pub notes: Vec<String>,
    /// The address at which the service was reached.
    pub server: Option<IpAddr>,
    /// The address of this machine in that connection.
    pub local_address: Option<IpAddr>,
    /// Other permanent IPv6 addresses that the source could have chosen as well.
    pub equivalent_addresses: Vec<IpAddr>,
    /// The interface whose addresses were read, if it belongs to a VPN and the user has not named
    /// it.
    pub vpn_interface: Option<String>,
    /// Whether the source has answered with an address that is not accepted.
    pub is_refused: bool,
}

/// The protocol of one kind of source.
#[async_trait]
pub trait Engine: fmt::Debug + Send + Sync {
    /// The short name of the kind, by transport: `https`, `dot`, `stun`, `file`.
    fn kind(&self) -> &'static str;

    /// Whether it can detect addresses of this family. By default, it supports both.
    fn supports_family(&self, _family: Family) -> bool {
        true
    }

    /// Whether it needs a route for the family. By default, it does.
    fn is_remote(&self) -> bool {
        true
    }

    /// Whether its answers count unless the user decides otherwise. A source whose answers can be
    /// forged on the way is only a witness.
    fn is_trusted(&self) -> bool {
        true
    }

    /// The servers, files and programs that it uses.
    fn resources(&self) -> Vec<Resource> {
        Vec::new()
    }

    /// The addresses that it always returns, because the user has configured them.
    fn fixed_addresses(&self) -> &[IpAddr] {
        &[]
    }

    /// Asks the service or device once.
    async fn ask(&self, question: SourceQuestion<'_>) -> Result<Opinion, SourceError>;

    /// Explains why this address is rejected, if the source knows more than the general rule.
    fn explain_address_refusal(
        &self,
        _address: IpAddr,
        _special: SpecialPurposeBlock,
    ) -> Option<Fault> {
        None
    }

    /// Removes these variables from the environment of the program that it runs. `None` if it runs
    /// none; `names` is then not called.
    fn without_environment_variables(
        &self,
        _names: &dyn Fn() -> Vec<String>,
    ) -> Option<Arc<dyn Engine>> {
        None
    }

    /// Sets the addresses in the records. `None` if the source never has a choice between several
    /// addresses.
    fn with_published_addresses(&self, _published: &[IpAddr]) -> Option<Arc<dyn Engine>> {
        None
    }

    /// The server that can connect back over this family, if the source is one.
    fn connect_back_server(&self, _family: Family) -> Option<ConnectBackServer> {
        None
    }

    /// Replaces the base URL. `None` if the source has no URL.
    fn with_base(&self, _families: &[Family], _base: &BaseUrl) -> Option<Arc<dyn Engine>> {
        None
    }
}

/// One source, ready to be asked. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Source {
    /// The id in reports: the id of a built-in source, or what the user wrote.
    pub id: String,
    /// The independent party that runs it. All sources of one operator share one vote.
    pub operator: String,
    /// Whether its answers count in the vote.
    pub vote: VotingRight,
    /// Whether a record that names it accepts a private address, if it is on this machine.
    pub allows_private: bool,
    /// Whether `privacy` has chosen it in place of the default pool.
    pub is_for_privacy: bool,
    /// Its groups in the default pool.
    pub groups: &'static [SharedRiskGroup],
    /// The only family to ask it for, if the user limits it.
    family: Option<Family>,
    /// Its priorities for IPv4 and IPv6.
    priorities: [SourcePriority; 2],
    engine: Arc<dyn Engine>,
}

impl Source {
    /// Creates a source that has no group and is its own operator. It votes if the engine is
    /// trusted.
    pub fn new(id: impl Into<String>, engine: impl Engine + 'static) -> Self {
        let id = id.into();
        let operator = id.clone();
        let vote = if engine.is_trusted() { VotingRight::Full } else { VotingRight::Witness };
        let priorities = Default::default();
        let engine = Arc::new(engine);
        Self {
            id,
            operator,
            vote,
            allows_private: true,
            is_for_privacy: false,
            groups: &[],
            family: None,
            priorities,
            engine,
        }
    }

    /// The built-in sources that are asked by default.
    pub fn default_pool() -> Vec<Self> {
        SOURCES.iter().filter(|row| row.in_default_pool).map(BuiltInSource::source).collect()
    }

    /// A source that returns configured addresses.
    pub fn fixed(v4: Option<std::net::Ipv4Addr>, v6: Option<std::net::Ipv6Addr>) -> Self {
        let addresses: Vec<IpAddr> =
            v4.map(IpAddr::V4).into_iter().chain(v6.map(IpAddr::V6)).collect();
        Self::new(
            format!("static:{}", addresses.iter().join(",")),
            fixed::StaticEngine { addresses },
        )
    }

    /// A source that reads a file for each detection.
    pub fn file(path: impl Into<PathBuf>) -> Self {
        let path = path.into();
        Self::new(format!("file:{}", path.display()), file::FileEngine { path })
    }

    /// A source that reads the addresses of a local network interface. `text` is what follows the
    /// word `interface` in a spec. All of these sources have the same operator, this machine.
    pub fn interface(text: &str) -> Result<Self, InterfaceSpecError> {
        let interface = interface::InterfaceEngine::parse(text)?;
        Ok(Self::new(format!("interface{text}"), interface).with_operator("this machine"))
    }

    /// A source that runs a program without a shell. `{family}` in an argument becomes `4` or `6`.
    /// `None` if `argv` names no program.
    pub fn command(argv: &[String]) -> Option<Self> {
        let (program, arguments) = argv.split_first().filter(|(program, _)| !program.is_empty())?;
        let (program, arguments) = (program.clone(), arguments.to_vec());
        let id = format!("command:{program}");
        Some(Self::new(
            id,
            command::CommandEngine { program, arguments, hidden_variables: Vec::new() },
        ))
    }

    /// Changes the id of the source and keeps its operator.
    #[must_use]
    pub fn with_id(self, id: impl Into<String>) -> Self {
        Self { id: id.into(), ..self }
    }

    /// Limits the source to one address family.
    #[must_use]
    pub fn limited_to(self, family: Family) -> Self {
        Self { family: Some(family), ..self }
    }

    /// Changes the operator of the source.
    #[must_use]
    pub fn with_operator(self, operator: impl Into<String>) -> Self {
        Self { operator: operator.into(), ..self }
    }

    /// Removes these environment variables from the program that the source runs, if it runs one.
    #[must_use]
    pub fn without_environment_variables(self, names: &dyn Fn() -> Vec<String>) -> Self {
        Self {
            engine: self.engine.without_environment_variables(names).unwrap_or(self.engine),
            ..self
        }
    }

    /// Sets the addresses in the records. A source that can choose between several addresses keeps
    /// one of these as long as it is valid.
    #[must_use]
    pub fn with_published_addresses(self, published: &[IpAddr]) -> Self {
        Self {
            engine: self.engine.with_published_addresses(published).unwrap_or(self.engine),
            ..self
        }
    }

    /// Replaces the base URL for these families and keeps the paths. `None` if the source has no
    /// URL.
    pub fn with_base(&self, families: &[Family], base: &BaseUrl) -> Option<Self> {
        let engine = self.engine.with_base(families, base)?;
        Some(Self { engine, ..self.clone() })
    }

    /// The server that can connect back over this family: the user's own echo server, if it has a
    /// shared key.
    pub fn connect_back_server(&self, family: Family) -> Option<ConnectBackServer> {
        self.engine.connect_back_server(family).filter(|_| self.supports_family(family))
    }

    /// Whether it can be asked for addresses of this family.
    pub fn supports_family(&self, family: Family) -> bool {
        self.family.is_none_or(|required| required == family) && self.engine.supports_family(family)
    }

    /// The short name of its kind, by transport: `https`, `dot`, `stun`, `file`.
    pub fn kind(&self) -> &'static str {
        self.engine.kind()
    }

    /// Whether it needs a route for the family.
    pub fn is_remote(&self) -> bool {
        self.engine.is_remote()
    }

    /// The addresses of a [fixed](Self::fixed) source. Other sources have none.
    pub fn fixed_addresses(&self) -> &[IpAddr] {
        self.engine.fixed_addresses()
    }

    /// The servers, files and programs that it uses.
    pub fn resources(&self) -> Vec<Resource> {
        self.engine.resources()
    }

    /// Whether a question starts a program, such as the client of a tunnel.
    fn starts_program(&self) -> bool {
        self.resources().iter().any(|resource| matches!(resource, Resource::Program(_)))
    }

    /// Asks the source once.
    pub async fn ask(&self, question: SourceQuestion<'_>) -> Result<Opinion, SourceError> {
        self.engine.ask(question).await
    }
}
