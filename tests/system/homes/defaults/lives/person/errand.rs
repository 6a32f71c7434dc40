//! What a person sets out to do, and the lives in which that happens.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use crate::homes::defaults::lives::life::{Life, LifeStep};
use crate::homes::defaults::random_home::{Wish, pick};
use dynflare_core::pacing::random::Random;
use dynflare_testkit::home_zones::{ZONES, full_name, value};

const OPTIONS: [&str; 7] = [
    "proxied=false",
    "proxied=true",
    "type=A",
    "type=AAAA",
    "type=A+AAAA",
    "paused=true",
    "paused=false",
];

const TRIES_OF_OFFERS: usize = 3;

/// The hostname for the LAN, and the option that gives it the public address instead.
const LAN_LABEL: &str = "nas";
const PUBLIC_SOURCE: &str = "source=";

#[derive(Clone, Debug)]
pub(crate) struct Errand {
    pub(super) goal: Goal,
    pub(super) place: Place,
    /// Decides the answers and the failures.
    pub(super) seed: u64,
}

#[derive(Clone, Debug)]
pub(super) enum Goal {
    /// An entry.
    Add(String),
    /// A hostname and an option.
    Set(String, &'static str),
    Remove(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Place {
    Terminal,
    WebUi,
}

impl Goal {
    fn add(label: &str) -> Self {
        Self::Add(full_name(label))
    }

    fn add_for_lan() -> Self {
        Self::Add(format!("cloudflare:{}:A:{LAN_LABEL}?source={}", ZONES[0], value("LAN")))
    }

    fn leave_lan() -> Self {
        Self::Set(full_name(LAN_LABEL), PUBLIC_SOURCE)
    }
}

impl Life {
    /// The situations in which a wrong step does the most harm. Each seed gives other answers.
    pub(crate) fn examples_with_person(seed: u64) -> Vec<Self> {
        let random = &mut Random::new(seed);
        let place = if seed % 3 == 2 { Place::Terminal } else { Place::WebUi };
        let mut errand = |goal| LifeStep::Errand(Errand { goal, place, seed: random.next_u64() });

        let list_vpn = LifeStep::List(Wish { label: "vpn", ..Wish::default() });
        let second_server = LifeStep::EditDashboard("vpn=4,VPS".to_owned());
        let remove_vpn = errand(Goal::Remove(full_name("vpn")));
        let mut lives = vec![
            Self::example("@=4+", vec![errand(Goal::add_for_lan()), errand(Goal::leave_lan())]),
            Self::example("*=4", vec![errand(Goal::add("photos"))]),
            Self::example("", vec![LifeStep::VpnStarts, errand(Goal::add("www"))]),
            Self::example("vpn=4", vec![list_vpn, second_server, remove_vpn]),
        ];

        // An offer has many more ways through it.
        for _ in 0..TRIES_OF_OFFERS {
            lives.push(Self::example("@=4+ blog=VPS ftp=VPS", vec![errand(Goal::add("blog"))]));
            lives.push(Self::example("@=OLD4 www=OLD4 @.net=OLD4", vec![errand(Goal::add("@"))]));
        }

        for life in &mut lives {
            life.is_daemon = place == Place::WebUi;
        }
        lives
    }

    /// The random life with this seed, but a person runs its tasks, and some more.
    pub(crate) fn with_person(seed: u64) -> Self {
        let mut life = Self::generate(seed);
        let random = &mut Random::new(!seed);
        life.is_daemon = random.chance(3, 4);

        // These sites share a server, so adding one of them brings an offer of the others.
        let server = pick(random, &["4", "4+", "OLD4", "OLD4+", "VPS"]);
        life.zones = format!("{} blog={server} ftp={server} blog.net={server}", life.zones);

        let mut labels = vec!["blog"];
        for step in &mut life.steps {
            let Some(goal) = goal_instead_of(step, &mut labels, random) else { continue };

            let uses_web_ui = life.is_daemon && random.chance(3, 4);
            let place = if uses_web_ui { Place::WebUi } else { Place::Terminal };
            *step = LifeStep::Errand(Errand { goal, place, seed: random.next_u64() });
        }
        life
    }
}

/// `labels` are the hostnames that the user has probably listed. `None` if the step stays.
fn goal_instead_of(
    step: &LifeStep,
    labels: &mut Vec<&'static str>,
    random: &mut Random,
) -> Option<Goal> {
    match step {
        LifeStep::Add(wish) => {
            labels.push(wish.label);
            Some(Goal::Add(wish.entry()))
        }
        LifeStep::List(wish) => {
            labels.push(wish.label);
            None
        }
        LifeStep::Remove(label) => Some(Goal::Remove(full_name(label))),
        LifeStep::Fail(_, failing) => goal_instead_of(failing, labels, random),
        LifeStep::Restart => match random.below(6) {
            0 => None,
            1 | 2 => Some(Goal::add("blog")),
            3 if labels.contains(&LAN_LABEL) => Some(Goal::leave_lan()),
            3 => {
                labels.push(LAN_LABEL);
                Some(Goal::add_for_lan())
            }
            _ => Some(Goal::Set(full_name(pick(random, labels)), pick(random, &OPTIONS))),
        },
        _ => None,
    }
}
