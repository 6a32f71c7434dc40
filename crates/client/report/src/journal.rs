//! Formats events as entries of systemd's journal, with fields for searching:
//! `journalctl -t dynflare RECORD=home.example.org`.
//!
//! The native protocol (<https://systemd.io/JOURNAL_NATIVE_PROTOCOL/>) uses one datagram for each
//! entry. It is implemented here, because the existing library requires a logging framework that
//! this program does not use.

use crate::event::{LogEvent, OutcomeSeverity, RecordEvent};
use crate::human::StandardStream;
use crate::style;

/// The socket of the journal.
pub const SOCKET: &str = "/run/systemd/journal/socket";

/// The maximum length of a message in bytes. Longer ones do not fit in a datagram on all systems.
const MAX_MESSAGE: usize = 48 * 1024;

/// The maximum number of records with fields in one entry. The journal drops entries with more than
/// 1024 fields.
const MAX_RECORDS: usize = 100;

/// The priority of an entry (syslog(3)).
enum Priority {
    Error = 3,
    Warning = 4,
    Notice = 5,
    Info = 6,
}

/// The datagram for events with a common text. Their records are found by any of their names.
pub fn encode_systemd_entry(events: &[&LogEvent], stream: StandardStream, text: &str) -> Vec<u8> {
    let mut fields = vec![("SYSLOG_IDENTIFIER", "dynflare".to_owned())];
    let priority = match (events.first(), stream) {
        (Some(LogEvent::Record(record) | LogEvent::RepeatedProblem(record)), _) => {
            let records = events.iter().filter_map(|event| event.record());
            fields.extend(records.take(MAX_RECORDS).flat_map(record_fields));
            match record.outcome.severity() {
                OutcomeSeverity::UpToDate => Priority::Info,
                OutcomeSeverity::Updated | OutcomeSeverity::Pending => Priority::Notice,
                OutcomeSeverity::NotAgreed | OutcomeSeverity::FailedTemporarily => {
                    Priority::Warning
                }
                OutcomeSeverity::Failed => Priority::Error,
            }
        }
        (Some(LogEvent::Lifecycle(_)), _) | (_, StandardStream::Out) => Priority::Notice,
        (_, StandardStream::Err) => Priority::Warning,
    };
    fields.push(("PRIORITY", (priority as u8).to_string()));

    let text = style::plain(text);
    let mut end = text.len().min(MAX_MESSAGE);
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    fields.push(("MESSAGE", text[..end].to_owned()));
    datagram(&fields)
}

fn record_fields(record: &RecordEvent) -> Vec<(&'static str, String)> {
    let mut fields = vec![
        ("RECORD", record.key.name.to_string()),
        ("RECORD_TYPE", record.key.rtype.to_string()),
        ("ACCOUNT", record.account.clone()),
        ("OUTCOME", record.outcome.as_str().to_owned()),
    ];
    fields.extend(record.zone.as_ref().map(|zone| ("ZONE", zone.to_string())));
    fields.extend(record.key.rtype.family().map(|family| ("FAMILY", family.to_string())));
    fields
}

/// Encodes the fields: `NAME=value` on one line, or for a multi-line value the name, the length as
/// 64-bit little-endian number, and the value.
fn datagram(fields: &[(&str, String)]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for (name, value) in fields {
        bytes.extend(name.as_bytes());
        if value.contains('\n') {
            bytes.push(b'\n');
            bytes.extend((value.len() as u64).to_le_bytes());
        } else {
            bytes.push(b'=');
        }
        bytes.extend(value.as_bytes());
        bytes.push(b'\n');
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::{ApplyProgress, RecordOutcome};
    use dynflare_core::fault::{Fault, FaultClass};
    use dynflare_core::name::DomainName;
    use dynflare_core::record::{RecordType, RrSetKey};

    #[test]
    fn a_notice_is_a_short_entry() {
        let entry =
            encode_systemd_entry(&[&LogEvent::Notice("x".into())], StandardStream::Err, "note: x");
        let text = String::from_utf8(entry).expect("text");
        assert_eq!(text, "SYSLOG_IDENTIFIER=dynflare\nPRIORITY=4\nMESSAGE=note: x\n");
    }

    #[test]
    fn a_message_has_no_colours() {
        let text = style::Style::Good.paint("up to date");
        let entry = encode_systemd_entry(&[], StandardStream::Out, &text);
        assert!(entry.ends_with(b"\nMESSAGE=up to date\n"));
    }

    #[test]
    fn the_start_and_end_of_the_daemon_are_no_warnings() {
        let event = LogEvent::Lifecycle("stopping".into());
        let entry = encode_systemd_entry(&[&event], StandardStream::Err, "note: stopping");
        assert!(String::from_utf8(entry).expect("text").contains("\nPRIORITY=5\n"));
    }

    #[test]
    fn a_record_has_search_fields_and_a_multiline_message_is_one_field() {
        let key = RrSetKey {
            name: DomainName::parse("home.example.org").expect("a name"),
            rtype: RecordType::Aaaa,
        };
        let outcome =
            RecordOutcome::Failed(Fault::new(FaultClass::Denied, "no"), ApplyProgress::Nothing);
        let event = LogEvent::Record(Box::new(RecordEvent::new("cloudflare", key, outcome)));
        let bytes = encode_systemd_entry(&[&event], StandardStream::Err, "error: a\n  cause: b");
        let text = String::from_utf8_lossy(&bytes).into_owned();
        for line in [
            "RECORD=home.example.org",
            "RECORD_TYPE=AAAA",
            "ACCOUNT=cloudflare",
            "FAMILY=IPv6",
            "PRIORITY=3",
            "OUTCOME=failed",
        ] {
            assert!(text.lines().any(|one| one == line), "no {line} in {text}");
        }
        let mut message = b"MESSAGE\n".to_vec();
        message.extend_from_slice(&19_u64.to_le_bytes());
        message.extend_from_slice(b"error: a\n  cause: b\n");
        assert!(bytes.ends_with(&message), "{text}");
    }

    #[test]
    fn a_too_long_message_is_cut_between_characters() {
        let long = "ä".repeat(MAX_MESSAGE);
        let entry =
            encode_systemd_entry(&[&LogEvent::Notice(String::new())], StandardStream::Out, &long);
        assert!(entry.len() < MAX_MESSAGE + 200 && String::from_utf8(entry).is_ok());
    }
}
