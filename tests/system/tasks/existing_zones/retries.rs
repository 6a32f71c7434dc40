//! The user accepts the offered hostnames, Cloudflare fails, and the user tries again.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::answers::{OPEN_OFFER, at_terminal};
use super::open_offer::NOTHING_TICKED;
use super::owner::{ZoneOwner, default_answers};
use dynflare_testkit::cloudflare::ScriptedFailure;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

const OUTDATED: &str = "@=OLD4 @.net=OLD4 mail=OLD4";

const TYPED: &str = "guided=true&names=example.org";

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
async fn the_web_ui_offers_the_accepted_hostnames_again_with_their_ticks() {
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

        let hidden = if keeps_form { default_answers(&page) } else { String::new() };
        page = visitor.submit(&page, "/add", &format!("{TYPED}&{hidden}")).await;
        while page.body.contains("action=\"confirm\"") {
            page = visitor.submit(&page, "/confirm", &default_answers(&page)).await;
        }
        page.shows(&["Added "]);
        assert_eq!(owner.zone(), "@=4 @.net=4 mail=4");
        assert!(owner.config().contains("cloudflare:example.net:A:"), "{}", owner.config());
    }
}

#[dynflare_testkit::test]
async fn the_web_ui_keeps_none_of_them_and_a_tick_that_was_changed_after_going_back() {
    let owner = ZoneOwner::new(OUTDATED).await;
    let (_daemon, mut visitor, first) = owner.open_web_ui().await;
    let offer = visitor.submit(&first, "/add", TYPED).await;
    let answers = default_answers(&offer);

    let cloudflare = &owner.lab.cloudflare;
    cloudflare.fail_all(Some(ScriptedFailure::html(502, "Bad Gateway")));
    let failed = visitor.submit(&offer, "/confirm", &format!("{answers}&update=none")).await;
    cloudflare.fail_all(None);
    let again = visitor.submit(&failed, "/add", TYPED).await;
    assert!(!again.body.contains("Update the ticked ones"), "{}", again.body);
    assert!(!again.body.contains(NOTHING_TICKED));

    cloudflare.fail_all(Some(ScriptedFailure::html(502, "Bad Gateway")));
    let answers = default_answers(&again);
    visitor.submit(&again, "/confirm", &answers).await;
    let failed = visitor.submit(&again, "/confirm", &format!("{answers}&also=example.net")).await;

    cloudflare.fail_all(None);
    let ticks = default_answers(&visitor.submit(&failed, "/add", TYPED).await);
    assert!(ticks.contains("also=example.net") && !ticks.contains("also=mail"), "{ticks}");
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
