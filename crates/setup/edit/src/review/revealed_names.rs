//! Finds the hostnames with which a task would make a hidden address public, whether the user has
//! typed them, has accepted them from an offer, or has pressed a button.
//!
//! | a hostname | a person | piped answers | other scripts |
//! |---|---|---|---|
//! | is refused by the [admission](dynflare_core::decision::admission) | is asked | are asked if it leaves a proxied wildcard, and else refused | are refused |
//! | loses its own proxy, or that of its wildcard | is asked | are asked | get a warning |
//! | [may be the first](AddressVisibility) to show the address | is asked | | |

use crate::EditError;
use crate::address_visibility::{AddressVisibility, connection_addresses, offers_proxy};
use crate::concerns::{ConcernKind, NameConcern};
use crate::entries::list_names;
use crate::entry_parts::{EntryEdit, EntryOptions};
use crate::file_edit::FileEdit;
use crate::prepared::{PreparedEdit, TaskKind};
use crate::review::Audience;
use dynflare_cli_common::exit::Exit;
use dynflare_core::name::DomainName;
use dynflare_core::plan::PlanRefusal;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::record::zone::{RevealedAddress, has_proxy};
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_messages::problem::Problem;
use dynflare_report::revealed_address::{OptionPlace, explain_refusal};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// The hostnames about which the user is asked.
#[derive(Clone, Default)]
pub struct RevealedNames {
    names: BTreeSet<DomainName>,
    /// The records whose entries get `proxied=false` if the user agrees. Update checks and later
    /// tasks would otherwise refuse them, or ask again.
    needing_option: BTreeSet<AccountRrSetKey>,
}

impl RevealedNames {
    /// `verdicts` is the plan of a round. Fails if the audience cannot be asked about a refusal.
    pub(super) fn find(
        edit: &PreparedEdit,
        verdicts: &[RecordEvent],
        audience: Audience,
    ) -> Result<Self, EditError> {
        let mut revealed = Self::default();
        let mut refused: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for event in verdicts {
            let Some(address) = askable_refusal(event) else { continue };
            let name = &event.key.name;

            let is_expected = audience == Audience::PipedAnswers && leaves_proxy(edit, name);
            if audience == Audience::Person || is_expected {
                revealed.add(event);
            } else {
                refused.entry(address).or_default().push(name);
            }
        }
        if !refused.is_empty() {
            return Err(refusal(edit, refused));
        }

        if audience == Audience::Person && !verdicts.is_empty() {
            for event in first_direct_records(edit, verdicts)? {
                revealed.add(event);
            }
        }
        Ok(revealed)
    }

    fn add(&mut self, event: &RecordEvent) {
        self.names.insert(event.key.name.clone());
        self.needing_option.insert(event.account_rrset_key());
    }

    /// Adds the hostnames that lose the proxy.
    pub(super) fn add_concerns(&mut self, concerns: &[NameConcern]) {
        for concern in concerns {
            if let ConcernKind::RevealsAddress(name) = &concern.kind {
                self.names.insert(name.clone());
            }
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.names.is_empty()
    }

    pub(super) fn is_within(&self, other: &Self) -> bool {
        self.names.is_subset(&other.names)
    }

    /// Takes out the hostnames to which the user has agreed.
    pub(super) fn forget(&mut self, agreed: &Self) {
        self.names.retain(|name| !agreed.names.contains(name));
    }

    pub(super) fn save_consent(self, edit: &mut PreparedEdit) -> Result<(), EditError> {
        let settings = edit.draft.settings_without_secrets()?;
        let change = EntryEdit::of_options(EntryOptions::from_iter([("proxied", "false")]));

        let mut edits = BTreeMap::new();
        for record in settings.all_records() {
            let key = record.account_rrset_key();
            if self.needing_option.contains(&key)
                && let Some(named) = edit.named.get_mut(&key)
            {
                named.note_options(&change.options);
                edits.insert(record.text.clone(), change.clone());
            }
        }
        if edits.is_empty() { Ok(()) } else { edit.apply(&FileEdit::ChangeEntries(edits)) }
    }

    /// Those that the user has accepted from an offer, and can therefore leave out.
    pub(super) fn offered_in(&self, edit: &PreparedEdit) -> BTreeSet<DomainName> {
        let offered = edit.named.iter().filter(|(_, named)| named.was_offered);
        let names = offered.map(|(key, _)| &key.key.name);
        names.filter(|name| self.names.contains(*name)).cloned().collect()
    }

    /// The hostnames, for a question.
    pub fn list(&self) -> String {
        list_names(&self.names)
    }

    pub(super) fn statement(&self) -> String {
        format!(
            "You use Cloudflare's proxy, which hides your IP address. {} would not use it, so \
             anyone could look the address up.",
            self.list()
        )
    }
}

/// What a record of the task would reveal, if that is why the round has refused it.
fn askable_refusal(event: &RecordEvent) -> Option<&RevealedAddress> {
    let RecordOutcome::Refused(PlanRefusal::RevealsAddress(revealed)) = &event.outcome else {
        return None;
    };
    event.with_consent.is_some().then_some(revealed)
}

/// Whether a proxied wildcard answers for a hostname so far.
fn leaves_proxy(edit: &PreparedEdit, name: &DomainName) -> bool {
    let zones = edit.zone_listings.zones();
    zones.iter().any(|zone| zone.answer(name).wildcard().is_some_and(has_proxy))
}

fn refusal(
    edit: &PreparedEdit,
    refused: BTreeMap<&RevealedAddress, Vec<&DomainName>>,
) -> EditError {
    let verb = if edit.kind == TaskKind::Add { "add" } else { "change" };

    let mut problems = Vec::new();
    for (revealed, names) in refused {
        let title = format!("cannot {verb} {}", list_names(names.into_iter().unique()));
        let explanation = Box::new(explain_refusal(revealed, OptionPlace::Entry));
        problems.push(Problem { explanation, ..Problem::error(title) });
    }
    EditError::Failed(problems, Exit::Failed)
}

/// The records that the task gives an address of this connection without the proxy, unless another
/// record shows that connection anyway.
fn first_direct_records<'e>(
    edit: &PreparedEdit,
    verdicts: &'e [RecordEvent],
) -> Result<Vec<&'e RecordEvent>, EditError> {
    let plan = verdicts.iter().map(RecordEvent::with_assumed_consent).collect_vec();
    let settings = edit.draft.settings_without_secrets()?;
    let zones = edit.zone_listings.zones();

    let mut visibility = AddressVisibility::of_zones(zones.iter().map(AsRef::as_ref));
    visibility.add_listed(&settings, &edit.saved_state()?, &edit.draft);
    visibility.add_planned(plan.iter().copied(), &edit.draft);

    let addresses = plan.iter().flat_map(|event| connection_addresses(event)).collect();
    if !visibility.may_hide(&addresses) {
        return Ok(Vec::new());
    }

    let becomes_direct = |event: &&RecordEvent| {
        event.outcome.is_pending()
            && edit.named.contains_key(&event.account_rrset_key())
            && offers_proxy(&edit.draft, &event.account)
            && !connection_addresses(event).is_empty()
            && event.planned_addresses().proxy.is_none()
            && event.is_proxied() != Some(true)
    };
    Ok(plan.into_iter().filter(becomes_direct).collect())
}
