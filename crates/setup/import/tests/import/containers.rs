//! Variables of containers: the values that Docker Compose and shells would use.

use crate::common::{configuration, files, one, problems, records, try_files};
use dynflare_import::{ImportFile, ImportOptions, Tool, import};

fn compose(environment: &str) -> String {
    format!(
        "services:\n  ddns:\n    image: oznu/cloudflare-ddns\n    env_file: .env\n    \
         environment:\n{environment}"
    )
}

#[test]
fn merges_env_file_with_environment() {
    let env = "API_KEY=t\nZONE=example.com\nSUBDOMAIN=home\nRRTYPE=A\n";
    let compose = compose("      - PROXIED=true\n      - RRTYPE=AAAA\n");
    for order in [[0, 1], [1, 0]] {
        let both = [("docker-compose.yml", compose.as_str()), (".env", env)];
        let imported = files(&order.map(|index| both[index]));
        assert_eq!(records(&imported), ["cloudflare:example.com:AAAA:home?proxied=true .env:3"]);
        assert!(configuration(&imported).contains("\ntoken = \"t\"\n"));
        assert_eq!(imported.secrets[0].origin, ".env:1");
        assert_eq!(problems(&imported), [""; 0]);
    }
    let alone = one(&compose);
    assert!(problems(&alone).iter().any(|reason| reason.contains("pass it to `import` as well")));
}

#[test]
fn quotes_in_a_list_of_variables_are_not_part_of_a_hostname() {
    let compose = compose("      - ZONE=\"${DOMAIN}\"\n      - SUBDOMAIN='home'\n");
    let env = "API_KEY=t\nDOMAIN=example.com\n";

    let imported = files(&[("docker-compose.yml", &compose), (".env", env)]);
    assert_eq!(records(&imported), ["cloudflare:example.com:A:home docker-compose.yml:7"]);
}

/// YAML 1.2 forbids this, but Compose accepts it.
#[test]
fn a_quoted_list_item_may_continue_below_its_dash() {
    let compose = compose("      - \"NOTE=one\n      two\"\n      - SUBDOMAIN=home\n");
    let env = "API_KEY=t\nZONE=example.com\n";

    let imported = files(&[("docker-compose.yml", &compose), (".env", env)]);
    assert_eq!(records(&imported), ["cloudflare:example.com:A:home docker-compose.yml:8"]);
}

#[test]
fn takes_variables_in_values_from_env() {
    let compose = "services:\n  ddns:\n    image: oznu/cloudflare-ddns:${TAG:-latest}\n    \
                   environment:\n      - API_KEY=${CF_KEY}\n      - ZONE=${DOMAIN:?}\n      - \
                   SUBDOMAIN=${NAME:-home}.lan\n      - PROXIED\n";
    let env = "CF_KEY='pa$word'\nDOMAIN=example.com # ours\nPROXIED=true\n";
    let imported = files(&[("docker-compose.yml", compose), (".env", env)]);
    let expected = ["cloudflare:example.com:A:home.lan?proxied=true docker-compose.yml:7"];
    assert_eq!(records(&imported), expected);
    assert_eq!(imported.secrets[0].expose(), Some("pa$word"));
}

#[test]
fn names_the_variable_whose_value_is_unknown() {
    let text = "services:\n  ddns:\n    image: favonia/cloudflare-ddns\n    environment:\n      \
                CLOUDFLARE_API_TOKEN: cf-${TOKEN}\n      DOMAINS: home.${DOMAIN}\n      TTL: 300\n";
    let imported = one(text);
    let reason = "6 DOMAINS: the whole value (with the variable `DOMAIN` filled in) is not known: \
                  set it yourself, or import the file that sets it as well, such as `.env`";
    assert!(problems(&imported).contains(&reason.to_owned()), "{:?}", problems(&imported));
    let imported =
        files(&[("docker-compose.yml", text), (".env", "DOMAIN=example.org\nTOKEN=a$$b\n")]);
    assert_eq!(imported.secrets[0].expose(), Some("cf-a$b"));
    assert_eq!(records(&imported), ["home.example.org?ttl=300 docker-compose.yml:6"]);
}

