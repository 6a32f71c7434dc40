//! Describes a notification that was not delivered.

use dynflare_core::fault::{Fault, FaultClass};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::fault_cause;
use dynflare_messages::problem::Problem;
use dynflare_net::{Endpoint, NetError, RequestEffect};

/// The error for a notification that was not delivered.
pub fn problem(name: &str, kind: &str, fault: &Fault, cleaner: &Cleaner) -> Problem {
    Problem::of_fault(title(name, kind, fault), fault, cleaner)
}

/// The same message in one line, for a log.
pub fn log_line(name: &str, kind: &str, fault: &Fault, cleaner: &Cleaner) -> String {
    let cause = fault_cause(fault, cleaner);
    let hint = fault.hint.as_ref().map_or_default(|hint| format!("; {}", cleaner.clean(hint)));
    format!("{}: {cause}{hint}", title(name, kind, fault))
}

/// The fault for a connection that has ended before the server could receive a message.
pub(super) fn connection_closed(server: &Endpoint) -> Fault {
    NetError::ConnectionClosed { to: server.to_string() }.into_fault(RequestEffect::Read)
}

/// The start of all such messages.
pub(super) fn title(name: &str, kind: &str, fault: &Fault) -> String {
    if fault.class == FaultClass::Unconfirmed {
        format!("could not confirm that {name} ({kind}) received the notification")
    } else {
        format!("cannot notify {name} ({kind})")
    }
}
