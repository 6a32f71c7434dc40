//! The notes about an app that has stopped, and about a platform without hostnames.

use crate::discovery::AppListing;
use dynflare_config::{DiscoverySettings, NginxFolder, PlatformSettings};
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::duration::format_wait;
use dynflare_messages::problem::Problem;
use dynflare_messages::shell::without_commands;
use dynflare_report::words::{join_and, join_some, stranded_hint};
use itertools::Itertools as _;

/// Cleans a message that repeats labels. The output would otherwise complete a command in a label
/// as if it were Dynflare's own advice.
pub(crate) fn quote_labels(message: &str, cleaner: &Cleaner) -> String {
    without_commands(&cleaner.clean(message))
}

/// What happens to the records of an app that has stopped. `None` if Dynflare manages none.
pub(super) fn stop_note(
    discovery: &DiscoverySettings,
    state: &SavedState,
    name: &DomainName,
    app: &str,
) -> Option<String> {
    let mut deleted = Vec::new();
    let mut kept = Vec::new();
    for (account, can_delete) in discovery.accounts_for(name) {
        for rtype in [RecordType::A, RecordType::Aaaa] {
            let key = RrSetKey { name: name.clone(), rtype };
            let key = AccountRrSetKey { account: account.to_owned(), key };
            let known = state.known_rrset_values(&key);
            if known.managed.is_empty() {
                continue;
            }

            // A first write that is not confirmed yet has probably created the record.
            let is_created = !known.created.is_empty() || state.published(&key).is_none();
            let records = if can_delete && is_created { &mut deleted } else { &mut kept };
            records.push(format!("{rtype} at {account}"));
        }
    }

    let wait = format_wait(state.apps.grace_period(name, discovery.grace));
    let hint = stranded_hint(name.as_str());
    let end = match (deleted.is_empty(), kept.is_empty()) {
        (true, true) => return None,
        (true, false) => {
            format!("its record stays at the provider, but is no longer updated; {hint}")
        }
        (false, true) => format!("its record is deleted in {wait} unless the app comes back"),
        (false, false) => format!(
            "unless the app comes back, Dynflare deletes {} in {wait}, and stops updating {}; \
             {hint}",
            join_and(&deleted),
            join_and(&kept)
        ),
    };
    Some(format!("{app} no longer requests {name}; {end}"))
}

/// What was read, if a platform has answered without any hostname in the domains. A typo in
/// `domains` would otherwise look like a success.
pub(crate) fn empty_platform_note(
    discovery: &DiscoverySettings,
    platform: &PlatformSettings,
    listing: &AppListing,
    cleaner: &Cleaner,
) -> Option<Problem> {
    let apps = listing.groups.iter().flat_map(|group| &group.apps);
    let names = apps.flat_map(|app| &app.names);
    let is_wanted = |name: &String| matches!(discovery.parse_name(name), Ok(Some(_)));
    if listing.is_outdated || names.clone().any(is_wanted) {
        return None;
    }

    let other_names = names.unique().collect_vec();
    let cause = if let PlatformSettings::Nginx(_) = platform {
        format!("Dynflare has read {}", join_some(&listing.searched_files))
    } else if other_names.is_empty() {
        String::new()
    } else {
        format!("they only have {}", join_some(&other_names))
    };

    let domains = discovery.domain_names().join(" or ");
    let title = format!("{} have no hostname in {domains}", apps_of(platform));
    let note = Problem::note(cleaner.clean(&title)).with_cause(cleaner.excerpt(&cause));
    Some(note.with_hint(empty_platform_hint(platform)))
}

fn apps_of(platform: &PlatformSettings) -> String {
    match platform {
        PlatformSettings::Caddy(server) => format!("the sites of Caddy at {server}"),
        PlatformSettings::Docker(server) => format!("the running containers at {server}"),
        PlatformSettings::Kubernetes(_) => "the Ingresses, routes and Services".to_owned(),
        PlatformSettings::Nginx(folder) => {
            format!("the sites of nginx in {}", folder.path.display())
        }
        PlatformSettings::Traefik(server) => format!("the routers of Traefik at {server}"),
    }
}

fn empty_platform_hint(platform: &PlatformSettings) -> String {
    let step = "if you expect one, check the spelling of the domain";
    match platform {
        PlatformSettings::Docker(_) => format!("{step}, and the label `dynflare.name`"),
        PlatformSettings::Nginx(_) => format!(
            "{step}, and the folder; Dynflare does not follow `include`, and only looks into the \
             subfolders {}",
            join_and(NginxFolder::subfolders())
        ),
        PlatformSettings::Caddy(_)
        | PlatformSettings::Kubernetes(_)
        | PlatformSettings::Traefik(_) => step.to_owned(),
    }
}
