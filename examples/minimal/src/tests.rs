//! Updates over TLS at a fake Cloudflare. The client refuses addresses for documentation, so the
//! services report those of public resolvers. Nothing is sent there.

mod ipv6;
mod proxy;
mod records;
mod vote;

use super::{Arguments, Cloudflare, agent, update::update_all};
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::tls::CertificateAuthority;
use std::cell::RefCell;
use tokio::net::TcpListener;
use ureq::tls::{Certificate, RootCerts};

const ZONE: &str = "example.org";
const HOME: &str = "home.example.org";
const TOKEN: &str = "0123456789012345678901234567890123456789";
const OLD: &str = "198.51.100.4";
const TRUTH: &str = "9.9.9.9";
const LIE: &str = "9.9.9.10";
const SILENCE: &str = "";

/// A zone at a fake Cloudflare, and the client's credentials for it.
struct Lab {
    cloudflare: FakeCloudflare,
    credentials: Vec<(&'static str, String)>,
    authority: CertificateAuthority,
}

/// What a run prints, line by line.
#[derive(Debug, Default, PartialEq)]
struct Output {
    changes: Vec<String>,
    errors: Vec<String>,
}

impl Lab {
    fn new(records: impl IntoIterator<Item = FakeRecord>) -> Self {
        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        cloudflare.add_zone(FakeZone::new(ZONE));
        for record in records {
            cloudflare.add_record(ZONE, record);
        }

        let credentials = vec![("Authorization", format!("Bearer {TOKEN}"))];
        Self { cloudflare, credentials, authority: CertificateAuthority::new() }
    }

    /// Starts an IP lookup service that always gives this answer.
    async fn service(&self, host: &str, answer: &str) -> TestHttpServer {
        let answer = answer.to_owned();
        let respond = handler(move |_| {
            let answer = answer.clone();
            async move {
                if answer == SILENCE {
                    std::future::pending::<()>().await;
                }
                reply(200, format!("{answer}\n"))
            }
        });

        let listener = TcpListener::bind((host, 0)).await.expect("a free port");
        TestHttpServer::https_on(listener, &self.authority.loopback(), respond)
    }

    /// Runs the client with services that give these answers.
    async fn update(&self, line: &str, answers: &[&str]) -> Output {
        let host = if line.contains("AAAA:") { "::1" } else { "127.0.0.1" };

        let mut services = Vec::new();
        for answer in answers {
            services.push(self.service(host, answer).await);
        }
        self.run(line, &services).await
    }

    /// Runs the client with these services. The line has options, and records such as `A:home`.
    async fn run(&self, line: &str, services: impl IntoIterator<Item = &TestHttpServer>) -> Output {
        let mut words = Vec::new();
        for word in line.split(' ') {
            if word.starts_with('-') {
                words.push(word.to_owned());
            } else {
                words.extend(["-r".to_owned(), format!("cloudflare:{ZONE}:{word}")]);
            }
        }
        for service in services {
            words.extend(["-s".to_owned(), format!("{}/?key=s3cret", service.base())]);
        }
        let args = Arguments::parse(words.into_iter()).expect("valid arguments");

        let identity = self.authority.loopback();
        let server = TestHttpServer::https(&identity, self.cloudflare.handler()).await;
        let root = Certificate::from_pem(self.authority.pem().as_bytes()).expect("a certificate");
        let agent = agent(RootCerts::new_with_certs(&[root]));
        let api = Cloudflare::new(agent, server.base(), self.credentials.clone());

        let run = move || {
            let changes = RefCell::new(Vec::new());
            let errors = update_all(&api, &args, |line| changes.borrow_mut().push(line.to_owned()));
            Output { changes: changes.into_inner(), errors }
        };
        tokio::task::spawn_blocking(run).await.expect("no panic")
    }

    /// The contents of the records of [`HOME`] that have this type.
    fn home(&self, kind: &str) -> Vec<String> {
        self.cloudflare.contents(ZONE, HOME, kind)
    }
}

impl Output {
    /// The output of a run without errors.
    fn of_changes(changes: &[&str]) -> Self {
        Self { changes: changes.iter().map(ToString::to_string).collect(), errors: Vec::new() }
    }

    /// The error of a run that has printed nothing else.
    #[track_caller]
    fn only_error(&self) -> &str {
        assert!(self.changes.is_empty() && self.errors.len() == 1, "{self:?}");
        &self.errors[0]
    }
}
