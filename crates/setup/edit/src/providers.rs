//! Finds the provider that a user means, and the credentials to ask for.

use dynflare_config::{Environment, secret_from_variables};
use dynflare_net::text::suggest::{nearest, quoted_alternatives};
use dynflare_provider::registry::{
    self, AccountField, AdapterKind, FieldRequirement, FieldVisibility, ProviderInfo,
};

/// The maximum number of suggestions.
const MAX_SIMILAR: usize = 6;

/// The providers that can be set up with questions.
pub fn all() -> Vec<&'static ProviderInfo> {
    let is_offered = |info: &&ProviderInfo| {
        // The questions are about names in DNS, which a list or a pool does not have.
        let takes_names = info.has_dns_records() || info.adapter == AdapterKind::Push;
        takes_names && !info.setup_fields().is_empty() && info.closed().is_none()
    };
    registry::all().into_iter().filter(is_offered).collect()
}

/// The provider with this ID or name.
pub fn find(text: &str) -> Result<&'static ProviderInfo, String> {
    if let Some(advice) = update_url_advice(text, "the name of its provider") {
        return Err(advice);
    }

    let word = text.trim().to_lowercase();
    match registry::all()
        .into_iter()
        .find(|info| info.id == word || info.name.to_lowercase() == word)
    {
        Some(info) if info.setup_fields().is_empty() => Err(format!(
            "`{}` can only be set up in the configuration file: {}",
            info.id, info.docs
        )),
        Some(info) => Ok(info),
        None if word.is_empty() => Err("a provider is required".to_owned()),
        None => Err(match similar(text).as_slice() {
            [] => {
                format!("unknown provider `{text}`; run `dynflare providers` to list all providers")
            }
            similar => {
                let ids = quoted_alternatives(similar.iter().map(|info| info.id));
                format!("unknown provider `{text}`; did you mean {ids}?")
            }
        }),
    }
}

/// The advice if the user has pasted an update URL in place of something else. It does not repeat
/// the URL, which contains a secret.
pub fn update_url_advice(answer: &str, expected: &str) -> Option<String> {
    let is_url = ["http://", "https://"].iter().any(|scheme| answer.trim().starts_with(scheme));
    let guide = dynflare_provider::exec::INFO.docs;
    is_url.then(|| {
        format!("this is a URL; enter only {expected}, or to use the whole URL, see {guide}")
    })
}

/// The providers whose names contain this text, or the one that it may be a misspelling of.
pub fn similar(text: &str) -> Vec<&'static ProviderInfo> {
    let word = text.trim().to_lowercase();
    let all = all();
    let contains_word = |info: &&ProviderInfo| {
        info.id.contains(&word) || info.searchable_name().to_lowercase().contains(&word)
    };

    let mut found = Vec::new();
    if word.len() > 2 {
        found.extend(all.iter().copied().filter(contains_word).take(MAX_SIMILAR));
    }
    if found.is_empty() {
        found.extend(nearest(&word, all.iter().map(|info| info.id)).and_then(registry::find));
    }
    found
}

/// The fields that the user is asked for. Optional settings that are not secret have good defaults.
pub fn asked_fields(info: &ProviderInfo) -> impl Iterator<Item = &'static AccountField> {
    let is_asked = |field: &&AccountField| {
        field.requirement == FieldRequirement::Required
            || field.choice.is_some()
            || field.visibility == FieldVisibility::Secret
    };
    info.setup_fields().iter().filter(is_asked)
}

/// The providers whose required credentials are all in variables. Those with DNS records come
/// first.
pub fn in_variables(environment: &Environment) -> Vec<&'static ProviderInfo> {
    let mut found = all();
    found.retain(|info| has_credentials_in(environment, info));
    found.sort_by_key(|info| !info.has_dns_records());
    found
}

fn has_credentials_in(environment: &Environment, info: &ProviderInfo) -> bool {
    let is_set = |field: &AccountField| {
        secret_from_variables(&field.variables(info.id), field.key, field.lines, environment)
            .is_some()
    };
    AccountField::is_complete_account(info.setup_fields(), is_set)
}

#[cfg(test)]
mod tests {
    #[test]
    fn asks_for_each_choice_of_credentials_but_not_for_optional_settings() {
        let keys = |id| {
            let info = super::find(id).expect("a provider");
            let mut keys: Vec<&str> = super::asked_fields(info).map(|field| field.key).collect();
            keys.sort_unstable();
            keys
        };
        assert_eq!(keys("spdyn"), ["password", "token", "username"]);
        assert_eq!(keys("pubyun"), ["password", "username"]);
    }

    #[test]
    fn only_providers_that_take_names_are_offered() {
        let ids: Vec<&str> = super::all().iter().map(|info| info.id).collect();
        assert!(ids.contains(&"cloudflare") && ids.contains(&"pihole"), "{ids:?}");
        assert!(!ids.iter().any(|id| id.starts_with("cloudflare-")), "{ids:?}");
    }
}
