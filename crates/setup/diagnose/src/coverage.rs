//! Finds out whether Dynflare keeps a hostname up to date, and what to advise if it does not.
//!
//! `dynflare add` is only right for a hostname of which discovery knows nothing. For the excluded
//! `admin.example.org`, it would publish the address that the user has hidden.

use dynflare_config::{RecordSettings, Settings};
use dynflare_core::desired::apps::AppNeed;
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_core::saved_state::left_name::LeftName;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::hint::Hint;
use dynflare_messages::step::{HintStep, current_list};
use dynflare_net::text::suggest::nearest;
use dynflare_report::address_notes::advice::for_stranded_records;
use dynflare_report::existing_names::left_reason;

/// The configured records and the apps, after the platforms have been asked.
#[derive(Clone, Copy)]
pub(crate) struct NameCoverage<'a> {
    pub(crate) settings: &'a Settings,
    pub(crate) state: &'a SavedState,
    /// Whether a platform has not answered, so that apps may be missing.
    pub(crate) has_silent_platform: bool,
}

/// What discovery does with a record in public DNS.
pub(crate) enum AppCoverage {
    Running,
    Stopped,
    /// The app has ended, and its record has stayed. This is the advice for it.
    Stranded(String),
    LeftAlone(LeftName),
    Excluded,
    /// Only a local DNS server such as Pi-hole gets the hostname.
    LocalOnly,
    /// A platform that has not answered may have the hostname.
    Unknown,
}

impl<'a> NameCoverage<'a> {
    /// `None` if the hostname has nothing to do with discovery.
    pub(crate) fn app(&self, key: &RrSetKey) -> Option<AppCoverage> {
        let name = &key.name;
        let discovery = self.settings.discovery.as_ref()?;
        if !discovery.has_domain_of(name) {
            return None;
        }
        if discovery.is_excluded_from_public_dns(name) {
            return Some(AppCoverage::Excluded);
        }
        if let Some(records) = self.settings.stranded_records(self.state).get(name) {
            return Some(AppCoverage::Stranded(for_stranded_records(records, self.settings)));
        }

        let Some(request) = self.state.apps.requests(discovery.grace).remove(name) else {
            return self.has_silent_platform.then_some(AppCoverage::Unknown);
        };
        let mut accounts = discovery.accounts_for(name).into_iter().map(|(account, _)| account);
        let Some(account) = accounts.find(|account| !discovery.is_local_account(account)) else {
            return Some(AppCoverage::LocalOnly);
        };

        let saved_key = AccountRrSetKey { account: account.to_owned(), key: key.clone() };
        Some(match (self.state.left_name(&saved_key), request.need) {
            (Some(left), _) => AppCoverage::LeftAlone(left.clone()),
            (None, AppNeed::Running) => AppCoverage::Running,
            (None, AppNeed::Stopped | AppNeed::Ended) => AppCoverage::Stopped,
        })
    }

    /// Whether `records` has a hostname, which discovery then skips.
    pub(crate) fn is_configured(&self, name: &DomainName) -> bool {
        self.settings.known_records().any(|record| record.app.is_none() && record.name() == name)
    }

    /// The settings of the record that visitors get: its own, or those of a wildcard.
    pub(crate) fn record(&self, key: &RrSetKey) -> Option<&'a RecordSettings> {
        // If two accounts have the hostname, the record with a source is the one for the LAN.
        let own = self.public_records().filter(|record| record.key() == key);
        if let Some(record) = own.min_by_key(|record| record.source.is_some()) {
            return Some(record);
        }

        // A record that Dynflare does not update still hides the wildcard.
        match self.app(key) {
            Some(
                AppCoverage::LeftAlone(LeftName { wildcard: None, .. }) | AppCoverage::Stranded(_),
            ) => None,
            _ => self.wildcard(key),
        }
    }

    /// The settings of the closest wildcard above a record.
    pub(crate) fn wildcard(&self, key: &RrSetKey) -> Option<&'a RecordSettings> {
        let wildcards = self.public_records().filter(|record| is_wildcard_for(record.key(), key));
        wildcards.max_by_key(|record| record.name().as_str().len())
    }

    /// The other hostname that the user may have meant.
    pub(crate) fn similar_name(&self, name: &DomainName) -> Option<String> {
        let known = self.settings.known_records().map(RecordSettings::name);
        let others = known.filter(|other| *other != name).map(DomainName::as_str);
        nearest(name.as_str(), others).map(str::to_owned)
    }

    /// The configured records, and those that apps have in public DNS.
    fn public_records(&self) -> impl Iterator<Item = &'a RecordSettings> {
        self.settings
            .known_records()
            .filter(|record| record.app.is_none() || self.is_public_app(record))
    }

    fn is_public_app(&self, record: &RecordSettings) -> bool {
        let discovery = self.settings.discovery.as_ref();
        let is_local =
            discovery.is_some_and(|discovery| discovery.is_local_account(&record.account));
        let is_left_alone = self.state.left_name(&record.account_rrset_key()).is_some();
        !is_local && !is_left_alone && !record.has_ended()
    }
}

impl AppCoverage {
    /// What to do if visitors do not get this machine's address.
    pub(crate) fn hint(&self) -> Hint {
        match self {
            Self::Running => "an app has this hostname; to see what happens to its record, run \
                              `dynflare plan`"
                .into(),
            Self::Stopped => {
                "start the app; Dynflare only updates its hostname while it runs".into()
            }
            Self::Stranded(advice) => format!("its app has stopped; {advice}").into(),
            Self::LeftAlone(left) => format!(
                "check the record at your provider, because Dynflare leaves it alone ({})",
                left_reason(left, &Cleaner::default())
            )
            .into(),
            Self::Excluded => "no action needed if the hostname is private; it gets no public \
                               record, because it is in `exclude` of `[discovery]`"
                .into(),
            Self::LocalOnly => {
                "no action needed if the app is private; `domains` of `[discovery]` \
                                only gives it a record in your local DNS server"
                    .into()
            }
            Self::Unknown => "an app may have this hostname, but a platform in `[discovery]` has \
                              not answered; to see why, run `dynflare doctor`"
                .into(),
        }
    }
}

/// Completes the advice about a hostname that is neither configured nor an app's.
pub(crate) fn add_hint(advice: &str, entry: &str, similar_name: Option<&str>) -> Hint {
    let question = similar_name.map(|similar| format!("did you mean `{similar}`?"));

    Hint::from(question.unwrap_or_default())
        .and(advice)
        .and(HintStep::Add(vec![entry.to_owned()]).hint(&current_list()))
}

fn is_wildcard_for(candidate: &RrSetKey, key: &RrSetKey) -> bool {
    candidate.rtype == key.rtype
        && candidate.name.is_wildcard()
        && candidate
            .name
            .parent()
            .is_some_and(|parent| parent != key.name && key.name.is_within(&parent))
}
