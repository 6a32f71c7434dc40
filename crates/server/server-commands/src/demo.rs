//! `dynflare demo`: detects an address and updates a record without an account or Internet access.
//! The name server, the sources and the TSIG key are created on the loopback interface. Everything
//! else is the real program.

use crate::demo_servers::echo::DemoAddress;
use crate::demo_servers::nameserver::DemoNameServer;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_core::Timestamp;
use dynflare_core::address::{Family, Prefix};
use dynflare_core::decision::safety::SafetyLimits;
use dynflare_core::desired::record_policy::{FamilyRequirement, RecordPolicy};
use dynflare_core::desired::{OwnerMark, RecordTemplate};
use dynflare_core::name::DomainName;
use dynflare_core::quorum::QuorumRules;
use dynflare_core::quorum::uplink::UplinkSelection;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_engine::round::{
    AddressInput, AdmissionInput, DetectionSetup, Interrupt, ManagedRecord, ReviewSetup, Round,
    RoundMode, RoundOutcome, UnsavedFailures, VoteScope,
};
use dynflare_engine::state::StateHandle;
use dynflare_messages::problem::Problem;
use dynflare_net::http_server::listen::HttpServer;
use dynflare_net::secret::Secret;
use dynflare_net::text::encoding::to_base64;
use dynflare_net::{Network, NetworkSettings};
use dynflare_provider::rfc2136::Rfc2136;
use dynflare_provider::rfc2136::settings::{Rfc2136Settings, Rfc2136Transport, TsigKey};
use dynflare_provider::{Adapter, ProviderZone, RrSetAdapter};
use dynflare_record_data::TsigAlgorithm;
use dynflare_report::block::Block;
use dynflare_report::detection::DetectionReport;
use dynflare_report::detection_text::{answer_blocks, detection_text};
use dynflare_report::event::LogEvent;
use dynflare_report::human::DetailLevel;
use dynflare_report::json;
use dynflare_source::{AddressFilters, Source};
use itertools::Itertools;
use serde_json::json;
use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

const ACCOUNT: &str = "demo";
const OLD_ADDRESS: Ipv4Addr = Ipv4Addr::new(198, 51, 100, 4);
const REAL_ADDRESS: Ipv4Addr = Ipv4Addr::new(203, 0, 113, 7);
const FALSE_ADDRESS: Ipv4Addr = Ipv4Addr::new(198, 51, 100, 66);
const TTL: u32 = 60;

/// The options of `dynflare demo`.
#[derive(clap::Args, Clone, Debug, PartialEq, Eq)]
pub struct Args {
    /// Exit after the first update
    #[arg(long)]
    pub once: bool,
    /// Change the simulated IP address of a running demo
    #[arg(long, value_name = "ADDRESS", requires = "at", conflicts_with = "once")]
    pub move_to: Option<Ipv4Addr>,
    /// Address and port of the running demo, for --move-to
    #[arg(long, value_name = "ADDRESS:PORT", requires = "move_to")]
    pub at: Option<SocketAddr>,
}

/// Runs the demo. The exit code is 0 if DNS returns the correct address.
pub async fn run(arguments: &Args, output: &Output) -> Exit {
    let result = match (arguments.move_to, arguments.at) {
        (Some(address), Some(at)) => move_running(address, at, output).await,
        _ => show(arguments, output).await,
    };
    result.unwrap_or_else(|error| {
        output.fail(&Problem::error("the demo failed").with_cause(error), Exit::TemporaryFailure)
    })
}

/// The simulated environment.
struct DemoEnvironment {
    real_address: Arc<DemoAddress>,
    false_address: Arc<DemoAddress>,
    sources: Vec<Source>,
    // The sources stop when they are dropped.
    _echoes: Vec<HttpServer>,
    server: DemoNameServer,
    key: TsigKey,
    zone: DomainName,
    record: RrSetKey,
    network: Network,
}

