//! The accounts of `serve`: their permissions and the check of credentials.
//!
//! A password is checked slowly once. After that, a keyed digest of it is compared, whose key only
//! exists in the memory of this process. Neither a response nor its timing reveals whether an
//! account exists.

use crate::update::credential::ClientCredential;
use crate::update::handler::UpdateAccountIdentity;
use dynflare_core::address::{Family, HostId};
use dynflare_core::name::DomainName;
use dynflare_login::lockouts::CredentialDigest;
use dynflare_login::password::{HashedPassword, HashedToken, SecretKind, generate_secret};
use dynflare_net::secret::Secret;
use dynflare_server_settings::NamePattern;
use parking_lot::Mutex;
use ring::{digest, hmac};
use std::collections::HashMap;
use std::sync::Arc;

/// A configured account.
#[derive(Clone, Debug)]
pub struct UpdateAccount {
    /// The name, which is also the user name.
    pub name: Arc<str>,
    /// The hash of the password.
    pub password: Option<HashedPassword>,
    /// The hash of the token.
    pub token: Option<HashedToken>,
    /// The names that it may update.
    pub names: Vec<NamePattern>,
    /// The names that it may only update if they are listed exactly.
    pub reserved_names: Arc<[DomainName]>,
    /// The address families that it may update.
    pub families: Vec<Family>,
}

impl UpdateAccount {
    /// The permission that covers a name. An exact name takes precedence over a wildcard.
    pub fn matching_pattern(&self, name: &DomainName) -> Option<&NamePattern> {
        let grants = self.names.iter().filter(|pattern| pattern.matches(name));
        let is_wildcard = |pattern: &&NamePattern| matches!(pattern, NamePattern::Subdomains(_));
        grants
            .min_by_key(is_wildcard)
            .filter(|pattern| !(is_wildcard(pattern) && self.reserved_names.contains(name)))
    }

    /// The devices behind the router that uses this account.
    pub fn devices(&self) -> impl Iterator<Item = (&DomainName, HostId)> {
        self.names.iter().filter_map(|pattern| match pattern {
            NamePattern::Device(name, host_id) => Some((name, *host_id)),
            NamePattern::Exact(_) | NamePattern::Subdomains(_) => None,
        })
    }

    /// The identity of the account for updates, which changes with its credentials.
    pub fn identity(&self) -> UpdateAccountIdentity {
        let password = self.password.as_ref().map_or("", HashedPassword::as_str);
        let token = self.token.map_or_else(String::new, |token| token.to_string());
        let digest = digest::digest(&digest::SHA256, format!("{password}{token}").as_bytes());
        let digest = digest.as_ref().first_chunk().expect("invariant: SHA-256 has 32 octets");
        UpdateAccountIdentity {
            account: Arc::clone(&self.name),
            credentials: u64::from_be_bytes(*digest),
        }
    }
}

/// All accounts.
pub struct UpdateAccounts {
    by_name: HashMap<Arc<str>, AccountEntry>,
    by_token: HashMap<HashedToken, Arc<UpdateAccount>>,
    decoy: HashedPassword,
    pub(super) key: DigestKey,
}

struct AccountEntry {
    account: Arc<UpdateAccount>,
    /// As in [`UpdateAccountIdentity`].
    credentials: u64,
    /// The keyed digest of a password that was accepted.
    accepted: Mutex<Option<hmac::Tag>>,
}

/// The digests that identify a credential when login attempts are counted.
pub struct CredentialDigests {
    /// The digest of the user name, or 0 for a token.
    pub user: CredentialDigest,
    /// The digest of user name and secret.
    pub secret: CredentialDigest,
}

/// The random key of this process for digests of credentials.
#[derive(Clone)]
pub struct DigestKey(hmac::Key);

impl DigestKey {
    /// Generates a key.
    pub fn fresh() -> Result<Self, getrandom::Error> {
        let mut octets = [0; 32];
        getrandom::fill(&mut octets)?;
        Ok(Self(hmac::Key::new(hmac::HMAC_SHA256, &octets)))
    }

