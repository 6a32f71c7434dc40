//! The owners of random homes give random answers to all questions. Afterwards, their records must
//! be those that they have confirmed, including the proxy and the TTL.
//!
//! What is expected follows only from the earlier records, the typed options, the answers, and the
//! text that the user has seen.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::open_offer::NOTHING_TICKED;
use super::owner::{ZoneOwner, default_answers, proxy_choices};
use super::random_homes::{accepted_name, sample};
use crate::support::visitor::{Response, Visitor};
use dynflare_core::pacing::random::Random;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::home_zones::{self, full_name, value};
use dynflare_testkit::ordinary_homes::OrdinaryHome;
use dynflare_testkit::requirements::installed;
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};

const AUTOMATIC_TTL: u32 = 1;
const SHORT_TTL: u32 = 60;
const TYPED_TTL: u32 = 900;

/// One home with the hostname that its owner types.
struct Case {
    owner: ZoneOwner,
    random: Random,
    before: Vec<FakeRecord>,
    /// The hostname with its options.
    typed: String,
    /// The hostname that gets an entry. It differs if an alias is typed.
    target: String,
    confirmed: Confirmed,
}

/// What the user has seen and answered.
#[derive(Debug, Default)]
struct Confirmed {
    /// All texts before the last answer.
    shown: String,
    /// What the last plan has said about each hostname.
    plan: BTreeMap<String, String>,
    selected: BTreeSet<String>,
    keeps_proxy: Option<bool>,
    shortens_ttl: Option<bool>,
}

/// How often the sample has reached the questions, so that the tests cannot pass without them.
#[derive(Debug, Default)]
struct Coverage {
    hidden_lan_records: usize,
    declined_proxies: usize,
    shortened_ttls: usize,
    selections: usize,
    plans: usize,
}

/// In every third home, all sites use the proxy, and the user types a hostname that only has a LAN
/// address so far. Only then does an existing record get the question about the proxy.
fn with_hidden_sites(mut home: OrdinaryHome) -> OrdinaryHome {
    let sites = if home.has_ipv6 { "@=4+,6+ www=>@+" } else { "@=4+ blog=4+" };
    home.records = format!("{sites} nas=LAN shop=VPS");
    "nas".clone_into(&mut home.typed);
    home.alias_option = "";
    home
}

fn homes() -> impl Iterator<Item = (u64, OrdinaryHome)> {
    let vary = |(seed, home)| (seed, if seed % 3 == 0 { with_hidden_sites(home) } else { home });
    (0..).zip(sample()).map(vary)
}

fn choose<T: Copy>(random: &mut Random, choices: &[T]) -> T {
    choices[usize::try_from(random.below(choices.len() as u64)).expect("an index")]
}

impl Case {
    async fn new(seed: u64, home: &OrdinaryHome) -> Self {
        let mut random = Random::new(seed);
        let mut before = home_zones::parse(&home.records);
        for records in before.chunk_by_mut(|one, other| one.name == other.name) {
            let ttl = choose(&mut random, &[SHORT_TTL, AUTOMATIC_TTL, 3600, 3600]);
            records.iter_mut().filter(|record| !record.proxied).for_each(|record| record.ttl = ttl);
        }

        let mut typed = accepted_name(home);
        if home.typed == home.typed_target() && home.typed != "nas" {
            let options = ["", "", "?ttl=900", "?proxied=true", "?proxied=false"];
            typed += choose(&mut random, &options);
        }

        let owner = ZoneOwner::with_records(before.clone()).await;
        if !home.has_ipv6 {
            owner.lab.folder.file("addresses", value("4"));
        }
        let target = full_name(home.typed_target());
        Self { owner, random, before, typed, target, confirmed: Confirmed::default() }
    }

