//! Configurations and saved data of any size.

use dynflare_core::Timestamp;
use dynflare_core::name::DomainName;
use dynflare_core::plan::PlanEffect;
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::state_file::StateFile;
use dynflare_messages::record::RecordIdentity;
use dynflare_report::history::History;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails, StoredBallot};
use std::fmt::Write as _;
use std::path::Path;

/// How many events are written together. Only the last five files are kept.
const EVENTS_PER_FILE: usize = 5;

/// The time of all saved events: 2026-01-01.
const TIME: Timestamp = Timestamp::from_secs(1_767_225_600);

fn name(number: usize) -> String {
    format!("h{number}.example.org")
}

/// A configuration with records in one account.
pub(super) fn records(count: usize) -> String {
    let records: Vec<String> =
        (0..count).map(|number| format!("cloudflare:example.org:A:{}", name(number))).collect();
    format!("version = 1\nrecords = {records:#?}\n[providers.cloudflare]\ntoken = \"example\"\n")
}

/// A configuration of this size in bytes, in which each record has its own settings and its own
/// account.
pub(super) fn accounts(size: usize) -> String {
    let mut text = String::from("version = 1\n");
    let mut number = 0;
    while text.len() < size {
        write!(
            text,
            "\n\
             [[records]]\n\
             record = \"account{number}:example.org:A:{}\"\n\
             refresh_after = \"30d\"\n\
             \n\
             [providers.account{number}]\n\
             type = \"dyndns2\"\n\
             server = \"dyndns.example.org\"\n\
             username = \"user{number}\"\n\
             password = \"password of user {number}\"\n",
            name(number)
        )
        .expect("writing to a String");
        number += 1;
    }
    text
}

/// A `ddclient.conf` with these hosts.
pub(super) fn ddclient(count: usize) -> String {
    let host = |number| {
        format!(
            "protocol=dyndns2, server=dyndns.example.org, login=user{number}, \
             password=secret{number} {}\n",
            name(number)
        )
    };
    (0..count).map(host).collect()
}

/// The configuration of a server with these accounts.
pub(super) fn server(accounts: usize) -> String {
    let account = |number| {
        format!(
            "[serve.accounts.user{number}]\ntoken = \"sha256:{number:064x}\"\nnames = [\"{}\"]\n",
            name(number)
        )
    };
    let accounts: String = (0..accounts).map(account).collect();
    format!(
        "version = 1\n\
         [serve]\n\
         name = \"ns.example.org\"\n\
         addresses = [\"192.0.2.53\"]\n\
         listen = [\"127.0.0.1:0\"]\n\
         dns = [\"127.0.0.1:0\"]\n\
         [serve.zones.\"example.org\"]\n\
         provider = \"local\"\n\
         {accounts}"
    )
}

/// Saves the state of this number of records.
pub(super) fn save_state(folder: &Path, records: usize) -> Result<(), String> {
    let mut state = SavedState::default();
    let values = ["203.0.113.7".to_owned()];
    for number in 0..records {
        let name = DomainName::parse(&name(number)).map_err(|error| error.to_string())?;
        let key = RrSetKey { name, rtype: RecordType::A };
        let effect = PlanEffect {
            key: key.clone(),
            removed: Vec::new(),
            added: values.to_vec(),
            deletions: 0,
        };
        let key = AccountRrSetKey { account: "cloudflare".to_owned(), key };
        state.note_published(&key, &values, TIME);
        state.note_change(&key, &effect, TIME);
    }
    let file = StateFile::open(folder).file;
    let warning = file.and_then(|mut file| file.save(&state));
    warning.map_or(Ok(()), |warning| Err(warning.to_string()))
}

/// Saves this number of changes in the history.
pub(super) fn save_history(folder: &Path, events: usize) -> Result<(), String> {
    let ballot = |operator: &str| StoredBallot {
        source: operator.to_owned(),
        operator: operator.to_owned(),
        family: 4,
        said: "203.0.113.7".to_owned(),
        took_ms: Some(50),
    };
    let event = |number| {
        let record = RecordIdentity {
            account: "cloudflare".to_owned(),
            name: name(number),
            rtype: "A".to_owned(),
        };
        let to = vec!["203.0.113.7".to_owned()];
        let details = HistoryEventDetails::Changed { from: Some(Vec::new()), to };
        let ballots = ["amazon", "hetzner", "ipify"].map(ballot).to_vec();
        HistoryEvent { ballots, ..HistoryEvent::new(TIME, record, details) }
    };
    let events: Vec<HistoryEvent> = (0..events).map(event).collect();
    let mut history = History::open(folder);
    for events in events.chunks(events.len().div_ceil(EVENTS_PER_FILE)) {
        if let Some(warning) = history.extend(events) {
            return Err(warning.to_string());
        }
    }
    Ok(())
}
