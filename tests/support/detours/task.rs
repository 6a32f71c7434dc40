//! The random homes and tasks. [`dynflare_testkit::home_zones`] explains the notation of the
//! records.

use super::home::SavedToken;
use dynflare_core::pacing::random::Random;
use dynflare_testkit::home_zones::full_name;

/// Whether the program may ask the system's resolver, as it does to guess a provider.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Resolver {
    Allowed,
    Avoided,
}

/// The records, and the label of a hostname to add whose record must be written.
const ADDITIONS: [(&str, &str); 10] = [
    ("@=4 www=4 @.net=4", "new"),
    ("@=4+ cloud=4+", "vpn"),
    ("@=OLD4 mail=OLD4 @.net=OLD4", "@"),
    ("@=OLD4+ www=OLD4+ ftp=OLD4", "@"),
    ("@=VPS+ blog=VPS+ ftp=VPS mail=VPS", "blog"),
    ("@=OLD4+", "vpn"),
    ("*=4+ shop=VPS,VPS6", "shop"),
    ("@=4 blog.net=4 shop.net=4", "vpn.net"),
    ("@=4 @.net=OLD4 www.net=OLD4", "@.net"),
    ("@=4+ @.net=OLD4+ ftp.net=OLD4", "@.net"),
];

/// A button on the page of a hostname, and the setting that the user changes before they press it.
const CHANGES: [(&str, Option<(&str, &str)>); 6] = [
    ("Remove, and delete the DNS records", None),
    ("Remove, but keep the DNS records", None),
    ("Pause", None),
    ("Save", Some(("ttl", "120"))),
    ("Save", Some(("proxied", "true"))),
    ("Save", Some(("type", "AAAA"))),
];

/// A notification service, and its field in which the user names the server.
const SERVICES: [(&str, &str); 3] =
    [("gotify", "base_url"), ("ntfy", "base_url"), ("ntfy", "topic")];

#[derive(Debug)]
pub(super) struct Task {
    pub(super) zones: &'static str,
    pub(super) entries: &'static str,
    pub(super) saved_token: SavedToken,
    pub(super) goal: Goal,
    pub(super) resolver: Resolver,
}

#[derive(Debug)]
pub(super) enum Goal {
    Add(String),
    Change(&'static str, Option<(&'static str, &'static str)>),
    ReplaceToken,
    Notify { service: &'static str, server_key: &'static str },
}

impl Task {
    pub(super) fn generate(seed: u64, resolver: Resolver) -> Self {
        let random = &mut Random::new(seed);
        let of_home = |goal| Self {
            zones: "home=4,6",
            entries: "'home.example.org'",
            saved_token: SavedToken::BothZones,
            goal,
            resolver,
        };

        match random.below(12) {
            0 => of_home(Goal::ReplaceToken),
            1 | 2 => {
                let (button, setting) = pick(random, &CHANGES);
                of_home(Goal::Change(button, setting))
            }
            3 | 4 => {
                let (service, server_key) = pick(random, &SERVICES);
                of_home(Goal::Notify { service, server_key })
            }
            _ => {
                let (zones, label) = pick(random, &ADDITIONS);
                let goal = Goal::Add(full_name(label));
                let lacking = if label.ends_with("net") {
                    SavedToken::FirstZone
                } else {
                    SavedToken::BothZones
                };
                let saved_token = pick(random, &[lacking, lacking, SavedToken::ReadOnly]);
                Self { zones, entries: "", saved_token, goal, resolver }
            }
        }
    }

    pub(super) fn start_page(&self) -> String {
        match self.goal {
            Goal::Add(_) => "add",
            Goal::Change(..) => "name?name=home.example.org",
            Goal::ReplaceToken => "credentials",
            Goal::Notify { .. } => "notifications",
        }
        .to_owned()
    }

    pub(super) fn has_new_token(&self) -> bool {
        matches!(self.goal, Goal::ReplaceToken) || self.saved_token != SavedToken::BothZones
    }

    /// After a saved token has been refused, Dynflare guesses the provider for another one.
    pub(super) fn allows_read_only_token(&self) -> bool {
        self.resolver == Resolver::Allowed
            || self.has_new_token()
            || !matches!(self.goal, Goal::Add(_))
    }
}

pub(super) fn pick<T: Copy>(random: &mut Random, choices: &[T]) -> T {
    choices[usize::try_from(random.below(choices.len() as u64)).expect("an index")]
}