    /// Returns whether the user has finished the command.
    async fn answer_at_terminal(&mut self, line: &str) -> bool {
        let selection = choose(&mut self.random, &["y", "n", "1"]);
        let bypass = choose(&mut self.random, &["y", "n", ""]);
        let shorten = choose(&mut self.random, &["y", "n", ""]);
        let consent = choose(&mut self.random, &["y", "y", "y", "y", "y", "y", "n"]);
        let rules = [
            (", or numbers]: ", selection),
            ("make the address public? [y/N]: ", bypass),
            ("make the address public? [y/n]: ", if bypass == "y" { "y" } else { "n" }),
            ("Continue? [y/N]: ", consent),
            (")? [Y/n]: ", shorten),
            ("Enter to skip): ", ""),
        ];
        let (shown, code) = self.owner.transcript(line, &rules).await;

        let is_cancelled = consent == "n" && shown.contains("Continue? [y/N]");
        assert_eq!(code != 0, is_cancelled, "{shown}");

        let last_question = ["]: ", "Enter to skip): "].map(|end| shown.rfind(end));
        let seen = &shown[..last_question.into_iter().max().flatten().unwrap_or_default()];
        let is_selected =
            |word: &str| word == selection || selection == "y" && word.parse::<u8>().is_ok();

        let confirmed = &mut self.confirmed;
        for line in seen.lines() {
            match line.split_whitespace().collect_vec()[..] {
                [number, name, ..] if is_selected(number) && name.contains('.') => {
                    confirmed.selected.insert(name.to_owned());
                }
                [name, "A:" | "AAAA:", ..] => {
                    confirmed.plan.entry(name.to_owned()).or_default().push_str(line);
                }
                _ => {}
            }
        }

        confirmed.keeps_proxy = shown.contains("Bypass it for").then_some(bypass != "y");
        confirmed.shortens_ttl = shown.contains("Shorten this time").then_some(shorten != "n");
        seen.clone_into(&mut confirmed.shown);
        !is_cancelled
    }

    /// Fills in each form that is sent to `path`. Returns the page after the last one.
    async fn answer_forms(
        &mut self,
        visitor: &mut Visitor,
        mut page: Response,
        path: &str,
    ) -> Response {
        while page.body.contains(&format!("action=\"{}\"", &path[1..])) {
            let (fields, lacks_selection) = self.fill_in(&page);
            page = visitor.submit(&page, path, &fields).await;
            if lacks_selection {
                page.shows(&[NOTHING_TICKED]);
            }
        }
        page
    }

    /// Returns the fields, and whether the user presses Enter on an open offer without a tick.
    fn fill_in(&mut self, page: &Response) -> (String, bool) {
        let confirmed = &mut self.confirmed;
        confirmed.shown += page.body.rsplit("<main").next().unwrap_or_default();
        confirmed.plan.clear();
        for entry in page.body.split("<dt>").skip(1) {
            let (name, rest) = entry.split_once("</dt><dd>").expect("a hostname");
            let (changes, _) = rest.split_once("</dd>").expect("its changes");
            confirmed.plan.insert(name.to_owned(), changes.replace('→', "->"));
        }

        let boxes = checkboxes(page);
        let is_box = |field: &str| boxes.iter().any(|(name, _)| field.starts_with(name));
        let mut fields = default_answers(page).split('&').map(str::to_owned).collect_vec();
        fields.retain(|field| !is_box(field));

        let is_open = page.body.contains(">Update all</button>");
        let buttons = if is_open { &["ticked", "ticked", "all", "none"][..] } else { &[""] };
        let button = choose(&mut self.random, buttons);
        if is_open {
            fields.push(format!("update={button}"));
            confirmed.selected.clear();
        }

        for field in proxy_choices(page) {
            let uses_proxy = choose(&mut self.random, &[true, false]);
            fields.push(format!("{field}={uses_proxy}"));
            confirmed.keeps_proxy = Some(uses_proxy);
        }

        for (name, value) in boxes {
            let is_ticked = choose(&mut self.random, &[true, false]);
            if is_ticked {
                fields.push(format!("{name}={value}"));
            }
            match name {
                "use_proxy" => confirmed.keeps_proxy = Some(is_ticked),
                "shorten_ttl" => confirmed.shortens_ttl = Some(is_ticked),
                "also" if button == "all" || (is_ticked && button != "none") => {
                    confirmed.selected.insert(value.to_owned());
                }
                _ => assert!(["also", "only_problems"].contains(&name), "{name} is unknown"),
            }
        }
        (fields.join("&"), button == "ticked" && confirmed.selected.is_empty())
    }