impl DemoEnvironment {
    async fn new() -> io::Result<Self> {
        let zone = DomainName::parse("example.org").expect("a name");
        let name = DomainName::parse("home.example.org").expect("a name");
        let record = RrSetKey { name, rtype: RecordType::A };
        let mut bytes = [0; 32];
        getrandom::fill(&mut bytes).map_err(io::Error::other)?;
        let secret = Secret::new(to_base64(bytes));
        let key = TsigKey { name: "demo".to_owned(), algorithm: TsigAlgorithm::Sha256, secret };
        let values = vec![OLD_ADDRESS.to_string()];
        let before = RrSet { key: record.clone(), ttl: Some(TTL), values };
        let server = DemoNameServer::start(&zone, &key, &[before])?;
        let [real_address, false_address] =
            [REAL_ADDRESS, FALSE_ADDRESS].map(|address| Arc::new(DemoAddress(address.into())));
        let mut sources = Vec::new();
        let mut echoes = Vec::new();
        for (id, address) in [
            ("alder", &real_address),
            ("birch", &false_address),
            ("cedar", &real_address),
            ("elm", &false_address),
            ("fir", &real_address),
        ] {
            let echo = address.start_source().await?;
            let source = Source::parse_spec(&format!("url:http://{}/", echo.address()))
                .map_err(io::Error::other)?;
            sources.push(source.with_id(id).with_operator(id));
            echoes.push(echo);
        }
        let user_agent = concat!("dynflare/", env!("CARGO_PKG_VERSION")).to_owned();
        let network = Network::new(NetworkSettings { ca_files: Vec::new(), user_agent });
        Ok(Self {
            real_address,
            false_address,
            sources,
            _echoes: echoes,
            server,
            key,
            zone,
            record,
            network,
        })
    }

    fn provider(&self) -> io::Result<Rfc2136> {
        let settings = Rfc2136Settings {
            server: self.server.address().to_string(),
            key: Some(self.key.clone()),
            transport: Rfc2136Transport::Auto,
        };
        Rfc2136::new(settings, &self.network).map_err(io::Error::other)
    }

    fn detection_setup(&self) -> io::Result<DetectionSetup> {
        Ok(DetectionSetup {
            sources: self.sources.clone().into(),
            rules: QuorumRules::default(),
            filters: AddressFilters { allow: demo_networks().to_vec(), deny: Vec::new() },
            network: self.network.clone(),
            uplinks: BTreeMap::new(),
            seed: getrandom::u64().map_err(io::Error::other)?,
            scope: VoteScope::Panel,
            review: ReviewSetup::default(),
        })
    }

    /// The answers of all five sources, including the wrong ones.
    async fn detect_all(&self) -> io::Result<DetectionReport> {
        let setup = self.detection_setup()?;
        let detection = setup.detection_context().ask_all(Family::V4).await;
        Ok(DetectionReport::new(detection, setup.sources, None))
    }

    /// Runs one round of the real program.
    async fn round(&self) -> io::Result<RoundOutcome> {
        let template = RecordTemplate::new(self.record.clone(), OwnerMark::unnamed(), Vec::new())
            .map_err(io::Error::other)?;
        let round = Round {
            records: vec![ManagedRecord {
                account: ACCOUNT.to_owned(),
                zone: Some(self.zone.clone()),
                zone_id: None,
                template,
                family_requirement: FamilyRequirement::Required,
                uplink_selection: UplinkSelection::Default,
                provider_uplink: None,
                text: None,
                up_to_date_rrset: None,
                addresses: AddressInput::Pool,
                policy: RecordPolicy::default(),
                is_compared_with_dns: false,
                has_automatic_types: false,
            }],
            accounts: Arc::new(BTreeMap::from([(
                ACCOUNT.to_owned(),
                Adapter::RrSets(Arc::new(self.provider()?)),
            )])),
            credential_sources: Arc::default(),
            detection: self.detection_setup()?,
            // Users of the demo change the address more often than the safety checks normally
            // allow.
            limits: SafetyLimits {
                allow: demo_networks().to_vec(),
                flap_window: Duration::ZERO,
                changes_per_hour: usize::MAX,
                ..SafetyLimits::default()
            },
            state: StateHandle::default(),
            now: Timestamp::EPOCH,
            mode: RoundMode::Apply,
            interrupt: Interrupt::default(),
            dns: None,
            is_forced: false,
            failures: UnsavedFailures::default(),
            regular_check: None,
            admission: AdmissionInput::default(),
            listed_records: Arc::default(),
        };
        Ok(round.run().await)
    }

