//! The accounts and the masks of rights in access lists. No system calls, so the tests run on every
//! system.

/// The name of the service.
pub const NAME: &str = "dynflare";

/// The security identifier of the account `NT SERVICE\dynflare`. Windows derives it from [`NAME`],
/// so it is the same on every machine, and can be used before the service exists.
pub const ACCOUNT_SID: &str = "S-1-5-80-3389506710-1247534037-627313848-1349348299-983606020";

/// The groups that contain every user: Everyone, Interactive, Authenticated Users and Users.
pub const PUBLIC_GROUPS: [&str; 4] = ["S-1-1-0", "S-1-5-4", "S-1-5-11", "S-1-5-32-545"];

/// Local Service, which runs the task of `dynflare generate windows`.
pub const LOCAL_SERVICE: &str = "S-1-5-19";

/// Local System, Administrators, Owner Rights, which stands for the owner, and the service.
const TRUSTED_ACCOUNTS: [&str; 4] = ["S-1-5-18", "S-1-5-32-544", "S-1-3-4", ACCOUNT_SID];

/// `GENERIC_ALL`, `WRITE_OWNER` and `WRITE_DAC`. Each of them leads to all other rights.
const CONTROL_RIGHTS: u32 = 0x1000_0000 | 0x8_0000 | 0x4_0000;

/// With `GENERIC_READ` and `FILE_READ_DATA`.
const READ_RIGHTS: u32 = CONTROL_RIGHTS | 0x8000_0000 | 0x1;

/// With `GENERIC_WRITE`, `DELETE`, `FILE_APPEND_DATA` and `FILE_WRITE_DATA`.
const WRITE_RIGHTS: u32 = CONTROL_RIGHTS | 0x4000_0000 | 0x1_0000 | 0x4 | 0x2;

/// The rights that Windows shows as "Read & execute".
pub const READ_AND_EXECUTE: u32 = 0x12_00a9;

/// The same with `FILE_ADD_FILE` and `FILE_ADD_SUBDIRECTORY`. It does not allow deleting or
/// renaming the folder.
const READ_AND_ADD: u32 = 0x12_00af;

/// "Modify".
const MODIFY: u32 = 0x13_01bf;

/// Who has a right.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FileAudience {
    /// Only this user, administrators and the service.
    Trusted,
    /// Another account or group, too.
    Others,
    /// Every user.
    Everyone,
}

impl FileAudience {
    /// Who the security identifier `account` stands for, if `user` runs this process.
    pub(super) fn of(account: &str, user: Option<&str>) -> Self {
        if PUBLIC_GROUPS.contains(&account) {
            Self::Everyone
        } else if TRUSTED_ACCOUNTS.contains(&account) || user == Some(account) {
            Self::Trusted
        } else {
            Self::Others
        }
    }
}

/// Who can use a file.
#[derive(Clone, Copy, Debug)]
pub struct FileAccess {
    /// Who can read it.
    pub readers: FileAudience,
    /// Who can change or delete it.
    pub writers: FileAudience,
}

impl FileAccess {
    /// Adds an entry of the access list that allows these rights.
    pub(super) fn allow(&mut self, rights: u32, audience: FileAudience) {
        if rights & READ_RIGHTS != 0 {
            self.readers = self.readers.max(audience);
        }
        if rights & WRITE_RIGHTS != 0 {
            self.writers = self.writers.max(audience);
        }
    }
}

/// What the service may do with the files in a folder.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServiceRights {
    /// Only read them.
    Read,
    /// Also create, change and delete them.
    Change,
}

impl ServiceRights {
    /// The rights for the folder of a configuration.
    pub fn for_config(has_page: bool) -> Self {
        if has_page { Self::Change } else { Self::Read }
    }