    /// Derives a key that other instances of the server can derive, too.
    pub fn from_shared_secret(secret: &[u8]) -> Self {
        let derived =
            hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), b"dynflare login digests");
        Self(hmac::Key::new(hmac::HMAC_SHA256, derived.as_ref()))
    }

    fn tag(&self, user: &str, secret: &str) -> hmac::Tag {
        hmac::sign(&self.0, text(user, secret).expose().as_bytes())
    }

    /// Compares in constant time.
    fn matches(&self, tag: &hmac::Tag, user: &str, secret: &str) -> bool {
        hmac::verify(&self.0, text(user, secret).expose().as_bytes(), tag.as_ref()).is_ok()
    }

    /// The beginning of the tag.
    fn digest(&self, user: &str, secret: &str) -> CredentialDigest {
        let tag = self.tag(user, secret);
        CredentialDigest::from_be_bytes(
            *tag.as_ref().first_chunk().expect("invariant: a tag has 32 octets"),
        )
    }
}

/// The length prefix makes the text unique for each pair.
fn text(user: &str, secret: &str) -> Secret {
    Secret::new(format!("{}:{user}{secret}", user.len()))
}

impl UpdateAccounts {
    /// Creates the account list. With the previous list and its key, accepted passwords stay
    /// accepted as long as their hash is unchanged.
    pub fn new(
        accounts: Vec<UpdateAccount>,
        key: DigestKey,
        previous: Option<&Self>,
    ) -> Result<Self, getrandom::Error> {
        let similar = accounts.iter().find_map(|account| account.password.as_ref());
        let decoy = match (previous, similar) {
            (Some(previous), _)
                if similar.is_none_or(|similar| similar.has_cost_of(&previous.decoy)) =>
            {
                previous.decoy.clone()
            }
            (_, Some(similar)) => similar.decoy()?,
            (_, None) => HashedPassword::from_password(&generate_secret(SecretKind::Password)?)?,
        };
        let (mut by_name, mut by_token) = (HashMap::new(), HashMap::new());
        for account in accounts.into_iter().map(Arc::new) {
            let old = previous.and_then(|previous| previous.by_name.get(&account.name));
            let same = old.filter(|old| old.account.password == account.password);
            let accepted = same.and_then(|old| *old.accepted.lock());
            if let Some(token) = account.token {
                by_token.insert(token, Arc::clone(&account));
            }
            let credentials = account.identity().credentials;
            let entry = AccountEntry { account, credentials, accepted: Mutex::new(accepted) };
            by_name.insert(Arc::clone(&entry.account.name), entry);
        }
        Ok(Self { by_name, by_token, decoy, key })
    }

    /// The digests of a credential. That of the secret changes with the account's password, because
    /// a wrong secret may be correct afterwards.
    pub fn digests(&self, credential: &ClientCredential) -> CredentialDigests {
        match credential {
            ClientCredential::Password { user, secret } => {
                let credentials = self.entry(credential).map_or(0, |entry| entry.credentials);
                let secret = self.key.digest(user, secret.expose()) ^ credentials;
                CredentialDigests { user: self.key.digest(user, ""), secret }
            }
            ClientCredential::Token(token) => {
                CredentialDigests { user: 0, secret: self.key.digest("", token.expose()) }
            }
        }
    }

    /// The account with the user name of a credential.
    fn entry(&self, credential: &ClientCredential) -> Option<&AccountEntry> {
        let ClientCredential::Password { user, .. } = credential else { return None };
        self.by_name.get(user.as_str())
    }

    /// The name of the account with this user name, if it exists. Only for the log.
    pub fn account_name(&self, credential: &ClientCredential) -> Option<&str> {
        self.entry(credential).map(|entry| &*entry.account.name)
    }

    /// The account of a credential that needs no slow check: a token, or a password that was
    /// accepted before.
    pub fn check_cached(&self, credential: &ClientCredential) -> Option<Arc<UpdateAccount>> {
        // A lookup by hash needs no constant-time comparison, because its timing reveals nothing
        // about the token.
        let by_token = |token| self.by_token.get(&HashedToken::from_token(token)).cloned();
        match credential {
            ClientCredential::Token(token) => by_token(token),
            ClientCredential::Password { user, secret } => {
                by_token(secret).filter(|account| *account.name == **user).or_else(|| {
                    let entry = self.entry(credential)?;
                    let accepted = (*entry.accepted.lock())?;
                    self.key
                        .matches(&accepted, user, secret.expose())
                        .then(|| Arc::clone(&entry.account))
                })
            }
        }
    }

    /// The hash for the slow check of a credential. If there is no such account, it is a decoy.
    pub fn password_hash(&self, credential: &ClientCredential) -> &HashedPassword {
        self.entry(credential)
            .and_then(|entry| entry.account.password.as_ref())
            .unwrap_or(&self.decoy)
    }