    /// The values that the name server returns.
    async fn published_values(&self) -> io::Result<Vec<String>> {
        let provider = self.provider()?;
        let zone = ProviderZone { name: self.zone.clone(), id: self.zone.to_string() };

        Ok(provider.get(&zone, &self.record).await.map_err(io::Error::other)?.values)
    }

    fn dig_command(&self) -> String {
        let address = self.server.address();
        format!("dig @{} -p {} {} A +short", address.ip(), address.port(), self.record.name)
    }

    /// The command on a line of its own. With `--once`, the name server stops before the user could
    /// run it.
    fn dig_line(&self, arguments: &Args) -> String {
        if arguments.once { String::new() } else { format!("\n         {}", self.dig_command()) }
    }
}

async fn show(arguments: &Args, output: &Output) -> io::Result<Exit> {
    let demo = DemoEnvironment::new().await?;
    let text_output = Output { detail: DetailLevel::All, ..output.clone() };
    if output.format == OutputFormat::Json {
        let outcome = demo.round().await?;
        let published = demo.published_values().await?;
        let exit = exit(&demo, &published);
        output.json(&json!({
            "detections": outcome.detections.iter().map(
                |one| json::detection(one, &output.cleaner)
            ).collect_vec(),
            "records": outcome.records.iter().map(
                |one| json::record(one, &output.cleaner)
            ).collect_vec(),
            "dns": published,
            "dig": demo.dig_command(),
            "exit": exit.code(),
        }));
        return Ok(exit);
    }
    text_output.blocks(&[Block::Text(
        "This demo runs entirely on this machine, with a name server for example.org and five \
         simulated IP lookup services. Two of them report the same wrong IP address, and \
         Dynflare follows the majority.\n"
            .to_owned(),
    )]);
    let before = demo.published_values().await?.join(" ");
    text_output.line(&format!(
        "before   {} A {before}{}\n",
        demo.record.name,
        demo.dig_line(arguments)
    ));
    let mut exit = step(&demo, arguments, &text_output).await?;
    if !arguments.once {
        exit = run_interactively(&demo, arguments, &text_output, exit).await?;
    }
    Ok(exit)
}

/// Runs one round and prints each step.
async fn step(demo: &DemoEnvironment, arguments: &Args, output: &Output) -> io::Result<Exit> {
    let detection = demo.detect_all().await?;
    let mut blocks = answer_blocks(&[&detection], &output.cleaner);
    blocks.insert(0, Block::Text(detection_text(&detection, &output.cleaner)));
    output.blocks(&blocks);
    output.line("\nUpdate:");
    print_records(demo.round().await?, output);
    let published = demo.published_values().await?;
    output.line(&format!(
        "\nafter    {} A {}{}",
        demo.record.name,
        published.join(" "),
        demo.dig_line(arguments)
    ));
    Ok(exit(demo, &published))
}

fn print_records(outcome: RoundOutcome, output: &Output) {
    for record in outcome.records {
        output.event(&LogEvent::Record(Box::new(record)));
    }
}

fn exit(demo: &DemoEnvironment, published: &[String]) -> Exit {
    Exit::success_if(published == [demo.real_address.0.lock().to_string()])
}

