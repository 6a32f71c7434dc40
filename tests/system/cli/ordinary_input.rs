//! TSIG keys as the programs of BIND and Knot print them.

use crate::support::tsig_key_file::read_key;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::requirements::installed;
use std::process::Command;

#[test]
fn reads_the_tsig_keys_that_the_programs_of_bind_and_knot_print() {
    if !installed(&["ddns-confgen", "keymgr", "tsig-keygen"]) {
        return;
    }

    for (program, arguments) in [
        ("tsig-keygen", &["home"][..]),
        ("ddns-confgen", &["-k", "home"]),
        ("ddns-confgen", &["-k", "home", "-s", "home.example.org"]),
        ("ddns-confgen", &["-k", "home", "-z", "example.org"]),
        ("keymgr", &["-t", "home"]),
    ] {
        let output = TestOutput::of(Command::new(program).args(arguments));
        let text = output.stdout;

        let key = read_key(&text).expect(&text);
        let secret = key.strip_prefix("hmac-sha256:home:").expect(&key);
        assert!(secret.len() == 44 && text.contains(secret), "{text}");
    }
}
