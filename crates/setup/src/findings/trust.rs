//! Judges TLS: which certificate authorities are trusted, and whether they could be read.

use super::{Finding, FindingLevel, FindingSubject};
use dynflare_core::fault::Fault;
use dynflare_report::clean::Cleaner;
use dynflare_report::words::pluralize;

/// The facts about the certificate authorities.
#[derive(Clone, Copy, Debug)]
pub struct TrustFacts<'a> {
    /// The number of certificate authorities that the system trusts.
    pub system: usize,
    /// The number of files in `ca_file`.
    pub files: usize,
    /// The reason why they cannot be used.
    pub fault: Option<&'a Fault>,
}

/// The finding about the certificate authorities.
pub fn judge(facts: &TrustFacts<'_>, cleaner: &Cleaner) -> Finding {
    let finding = |level, message: String| Finding::new(level, FindingSubject::Trust, message);
    if let Some(fault) = facts.fault {
        let finding =
            Finding::of_fault(FindingSubject::Trust, "TLS connections are not possible", fault, cleaner);
        return Finding { level: FindingLevel::Error, ..finding };
    }
    let files_note = match facts.files {
        0 => String::new(),
        files => format!(" and {}", pluralize(files, "extra CA file")),
    };
    match facts.system {
        0 => finding(FindingLevel::Note, format!("using the built-in CA certificates{files_note}")).hint(
            "install the CA certificates of the system (package `ca-certificates`); the built-in ones are only updated together with Dynflare",
        ),
        count => finding(FindingLevel::Ok, format!("using {count} system CA certificates{files_note}")),
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::level_and_message;
    use super::*;
    use dynflare_core::fault::FaultClass;

    #[test]
    fn an_invalid_file_is_an_error_and_a_missing_system_store_a_note() {
        let fault =
            Fault::new(FaultClass::Unavailable, "cannot use the CA file").with_hint("check `ca_file`");
        for (system, files, fault, level, message) in [
            (140, 0, None, FindingLevel::Ok, "using 140 system CA certificates"),
            (140, 2, None, FindingLevel::Ok, "using 140 system CA certificates and 2 extra CA files"),
            (0, 1, None, FindingLevel::Note, "using the built-in CA certificates and 1 extra CA file"),
            (
                140,
                1,
                Some(&fault),
                FindingLevel::Error,
                "TLS connections are not possible: cannot use the CA file",
            ),
        ] {
            let finding = judge(&TrustFacts { system, files, fault }, &Cleaner::default());
            assert_eq!(level_and_message([finding]), [(level, message.to_owned())]);
        }
    }
}
