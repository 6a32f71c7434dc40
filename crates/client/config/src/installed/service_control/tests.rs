//! Tests what the service can change, with real owners, modes and links.

use super::*;
use std::os::unix::fs::symlink;

/// A user that owns nothing.
const STRANGER: ServiceUser = ServiceUser { id: 64_999, group: 64_999 };

fn names(path: &Path, base: &Path) -> Vec<String> {
    let below = steps(path)
        .into_iter()
        .filter_map(|step| Some(step.path.strip_prefix(base).ok()?.to_owned()));
    below.map(|path| path.display().to_string()).filter(|name| !name.is_empty()).collect()
}

#[test]
fn the_steps_have_every_directory_and_link_on_the_way() {
    let folder = tempfile::tempdir().expect("a folder");
    let base = folder.path().canonicalize().expect("it exists");
    fs::create_dir_all(base.join("a/b")).expect("directories");
    symlink("a/b", base.join("relative")).expect("a link");
    symlink(base.join("relative/missing/more"), base.join("absolute")).expect("a link");
    symlink("loop", base.join("loop")).expect("a link");

    assert_eq!(names(&base.join("./relative/.."), &base), ["relative", "a", "a/b", "a"]);
    assert_eq!(
        names(&base.join("absolute"), &base),
        ["absolute", "relative", "a", "a/b", "a/b/missing"]
    );
    assert_eq!(names(&base.join("loop"), &base).len(), MAX_LINKS + 2);
    assert_eq!(ServiceControl::of_user(STRANGER, &base.join("absolute")), ServiceControl::None);
}
