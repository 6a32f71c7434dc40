//! Checks the guides: links have existing targets, and quoted messages exist in the program.
//! `tests/system/cli/documented` checks commands and configurations.

use crate::examples::document;
use crate::{files, root};
use std::collections::BTreeSet;

/// All pages of the book with their text.
fn pages() -> Vec<(String, String)> {
    files("docs", "md")
}

#[test]
fn the_table_of_contents_lists_every_page() {
    let summary = document("docs/SUMMARY.md");
    let linked: BTreeSet<String> =
        links(&summary).into_iter().map(|link| format!("docs/{link}")).collect();
    for (page, _) in pages().iter().filter(|(page, _)| page != "docs/SUMMARY.md") {
        assert!(linked.contains(page), "the book has no {page}");
    }
}

fn links(text: &str) -> Vec<String> {
    let found = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    found.filter(|target| !target.contains("://")).map(str::to_owned).collect()
}

/// The anchor that GitHub creates for a heading.
fn anchor(heading: &str) -> String {
    let heading = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
    heading.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_')).collect()
}

/// Checks that the target of a link exists, including its heading. A renamed heading can keep its
/// old anchor in an HTML element, because released binaries link to some headings.
#[track_caller]
pub(crate) fn check_link(page: &str, link: &str) {
    let (file, wanted) = link.split_once('#').unwrap_or((link, ""));
    let page = root().join(page);
    let target = if file.is_empty() { page.clone() } else { page.with_file_name("").join(file) };
    assert!(target.exists(), "{} links to {link}", page.display());
    if !wanted.is_empty() {
        let text = std::fs::read_to_string(&target).expect("a link with an anchor leads to a page");
        let has_heading = text.lines().any(|line| line.starts_with('#') && anchor(line) == wanted);
        let exists = has_heading || text.contains(&format!("<a id=\"{wanted}\"></a>"));
        assert!(exists, "{} links to {link}, but there is no such heading", page.display());
    }
}

#[test]
fn every_link_in_the_book_has_an_existing_target() {
    for (page, text) in pages() {
        for link in links(&text) {
            check_link(&page, &link);
        }
    }
}

#[test]
fn the_program_contains_every_message_explained_in_the_guide() {
    let sources = [files("src", "rs"), files("crates", "rs")].concat();
    // A long message continues on the next line after a backslash.
    let join_lines = |text: &str| text.split("\\\n").map(str::trim_start).collect::<String>();
    let sources: Vec<String> = sources.iter().map(|(_, text)| join_lines(text)).collect();
    let page = document("docs/guide/troubleshooting.md");
    let headings = page.lines().filter(|line| line.starts_with("### "));
    let (_, rare) = page.split_once("\n## More messages\n").expect("the page has the heading");
    let first_cells = rare.lines().filter_map(|row| row.split('|').nth(1));
    let quotes = headings.chain(first_cells);
    let messages: Vec<&str> = quotes.flat_map(|text| text.split('`').skip(1).step_by(2)).collect();
    assert!(messages.len() >= 30, "{messages:?}");

    // `…` stands for a part that varies.
    for fragment in messages.iter().flat_map(|message| message.split('…')).map(str::trim) {
        let exists = sources.iter().any(|text| text.contains(fragment));
        assert!(exists, "the program has no message with {fragment:?}");
    }
}

#[test]
fn the_example_for_contributors_is_a_real_test() {
    let test = document("tests/integration/update/first_run.rs");
    assert!(document("CONTRIBUTING.md").contains(&format!("```rust\n{test}```")));
}

#[test]
fn the_installation_page_names_the_oldest_supported_rust() {
    let expected = format!("Rust {} or newer", env!("CARGO_PKG_RUST_VERSION"));
    assert!(document("docs/guide/installation.md").contains(&expected));
}

#[test]
fn the_link_in_the_hints_of_released_binaries_still_works() {
    check_link("README.md", "docs/reference/rules.md#the-other-family-at-write-only-providers");
}