/// Processes the address changes that the user enters, until the input or the program ends.
async fn run_interactively(
    demo: &DemoEnvironment,
    arguments: &Args,
    output: &Output,
    earlier: Exit,
) -> io::Result<Exit> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let address = listener.local_addr()?;
    output.line("\nChange the simulated public IP address and watch DNS follow:");
    output.line("  Enter             use the next address");
    output.line("  ADDRESS, Enter    use this address");
    output.line("  q, Enter          quit");
    output.line(&format!(
        "Or from another terminal: dynflare demo --move-to 203.0.113.99 --at {address}"
    ));
    let mut lines = BufReader::new(tokio::io::stdin()).lines();
    let mut listening = true;
    let mut exit = earlier;
    loop {
        let input = tokio::select! {
            line = lines.next_line(), if listening => {
                let Some(line) = line? else {
                    // Without a terminal, the address can only be changed with the other command.
                    listening = false;
                    continue;
                };
                line
            }
            moved = receive_address(&listener) => match moved {
                Ok(text) => text,
                Err(_) => continue,
            },
            _ = tokio::signal::ctrl_c() => return Ok(exit),
        };
        let address = match input.trim() {
            "" => next_address(*demo.real_address.0.lock()),
            "q" | "quit" => return Ok(exit),
            text => {
                if let Ok(address) = text.parse::<Ipv4Addr>() {
                    address
                } else {
                    output.problem(
                        &Problem::error(format!("{text:?} is not an IPv4 address"))
                            .with_hint("type an address such as 203.0.113.42, or just press Enter"),
                    );
                    continue;
                }
            }
        };
        let [real, other] = demo_networks();
        if !real.contains(address.into()) && !other.contains(address.into()) {
            output.problem(
                &Problem::error(format!("{address} cannot be used in the demo"))
                    .with_hint(format!("use an address in {real} or {other}")),
            );
            continue;
        }
        *demo.real_address.0.lock() = address;
        // The wrong address must differ from the new one.
        *demo.false_address.0.lock() =
            if address == FALSE_ADDRESS { OLD_ADDRESS } else { FALSE_ADDRESS };
        output.line(&format!("\nthe public IP address is now {address}\n"));
        exit = step(demo, arguments, output).await?;
    }
}

/// The documentation prefixes (RFC 5737) for the addresses of the demo.
fn demo_networks() -> [Prefix; 2] {
    [REAL_ADDRESS, FALSE_ADDRESS].map(|address| {
        Prefix::covering(IpAddr::V4(address), 24).expect("invariant: 24 is a valid prefix length")
    })
}

fn next_address(current: Ipv4Addr) -> Ipv4Addr {
    let [a, b, c, d] = current.octets();
    Ipv4Addr::new(a, b, c, if d >= 254 { 1 } else { d + 1 })
}

/// Receives the address that `--move-to` sends.
async fn receive_address(listener: &TcpListener) -> io::Result<String> {
    let (stream, _) = listener.accept().await?;
    let mut word = String::new();
    stream.take(64).read_to_string(&mut word).await?;
    Ok(word)
}

async fn move_running(
    address: Ipv4Addr,
    demo_address: SocketAddr,
    output: &Output,
) -> io::Result<Exit> {
    let mut stream = match TcpStream::connect(demo_address).await {
        Ok(stream) => stream,
        Err(error) => {
            let problem = Problem::error(format!("cannot reach a demo at {demo_address}"))
                .with_cause(error)
                .with_hint("start `dynflare demo` and copy the command that it prints");
            return Ok(output.fail(&problem, Exit::Failed));
        }
    };
    stream.write_all(address.to_string().as_bytes()).await?;
    stream.shutdown().await?;
    match output.format {
        OutputFormat::Text => {
            output.line(&format!("the demo at {demo_address} now uses {address}"));
        }
        OutputFormat::Json => output.json(&json!({ "moved_to": address.to_string(), "exit": 0 })),
    }
    Ok(Exit::Success)
}
