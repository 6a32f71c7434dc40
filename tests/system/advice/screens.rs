//! The screens that users see most, as a whole and at a terminal of 80 columns.
//!
//! Each file in `screens` has a command, its output and its exit code. `DYNFLARE_WRITE_SAMPLES=1`
//! writes the files again, so that a reviewer sees a change as the user will.

use crate::advice::user::{Files, HOME, User};
use crate::support::lab::TOKEN;
use regex_lite::Regex;
use std::fs;
use std::path::Path;

/// What differs between two runs, and what takes its place.
const VARYING: [(&str, &str); 6] = [
    (r"\d{4}-\d\d-\d\d \d\d:\d\d(:\d\d)?", "TIME"),
    (r"just now|\d+ seconds? ago", "RECENTLY"),
    (r"\d+(\.\d)? (m?s|seconds?)\b", "DURATION"),
    (r"\d+ checks passed(, \d+ notes?)?", "SOME checks passed"),
    (r"127\.0\.0\.1:\d+", "SERVER"),
    (r"\(reported by [^)]*\)", "(reported by SERVICES)"),
];

impl User {
    #[expect(clippy::disallowed_methods, reason = "this variable is no setting of the program")]
    async fn check_screen(&self, name: &str, arguments: &str) {
        let (screen, code) = self.run(arguments).await;
        let mut screen = screen.replace(&self.lab.folder.path().display().to_string(), "~");
        for (pattern, placeholder) in VARYING {
            let pattern = Regex::new(pattern).expect("a pattern");
            screen = pattern.replace_all(&screen, placeholder).into_owned();
        }
        let shown = format!("$ dynflare {arguments}\n{screen}[exit code {code}]\n");

        let file = Path::new(env!("CARGO_MANIFEST_DIR"))
            .join(format!("tests/system/advice/screens/{name}.txt"));
        if std::env::var_os("DYNFLARE_WRITE_SAMPLES").is_some() {
            fs::write(&file, &shown).expect("the sample can be written");
        }
        assert_eq!(shown, fs::read_to_string(&file).expect("the sample exists"), "{name}");
    }
}

#[dynflare_testkit::test]
async fn an_ordinary_day() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    user.check_screen("update-unchanged", "update").await;
    user.check_screen("add", "add nas.example.org").await;
    user.check_screen("status", "status").await;

    (0..5).for_each(|source| user.lab.say(source, "203.0.113.8"));
    user.check_screen("plan", "plan").await;
    user.check_screen("update-changed", "update").await;
    user.check_screen("history", "history").await;
}

#[dynflare_testkit::test]
async fn a_revoked_token() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    user.lab.cloudflare.remove_token(TOKEN);

    user.check_screen("update-refused", "update").await;
    user.check_screen("status-failing", "status").await;

    // With a fixed address, `doctor` does not judge this machine's connection.
    user.edit(":home", ":home?source=203.0.113.7");
    user.check_screen("doctor", "doctor").await;
}

#[dynflare_testkit::test]
async fn typing_errors() {
    let Some(user) = User::new(Files::Default, &[HOME]).await else { return };
    user.check_screen("unknown-command", "stauts").await;

    user.edit(":home", ":home?proxyed=true");
    user.check_screen("invalid-option", "check").await;
}
