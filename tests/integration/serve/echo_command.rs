//! `dynflare serve --echo` with a new key or a certificate, and `dynflare detect` with `quorum = 1`
//! as its client.

use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestProcess;
use dynflare_testkit::signal::Signal;
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use std::fs;
use std::path::Path;

struct EchoServer {
    process: TestProcess,
    url: String,
}

fn serve(arguments: &[&str]) -> EchoServer {
    let process = dynflare(["serve", "--echo", "--listen", "127.0.0.1:0"]).args(arguments).spawn();
    let line = process.logs_blocking("listening on");
    let url = line.split_whitespace().nth(2).unwrap_or_default().trim_end_matches(';').to_owned();
    assert!(url.starts_with("http"), "{line}");
    EchoServer { process, url }
}

/// Creates a key with `--new-key`. Returns the reference to the server's key file, and the client's
/// setting for its source.
fn new_key(kind: &str, folder: &Path) -> (String, String) {
    let made = dynflare(["serve", "--echo", "--new-key", kind]).run_blocking().exits(0).stdout;
    let lines: Vec<&str> = made.lines().collect();
    let key = folder.join("server.key");
    fs::write(&key, lines[1]).expect("a file");
    (format!("file:{}", key.display()), (*lines.last().expect("lines")).to_owned())
}

fn detect(config: &str, folder: &Path) -> (String, i32) {
    let file = folder.join("dynflare.toml");
    fs::write(&file, config).expect("a file");
    let file = file.display().to_string();
    let ran = dynflare(["detect", "--config", &file]).run_blocking();
    (ran.text(), ran.code)
}

fn config(url: &str, line: &str, more: &str) -> String {
    format!(
        "version = 1\nallow = [\"127.0.0.0/8\"]\nquorum = 1\npool = [\"vps\"]\n{more}\n\
         [sources.vps]\nspec = \"echo:{url}\"\n{line}\n"
    )
}

#[test]
fn one_server_with_a_key_from_new_key_is_enough_for_the_quorum() {
    for kind in ["ed25519", "hmac-sha256"] {
        let folder = Folder::new();
        let (key, line) = new_key(kind, folder.path());
        let server = serve(&["--key", &key]);
        let (output_text, code) = detect(&config(&server.url, &line, ""), folder.path());
        assert_eq!(code, 0, "{output_text}");
        assert!(output_text.starts_with("IPv4: 127.0.0.1 (reported by vps)"), "{output_text}");
        let (_, other) = new_key(kind, folder.path());
        let (output_text, code) = detect(&config(&server.url, &other, ""), folder.path());
        assert_eq!(code, 3, "{output_text}");
        assert!(
            output_text.contains("the signature of the answer does not match the key"),
            "{output_text}"
        );
        // Without its key, the source is only a witness, and witnesses cannot decide.
        let (output_text, code) = detect(&config(&server.url, "", ""), folder.path());
        assert_eq!(code, 3, "{output_text}");
    }
}

#[test]
fn reads_a_key_by_reference_and_never_shows_it() {
    let folder = Folder::new();
    let (key, line) = new_key("hmac-sha256", folder.path());
    let secret = line.split('"').nth(1).expect("a quoted key").to_owned();
    let server = serve(&["--key", &key]);
    for line in [
        format!("key = \"{key}\""),
        format!("key = \"cmd:cat {}\"", folder.path().join("server.key").display()),
    ] {
        let (output_text, code) = detect(&config(&server.url, &line, ""), folder.path());
        assert_eq!(code, 0, "{output_text}");
        assert!(!output_text.contains(&secret), "{output_text}");
    }
}

#[test]
fn serves_a_certificate_from_files() {
    let folder = Folder::new();
    let authority = CertificateAuthority::new();
    let identity = authority.issue(&["localhost", "127.0.0.1"], CertificateValidity::Current);
    let (chain, private) = (folder.path().join("chain.pem"), folder.path().join("key.pem"));
    fs::write(&chain, identity.pem().certificate.as_str()).expect("a file");
    fs::write(&private, identity.pem().key.as_str()).expect("a file");
    let server = serve(&[
        "--tls-cert",
        chain.to_str().expect("UTF-8"),
        "--tls-key",
        private.to_str().expect("UTF-8"),
    ]);
    assert!(server.url.starts_with("https://"), "{}", server.url);
    let trusting = format!("ca_file = \"{}\"", authority.file().display());
    let (output_text, code) = detect(&config(&server.url, "", &trusting), folder.path());
    assert_eq!(code, 0, "{output_text}");
    let (output_text, code) = detect(&config(&server.url, "", ""), folder.path());
    assert_eq!(code, 3, "{output_text}");
    assert!(
        output_text.contains("issued by an authority that this machine does not trust"),
        "{output_text}"
    );
}

#[test]
fn connects_back_only_with_a_key_that_clients_can_sign_with() {
    let key = format!("ed25519:{}", "7".repeat(64));
    let ran = dynflare(["serve", "--echo", "--connect-back", "--key", "env:KEY"])
        .env("KEY", key)
        .run_blocking()
        .exits(2);
    assert!(ran.stderr.contains("`--connect-back` requires a shared key"), "{}", ran.stderr);
}

#[test]
fn reports_invalid_arguments_before_it_listens() {
    for (arguments, expected) in [
        (vec!["--key", "a-literal-secret"], "`--key` does not accept the secret itself"),
        (
            vec!["--key", "file:/nowhere/key"],
            "cannot read the key: `/nowhere/key`: no such file or directory",
        ),
        (vec!["--trusted-proxy", "everybody"], "--trusted-proxy `everybody`"),
        (
            vec!["--tls-cert", "/nowhere/a", "--tls-key", "/nowhere/b"],
            "/nowhere/a: no such file or directory",
        ),
        (vec!["--tls-cert", "/nowhere/a"], "--tls-key"),
        (vec!["--client-from", "forwarded"], "--trusted-proxy"),
        (vec!["--connect-back"], "--key"),
    ] {
        let mut all = vec!["serve", "--echo"];
        all.extend(arguments);
        let ran = dynflare(all).run_blocking();
        let output_text = ran.stderr;
        assert_eq!(ran.code, 2, "{output_text}");
        assert!(
            output_text.contains(expected) && !output_text.contains("a-literal-secret"),
            "{output_text}"
        );
    }
}

#[test]
fn ends_with_exit_code_0_on_sigterm() {
    let mut server = serve(&[]);
    server.process.signal(Signal::TERM);
    server.process.finish_blocking().exits(0);
}