#[test]
fn reads_all_services_of_a_file() {
    let imported = one(
        "services:\n  a:\n    image: oznu/cloudflare-ddns\n    environment: {API_KEY: t, ZONE: \
         example.com}\n  b:\n    image: oznu/cloudflare-ddns\n    environment: {API_KEY: t, ZONE: \
         example.net}\n  c:\n    image: ghcr.io/favonia/cloudflare-ddns:1\n    environment: \
         [CF_API_TOKEN=t, DOMAINS=example.org]\n",
    );
    let expected =
        ["cloudflare:example.com:A:@ 4", "cloudflare:example.net:A:@ 7", "example.org 10"];
    assert_eq!(records(&imported), expected);
    assert!(
        configuration(&imported)
            .contains(" from file (oznu's cloudflare-ddns and favonia's cloudflare-ddns).\n")
    );
}

#[test]
fn reads_all_docker_run_commands_of_a_script() {
    let imported = one("#!/bin/sh\n\
                        export KEY=t # the token\n\
                        docker run -d -e API_KEY=\"$KEY\" -eZONE=example.com \\\n  --env \
                        SUBDOMAIN='home' oznu/cloudflare-ddns\n\
                        \n\
                        sudo podman run --env=DOMAINS=a.example.org \\\n  -e CF_API_TOKEN='a$KEY' \
                        favonia/cloudflare-ddns && docker run -e ZONE=example.net -e API_KEY=t \
                        oznu/cloudflare-ddns\n");
    let expected = [
        "cloudflare:example.com:A:home 4",
        "cloudflare-2:a.example.org 6",
        "cloudflare:example.net:A:@ 7",
    ];
    assert_eq!(records(&imported), expected);
    let secrets: Vec<Option<&str>> =
        imported.secrets.iter().map(|secret| secret.expose()).collect();
    assert_eq!(secrets, [Some("t"), Some("a$KEY")]);
}

#[test]
fn imports_a_file_of_variables_on_its_own_if_no_container_uses_it() {
    let imported = files(&[
        (
            "docker-compose.yml",
            "services:\n  a:\n    image: oznu/cloudflare-ddns\n    environment: {API_KEY: t, ZONE: \
             example.com}\n",
        ),
        ("favonia.env", "CF_API_TOKEN=t\nDOMAINS=example.org\n"),
    ]);
    let expected = ["cloudflare:example.com:A:@ docker-compose.yml:4", "example.org favonia.env:2"];
    assert_eq!(records(&imported), expected);
}

#[test]
fn a_quoted_value_can_contain_escaped_quotes() {
    let imported = one("PERIOD=5m\n\
                        UPDATE_COOLDOWN_PERIOD=5m\n\
                        CONFIG=\"{\\\"settings\\\": [{\\\"provider\\\": \\\"duckdns\\\", \
                        \\\"domain\\\": \\\"a.duckdns.org\\\", \\\"token\\\": \\\"t\\\"}]}\"\n");
    assert_eq!(records(&imported), ["a.duckdns.org 3"]);
}

/// A service of oznu's image with a subdomain of example.com, and further keys.
fn oznu(name: &str, variables: &str, keys: &str) -> String {
    format!(
        "  {name}: {{image: oznu/cloudflare-ddns, environment: {{API_KEY: t, ZONE: example.com, \
         {variables}}}, {keys}}}\n"
    )
}

#[test]
fn the_settings_of_one_service_do_not_apply_to_another() {
    let home = oznu("home", "SUBDOMAIN: home", "");
    let guest = oznu("guest", "SUBDOMAIN: guest, DELETE_ON_STOP: 'true', CRON: '@daily'", "");
    let imported = one(&format!("services:\n{home}{guest}"));
    assert_eq!(
        records(&imported),
        ["cloudflare:example.com:A:home 2", "cloudflare:example.com:A:guest?on_stop=delete 3"]
    );
    let written = configuration(&imported);
    assert!(!written.contains("\non_stop") && !written.contains("\nschedule"), "{written}");
    assert!(
        problems(&imported)[0]
            .starts_with("3 CRON: `schedule` would apply to the records of the other")
    );
    let both = one(&format!("services:\n{}{guest}", oznu("home", "CRON: '@daily'", "")));
    assert!(configuration(&both).contains("\nschedule = \"0 0 * * *\""));
}

