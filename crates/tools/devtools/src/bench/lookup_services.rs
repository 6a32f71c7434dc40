//! The built-in IP lookup services for single runs, so that the program uses its default pool.

use dynflare_source::SOURCES;
use dynflare_testkit::lab::{LabHost, NetworkLab, PublicServices, ServiceAnswer};
use dynflare_testkit::slow::Latency;
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use std::net::IpAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::net::TcpListener;

const WEB_SERVER: &str = "192.0.2.80";

/// The only default source that is not reached by a name.
const OPENDNS: &str = "208.67.222.222";

/// The minimal client has no setting for the API's URL.
pub(super) const CLOUDFLARE_API: (&str, &str) = ("api.cloudflare.com", "127.0.0.1");

/// The only service of the minimal client that is not in the default pool.
const MINIMAL_ONLY: &str = "icanhazip";

/// The service that does not answer with [`Reachable::AllButSilentOne`].
const SILENT_SERVICE: &str = "api.ipify.org";

fn hostnames() -> Vec<&'static str> {
    let pool = SOURCES.iter().filter(|source| source.in_default_pool || source.id == MINIMAL_ONLY);
    pool.filter_map(|source| source.v4?.split('/').nth(2)?.rsplit('#').next()).collect()
}

/// Gives the host of the measurement the names and addresses of the services.
pub(super) fn prepare_host(lab: &NetworkLab) {
    for address in [WEB_SERVER, OPENDNS] {
        lab.ip(LabHost::HOME, &format!("addr add {address}/32 dev lo"));
    }
    let mut entries: Vec<_> = hostnames().into_iter().map(|name| (name, WEB_SERVER)).collect();
    entries.push(CLOUDFLARE_API);
    lab.hosts(LabHost::HOME, &entries);
}

/// Which of the services can be reached.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reachable {
    All,
    /// Port 853 is closed, as in many company networks, so OpenDNS fails at once.
    AllButOne,
    /// One service accepts connections, but does not answer.
    AllButSilentOne,
}

struct State {
    address: IpAddr,
    lookups: usize,
}

/// The running services, which all report the same address.
pub(super) struct BenchLookupServices {
    state: Arc<Mutex<State>>,
    _servers: PublicServices,
}

impl BenchLookupServices {
    pub(super) async fn start(
        authority: &CertificateAuthority,
        round_trip: Duration,
        reachable: Reachable,
    ) -> Result<Self, String> {
        let listen = async |address: &str, port: u16| {
            let listener = TcpListener::bind((address, port)).await;
            listener.map_err(|error| format!("cannot listen at {address}: {error}"))
        };
        let dns_port = match reachable {
            Reachable::All | Reachable::AllButSilentOne => 853,
            Reachable::AllButOne => 0,
        };
        let listeners = [listen(WEB_SERVER, 443).await?, listen(OPENDNS, dns_port).await?];

        let state = Arc::new(Mutex::new(State { address: [0; 4].into(), lookups: 0 }));
        let shared = Arc::clone(&state);
        let script = move |host: &str, _| {
            let mut state = shared.lock().expect("no server panics");
            state.lookups += 1;

            let is_silent = reachable == Reachable::AllButSilentOne && host == SILENT_SERVICE;
            let delay = if is_silent { Duration::from_mins(1) } else { Duration::ZERO };
            ServiceAnswer { address: state.address, delay }
        };

        let identity = authority.issue(&hostnames(), CertificateValidity::Current);
        let latency = (!round_trip.is_zero()).then(|| Latency::exact(round_trip));
        let servers = PublicServices::on_listeners(listeners, &identity, latency, Arc::new(script));
        Ok(Self { state, _servers: servers })
    }

    /// Reports this address from now on, and starts to count the lookups again.
    pub(super) fn reset(&self, address: &str) {
        let address = address.parse().expect("an address");
        *self.state.lock().expect("no server panics") = State { address, lookups: 0 };
    }

    pub(super) fn lookups(&self) -> usize {
        self.state.lock().expect("no server panics").lookups
    }
}
