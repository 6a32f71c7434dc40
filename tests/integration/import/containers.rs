//! The files that containers refer to are read from the disk, by `import` and with `--config`.

use crate::support::import::{private, run};
use dynflare_testkit::folder::Folder;
use std::fs;

/// Creates a folder whose subfolder `stack` has these files.
fn stack(files: &[(&str, &str)]) -> Folder {
    let folder = Folder::new();
    fs::create_dir(folder.path().join("stack")).expect("a folder");
    for (name, contents) in files {
        let path = folder.path().join("stack").join(name);
        fs::write(&path, contents).expect("a file");
        private(&path);
    }
    folder
}

#[test]
fn the_env_file_beside_a_compose_file_has_priority_over_defaults() {
    let compose = "services:\n  ddns:\n    image: oznu/cloudflare-ddns\n    env_file: \
                   ddns.env\n    environment:\n      SUBDOMAIN: ${NAME:-www}\n      PROXIED: \
                   ${ORANGE:-false}\n";
    let variables = "API_KEY=t\nZONE=example.com\n";
    let folder = stack(&[
        ("compose.yml", compose),
        (".env", "NAME=home\nORANGE=true\n"),
        ("ddns.env", variables),
    ]);
    let output = run(folder.path(), &["import", "stack/compose.yml"]);
    assert!(output.stdout.contains("\"cloudflare:example.com:A:home?proxied=true\""), "{output:?}");
    let output = run(folder.path(), &["config", "--config", "stack/compose.yml"]);
    assert!(output.code == 0 && output.stdout.contains("A:home?proxied=true"), "{output:?}");

    fs::write(folder.path().join("stack/ddns.env"), format!("{variables}COLOUR=blue\n"))
        .expect("a file");
    let output = run(folder.path(), &["check", "--config", "stack/compose.yml"]).exits(2);
    assert!(output.stderr.contains("cannot use `COLOUR` in `ddns.env`, line 3: "), "{output:?}");
    let output = run(folder.path(), &["import", "stack/compose.yml", "--json"]);
    let result: serde_json::Value = serde_json::from_str(&output.stdout).expect("JSON");
    assert_eq!(
        (&result["findings"][0]["file"], &result["findings"][0]["line"]),
        (&"ddns.env".into(), &3.into())
    );
}

#[test]
fn a_variable_that_the_compose_file_uses_is_not_an_unknown_setting() {
    let compose = "services:\n  ddns:\n    image: oznu/cloudflare-ddns\n    env_file: .env\n    \
                   environment:\n      API_KEY: ${MY_TOKEN}\n      ZONE: ${MY_ZONE}\n      \
                   SUBDOMAIN: home\n";
    let variables = "MY_TOKEN=t\nMY_ZONE=example.com\n";
    let folder = stack(&[("compose.yml", compose), (".env", variables)]);

    let output = run(folder.path(), &["config", "--config", "stack/compose.yml"]);
    assert!(output.stdout.contains("cloudflare:example.com:A:home"), "{output:?}");
    let output = run(folder.path(), &["import", "stack/compose.yml", "stack/.env"]);
    assert!(output.code == 0 && !output.stderr.contains("MY_"), "{output:?}");

    // A variable that only the container gets could affect the records.
    fs::write(folder.path().join("stack/.env"), format!("{variables}COLOUR=blue\n"))
        .expect("a file");
    let output = run(folder.path(), &["check", "--config", "stack/compose.yml"]).exits(2);
    assert!(output.stderr.contains("cannot use `COLOUR`"), "{output:?}");
}

#[test]
fn a_secret_of_a_container_is_read_from_its_file_on_this_machine() {
    let service = "services:\n  ddns:\n    image: favonia/cloudflare-ddns:1\n    \
                   environment:\n      CLOUDFLARE_API_TOKEN_FILE: /run/secrets/dns_token\n      \
                   DOMAINS: home.example.com\n";
    let secret = format!(
        "{service}    secrets: [dns_token]\nsecrets:\n  dns_token:\n    file: ./token.txt\n"
    );
    let volume = format!("{service}    volumes: ['./token.txt:/run/secrets/dns_token:ro']\n");
    let files = [
        ("secret.yml", secret.as_str()),
        ("volume.yml", &volume),
        ("none.yml", service),
        ("token.txt", "t"),
    ];
    let folder = stack(&files);
    for file in ["stack/secret.yml", "stack/volume.yml"] {
        assert_eq!(
            run(folder.path(), &["import", file, "--output", "dynflare.toml", "--force"]).code,
            0
        );
        let output = run(folder.path(), &["check", "--config", "dynflare.toml"]);
        assert_eq!(output.code, 0, "{file}: {output:?}");
    }
    let output = run(folder.path(), &["import", "stack/none.yml"]);
    assert!(
        output.stderr.contains("`CLOUDFLARE_API_TOKEN_FILE`: this path is inside the container")
    );
}

#[test]
fn reports_a_value_that_dynflare_would_refuse() {
    let variables = "CF_API_TOKEN=t\n\
                     DOMAINS=home.example.com\n\
                     IP4_PROVIDER=static:nowhere\n\
                     IP6_PROVIDER=none\n";
    let folder = stack(&[("ddns.env", variables)]);
    let output = run(folder.path(), &["import", "stack/ddns.env"]);
    let expected =
        "Action required:\n  ddns.env:3 `value`: the new configuration would be invalid: ";
    assert!(output.stderr.contains(expected), "{output:?}");
}