#[test]
fn files_with_variables_are_found_by_their_paths() {
    let service =
        |name: &str| format!("  {name}: {{image: oznu/cloudflare-ddns, env_file: {name}/.env}}\n");
    let compose = format!("services:\n{}{}", service("home"), service("shop"));
    let home = ("stack/home/.env", "API_KEY=t\nZONE=example.com\nSUBDOMAIN=home\n");
    let shop = ("stack/shop/.env", "API_KEY=t\nZONE=example.net\nSUBDOMAIN=shop\nPROXIED=true\n");
    let expected = [
        "cloudflare:example.com:A:home stack/home/.env:3",
        "cloudflare:example.net:A:shop?proxied=true stack/shop/.env:3",
    ];
    assert_eq!(records(&files(&[("stack/compose.yml", &compose), home, shop])), expected);
    let imported = files(&[("stack/compose.yml", &compose), home]);
    assert_eq!(records(&imported), ["cloudflare:example.com:A:home .env:3"]);
    assert!(
        problems(&imported)[0].starts_with("3 env_file: cannot read `shop/.env`"),
        "{:?}",
        problems(&imported)
    );
    // A copy of a file from another machine.
    let compose = "services:\n  a: {image: oznu/cloudflare-ddns, env_file: /srv/ddns.env}\n";
    assert_eq!(files(&[("compose.yml", compose), ("ddns.env", home.1)]).records, 1);
}

#[test]
fn an_unknown_subdomain_is_not_the_zone_itself() {
    for service in [
        oznu("a", "SUBDOMAIN: '${NAME}'", ""),
        oznu("a", "SUBDOMAIN: null", ""),
        oznu("a", "SUBDOMAIN_FILE: /run/secrets/name", ""),
        oznu("a", "", "env_file: missing.env"),
    ] {
        let imported = one(&format!("services:\n{service}"));
        assert_eq!(imported.records, 0, "{service}");
        assert!(
            problems(&imported).iter().any(|reason| reason.ends_with("so no record is imported")),
            "{service}"
        );
    }
    let optional = oznu("a", "", "env_file: [{path: missing.env, required: false}]");
    assert_eq!(records(&one(&format!("services:\n{optional}"))), ["cloudflare:example.com:A:@ 2"]);
}

#[test]
fn leaves_out_containers_in_the_network_of_another() {
    let compose = format!(
        "services:\n  tunnel: {{image: example/vpn}}\n{}{}",
        oznu("a", "SUBDOMAIN: home", "network_mode: host"),
        oznu("b", "SUBDOMAIN: seed", "network_mode: 'service:tunnel'")
    );
    let run =
        "docker run --net=container:vpn -e API_KEY=t -e ZONE=example.com oznu/cloudflare-ddns";
    let unit = "[Container]\n\
                Image=oznu/cloudflare-ddns\n\
                Environment=API_KEY=t ZONE=example.com\n\
                Network=vpn.container\n";
    for (text, expected) in
        [(compose.as_str(), &["cloudflare:example.com:A:home 3"][..]), (run, &[]), (unit, &[])]
    {
        let imported = one(text);
        assert_eq!(records(&imported), expected);
        assert!(problems(&imported)[0].contains("may use the network of another one"), "{text}");
    }
}

#[test]
fn every_service_is_imported_or_named() {
    let duckdns =
        "  duck: {image: lscr.io/example/duckdns, environment: [SUBDOMAINS=a, TOKEN=t]}\n";
    let (_, error) = try_files(&[("file", format!("services:\n{duckdns}").as_bytes())], &[])
        .expect_err("no client");
    assert_eq!(
        (error.line(), error.message.as_str()),
        (Some(2), "Dynflare cannot read the settings of `lscr.io/example/duckdns`")
    );
    let imported = one(&format!(
        "services:\n{}{duckdns}  web: {{image: nginx}}\n  app: {{build: .}}\n",
        oznu("a", "", "")
    ));
    assert!(
        problems(&imported)[0]
            .starts_with("3 image: Dynflare cannot read the settings of `lscr.io/")
    );
    assert!(
        imported.report().ends_with("they are not known clients: web, app\n"),
        "{}",
        imported.report()
    );
}

#[test]
fn the_user_can_name_the_client_in_an_unknown_image() {
    let variables = "environment: {CF_API_TOKEN: t, DOMAINS: home.example.com}";
    for text in [
        format!(
            "services:\n  a: {{image: registry.example.com/mirror/cloudflare-ddns:1, \
             {variables}}}\n"
        ),
        format!("services:\n  a: {{build: ., {variables}}}\n  web: {{image: nginx}}\n"),
        "\ndocker run -e CF_API_TOKEN=t -e DOMAINS=home.example.com mine".to_owned(),
    ] {
        let file = ImportFile { path: "file".into(), bytes: text.into_bytes() };
        let options = ImportOptions { from: Some(Tool::Favonia), ..ImportOptions::default() };
        assert_eq!(
            records(&import(&[file], &options).expect("the file is valid")),
            ["home.example.com 2"]
        );
    }
}

