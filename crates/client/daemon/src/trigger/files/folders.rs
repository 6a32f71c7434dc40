//! Finds the folders that must be watched for a file, including those of symbolic links on its
//! path.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The maximum number of symbolic links, as in the kernel (`path_resolution(7)`).
const MAX_LINKS: u32 = 40;

/// The folders in which a change can make the path refer to another file: those of the file and of
/// all symbolic links on the path. If the path does not exist, the last existing folder is
/// included.
pub(super) fn find_watch_folders(path: &Path) -> BTreeSet<PathBuf> {
    let mut found = BTreeSet::new();
    let mut path = path.to_owned();
    for _ in 0..MAX_LINKS {
        match step(&path, &mut found) {
            Some(next) => path = next,
            None => break,
        }
    }
    found
}

/// Follows the path to the first symbolic link and adds its folder. Returns the remaining path from
/// there.
fn step(path: &Path, found: &mut BTreeSet<PathBuf>) -> Option<PathBuf> {
    let mut folder = PathBuf::from(".");
    let mut components = path.components();
    while let Some(component) = components.next() {
        // The root replaces the folder.
        let current = folder.join(component);
        if let Ok(target) = std::fs::read_link(&current) {
            let next = folder.join(target).join(components.as_path());
            found.insert(folder);
            return Some(next);
        }
        if components.as_path().as_os_str().is_empty() || !current.is_dir() {
            found.insert(folder);
            return None;
        }
        folder = current;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::symlink;

    /// Creates a folder for a test. Also returns its path without symbolic links.
    fn folder() -> (tempfile::TempDir, PathBuf) {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = folder.path().canonicalize().expect("the folder exists");
        (folder, path)
    }

    fn names(root: &Path, path: &str) -> Vec<String> {
        let found = find_watch_folders(&root.join(path));
        let inside = |folder: &PathBuf| {
            folder.strip_prefix(root).map(|rest| rest.display().to_string()).ok()
        };
        found.iter().filter_map(inside).collect()
    }

    #[test]
    fn finds_the_folders_of_the_file_and_of_all_links_on_the_path() {
        let (_folder, root) = folder();
        for name in ["etc/dynflare", "map/..1", "far"] {
            fs::create_dir_all(root.join(name)).expect("a folder");
        }
        fs::write(root.join("etc/dynflare/plain.toml"), "").expect("a file");
        fs::write(root.join("map/..1/a.toml"), "").expect("a file");
        symlink("..1", root.join("map/..data")).expect("a link");
        symlink("..data/a.toml", root.join("map/a.toml")).expect("a link");
        symlink(root.join("map"), root.join("far/here")).expect("a link");
        assert_eq!(names(&root, "etc/dynflare/plain.toml"), ["etc/dynflare"]);
        assert_eq!(names(&root, "map/a.toml"), ["map", "map/..1"]);
        assert_eq!(names(&root, "far/here/a.toml"), ["far", "map", "map/..1"]);
        assert_eq!(names(&root, "etc/none/of/this.toml"), ["etc"]);
        assert_eq!(names(&root, "etc/dynflare/none.toml"), ["etc/dynflare"]);
    }

    #[test]
    fn circular_links_cause_no_endless_loop() {
        let (_folder, root) = folder();
        symlink("b", root.join("a")).expect("a link");
        symlink("a", root.join("b")).expect("a link");
        assert_eq!(names(&root, "a"), [""]);
    }
}
