//! The sentence about `update_unlisted` that `status`, `plan`, `doctor` and the web UI share.

use crate::hostname_search::held_back::HeldBackNote;
use crate::hostname_search::record_list;
use crate::words::join_some;
use dynflare_config::following::{self, FollowEffect, FollowObstacle};
use dynflare_config::{ClaimedNames, Origin, Settings};
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_core::saved_state::{AddressDoubt, RecordListKind, SavedState};
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::step::{setting_name, uses_variables};
use itertools::Itertools as _;
use serde::{Deserialize, Serialize};
use std::cell::LazyCell;
use std::collections::BTreeSet;

const ALL_FOLLOW: &str = "unlisted hostnames at Cloudflare follow your IP address, too";

/// What the status says about the hostnames that the configuration does not list.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FollowStatus {
    /// Whether they follow the address.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub updates_unlisted: bool,
    /// If the setting is on, the sentence that says so with all exceptions, or why they do not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unlisted_note: Option<String>,
    /// The same sentence for the web UI, where a button replaces its command.
    #[serde(skip)]
    pub page_note: Option<Hint>,
    /// What the web UI needs to offer the setting. `None` without a hostname at Cloudflare.
    #[serde(skip)]
    pub switch: Option<FollowSwitch>,
}

/// The setting, as the user can change it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FollowSwitch {
    /// Its value.
    pub is_on: bool,
    /// The line or the variable that sets the other value, if the user has a place for one.
    pub opposite: Option<String>,
}

impl FollowStatus {
    /// The status of a job with this effect.
    pub fn new(effect: FollowEffect, settings: Option<&Settings>, state: &SavedState) -> Self {
        let page_note = match effect {
            FollowEffect::Off => None,
            FollowEffect::Blocked(obstacle) => Some(describe_obstacle(obstacle).into()),
            FollowEffect::Active => Some(describe_following(settings, state)),
        };

        Self {
            updates_unlisted: effect == FollowEffect::Active,
            unlisted_note: page_note.as_ref().map(Hint::to_string),
            page_note,
            switch: settings.and_then(FollowSwitch::new),
        }
    }

    /// The sentence, if the setting is on.
    pub fn sentence(&self) -> Option<&str> {
        self.unlisted_note.as_deref()
    }
}

impl FollowSwitch {
    /// `None` without a hostname at Cloudflare.
    pub fn new(settings: &Settings) -> Option<Self> {
        if !following::has_cloudflare_hostname(settings) {
            return None;
        }

        let is_on = settings.general.update_unlisted.value;
        Some(Self { is_on, opposite: setting_text(!is_on, &record_list(settings), Some(settings)) })
    }
}

/// What the user writes to give the setting this value: where it is set now, or else next to the
/// hostnames. Home Assistant's Configuration tab has no field for it.
pub(crate) fn setting_text(
    value: bool,
    list: &RecordListKind,
    settings: Option<&Settings>,
) -> Option<String> {
    match (settings.map(|settings| &settings.general.update_unlisted.origin), list) {
        (Some(Origin::Variable(name)), _) => Some(format!("{name}={value}")),
        (Some(Origin::File { .. }), _) => Some(format!("update_unlisted = {value}")),
        (_, RecordListKind::File) if !uses_variables() => {
            Some(format!("update_unlisted = {value}"))
        }
        (_, RecordListKind::ConfigurationTab) => None,
        _ => Some(format!("DYNFLARE_UPDATE_UNLISTED={value}")),
    }
}

/// The sentence if no hostname follows although the setting is on.
pub fn describe_obstacle(obstacle: FollowObstacle) -> String {
    format!("unlisted hostnames do not follow your IP address, because {}", reason(obstacle))
}

/// The clause that follows "because".
pub fn reason(obstacle: FollowObstacle) -> &'static str {
    match obstacle {
        FollowObstacle::NoCloudflare => "none of your listed hostnames is at Cloudflare",
        FollowObstacle::Paused => "all your listed hostnames at Cloudflare are paused",
        FollowObstacle::NoPublicAddress => "each of your hostnames has its own source or uplink",
        FollowObstacle::NoSavedState => {
            "Dynflare cannot remember your IP address without a state directory that it can write"
        }
        FollowObstacle::Address(AddressDoubt::Static) => "the address is from a `static:` source",
        FollowObstacle::Address(AddressDoubt::OneOfSeveral) => {
            "Dynflare sees more than one Internet connection"
        }
    }
}

/// What the user can do instead.
pub fn remedy(obstacle: FollowObstacle) -> String {
    match obstacle {
        FollowObstacle::NoCloudflare => {
            "list one hostname at Cloudflare, and each hostname at another provider".to_owned()
        }
        FollowObstacle::Paused => "resume one of them".to_owned(),
        FollowObstacle::NoSavedState => {
            format!("set {} to a directory that Dynflare can write", setting_name("state_dir"))
        }
        FollowObstacle::NoPublicAddress | FollowObstacle::Address(_) => {
            "list each hostname instead".to_owned()
        }
    }
}

fn describe_following(settings: Option<&Settings>, state: &SavedState) -> Hint {
    let unlisted = state.unlisted();
    let claimed = LazyCell::new(|| ClaimedNames::decided(settings, state));

    // While a change is only planned or under way, the lists of the replaced address still apply.
    let mut addresses = unlisted.current_addresses();
    addresses.extend(unlisted.following().stays.keys());

    let mut blocked = None;
    let mut held_back: BTreeSet<&DomainName> = BTreeSet::new();
    for address in addresses {
        if let Some(doubt) = unlisted.doubt(address) {
            blocked = Some((RecordType::from(Family::of(address)), doubt));
            continue;
        }
        for (zone, names) in unlisted.held_back(address) {
            held_back.extend(names.iter().filter(|name| !claimed.contains(&zone.account, name)));
        }
    }

    let mut sentence = Hint::from(ALL_FOLLOW);
    if !held_back.is_empty() {
        let names = join_some(&held_back.into_iter().collect_vec());
        let exceptions =
            format!("{ALL_FOLLOW}, except {names}, and domains added since the last change");
        let advice = match HeldBackNote::find(state, settings) {
            Some(note) => note.sentence(),
            None => Hint::command("see `dynflare doctor`", HintAction::Diagnose),
        };
        sentence = Hint::from(exceptions).and(advice);
    }
    if let Some((rtype, doubt)) = blocked {
        let reason = reason(FollowObstacle::Address(doubt));
        sentence = sentence.and(format!("their {rtype} records do not follow, because {reason}"));
    }
    sentence
}
