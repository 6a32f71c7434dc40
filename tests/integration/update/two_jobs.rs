//! Two cron jobs share a state directory, and have different passwords at No-IP.

use crate::support::program::dynflare;
use crate::support::state::pass_time;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::future::ready;
use std::sync::{Arc, Mutex, MutexGuard};

/// A refusal that is not part of the dyndns2 protocol, and so may be retried after an hour.
const UNAUTHORIZED: &str = "Unauthorized";

/// What the provider does with the hostnames of each job, which start with its name.
#[derive(Default)]
struct Provider {
    refusals: BTreeMap<char, &'static str>,
    /// The job of each request.
    requests: String,
}

struct Machine {
    folder: Folder,
    provider: Arc<Mutex<Provider>>,
    server: TestHttpServer,
}

impl Machine {
    async fn new() -> Self {
        let provider = Arc::new(Mutex::new(Provider::default()));
        let shared = Arc::clone(&provider);
        let server = TestHttpServer::http(handler(move |request| {
            let query = request.uri().query().unwrap_or_default();
            let job = if query.contains("hostname=a") { 'a' } else { 'b' };

            let mut provider = shared.lock().expect("the mutex is not poisoned");
            provider.requests.push(job);
            let body = provider.refusals.get(&job).copied().unwrap_or("good");
            ready(reply(if body == UNAUTHORIZED { 401 } else { 200 }, body))
        }))
        .await;
        Self { folder: Folder::new(), provider, server }
    }

    fn provider(&self) -> MutexGuard<'_, Provider> {
        self.provider.lock().expect("the mutex is not poisoned")
    }

    fn take_requests(&self) -> String {
        std::mem::take(&mut self.provider().requests)
    }

    /// Runs a job with this password, and the address that ends with this number.
    async fn run(&self, job: char, password: &str, host: u8) -> i32 {
        let Self { folder, server, .. } = self;
        let text = format!(
            "version = 1\nrecords = ['noip:example.org:A:{job}']\nconfirm = false\nquorum = 1\n\
             pool = ['static:203.0.113.{host}']\nallow = ['203.0.113.0/24']\n[providers.noip]\n\
             base_url = '{}'\nusername = 'user'\npassword = 'env:SECRET'\n",
            server.base()
        );
        let config = folder.file("dynflare.toml", &text).display().to_string();
        let state = folder.path().join("state").display().to_string();

        let update = dynflare(["update", "--config", &config, "--state-dir", &state]);
        update.env("SECRET", password).run().await.code
    }

    /// Runs both jobs, and lets five minutes pass.
    async fn run_both(&self, host: u8) -> [bool; 2] {
        let codes = [self.run('a', "secret-a", host).await, self.run('b', "secret-b", host).await];
        pass_time(&self.folder.path().join("state"), 300);
        codes.map(|code| code == 0)
    }
}

#[dynflare_testkit::test]
async fn a_job_does_not_end_the_wait_of_the_other_one_and_is_not_paused_by_it() {
    let refusals = ["badauth", "abuse", "911"];
    for (has_worked, refusal) in [false, true].into_iter().cartesian_product(refusals) {
        let machine = Machine::new().await;
        if has_worked {
            assert_eq!(machine.run_both(1).await, [true, true]);
            machine.take_requests();
        }

        machine.provider().refusals.insert('a', refusal);
        for host in [2, 2, 3] {
            assert_eq!(machine.run_both(host).await, [false, true], "{refusal}");
        }
        assert_eq!(machine.take_requests(), "abb", "{has_worked}, {refusal}");

        machine.provider().refusals.clear();
        assert_eq!(machine.run('a', "corrected", 3).await, 0);
        assert_eq!(machine.take_requests(), "a");
    }
}

#[dynflare_testkit::test]
async fn both_jobs_wait_if_both_are_refused() {
    for refusal in ["badauth", "911"] {
        let machine = Machine::new().await;
        machine.run_both(1).await;
        machine.take_requests();

        machine.provider().refusals = [('a', refusal), ('b', refusal)].into();
        for _ in 0..3 {
            assert_eq!(machine.run_both(2).await, [false, false]);
        }
        assert_eq!(machine.take_requests(), "ab", "{refusal}");
    }
}

#[dynflare_testkit::test]
async fn the_success_of_one_job_does_not_end_a_wait_that_the_other_one_may_retry_after() {
    let machine = Machine::new().await;
    machine.run_both(1).await;
    machine.take_requests();

    machine.provider().refusals.insert('a', UNAUTHORIZED);
    for _ in 0..3 {
        assert_eq!(machine.run_both(2).await, [false, true]);
    }
    assert_eq!(machine.take_requests(), "ab");
}
