//! The manual's example for the provider type `exec`, which is written in Python.

use crate::support::custom_provider::run_with_config;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::requirements::installed;

/// The documentation page about such programs.
const PAGE: &str = include_str!("../../../docs/guide/own-provider.md");

const PYTHON: &str = "/usr/bin/python3";

/// The text of a file. It is empty if the file does not exist.
fn file_text(folder: &Folder, name: &str) -> String {
    std::fs::read_to_string(folder.path().join(name)).unwrap_or_default()
}

#[dynflare_testkit::test]
async fn the_example_program_in_the_documentation_manages_a_record() {
    if !installed(&[PYTHON]) {
        return;
    }
    let shown = PAGE.split("```python\n").nth(1).and_then(|rest| rest.split("```").next());
    let folder = Folder::new();
    // Only the path of its data file is changed.
    let store = folder.path().join("my-dns.json").display().to_string();
    let program =
        shown.expect("the page shows one").replace("/var/lib/dynflare/my-dns.json", &store);
    assert!(program.contains(&store), "{program}");
    let config = format!(
        "records = [\"mine:auto:A:home.example.org\"]\n[providers.mine]\ntype = \"exec\"\n\
         command = [\"{PYTHON}\", \"{}\"]\n",
        folder.file("my-dns", &program).display()
    );
    for kept in ["{}", "{\"home.example.org A\": {\"values\": [\"203.0.113.9\"], \"ttl\": 60}}"] {
        folder.file("my-dns.json", kept);
        let (exit, text) = run_with_config(&folder, "update", &config).await;
        assert_eq!(exit, 0, "{text}");
        let sets: serde_json::Value =
            serde_json::from_str(&file_text(&folder, "my-dns.json")).expect("JSON");
        assert_eq!(
            sets["home.example.org A"]["values"],
            serde_json::json!(["203.0.113.7"]),
            "{text}"
        );
    }
}
