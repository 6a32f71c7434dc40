//! The user accepts the offered hostnames, Cloudflare fails, and the user tries again.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::answers::{OPEN_OFFER, at_terminal};
use super::open_offer::NOTHING_TICKED;
use super::owner::{ZoneOwner, default_answers};
use crate::support::visitor::Response;
use dynflare_testkit::cloudflare::ScriptedFailure;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

const OUTDATED: &str = "@=OLD4 @.net=OLD4 mail=OLD4";

const TYPED: &str = "guided=true&names=example.org";

/// What a browser sends from the form below an error. Its hidden fields continue the task.
fn retry_of(failed: &Response) -> String {
    format!("{TYPED}&{}", default_answers(failed))
}

/// Cloudflare accepts one write in `example.org`, and then no further one, not even to undo it.
struct Outage {
    _api: TestHttpServer,
    has_ended: Arc<AtomicBool>,
}

impl Outage {
    async fn start(owner: &ZoneOwner) -> Self {
        let cloudflare = owner.lab.cloudflare.handler();
        let first_zone = owner.zone_id("example.org");
        let has_ended = Arc::new(AtomicBool::new(false));
        let works = Arc::clone(&has_ended);
        let has_written = AtomicBool::new(false);

        let api = TestHttpServer::http(handler(move |request| {
            let passes = request.method() == "GET"
                || works.load(Ordering::SeqCst)
                || (request.uri().path().contains(&first_zone)
                    && !has_written.swap(true, Ordering::SeqCst));
            let response = passes.then(|| cloudflare(request));
            async move {
                match response {
                    Some(response) => response.await,
                    None => reply(502, ""),
                }
            }
        }))
        .await;
        owner.configure(api.base());
        Self { _api: api, has_ended }
    }

    fn end(&self) {
        self.has_ended.store(true, Ordering::SeqCst);
    }
}

#[dynflare_testkit::test]
async fn the_web_ui_keeps_the_ticks_for_a_retry_but_not_for_a_new_start() {
    for keeps_form in [true, false] {
        let owner = ZoneOwner::new(OUTDATED).await;
        let outage = Outage::start(&owner).await;
        let (_daemon, mut visitor, first) = owner.open_web_ui().await;

        let mut page = visitor.submit(&first, "/add", TYPED).await;
        while page.body.contains("action=\"confirm\"") {
            let answers = format!("{}&update=all", default_answers(&page));
            page = visitor.submit(&page, "/confirm", &answers).await;
        }
        page.shows(&["These changes in DNS may remain"]);
        assert_eq!(owner.zone(), "@=4 @.net=OLD4 mail=4");
        outage.end();

        let answers = if keeps_form { retry_of(&page) } else { TYPED.to_owned() };
        page = visitor.submit(&page, "/add", &answers).await;
        while page.body.contains("action=\"confirm\"") {
            page = visitor.submit(&page, "/confirm", &default_answers(&page)).await;
        }
        page.shows(&["Added "]);

        let zone = if keeps_form { "@=4 @.net=4 mail=4" } else { "@=4 @.net=OLD4 mail=4" };
        assert_eq!(owner.zone(), zone);
        let config = owner.config();
        assert_eq!(config.contains("cloudflare:example.net:A:"), keeps_form, "{config}");
    }
}

#[dynflare_testkit::test]
async fn the_web_ui_keeps_none_of_them_and_a_tick_that_was_changed_after_going_back() {
    for (choices, zone) in [
        (&["update=none"][..], "@=4 @.net=OLD4 mail=OLD4"),
        (&["update=none", "update=ticked&also=example.net"], "@=4 @.net=4 mail=OLD4"),
    ] {
        let owner = ZoneOwner::new(OUTDATED).await;
        let (_daemon, mut visitor, first) = owner.open_web_ui().await;
        let offer = visitor.submit(&first, "/add", TYPED).await;

        // After each failure, the user goes back to the offer.
        let cloudflare = &owner.lab.cloudflare;
        cloudflare.fail_all(Some(ScriptedFailure::html(502, "Bad Gateway")));
        let mut retry = String::new();
        for choice in choices {
            let answers = format!("{}&{choice}", default_answers(&offer));
            let failed = visitor.submit(&offer, "/confirm", &answers).await;
            failed.shows(&["still apply"]);
            retry = retry_of(&failed);
        }

        cloudflare.fail_all(None);
        let mut page = visitor.submit(&offer, "/add", &retry).await;
        while page.body.contains("action=\"confirm\"") {
            assert!(!page.body.contains(NOTHING_TICKED));
            page = visitor.submit(&page, "/confirm", &default_answers(&page)).await;
        }
        page.shows(&["Added "]);
        assert_eq!(owner.zone(), zone);
    }
}

#[dynflare_testkit::test]
async fn a_terminal_prints_the_command_that_adds_all_accepted_hostnames() {
    let Some(owner) = at_terminal(OUTDATED).await else { return };
    let outage = Outage::start(&owner).await;

    let answers = [(OPEN_OFFER, "y"), ("Continue? [y/N]: ", "y")];
    let (shown, code) = owner.answer_any("add example.org", &answers).await;
    assert_ne!(code, 0, "{shown}");
    outage.end();

    let command = shown.split("to try again, run `dynflare ").nth(1).expect(&shown);
    let command = command.split('`').next().expect(&shown).replace('\'', "");
    let entries = command.split(" --").next().expect(&shown);
    owner.run(&format!("{entries} --yes")).await.exits(0);
    assert_eq!(owner.zone(), "@=4 @.net=4 mail=4");
}