    /// Whether the user has typed this option, and was not told that it stays unapplied.
    fn is_promised(&self, option: &str) -> bool {
        self.typed == format!("{}?{option}", self.target)
            && !self.confirmed.shown.contains(&format!("{} {option}", self.target))
    }

    fn expected_proxy(&self, record: &FakeRecord) -> bool {
        let had_proxy = self.before.iter().any(|old| old.name == record.name && old.proxied);
        if record.name != self.target {
            return had_proxy;
        }

        let typed =
            self.is_promised("proxied=true") || (had_proxy && !self.is_promised("proxied=false"));
        self.confirmed.keeps_proxy.unwrap_or(typed)
    }

    fn expected_ttl(&self, record: &FakeRecord, old: Option<&FakeRecord>) -> u32 {
        let is_typed = record.name == self.target;
        if record.proxied {
            AUTOMATIC_TTL
        } else if is_typed && self.is_promised("ttl=900") {
            TYPED_TTL
        } else if is_typed && self.confirmed.shortens_ttl == Some(true) {
            SHORT_TTL
        } else {
            old.map_or(SHORT_TTL, |old| old.ttl)
        }
    }

    /// Runs an update check first, which must apply the setup, and must not undo anything.
    async fn check(&self, coverage: &mut Coverage) {
        self.owner.run("update").await.exits(0);
        let after = self.owner.records();
        let confirmed = &self.confirmed;
        let context = format!(
            "typed {} in `{}`, which became `{}`: {confirmed:#?}",
            self.typed,
            home_zones::describe(&self.before),
            home_zones::describe(&after)
        );

        for old in &self.before {
            let count = after.iter().filter(|record| is_same_set(old, record)).count();
            assert_eq!(count, 1, "{old:?}; {context}");
        }
        for record in &after {
            let old = self.before.iter().find(|old| is_same_set(old, record));
            assert_eq!(record.proxied, self.expected_proxy(record), "{record:?}; {context}");
            assert_eq!(record.ttl, self.expected_ttl(record, old), "{record:?}; {context}");
            if old.is_none_or(|old| old.content != record.content) {
                assert!(self.allows_address(record), "{record:?}; {context}");
            }
        }

        for name in confirmed.selected.iter().chain([&self.target]) {
            assert!(after.iter().any(|one| one.name == *name && is_own(one)), "{name}; {context}");
        }
        for (name, plan) in &confirmed.plan {
            for address in ["4", "6"].map(value).into_iter().filter(|one| plan.contains(one)) {
                let has_it =
                    |record: &FakeRecord| record.name == *name && record.content == address;
                let is_from_wildcard = plan.contains("(from *");
                assert!(
                    is_from_wildcard || after.iter().any(has_it),
                    "{name} lacks {address}; {context}"
                );
            }
        }

        let is_proxied = after.iter().any(|record| record.name == self.target && record.proxied);
        assert!(!is_proxied || confirmed.shortens_ttl.is_none(), "a needless question; {context}");
        coverage.count(self);
    }

    /// Whether the user has agreed that a record gets this new address.
    fn allows_address(&self, record: &FakeRecord) -> bool {
        let Confirmed { shown, plan, selected, keeps_proxy, .. } = &self.confirmed;
        let is_announced = record.rtype == "A"
            && *keeps_proxy == Some(false)
            && shown.contains("only gets your IPv4 address if it bypasses the proxy");
        let is_planned = plan.get(&record.name).is_none_or(|plan| plan.contains(&record.content));

        is_own(record)
            && (record.name == self.target || selected.contains(&record.name))
            && (is_planned || is_announced)
    }