    /// Stores the result of a successful slow check and returns the account.
    pub fn remember(
        &self,
        credential: &ClientCredential,
        checked: &HashedPassword,
    ) -> Option<Arc<UpdateAccount>> {
        let ClientCredential::Password { user, secret } = credential else { return None };
        // The accounts may have been reloaded during the check.
        let entry = self
            .entry(credential)
            .filter(|entry| entry.account.password.as_ref() == Some(checked))?;
        *entry.accepted.lock() = Some(self.key.tag(user, secret.expose()));
        Some(Arc::clone(&entry.account))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::update::tests::quick;

    fn name(text: &str) -> DomainName {
        DomainName::parse(text).expect("a name")
    }

    fn account(account_name: &str, password: &HashedPassword) -> UpdateAccount {
        UpdateAccount {
            name: account_name.into(),
            password: Some(password.clone()),
            token: Some(HashedToken::from_token(&Secret::new(format!("token of {account_name}")))),
            names: vec![
                "home.example.org".parse().expect("a pattern"),
                "*.lab.example.org".parse().expect("a pattern"),
            ],
            reserved_names: Arc::default(),
            families: Family::BOTH.to_vec(),
        }
    }

    fn shown(user: &str, secret: &str) -> ClientCredential {
        ClientCredential::Password { user: user.into(), secret: Secret::new(secret) }
    }

    #[test]
    fn an_account_may_only_update_its_names() {
        let account = account("home", &quick("x"));
        for may in
            ["home.example.org", "a.lab.example.org", "a.b.lab.example.org", "*.lab.example.org"]
        {
            assert!(account.matching_pattern(&name(may)).is_some(), "{may}");
        }
        for not in [
            "lab.example.org",
            "xlab.example.org",
            "a.home.example.org",
            "*.example.org",
            "example.org",
        ] {
            assert!(account.matching_pattern(&name(not)).is_none(), "{not}");
        }
    }

    #[test]
    fn an_accepted_password_is_remembered_and_others_need_a_slow_check() {
        let right_hash = quick("right");
        let accounts = vec![account("home", &right_hash), account("away", &quick("else"))];
        let accounts = UpdateAccounts::new(accounts, DigestKey::fresh().expect("randomness"), None)
            .expect("randomness");
        assert!(
            accounts.check_cached(&shown("home", "right")).is_none(),
            "no password has been accepted yet"
        );
        let hash = accounts.password_hash(&shown("home", "right")).clone();
        assert_eq!(hash, right_hash);
        assert!(accounts.remember(&shown("home", "right"), &hash).is_some());
        assert!(accounts.check_cached(&shown("home", "right")).is_some());
        assert!(accounts.check_cached(&shown("home", "wrong")).is_none());
        assert!(accounts.check_cached(&shown("away", "right")).is_none());
        assert!(accounts.check_cached(&shown("unknown", "right")).is_none());
        let decoy = accounts.password_hash(&shown("unknown", "right")).clone();
        assert!(
            decoy != right_hash && decoy.as_str().contains("m=8,t=1,p=1"),
            "the decoy takes as long to check as a real hash"
        );
        let token = |text: &str| ClientCredential::Token(Secret::new(text));
        assert!(
            accounts
                .check_cached(&token("token of away"))
                .is_some_and(|account| &*account.name == "away")
        );
        assert!(accounts.check_cached(&token("unknown token")).is_none());
        assert!(accounts.check_cached(&shown("away", "token of away")).is_some());
        assert!(accounts.check_cached(&shown("home", "token of away")).is_none());
    }

    #[test]
    fn a_reload_only_keeps_accepted_passwords_with_the_same_hash() {
        let (same, other) = (quick("right"), quick("other"));
        let key = DigestKey::fresh().expect("randomness");
        let accounts = vec![account("home", &same), account("away", &same)];
        let previous = UpdateAccounts::new(accounts, key.clone(), None).expect("randomness");
        for user in ["home", "away"] {
            assert!(previous.remember(&shown(user, "right"), &same).is_some());
        }
        let accounts = vec![account("home", &same), account("away", &other)];
        let after = UpdateAccounts::new(accounts, key, Some(&previous)).expect("randomness");
        assert!(after.check_cached(&shown("home", "right")).is_some());
        assert!(after.check_cached(&shown("away", "right")).is_none());
        assert!(
            after.remember(&shown("away", "right"), &same).is_none(),
            "a check against the previous hash does not count"
        );
    }
}
