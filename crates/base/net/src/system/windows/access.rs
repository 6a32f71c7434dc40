//! Reads and sets the owners and access lists of files.
//!
//! Entries that deny access are ignored, so a file can seem more public than it is, but never more
//! private.

pub use crate::system::windows::rights::{FileAccess, FileAudience, LOCAL_SERVICE, PUBLIC_GROUPS};

use crate::system::windows::rights::ACCOUNT_SID;
use std::fs::{File, OpenOptions};
use std::io;
use std::os::windows::fs::OpenOptionsExt as _;
use std::path::Path;
use windows_permissions::constants::{AceFlags, AceType, SeObjectType, SecurityInformation};
use windows_permissions::utilities::current_process_sid;
use windows_permissions::wrappers::{GetSecurityInfo, SetNamedSecurityInfo};
use windows_permissions::{LocalBox, SecurityDescriptor, Sid};

const READ_CONTROL: u32 = 0x2_0000;
const FILE_READ_ATTRIBUTES: u32 = 0x80;

/// `FILE_FLAG_BACKUP_SEMANTICS` and `FILE_FLAG_OPEN_REPARSE_POINT`: opens directories, too, and
/// does not follow a link.
const OPEN_ITSELF: u32 = 0x200_0000 | 0x20_0000;

impl FileAccess {
    /// Reads the access list of a file.
    pub fn of(file: &File) -> io::Result<Self> {
        let descriptor = read_descriptor(file)?;
        let public = Self { readers: FileAudience::Everyone, writers: FileAudience::Everyone };
        // A file on a FAT drive has no list, and the library would panic if it was asked for one.
        if descriptor.as_sddl()?.to_string_lossy().contains("NO_ACCESS_CONTROL") {
            return Ok(public);
        }
        let Some(list) = descriptor.dacl() else { return Ok(public) };

        // The owner can always change the list.
        let owner = audience(descriptor.owner());
        let mut access = Self { readers: owner, writers: owner };
        for entry in (0..list.len()).filter_map(|index| list.get_ace(index)) {
            if entry.ace_type() == AceType::ACCESS_DENIED_ACE_TYPE
                || entry.flags().contains(AceFlags::InheritOnly)
            {
                continue;
            }

            access.allow(entry.mask().bits(), audience(entry.sid()));
        }
        Ok(access)
    }

    /// Whether only this user, administrators and the service can read and change the file. False
    /// if its access list cannot be read.
    pub fn is_private(path: &Path) -> bool {
        let access = File::open(path).and_then(|file| Self::of(&file));
        access.is_ok_and(|access| access.readers.max(access.writers) == FileAudience::Trusted)
    }
}

/// The security identifier of the account that runs this process.
pub fn current_account() -> Option<String> {
    current_process_sid().ok().map(|sid| sid.to_string())
}

/// Whether this process runs under the account of the service.
pub fn is_service_account() -> bool {
    current_account().as_deref() == Some(ACCOUNT_SID)
}

/// Whether a file or directory belongs to this user, to administrators, or to an account that runs
/// Dynflare in the background. False for a link, whose target may belong to anyone.
pub fn has_trusted_owner(path: &Path) -> io::Result<bool> {
    let file = OpenOptions::new()
        .access_mode(READ_CONTROL | FILE_READ_ATTRIBUTES)
        .custom_flags(OPEN_ITSELF)
        .open(path)?;
    let descriptor = read_descriptor(&file)?;
    let owner = descriptor.owner();

    let is_trusted = audience(owner) == FileAudience::Trusted
        || owner.is_some_and(|sid| sid.to_string() == LOCAL_SERVICE);
    Ok(is_trusted && !file.metadata()?.is_symlink())
}

/// Whether a file also gets the entries of its directory.
#[derive(Clone, Copy, Debug)]
pub enum AccessInheritance {
    /// It gets them.
    Enabled,
    /// It only has its own.
    Disabled,
}

/// Gives a file or directory to the administrators, and replaces its own access list with these
/// entries in the Security Descriptor Definition Language. Windows passes the inheritable ones on
/// to the existing files below a directory.
pub fn set_access(path: &Path, entries: &str, inheritance: AccessInheritance) -> io::Result<()> {
    let descriptor: LocalBox<SecurityDescriptor> = format!("O:BAD:{entries}").parse()?;
    let inheritance = match inheritance {
        AccessInheritance::Enabled => SecurityInformation::UnprotectedDacl,
        AccessInheritance::Disabled => SecurityInformation::ProtectedDacl,
    };

    SetNamedSecurityInfo(
        path,
        SeObjectType::SE_FILE_OBJECT,
        SecurityInformation::Owner | SecurityInformation::Dacl | inheritance,
        descriptor.owner(),
        None,
        descriptor.dacl(),
        None,
    )
}

fn read_descriptor(file: &File) -> io::Result<LocalBox<SecurityDescriptor>> {
    let parts = SecurityInformation::Owner | SecurityInformation::Dacl;
    GetSecurityInfo(file, SeObjectType::SE_FILE_OBJECT, parts)
}

fn audience(account: Option<&Sid>) -> FileAudience {
    let Some(account) = account else { return FileAudience::Others };
    FileAudience::of(&account.to_string(), current_account().as_deref())
}
