//! A provider accepts a record, but never lists it.
//!
//! `doctor --write` waits a minute for such a record. Tests start in alphabetical order, so this
//! module comes first, and the others run in the meantime.

use crate::support::doctor_write::{WRITE, ZONE, lab, report};

#[dynflare_testkit::test]
async fn a_record_that_the_provider_never_lists_is_neither_created_again_nor_reported_as_deleted() {
    let lab = lab().await;
    let script = lab.folder.file(
        "provider.sh",
        "case $(cat) in *replace*) echo >> \"$0.writes\"; echo '{}';; *'\"get\"'*) echo \
         '{\"values\": []}';; *) echo '{}';; esac",
    );
    let config = format!(
        "records = [\"own:{ZONE}:A:home\"]\nconfirm = false\nsandbox = false\n\
         providers.own = {{ type = \"exec\", command = [\"/bin/sh\", {:?}] }}",
        script.display().to_string()
    );
    let writes = || std::fs::read(script.with_extension("sh.writes")).unwrap_or_default().len();

    for (arguments, expected) in
        [(&["update"][..], 1), (&["update"], 1), (&["update", "--retry-stopped"], 2)]
    {
        let ran = lab.run(&config, arguments).await.exits(75);
        assert!(ran.stderr.contains("does not list it"), "{ran:?}");
        assert_eq!(writes(), expected);
    }

    let ran = lab.run(&config, &WRITE).await.exits(1);
    assert_eq!(
        report(&ran),
        "exec: prepare ok, create failed (unconfirmed), delete failed (invalid)"
    );
}