#[test]
fn lines_for_other_services_do_not_prevent_reading_env() {
    let compose = format!(
        "services:\n{}",
        oznu("a", "SUBDOMAIN: '${NAME}', PROXIED: '${ORANGE:-false}'", "")
    );
    let env = "NAME=home\ndiscovery.type=single-node\nHTTP_PROXY\nORANGE: true\n";
    let imported = files(&[("compose.yml", &compose), (".env", env)]);
    assert_eq!(records(&imported), ["cloudflare:example.com:A:home?proxied=true compose.yml:2"]);
    assert_eq!(problems(&imported), [""; 0]);
    let imported = files(&[("compose.yml", &compose), (".env", "NAME=home\nORANGE true\n")]);
    assert_eq!(problems(&imported), ["2 variable: expected NAME=value"]);
}

#[test]
fn each_program_has_its_own_rules_for_files_with_variables() {
    let compose = "services:\n  a: {image: oznu/cloudflare-ddns, env_file: a.env}\n";
    let raw = compose.replace("a.env", "[{path: a.env, format: raw}]");
    let run = "docker run --env-file a.env oznu/cloudflare-ddns";
    let service = "[Service]\n\
                   Environment=API_KEY=other\n\
                   EnvironmentFile=a.env\n\
                   ExecStart=/opt/cloudflare.sh\n";
    for (text, line, expected) in [
        (compose, "API_KEY=a#b # c", "a#b"),
        (compose, "export API_KEY = \"a\\\"$ZONE\\$$$\" # c", "a\"example.com$$"),
        (compose, "API_KEY='it\\'s $ZONE'", "it's $ZONE"),
        (compose, "API_KEY=a\"b\"", "a\"b\""),
        (&raw, "API_KEY=\"$ZONE\" # c", "\"$ZONE\" # c"),
        (run, "API_KEY=\"$ZONE\" # c", "\"$ZONE\" # c"),
        (service, "API_KEY=$ZONE #\\\nc", "$ZONE #c"),
        (service, "API_KEY=\"a\\\"b\"", "a\"b"),
    ] {
        let imported = files(&[("file", text), ("a.env", &format!("ZONE=example.com\n{line}\n"))]);
        assert_eq!(imported.secrets[0].expose(), Some(expected), "{text}\n{line}");
    }
}

#[test]
fn combines_services_with_overrides_extensions_and_included_files() {
    let compose = "include: [shop/compose.yml]\n\
                   services:\n  home:\n    extends: {file: common/base.yml, service: ddns}\n    \
                   environment: {SUBDOMAIN: home, PROXIED: 'true'}\n  old:\n    extends: home\n    \
                   environment: !override {SUBDOMAIN: old}\n";
    let imported = files(&[
        ("compose.yml", compose),
        ("compose.override.yml", "services:\n  home:\n    environment: [RRTYPE=AAAA]\n"),
        (
            "common/base.yml",
            "services:\n  ddns: {image: oznu/cloudflare-ddns, env_file: base.env}\n",
        ),
        ("common/base.env", "API_KEY=t\nZONE=example.com\n"),
        ("shop/compose.yml", &format!("services:\n{}", oznu("shop", "SUBDOMAIN: $NAME", ""))),
        ("shop/.env", "NAME=shop\n"),
    ]);
    let expected = [
        "cloudflare:example.com:A:shop shop/compose.yml:2",
        "cloudflare:example.com:AAAA:home?proxied=true compose.yml:5",
        "cloudflare:example.com:A:old compose.yml:8",
    ];
    assert_eq!(records(&imported), expected);
    assert_eq!(problems(&imported), [""; 0]);
    let endless = one(&format!("include: [file]\nservices:\n{}", oznu("a", "", "extends: a")));
    assert!(problems(&endless).iter().any(|reason| reason.contains("`docker compose config`")));
}

