//! Judges TLS: which certificate authorities are trusted, and whether they could be read.

use crate::findings::Finding;
use crate::findings::FindingSubject::Trust;
use dynflare_core::fault::Fault;
use dynflare_messages::clean::Cleaner;
use dynflare_net::connection::tls::SystemStore;
use dynflare_report::words::pluralize;

/// The finding about the certificate authorities: the number of those of the system and of the
/// files in `ca_file`, and the reason why they cannot be used.
pub fn judge(
    store: SystemStore,
    system: usize,
    files: usize,
    fault: Option<&Fault>,
    cleaner: &Cleaner,
) -> Finding {
    if let Some(fault) = fault {
        return Finding::error(Trust, "TLS connections are not possible").caused_by(fault, cleaner);
    }

    let files_note = if files == 0 {
        String::new()
    } else {
        format!(" and {}", pluralize(files, "extra CA file"))
    };
    let certificates = pluralize(system, "system CA certificate");
    match store {
        SystemStore::OnDemand => {
            Finding::ok(Trust, format!("using the built-in and {certificates}{files_note}"))
        }
        SystemStore::Complete if system == 0 => Finding::note(
            Trust,
            format!("using the built-in CA certificates{files_note}"),
        )
        .hint(
            "install the CA certificates of the system (package `ca-certificates`); the built-in \
             ones are only updated together with Dynflare",
        ),
        SystemStore::Complete => Finding::ok(Trust, format!("using {certificates}{files_note}")),
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::level_and_message;
    use super::*;
    use dynflare_core::fault::FaultClass;
    use dynflare_messages::problem::ProblemLevel;

    #[test]
    fn an_invalid_file_is_an_error_and_a_missing_system_store_a_note() {
        let fault = Fault::new(FaultClass::Unavailable, "cannot use the CA file")
            .with_hint("check `ca_file`");
        for (system, files, fault, level, message) in [
            (140, 0, None, ProblemLevel::Ok, "using 140 system CA certificates"),
            (
                140,
                2,
                None,
                ProblemLevel::Ok,
                "using 140 system CA certificates and 2 extra CA files",
            ),
            (
                0,
                1,
                None,
                ProblemLevel::Note,
                "using the built-in CA certificates and 1 extra CA file",
            ),
            (
                140,
                1,
                Some(&fault),
                ProblemLevel::Error,
                "TLS connections are not possible: cannot use the CA file",
            ),
        ] {
            let finding = judge(SystemStore::Complete, system, files, fault, &Cleaner::default());
            assert_eq!(level_and_message([finding]), [(level, message.to_owned())]);
        }
    }

    #[test]
    fn windows_needs_no_package_with_certificates() {
        let finding = judge(SystemStore::OnDemand, 20, 0, None, &Cleaner::default());
        let message = "using the built-in and 20 system CA certificates".to_owned();
        assert_eq!(level_and_message([finding]), [(ProblemLevel::Ok, message)]);
    }
}