    fn assert_unchanged(&self) {
        let facts = |records: &[FakeRecord]| {
            let ttls = records.iter().map(|one| (one.name.clone(), one.ttl)).sorted().collect_vec();
            (home_zones::describe(records), ttls)
        };
        assert_eq!(facts(&self.owner.records()), facts(&self.before));
    }
}

impl Coverage {
    fn count(&mut self, Case { confirmed, target, .. }: &Case) {
        let hides_lan_record = *target == full_name("nas") && confirmed.keeps_proxy == Some(true);
        self.hidden_lan_records += usize::from(hides_lan_record);
        self.declined_proxies += usize::from(confirmed.keeps_proxy == Some(false));
        self.shortened_ttls += usize::from(confirmed.shortens_ttl == Some(true));
        self.selections += usize::from(!confirmed.selected.is_empty());
        self.plans += usize::from(confirmed.plan.contains_key(target));
    }

    fn assert_complete(&self) {
        let Self { hidden_lan_records, declined_proxies, shortened_ttls, selections, plans } =
            *self;
        let counts = [hidden_lan_records, declined_proxies, shortened_ttls, selections, plans];
        assert!(!counts.contains(&0), "{self:?}");
    }
}

fn is_same_set(one: &FakeRecord, other: &FakeRecord) -> bool {
    one.name == other.name && one.rtype == other.rtype
}

fn is_own(record: &FakeRecord) -> bool {
    ["4", "6"].map(value).contains(&record.content.as_str())
}

/// The name and the value of each checkbox.
fn checkboxes(page: &Response) -> Vec<(&str, &str)> {
    let mut boxes = Vec::new();
    for tag in page.body.split(" type=\"checkbox\" name=\"").skip(1) {
        let (name, rest) = tag.split_once("\" value=\"").expect("a name");
        boxes.push((name, rest.split('"').next().unwrap_or_default()));
    }
    boxes
}

async fn check_at_terminal(command: fn(&Case) -> String) {
    if !installed(&["/usr/bin/python3"]) {
        return;
    }

    let mut coverage = Coverage::default();
    for (seed, home) in homes() {
        let mut case = Case::new(seed, &home).await;
        if case.answer_at_terminal(&command(&case)).await {
            case.check(&mut coverage).await;
        } else {
            case.assert_unchanged();
        }
    }
    coverage.assert_complete();
}

#[dynflare_testkit::test]
async fn add_writes_what_the_user_has_confirmed() {
    check_at_terminal(|case| format!("add {}", case.typed)).await;
}

#[dynflare_testkit::test]
async fn init_and_the_first_update_write_what_the_user_has_confirmed() {
    check_at_terminal(|case| case.owner.init_line(&case.typed)).await;
}

#[dynflare_testkit::test]
async fn the_web_ui_writes_what_the_user_has_confirmed() {
    let mut coverage = Coverage::default();
    for (seed, home) in homes() {
        let mut case = Case::new(seed, &home).await;
        let (mut daemon, mut visitor, first) = case.owner.open_web_ui().await;

        let fields = format!("guided=true&names={}", case.typed.replace('=', "%3D"));
        let question = visitor.submit(&first, "/add", &fields).await;
        case.answer_forms(&mut visitor, question, "/confirm").await.shows(&["Added "]);
        daemon.kill();
        case.check(&mut coverage).await;
    }
    coverage.assert_complete();
}

#[dynflare_testkit::test]
async fn the_setup_in_the_browser_and_the_first_update_write_what_the_user_has_confirmed() {
    let mut coverage = Coverage::default();
    for (seed, home) in homes() {
        let mut case = Case::new(seed, &home).await;
        let mut setup = case.owner.start_setup(&case.owner.init_line(&case.typed)).await;

        let form = setup.open().await;
        case.answer_forms(&mut setup.visitor, form, "/save").await.shows(&["Dynflare is set up"]);
        setup.process.finish().await.exits(0);
        case.check(&mut coverage).await;
    }
    coverage.assert_complete();
}