#[test]
fn reads_units_like_systemd() {
    let unit = "[Container]\n\
                Image=docker.io/oznu/cloudflare-ddns\n\
                Environment=RRTYPE=AAAA\n\
                Environment=\n\
                Environment=API_KEY=a$b%%c|d \\\n\
                # a comment\n  \"ZONE=${DOMAIN}\" \\\n  PROXIED=true\n\
                EnvironmentFile=%N.env\n\
                [Service]\n\
                Environment=DOMAIN=example.com SUBDOMAIN=outside\n";
    let imported =
        files(&[("ddns.container", unit), ("ddns.env", "SUBDOMAIN=home\nPROXIED=false\n")]);
    assert_eq!(records(&imported), ["cloudflare:example.com:A:home?proxied=true ddns.env:1"]);
    assert_eq!((imported.secrets[0].expose(), problems(&imported)), (Some("a$b%c|d"), Vec::new()));
    assert!(
        problems(&one(unit))
            .iter()
            .any(|reason| reason.starts_with("9 EnvironmentFile: cannot read `file.env`"))
    );
    let service = "[Service]\n\
                   Environment=NAME=home\n\
                   ExecStart=/usr/bin/docker run --rm -e API_KEY=t \\\n  -e ZONE=example.com -e \
                   SUBDOMAIN=${NAME} oznu/cloudflare-ddns\n";
    assert_eq!(records(&one(service)), ["cloudflare:example.com:A:home 3"]);
}

#[test]
fn names_a_word_after_a_stray_space_unless_it_could_be_a_secret() {
    for text in [
        "docker run -e CF_API_TOKEN=t hush -e DOMAINS=a.example.org, c.example.org \
         favonia/cloudflare-ddns",
        "[Container]\n\
         Image=favonia/cloudflare-ddns\n\
         Environment=CF_API_TOKEN=t hush DOMAINS=a.example.org, c.example.org",
    ] {
        let report = one(text).report();
        assert!(report.contains("`c.example.org` belongs to no variable"), "{report}");
        assert!(
            report.contains("a word belongs to no variable") && !report.contains("hush"),
            "{report}"
        );
    }
}

#[test]
fn a_file_with_settings_gets_the_variables_of_its_container() {
    let compose =
        "services:\n  ddns:\n    image: timothyjmiller/cloudflare-ddns\n    env_file: .env\n";
    let variables =
        "CF_DDNS_TOKEN=made-up\nCF_DDNS_ZONE=0123456789abcdef0123456789abcdef\nCF_DDNS_NAME=home\n";
    let settings = r#"{"cloudflare": [{"authentication": {"api_token": "${CF_DDNS_TOKEN}"}, "zone_id": "${CF_DDNS_ZONE}",
        "subdomains": ["${CF_DDNS_NAME}"]}], "aaaa": false}"#;
    let texts = [("config.json", settings), ("compose.yml", compose), (".env", variables)];

    let imported = crate::common::try_files(
        &texts.map(|(name, text)| (name, text.as_bytes())),
        &["CF_DDNS_ZONE=example.org"],
    );
    let imported = imported.expect("the files are valid");
    let text = configuration(&imported);
    assert!(
        text.contains("token = \"made-up\"")
            && text.contains("cloudflare:example.org:A:home?zone_id=0123"),
        "{text}"
    );
    assert_eq!(problems(&imported), [""; 0]);
}

#[test]
fn imports_the_names_and_families_of_linuxservers_duckdns() {
    for (more, expected) in [
        ("", ["duckdns:duckdns.org:A:a 4", "duckdns:duckdns.org:A:b 4"]),
        ("UPDATE_IP=ipv4", ["duckdns:duckdns.org:A:a 4", "duckdns:duckdns.org:A:b 4"]),
        ("UPDATE_IP=ipv6", ["duckdns:duckdns.org:AAAA:a 4", "duckdns:duckdns.org:AAAA:b 4"]),
        ("UPDATE_IP=both", ["a.duckdns.org 4", "b.duckdns.org 4"]),
    ] {
        let imported = one(&format!(
            "services:\n  duck:\n    image: lscr.io/linuxserver/duckdns:latest\n    environment: \
             ['SUBDOMAINS=a,b.duckdns.org', TOKEN=t, LOG_FILE=false, PUID=1000, {more}]\n"
        ));

        assert_eq!(records(&imported), expected);
        assert_eq!(problems(&imported), [""; 0]);
        assert!(configuration(&imported).contains("token = \"t\""));
    }
}

