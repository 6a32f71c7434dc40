//! The settings of an account at any provider. Only this module distinguishes their kinds.

use crate::cloudflare::{Cloudflare, CloudflareCredential, CloudflareSettings};
use crate::custom_api::settings::CustomApiSettings;
use crate::exec::{ExecAdapter, ExecProviderSettings};
use crate::registry::FieldVisibility;
use crate::rfc2136::Rfc2136;
use crate::rfc2136::settings::{Rfc2136Server, Rfc2136Settings};
use crate::update_url::{self, UpdateUrlAdapter, UpdateUrlDefinition};
use crate::{Adapter, ProviderAccount, RequestBudgets, custom_api, rest};
use dynflare_core::Timestamp;
use dynflare_net::Network;
use dynflare_net::debug_log::SecretKnowledge;
use dynflare_net::resource::Resource;
use dynflare_net::secret::Secret;
use std::sync::Arc;

/// The settings of one account, with its secrets.
#[derive(Clone, Debug)]
pub enum AccountSettings {
    /// Cloudflare.
    Cloudflare(CloudflareSettings),
    /// A program of the user.
    Exec(ExecProviderSettings),
    /// An HTTP API that the user describes.
    Http(Box<CustomApiSettings>),
    /// A server that supports DNS UPDATE.
    Rfc2136(Rfc2136Settings),
    /// An update URL that the user describes, with the credentials.
    CustomUpdateUrl(Box<(UpdateUrlDefinition, ProviderAccount)>),
    /// Any other provider, whose settings are simple fields.
    Fields(ProviderAccount),
}

impl AccountSettings {
    /// Creates the adapter, which sends nothing until its first call. `None` if the settings are
    /// invalid.
    pub fn open(
        &self,
        network: &Network,
        budgets: &RequestBudgets,
        clock: fn() -> Timestamp,
    ) -> Option<Adapter> {
        Some(match self {
            Self::Cloudflare(settings) => {
                Adapter::Records(Arc::new(Cloudflare::new(settings.clone(), network, budgets)))
            }
            Self::Exec(settings) => Adapter::RrSets(Arc::new(ExecAdapter::new(settings.clone()))),
            Self::Http(settings) => custom_api::open(settings, network),
            Self::Rfc2136(settings) => {
                Adapter::RrSets(Arc::new(Rfc2136::new(settings.clone(), network).ok()?))
            }
            Self::CustomUpdateUrl(custom) => {
                let (definition, account) = &**custom;
                let adapter = UpdateUrlAdapter::new(definition.clone(), account, network).ok()?;
                Adapter::Push(Arc::new(adapter))
            }
            Self::Fields(account) => match update_url::open(account, network) {
                Some(opened) => opened.ok()?,
                None => rest::open(account, network, budgets, clock)?,
            },
        })
    }

    /// The values of the account by their keys, if it only consists of texts. Otherwise, the list
    /// is empty.
    pub fn fields(&self) -> Vec<(&'static str, Secret, FieldVisibility)> {
        match self {
            Self::Cloudflare(settings) => match &settings.credential {
                CloudflareCredential::Token(token) => {
                    vec![("token", token.clone(), FieldVisibility::Secret)]
                }
                CloudflareCredential::GlobalKey { email, key } => vec![
                    ("email", Secret::new(email.as_str()), FieldVisibility::Plain),
                    ("key", key.clone(), FieldVisibility::Secret),
                ],
            },
            Self::Fields(account) => account
                .fields
                .iter()
                .map(|(key, value)| (*key, value.clone(), account.visibility(key)))
                .collect(),
            Self::Exec(_) | Self::Http(_) | Self::Rfc2136(_) | Self::CustomUpdateUrl(_) => {
                Vec::new()
            }
        }
    }

    /// All secrets, so that they can be masked.
    pub fn secrets(&self) -> Vec<Secret> {
        match self {
            Self::Http(settings) => settings.secrets.values().cloned().collect(),
            Self::Rfc2136(settings) => settings.key.iter().map(|key| key.secret.clone()).collect(),
            Self::CustomUpdateUrl(custom) => {
                let (definition, account) = &**custom;
                definition.secrets(account)
            }
            Self::Cloudflare(settings) => match &settings.credential {
                CloudflareCredential::Token(key) | CloudflareCredential::GlobalKey { key, .. } => {
                    vec![key.clone()]
                }
            },
            // An external program manages its own secrets.
            Self::Exec(_) => Vec::new(),
            Self::Fields(account) => account.secrets(),
        }
    }

    /// Whether [`Self::secrets`] has everything in the requests that is secret.
    pub fn secret_knowledge(&self) -> SecretKnowledge {
        match self {
            Self::Http(_) | Self::CustomUpdateUrl(_) => SecretKnowledge::Partial,
            Self::Cloudflare(_) | Self::Exec(_) | Self::Rfc2136(_) | Self::Fields(_) => {
                SecretKnowledge::Complete
            }
        }
    }

    /// The file or the program that the adapter uses.
    pub fn local_resource(&self) -> Option<Resource> {
        match self {
            Self::Exec(settings) => Some(Resource::program(&settings.command)),
            Self::Fields(account) => {
                account.find_value("ca_file").map(|file| Resource::File(file.into()))
            }
            Self::Cloudflare(_) | Self::Http(_) | Self::Rfc2136(_) | Self::CustomUpdateUrl(_) => {
                None
            }
        }
    }

    /// The hosts that the adapter contacts, including those for logins.
    pub fn hosts(&self) -> Vec<String> {
        let urls = match self {
            Self::Cloudflare(settings) => vec![settings.base.clone()],
            Self::Exec(_) => Vec::new(),
            Self::Http(settings) => {
                let read = settings.read.iter().map(|read| &read.request);
                read.chain([&settings.write]).map(|request| request.base.clone()).collect()
            }
            Self::Rfc2136(settings) => {
                let server = settings.server.parse::<Rfc2136Server>();
                return server.into_iter().map(|server| server.0.host).collect();
            }
            Self::CustomUpdateUrl(custom) => {
                let (definition, account) = &**custom;
                update_url::servers(definition, account)
            }
            Self::Fields(account) => match update_url::builtin(account.provider.id) {
                Some(definition) => update_url::servers(definition, account),
                None => rest::servers(account),
            },
        };
        urls.iter().map(|url| url.host().to_owned()).collect()
    }

    /// Whether DNS queries can show what was written to the account.
    pub fn has_dns_records(&self) -> bool {
        !matches!(self, Self::Fields(account) if !account.provider.has_dns_records())
    }

    /// The settings of the name server, if the account is at one that supports DNS UPDATE.
    pub fn name_server(&self) -> Option<&Rfc2136Settings> {
        if let Self::Rfc2136(settings) = self { Some(settings) } else { None }
    }
}
