//! The command line and the variables. The only service is a closed port, and so is the proxy for
//! Cloudflare.

use dynflare_testkit::folder::Folder;
use dynflare_testkit::port;
use std::process::{Command, Output};

const RECORD: &str = "-r cloudflare:example.com:A:example-subdomain";

/// Runs a line as in a crontab, without the program's name.
fn run(line: &str) -> Output {
    let closed = port::refusing_tcp();
    let folder = Folder::new();
    folder.file("token", "\u{feff}s3cret\r\n");
    folder.file("empty", "\n");
    folder.file("notes", "s3cret\nfor the NAS\n");

    let mut command = Command::new(env!("CARGO_BIN_EXE_dynflare-minimal"));
    command.env_clear().current_dir(folder.path());
    command.env("HTTPS_PROXY", format!("http://{closed}"));
    command.args(["-s", &format!("https://{closed}")]);

    for word in line.split_whitespace() {
        match word.split_once('=').filter(|(name, _)| !name.contains(':')) {
            Some((name, value)) => command.env(name, value),
            None => command.arg(word),
        };
    }
    command.output().expect("it starts")
}

#[test]
fn wrong_arguments_get_their_reason_and_exit_code_2() {
    for (line, reason) in [
        ("", "no record"),
        ("-p", "the only options"),
        ("-dry -r", "`-r` needs a record"),
        ("-r cloudflare:example.org:A:", "the name is empty"),
        ("-r cloudflare:example.org:TXT:home", "A or AAAA"),
        ("-r cloudflare:example.org:A:home?proxied=true", "only the full program has options"),
        ("RECORDS=home.example.org", "RECORDS: `home.example.org`: expected cloudflare:"),
        ("-s http://vps.example.org", "starts with https://"),
        (RECORD, "is not set"),
        (&format!("CLOUDFLARE_API_KEY=s3cret CLOUDFLARE_API_SECRET=s3cret {RECORD}"), "e-mail"),
        (&format!("CLOUDFLARE_API_TOKEN_FILE=s3cret {RECORD}"), "cannot read"),
        (&format!("CLOUDFLARE_API_TOKEN_FILE=empty {RECORD}"), "exactly one token"),
        (&format!("CLOUDFLARE_API_TOKEN_FILE=notes {RECORD}"), "exactly one token"),
        (&format!("CLOUDFLARE_API_TOKEN=s3cret CLOUDFLARE_API_TOKEN_FILE=token {RECORD}"), "both"),
    ] {
        let output = run(line);
        let error = String::from_utf8_lossy(&output.stderr);

        assert_eq!(output.status.code(), Some(2), "{line}");
        assert!(error.contains(reason) && !error.contains("s3cret"), "{line}: {error}");
    }
}

#[test]
fn each_way_to_give_records_and_credentials_leads_to_a_request() {
    let records = "cloudflare:example.com:A:example-subdomain,cloudflare:example.com:A:@,";
    for line in [
        format!("CLOUDFLARE_API_KEY=me@example.com CLOUDFLARE_API_SECRET=s3cret {RECORD}"),
        format!("CLOUDFLARE_EMAIL=me@example.com CLOUDFLARE_API_KEY=s3cret {RECORD}"),
        format!("CLOUDFLARE_API_TOKEN_FILE=token RECORDS={records}"),
        format!("CLOUDFLARE_API_TOKEN=s3cret -dry {RECORD}"),
    ] {
        let output = run(&line);
        let error = String::from_utf8_lossy(&output.stderr);

        assert_eq!(output.status.code(), Some(1), "{line}: {error}");
        assert!(error.contains("example-subdomain.example.com A: Cloudflare: "), "{error}");
    }
}

#[test]
fn help_prints_the_usage_without_records_or_credentials() {
    let output = run("--help");
    let usage = String::from_utf8_lossy(&output.stdout);

    assert_eq!((output.status.code(), &output.stderr[..]), (Some(0), &[][..]));
    assert!(usage.starts_with("usage: ") && usage.contains("-dry"), "{usage}");
}