#[test]
fn reads_the_other_forms_of_linuxservers_duckdns() {
    let command = "docker run -d \\\n --net=host `#optional` \\\n -e SUBDOMAINS=a \\\n -e TOKEN=t \
                   \\\n -e UPDATE_IP=both `#optional` \\\n lscr.io/linuxserver/duckdns:latest\n";
    assert_eq!(records(&one(command)), ["a.duckdns.org 3"]);
    assert_eq!(problems(&one(command)), [""; 0]);

    let with_file = one("SUBDOMAINS=a\nFILE__TOKEN=/run/secrets/duck\n");
    assert!(configuration(&with_file).contains("token = \"file:/run/secrets/duck\""));

    let with_typo = one("SUBDOMAINS=a\nTOKEN=t\nUPDATE_IP=ip6\n");
    assert_eq!(records(&with_typo), [""; 0]);
    assert_eq!(problems(&with_typo), ["3 UPDATE_IP: expected `ipv4` or `ipv6` or `both`"]);
}

#[test]
fn favonias_schedule_is_no_sign_of_timothymiller() {
    let variables = "CF_API_TOKEN=t\nDOMAINS=vpn.example.org\nPROXIED=true\nUPDATE_CRON=@every 5m";
    assert!(records(&one(variables))[0].contains("proxied=new"));

    let service = "services:\n  ddns: {image: timothyjmiller/cloudflare-ddns, env_file: ddns.env}";
    let imported = files(&[("compose.yaml", service), ("ddns.env", variables)]);
    assert!(records(&imported)[0].contains("proxied=true"));
}

fn import_schedule(schedule: &str) -> String {
    configuration(&one(&format!("CF_API_TOKEN=t\nDOMAINS=a.example.org\nUPDATE_CRON={schedule}")))
}

#[test]
fn keeps_the_schedules_that_dynflare_can_run() {
    for schedule in ["0/5 * * * *", "0 0-6/2,12 * JAN-mar mon,7", "59 23 31 12 0", "0 0 L * *"] {
        let text = import_schedule(schedule);
        assert!(text.contains(&format!("\nschedule = \"{schedule}\"")), "{text}");
    }
    assert!(import_schedule("0 3 ? * *").contains("\nschedule = \"0 3 * * *\""));
}

#[test]
fn leaves_out_the_schedules_that_dynflare_would_refuse() {
    for schedule in
        ["60 * * * *", "* 24 * * *", "* * curl * *", "* jan * * *", "-5 * * * *", "*/0 * * * *"]
    {
        let text = import_schedule(schedule);
        assert!(!text.contains("\nschedule = ") && !text.contains("\ninterval = "), "{text}");
    }
}

#[test]
fn cloudflares_token_alone_selects_no_client() {
    let file = [("traefik.env", b"CLOUDFLARE_API_TOKEN=t\nEMAIL=a@example.org".as_slice())];
    let (_, error) = try_files(&file, &[]).expect_err("no client");

    assert!(error.message.starts_with("it is unclear which client"), "{error:?}");
    assert!(format!("{error:?}").contains("`dynflare init`"), "{error:?}");
}

#[test]
fn a_service_whose_image_has_been_replaced_still_belongs_to_its_client() {
    let service = |image: &str| {
        let variables = "[API_KEY=t, ZONE=example.org, SUBDOMAIN=home, PROXIED=true]";
        records(&one(&format!("services:\n  ddns: {{{image}, environment: {variables}}}")))
    };

    let expected = service("image: oznu/cloudflare-ddns");
    assert_eq!(expected.len(), 1);
    assert_eq!(service("image: dynflare"), expected);
    assert_eq!(
        service("build: {context: source, dockerfile: etc/container/Containerfile}"),
        expected
    );
}

#[test]
fn the_remark_about_ipv6_does_not_announce_a_record_that_an_existing_name_will_not_get() {
    let service = "services:\n  ddns:\n    image: favonia/cloudflare-ddns\n    environment: \
                   [CF_API_TOKEN=t, DOMAINS=a.example.org]";
    let report = one(service).report().split_whitespace().collect::<Vec<_>>().join(" ");

    assert!(report.contains("the AAAA record of a hostname that has one"), "{report}");
    assert!(!report.contains("both A and AAAA"), "{report}");
}

#[test]
fn a_nix_file_is_not_taken_for_invalid_json() {
    let module = "{ config, ... }:\n{\n  networking.hostName = \"home\";\n}\n";
    for name in ["configuration.nix", "pasted"] {
        let (_, error) = try_files(&[(name, module.as_bytes())], &[]).expect_err("no client");
        assert_eq!(error.message, "Dynflare cannot read Nix files");
    }
}
