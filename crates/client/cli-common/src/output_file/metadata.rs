//! Gives a new file the owner, group, permissions and extended attributes of another one. The
//! attributes include ACLs.

use std::fs::File;

/// Copies as much as this process may. Returns whether both files have the same metadata
/// afterwards.
#[cfg(unix)]
pub(super) fn copy(model: &File, new: &File) -> bool {
    use std::os::unix::fs::{MetadataExt, fchown};

    let Ok(wanted) = model.metadata() else { return false };
    // Only root can set the owner, but every member can set the group. The comparison below finds
    // all failures.
    fchown(new, Some(wanted.uid()), None).ok();
    let has_group = fchown(new, None, Some(wanted.gid())).is_ok();
    // The rights of the group must not go to another one.
    let has_attributes = has_group && copy_attributes(model, new);
    if has_attributes {
        new.set_permissions(wanted.permissions()).ok();
    }

    let access = |metadata: &std::fs::Metadata| (metadata.uid(), metadata.gid(), metadata.mode());
    has_attributes && new.metadata().is_ok_and(|found| access(&found) == access(&wanted))
}

/// The ACL of a file cannot be copied here.
#[cfg(not(unix))]
pub(super) fn copy(_: &File, _: &File) -> bool {
    false
}

/// Lets a group read a private file.
pub(super) fn share(file: &File, group: u32) -> std::io::Result<()> {
    #[cfg(unix)]
    std::os::unix::fs::fchown(file, None, Some(group))?;
    let _ = group;
    set_mode(file, 0o640)
}

/// Sets the permissions, whatever the umask is.
#[cfg_attr(not(unix), expect(clippy::unnecessary_wraps, reason = "only Unix has such permissions"))]
pub(super) fn set_mode(file: &File, mode: u32) -> std::io::Result<()> {
    #[cfg(unix)]
    file.set_permissions(std::os::unix::fs::PermissionsExt::from_mode(mode))?;
    let _ = (file, mode);
    Ok(())
}

/// Whether a file has further names, which would keep the old content if it was replaced.
pub(super) fn has_hard_links(file: &File) -> bool {
    let metadata = file.metadata();
    cfg_select! {
        unix => metadata.is_ok_and(|metadata| std::os::unix::fs::MetadataExt::nlink(&metadata) > 1),
        _ => metadata.is_err(),
    }
}

/// Makes sure that the disk has room for a file of this size, without changing the file.
#[cfg_attr(
    not(target_os = "linux"),
    expect(clippy::unnecessary_wraps, reason = "only Linux can reserve space")
)]
pub(super) fn reserve(file: &File, size: usize) -> std::io::Result<()> {
    #[cfg(target_os = "linux")]
    if let Err(error @ (rustix::io::Errno::NOSPC | rustix::io::Errno::DQUOT)) =
        rustix::fs::fallocate(file, rustix::fs::FallocateFlags::KEEP_SIZE, 0, size as u64)
    {
        return Err(error.into());
    }
    let _ = (file, size);
    Ok(())
}

#[cfg(target_os = "linux")]
fn copy_attributes(model: &File, new: &File) -> bool {
    use rustix::fs::{XattrFlags, fremovexattr, fsetxattr};

    let wanted = attributes(model);
    // The directory may have a default ACL.
    for name in attributes(new).keys().filter(|name| !wanted.contains_key(*name)) {
        fremovexattr(new, name.as_slice()).ok();
    }
    for (name, value) in &wanted {
        fsetxattr(new, name.as_slice(), value, XattrFlags::empty()).ok();
    }
    attributes(new) == wanted
}

#[cfg(target_os = "linux")]
fn attributes(file: &File) -> std::collections::BTreeMap<Vec<u8>, Vec<u8>> {
    /// The limit for a value, and for the list of names (xattr(7)).
    const MAX_SIZE: usize = 64 * 1024;

    let read = |call: &dyn Fn(&mut [u8]) -> rustix::io::Result<usize>| {
        let mut buffer = vec![0; MAX_SIZE];
        let length = call(&mut buffer).unwrap_or_default();
        buffer[..length].to_vec()
    };
    let names = read(&|buffer| rustix::fs::flistxattr(file, buffer));
    let names = names.split(|byte| *byte == 0).filter(|name| !name.is_empty());
    names
        .map(|name| (name.to_vec(), read(&|buffer| rustix::fs::fgetxattr(file, name, buffer))))
        .collect()
}

/// Other systems do not keep their ACLs in extended attributes.
#[cfg(all(unix, not(target_os = "linux")))]
fn copy_attributes(_: &File, _: &File) -> bool {
    true
}