    /// The entries of the folder's access list, in the Security Descriptor Definition Language.
    pub fn entries(self) -> String {
        match self {
            Self::Read => format!("(A;OICI;{READ_AND_EXECUTE:#x};;;{ACCOUNT_SID})"),
            Self::Change => format!(
                "(A;;{READ_AND_ADD:#x};;;{ACCOUNT_SID})(A;OICIIO;{MODIFY:#x};;;{ACCOUNT_SID})"
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use FileAudience::{Everyone, Others, Trusted};
    use itertools::Itertools as _;
    use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};

    // From `winnt.h`.
    const FILE_DELETE_CHILD: u32 = 0x40;
    const DELETE: u32 = 0x1_0000;
    const WRITE_DAC: u32 = 0x4_0000;
    const WRITE_OWNER: u32 = 0x8_0000;

    /// The identifier of a service's account: the SHA-1 of its name, in capitals and UTF-16.
    fn service_sid(name: &str) -> String {
        let name: Vec<u8> = name.to_uppercase().encode_utf16().flat_map(u16::to_le_bytes).collect();
        let hash = digest(&SHA1_FOR_LEGACY_USE_ONLY, &name);
        let (words, _) = hash.as_ref().as_chunks::<4>();
        format!("S-1-5-80-{}", words.iter().copied().map(u32::from_le_bytes).join("-"))
    }

    #[test]
    fn the_account_of_the_service_follows_from_its_name() {
        let well_known = "S-1-5-80-956008885-3418522649-1831038044-1853292631-2271478464";
        assert_eq!(service_sid("TrustedInstaller"), well_known);
        assert_eq!(service_sid(NAME), ACCOUNT_SID);
    }

    #[test]
    fn only_this_user_administrators_and_the_service_are_trusted() {
        let user = "S-1-5-21-1-2-3-1001";
        for (account, expected) in [
            (user, Trusted),
            (ACCOUNT_SID, Trusted),
            ("S-1-5-18", Trusted),
            ("S-1-5-32-544", Trusted),
            ("S-1-5-21-1-2-3-1002", Others),
            // Many services share this account.
            (LOCAL_SERVICE, Others),
            ("S-1-1-0", Everyone),
            ("S-1-5-11", Everyone),
            ("S-1-5-32-545", Everyone),
        ] {
            assert_eq!(FileAudience::of(account, Some(user)), expected, "{account}");
        }
        assert_eq!(FileAudience::of(user, None), Others);
    }

    #[test]
    fn the_mask_of_an_entry_decides_who_reads_and_who_writes() {
        for (name, rights, expected) in [
            ("Full control", 0x1f_01ff, (Everyone, Everyone)),
            ("Modify", 0x13_01bf, (Everyone, Everyone)),
            ("Read", 0x12_0089, (Everyone, Trusted)),
            ("Write", 0x10_0116, (Trusted, Everyone)),
            ("GENERIC_ALL", 0x1000_0000, (Everyone, Everyone)),
            ("GENERIC_READ", 0x8000_0000, (Everyone, Trusted)),
            ("GENERIC_WRITE", 0x4000_0000, (Trusted, Everyone)),
            ("DELETE", DELETE, (Trusted, Everyone)),
            ("WRITE_DAC", WRITE_DAC, (Everyone, Everyone)),
            ("WRITE_OWNER", WRITE_OWNER, (Everyone, Everyone)),
            ("only the attributes and the access list", 0x12_0080, (Trusted, Trusted)),
        ] {
            let mut access = FileAccess { readers: Trusted, writers: Trusted };
            access.allow(rights, Everyone);
            // A later entry takes nothing away.
            access.allow(0x1f_01ff, Trusted);
            assert_eq!((access.readers, access.writers), expected, "{name}");
        }
    }

    #[test]
    fn the_service_cannot_change_an_access_list_or_delete_a_protected_file() {
        let entries = |has_page| ServiceRights::for_config(has_page).entries();
        assert_eq!(entries(false).replace(ACCOUNT_SID, "S"), "(A;OICI;0x1200a9;;;S)");
        assert_eq!(
            entries(true).replace(ACCOUNT_SID, "S"),
            "(A;;0x1200af;;;S)(A;OICIIO;0x1301bf;;;S)"
        );

        let forbidden = FILE_DELETE_CHILD | WRITE_DAC | WRITE_OWNER;
        assert_eq!(READ_AND_EXECUTE & (forbidden | WRITE_RIGHTS), 0);
        assert_eq!(READ_AND_ADD & (forbidden | DELETE), 0);
        assert_eq!(MODIFY & forbidden, 0);
    }
}
