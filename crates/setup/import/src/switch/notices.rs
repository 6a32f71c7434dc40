//! What the log of a switched container says at its start: whose variables it uses, who is asked
//! for the address, and each variable that has another effect than with the old client.

use crate::pool::PublicLookups;
use crate::selection::{ClientSelection, without_file};
use crate::{ImportFinding, ImportFindingKind, ImportedConfig, Tool};
use dynflare_config::{ConfigNotice, Environment};
use dynflare_messages::step::ReplacedClient;
use itertools::Itertools as _;

pub(super) fn all(
    selection: &ClientSelection,
    imported: &ImportedConfig,
    environment: &Environment,
) -> Vec<ConfigNotice> {
    let differences =
        imported.findings.iter().filter_map(|one| difference(one, imported, selection.tool));

    let mut notices = vec![introduction(selection, imported, environment)];
    notices.extend(differences.unique_by(|notice| notice.message().to_owned()));
    notices.into_iter().map(ConfigNotice::before_changes).collect()
}

/// The first line of the log.
fn introduction(
    selection: &ClientSelection,
    imported: &ImportedConfig,
    environment: &Environment,
) -> ConfigNotice {
    let mut message = format!("using the environment variables of {}", selection.client);

    let mut unused = environment.credential_variables();
    unused.retain(|name| !selection.credentials.contains(&without_file(name)));
    if !unused.is_empty() {
        message.extend([", and ignoring the credentials in ", &unused.join(", ")]);
    }

    message.push_str(match imported.lookups {
        PublicLookups::Chosen => "",
        PublicLookups::OnlyCloudflare => {
            "; as before, only Cloudflare learns your IP address, unless you let several IP lookup \
             services vote with `DYNFLARE_PRIVACY=open`"
        }
        PublicLookups::Vote => {
            "; Dynflare asks several public IP lookup services for your IP address, and requires a \
             majority to agree"
        }
    });

    let hint = format!(
        "to change your hostnames in the web UI or with commands, {}",
        ReplacedClient::import_step()
    );
    let note = ConfigNotice::new_note(message, None).with_hint(hint);
    if imported.lookups == PublicLookups::Vote { note } else { note.into_reminder() }
}

/// The notice for a finding. Unknown variables have none, because they belong to other programs.
fn difference(
    finding: &ImportFinding,
    imported: &ImportedConfig,
    tool: Tool,
) -> Option<ConfigNotice> {
    let ImportFinding { setting, reason, place, .. } = finding;
    // The URLs can also come from `SHOUTRRR_FILE`.
    let variable = if setting == "SHOUTRRR" { &imported.files[place.file] } else { setting };
    // The reason contains no secrets, and masking would destroy its example of a URL.
    let note = |message| ConfigNotice::new_note("", None).with_message(message);

    Some(match (finding.kind, setting.as_str()) {
        (ImportFindingKind::Unknown, _) => return None,
        (ImportFindingKind::Lost, "SHOUTRRR") => {
            note(format!("you get no notifications at a URL in ${variable}: {reason}"))
                .with_hint(format!(
                    "change or delete this URL, or {}",
                    ReplacedClient::import_step()
                ))
                .into_warning()
        }
        (ImportFindingKind::Lost, "SHOUTRRR_FILE") => {
            note(format!("you get no notifications at the URLs in $SHOUTRRR_FILE: {reason}"))
                .with_hint("check the path, and that the container's user may read the file")
                .into_warning()
        }
        (ImportFindingKind::Lost | ImportFindingKind::Needless, _) => {
            note(format!("${variable} is ignored: {reason}"))
        }
        // favonia's client does the same, but users expect more when they edit this variable.
        (_, "PROXIED") if tool == Tool::Favonia => {
            note(format!("${variable}: {reason}")).into_reminder()
        }
        (ImportFindingKind::Changed | ImportFindingKind::Missing, _) => {
            note(format!("${variable}: {reason}"))
        }
    })
}
