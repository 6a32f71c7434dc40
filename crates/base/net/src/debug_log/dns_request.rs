//! Describes a DNS query or update. Its name is public, but its data and its key are left out.

use domain::base::Message;
use domain::base::iana::Opcode;

/// The operation, the name and the type, such as `QUERY home.example.org A`.
pub(super) fn describe(request: &[u8]) -> Option<String> {
    let message = Message::from_octets(request).ok()?;
    let opcode = message.header().opcode();

    // The question of an update only names the zone (RFC 2136 §2.3).
    let (name, rtype) = if opcode == Opcode::UPDATE
        && let Some(Ok(change)) = message.update().ok()?.next()
    {
        (change.owner().to_string(), change.rtype())
    } else {
        let question = message.first_question()?;
        (question.qname().to_string(), question.qtype())
    };

    // The letters of a query have a random case.
    Some(format!("{} {} {rtype}", opcode.to_mnemonic_str()?, name.to_ascii_lowercase()))
}
