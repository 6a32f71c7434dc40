//! Checks the CI workflows with linters, because they cannot run before they are pushed.

use dynflare_testkit::folder::Folder;
use dynflare_testkit::workflow::judge;

#[test]
#[ignore = "needs the linters for workflows"]
fn every_workflow_is_valid_and_secure() {
    let workflows = crate::files(".github/workflows", "yml");
    assert_ne!(workflows, []);
    for (path, _) in workflows {
        let Some(complaints) = judge(&crate::root().join(&path)) else { return };
        assert_eq!(complaints, "", "{path}");
    }
}

#[test]
#[ignore = "needs the linters for workflows"]
fn the_linters_detect_a_misspelled_key_and_an_unpinned_action() {
    let good = crate::files(".github/workflows", "yml").swap_remove(0).1;
    let slip = good.replacen("runs-on:", "run-on:", 1);
    let (before, pinned) = good.split_once('@').expect("the workflow uses an action");
    let gift = format!("{before}@v5{}", pinned.trim_start_matches(|c: char| c.is_ascii_hexdigit()));
    for (name, text, complaint) in [("slip", slip, "runs-on"), ("gift", gift, "unpinned-uses")] {
        assert_ne!(text, good, "{name}");
        let folder = Folder::new();
        let file = folder.file("workflow.yml", &text);
        let Some(complaints) = judge(&file) else { return };
        assert!(complaints.contains(complaint), "{name}: {complaints}");
    }
}
