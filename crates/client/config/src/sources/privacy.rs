//! `privacy`: which operators may learn the public address from a query.
//!
//! With `provider-only`, these are the user's own machines and the DNS providers of the records,
//! which receive the address anyway. Any other source is an error if the user names it. Otherwise,
//! it is not in the pool.

use crate::keys::general::AddressDisclosure;
use crate::keys::layers::Layers;
use crate::keys::reader::ConfigReader;
use crate::records::record::RecordSettings;
use crate::values::diagnostic::{ConfigNotice, Diagnostic};
use crate::values::origin::ConfigLocation;
use crate::values::value::LocatedValue;
use dynflare_core::address::Family;
use dynflare_core::quorum::{QuorumRules, VotingRight};
use dynflare_messages::step::{setting_name, uses_variables};
use dynflare_net::text::suggest;
use dynflare_provider::cloudflare;
use dynflare_source::Source;
use itertools::Itertools;

/// The operators that receive the address anyway, in addition to the user.
pub(crate) struct AllowedOperators {
    operators: Vec<&'static str>,
    /// The location of the setting.
    location: Option<ConfigLocation>,
}

impl AllowedOperators {
    /// The operators for these records, or `None` if the setting does not limit them.
    pub(crate) fn of(
        privacy: AddressDisclosure,
        records: &[RecordSettings],
        layers: &Layers,
    ) -> Option<Self> {
        if privacy != AddressDisclosure::ProviderOnly {
            return None;
        }

        let operators =
            records.iter().filter_map(|record| source_operator(&record.account, layers));
        // No variable of another client contains the setting.
        let location = layers.location("privacy").filter(|_| layers.replaced_client.is_none());
        Some(Self { operators: operators.sorted().dedup().collect(), location: location.cloned() })
    }

    /// The default pool.
    pub(crate) fn pool(&self) -> Vec<Source> {
        Source::pool_for_operators(&self.operators)
    }

    /// Whether a source may learn the address.
    pub(crate) fn permits(&self, source: &Source) -> bool {
        source.is_limited_to_operators(&self.operators)
    }

    /// Checks the sources that the user names. Those of other operators are errors.
    pub(crate) fn check_sources(
        &self,
        sources: &[Source],
        items: &[LocatedValue],
        reader: &mut ConfigReader<'_>,
    ) {
        for (source, item) in sources.iter().zip(items) {
            if !self.permits(source) {
                let message = format!(
                    "`pool`: `{}` would reveal this machine's IP address to {}, but `privacy` is \
                     provider-only",
                    source.id, source.operator
                );
                let mut hint =
                    format!("remove it, or change {} to `open`", setting_name("privacy"));
                // Only a file has tables.
                if !uses_variables() {
                    hint.push_str(
                        "; if you run it yourself, set `operator = \"self\"` in its table",
                    );
                }
                reader.add(item.error(message).with_hint(hint).depending_on_run());
            }
        }
    }

    /// Gives the router a vote, unless the user has set `trust`: it replaces the external sources.
    pub(crate) fn trust_router(source: &mut Source, layers: &Layers) {
        let has_trust_setting =
            layers.sources.get(&source.id).is_some_and(|table| table.has("trust"));
        if source.is_router() && !has_trust_setting {
            source.vote = VotingRight::Full;
        }
    }

    /// Reports an address family that records need, if no source in the pool votes on it.
    pub(crate) fn check_families(
        &self,
        pool: &[Source],
        records: &[RecordSettings],
        reader: &mut ConfigReader<'_>,
    ) {
        for family in Family::BOTH {
            let is_voting = |source: &Source| {
                source.vote == VotingRight::Full && source.supports_family(family)
            };
            let is_needed = records.iter().any(|record| record.needs_pool_for(family));
            if !is_needed || pool.iter().any(is_voting) {
                continue;
            }

            let message = format!(
                "`pool` has no trusted source for {family}, and `privacy` is provider-only"
            );
            let router = match family {
                Family::V4 => "`router`, ",
                Family::V6 => "",
            };
            let hint = format!(
                "add {router}`interface`, or your own `echo:` or `tunnel:` source{}",
                self.provider_source().map_or_default(|id| format!(", or `{id}`"))
            );
            let location = reader.layers.location("pool").or(self.location.as_ref());
            reader.add(Diagnostic::without_location(message).at(location).with_hint(hint));
        }
    }

    /// A source of the DNS providers.
    fn provider_source(&self) -> Option<String> {
        let mut pool = self.pool().into_iter();
        pool.find(|source| !source.is_own()).map(|source| source.id)
    }

    /// The notice about the consequences: which operators decide on the address.
    pub(crate) fn notice(&self, pool: &[Source], rules: &QuorumRules) -> ConfigNotice {
        let voting = || pool.iter().filter(|source| source.vote == VotingRight::Full);
        let operators = voting().map(|source| source.operator.as_str()).unique().collect_vec();

        let router = voting().any(Source::is_router);
        let router_warning =
            if router { "; answers of the router can be forged on the local network" } else { "" };

        let message = if rules.quorum() == 1 {
            let order = if operators.is_empty() {
                "none".to_owned()
            } else {
                operators.join(", otherwise ")
            };
            format!(
                "with `privacy` = provider-only, a single source determines your IP address: \
                 {order}"
            )
        } else {
            let operators = suggest::quoted_list(operators.iter().copied());
            format!(
                "with `privacy` = provider-only, {} of these sources must agree: {operators}",
                rules.quorum()
            )
        };

        ConfigNotice::new_note(message, self.location.as_ref()).with_hint(format!(
            "a wrong answer would be published; by default, a majority of the IP lookup \
             services decides{router_warning}"
        ))
    }
}

/// The operator of the sources that the provider of an account runs, unless `base_url` may lead to
/// another one: anyone can run the software of deSEC or nsupdate.info, but not that of Cloudflare.
fn source_operator(account: &str, layers: &Layers) -> Option<&'static str> {
    let info = layers.provider(account)?;
    let has_other_server = layers.providers.get(account).is_some_and(|table| table.has("base_url"));
    if has_other_server && info.id != cloudflare::INFO.id {
        return None;
    }
    info.source_operator
}
