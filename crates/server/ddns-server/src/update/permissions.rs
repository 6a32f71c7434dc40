//! Checks whether a postponed update is still permitted, because the account, its credentials or
//! its names may have changed since the request.

use crate::update::account::UpdateAccount;
use crate::update::handler::UpdateAccountIdentity;
use dynflare_core::record::RrSetKey;
use dynflare_server_settings::NamePattern;
use std::collections::HashMap;
use std::sync::Arc;

/// The permissions of all accounts in the current configuration, and of those in the shared
/// database. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct UpdatePermissions {
    configured: Arc<AccountsByName>,
    shared: Arc<AccountsByName>,
}

type AccountsByName = HashMap<Arc<str>, (UpdateAccountIdentity, UpdateAccount)>;

impl UpdatePermissions {
    /// Creates the permissions of these accounts.
    pub fn of(accounts: &[UpdateAccount]) -> Self {
        let entry = |account: &UpdateAccount| {
            (Arc::clone(&account.name), (account.identity(), account.clone()))
        };
        Self { configured: Arc::new(accounts.iter().map(entry).collect()), shared: Arc::default() }
    }

    /// The permissions with those of further accounts. Existing accounts take precedence.
    #[must_use]
    pub fn with(&self, further: &Self) -> Self {
        Self { configured: Arc::clone(&self.configured), shared: Arc::clone(&further.configured) }
    }

    /// The permission that covers a name and type. `None` if the account no longer exists, has
    /// other credentials than at the time of the request, or may not update this record.
    pub fn allow(&self, identity: &UpdateAccountIdentity, key: &RrSetKey) -> Option<&NamePattern> {
        let name = &identity.account;
        let (current, account) = self.configured.get(name).or_else(|| self.shared.get(name))?;
        let has_family =
            key.rtype.family().is_some_and(|family| account.families.contains(&family));
        account.matching_pattern(&key.name).filter(|_| has_family && current == identity)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::update::tests::quick;
    use dynflare_core::address::Family;
    use dynflare_core::name::DomainName;
    use dynflare_core::record::RecordType;
    use std::assert_matches;

    #[test]
    fn an_update_stays_permitted_while_account_credentials_and_names_are_unchanged() {
        let name = |text: &str| DomainName::parse(text).expect("a name");
        let key = |text: &str, rtype| RrSetKey { name: name(text), rtype };
        let names = ["*.lab.example.org", "nas.lab.example.org"];
        let account = UpdateAccount {
            name: "home".into(),
            password: Some(quick("right")),
            token: None,
            names: names.iter().map(|text| text.parse().expect("a pattern")).collect(),
            reserved_names: Arc::default(),
            families: vec![Family::V4],
        };
        let (identity, permissions) =
            (account.identity(), UpdatePermissions::of(std::slice::from_ref(&account)));
        let exactly = NamePattern::Exact(name("nas.lab.example.org"));
        assert_eq!(
            permissions.allow(&identity, &key("nas.lab.example.org", RecordType::A)),
            Some(&exactly)
        );
        let below = permissions.allow(&identity, &key("a.lab.example.org", RecordType::A));
        assert_matches!(below, Some(NamePattern::Subdomains(_)));
        assert_eq!(permissions.allow(&identity, &key("a.lab.example.org", RecordType::Aaaa)), None);
        assert_eq!(permissions.allow(&identity, &key("lab.example.org", RecordType::A)), None);
        let configured =
            UpdatePermissions::of(&[UpdateAccount { names: Vec::new(), ..account.clone() }]);
        let may = |permissions: &UpdatePermissions| {
            permissions.allow(&identity, &key("nas.lab.example.org", RecordType::A)).is_some()
        };
        assert!(may(&UpdatePermissions::default().with(&permissions)));
        assert!(!may(&configured.with(&permissions)), "the configuration takes precedence");
        for other in [
            UpdateAccount { name: "away".into(), ..account.clone() },
            UpdateAccount { password: Some(quick("right")), ..account.clone() },
            UpdateAccount { password: None, ..account },
        ] {
            assert_eq!(
                UpdatePermissions::of(&[other])
                    .allow(&identity, &key("nas.lab.example.org", RecordType::A)),
                None
            );
        }
    }
}
