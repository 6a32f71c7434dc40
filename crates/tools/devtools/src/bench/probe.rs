//! Checks the simulated round trip with single requests, sent by the program's HTTP client in this
//! process.

use crate::bench::child::DurationStats;
use dynflare_net::http::{Client, HttpRequest, Method};
use dynflare_net::{ConnectionRoute, NetError, Network, NetworkSettings};
use dynflare_testkit::http_server::{handler, reply};
use dynflare_testkit::slow::{self, Latency};
use dynflare_testkit::tls::CertificateAuthority;
use std::time::{Duration, Instant};

/// The durations of single requests.
pub(super) struct Probe {
    /// One request on a new connection: three round trips.
    pub(super) fresh: DurationStats,
    /// Five requests at once on a warm HTTP/2 connection: one round trip.
    pub(super) together: DurationStats,
}

const COUNT: usize = 11;

pub(super) async fn measure(away: Duration) -> Result<Probe, String> {
    let authority = CertificateAuthority::new();
    let server = slow::https(
        &authority.loopback(),
        Latency::exact(away),
        handler(|_| async { reply(200, "ok") }),
    )
    .await;
    let ca_files = vec![authority.file().to_owned()];
    let network =
        Network::new(NetworkSettings { ca_files, user_agent: "dynflare/bench".to_owned() });
    // Reads the trust store first, because this is not part of the measurement.
    network
        .trust_store()
        .config(dynflare_net::connection::tls::HTTP)
        .await
        .map_err(|error| error.to_string())?;
    let base = server.base().parse().map_err(|error| format!("{}: {error}", server.base()))?;
    let (mut fresh, mut together) = (Vec::new(), Vec::new());
    for _ in 0..COUNT {
        let client =
            Client::new(&network, std::clone::Clone::clone(&base), ConnectionRoute::default());
        let began = Instant::now();
        get(&client).await.map_err(|error| error.to_string())?;
        fresh.push(began.elapsed());
        let began = Instant::now();
        tokio::try_join!(get(&client), get(&client), get(&client), get(&client), get(&client))
            .map_err(|error| error.to_string())?;
        together.push(began.elapsed());
    }
    Ok(Probe {
        fresh: DurationStats::of(fresh.into_iter()),
        together: DurationStats::of(together.into_iter()),
    })
}

async fn get(client: &Client) -> Result<(), NetError> {
    let timeout = Duration::from_secs(10);
    let request = HttpRequest {
        method: Method::GET,
        path: "/".to_owned(),
        headers: Vec::new(),
        body: None,
        timeout,
        limit: 4096,
    };
    client.send(request).await.map(|_| ())
}
