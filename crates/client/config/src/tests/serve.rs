//! Tests of `[serve]`: valid tables, and errors with their exact text.

use super::*;
use crate::serve::ZoneBackend;
use dynflare_core::name::DomainName;
use dynflare_net::secret::Secret;
use dynflare_server_settings::{ServeLimits, ServeTlsSettings};
use std::time::Duration;

const HASH: &str = "$argon2id$v=19$m=19456,t=2,p=1$c29tZXNhbHQ$aGFzaA";

const TOKEN: &str = "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

fn serve(text: &str) -> ServeSettings {
    try_serve(text).expect("a good configuration")
}

/// Loads the settings with their secrets.
fn try_serve(text: &str) -> Result<ServeSettings, String> {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("serve.toml");
    std::fs::write(&path, format!("version = 1\n{text}")).expect("a scratch file can be written");
    let mut arguments = ConfigArguments::default();
    arguments.set_config(Some(path));
    let environment = Environment::from([("CLOUDFLARE_API_TOKEN", "s3cret")]);
    let result = load(&environment, &arguments, SecretsToRead::Serve);
    let errors = |errors: Vec<Diagnostic>| {
        errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
    };
    result.map_err(errors).map(|(settings, _)| settings.serve.expect("there is a table `[serve]`"))
}

#[test]
fn connecting_back_needs_a_key() {
    let found = rendered("version = 1\n[serve]\nconnect_back = true\n");
    assert!(found.contains("`connect_back` requires `echo_key`"), "{found}");
}

#[test]
fn a_database_needs_a_url_and_zones_that_all_instances_can_update() {
    let url = "postgres://dynflare:s3cretPassword@db.example.org/dynflare";
    let zone = "[serve.zones.\"example.org\"]\nprovider = \"cloudflare\"\n";
    let serve = serve(&format!("[serve]\ndatabase = \"{url}\"\n{zone}"));
    assert_eq!(serve.database.as_ref().map(Secret::expose), Some(url));
    let local = "[serve]\n\
                 database = \"postgres://db.example.org/x\"\n\
                 dns = [\"[::]:53\"]\n\
                 addresses = [\"192.0.2.53\"]\n\
                 [serve.zones.\"dyn.example.org\"]\n\
                 provider = \"local\"\n";
    let message = rendered(local);
    assert!(message.contains("`database` cannot be used with `dyn.example.org`"), "{message}");
    let other = "[serve]\ndatabase = \"mysql://root:s3cretPassword@db.example.org\"\n";
    let message = try_serve(other).expect_err("not PostgreSQL");
    assert!(
        message.contains("`database`: expected a URL that starts with postgres://"),
        "{message}"
    );
    assert!(!message.contains("s3cretPassword"), "{message}");
}

#[test]
fn a_typical_configuration_is_short_and_the_rest_has_defaults() {
    let serve = serve(&format!(
        "[serve]\nname = \"dyn.example.org\"\naddresses = [\"192.0.2.53\", \"2001:db8::53\"]\n\
         listen = [\"[::]:443\", \"[::]:80\"]\ndns = [\"[::]:53\"]\n\n[serve.tls]\nacme = true\n\n\
         [serve.zones.\"dyn.example.org\"]\nprovider = \"local\"\n\n\
         [serve.accounts.fritzbox]\npassword = \"{HASH}\"\n\
         names = [\"home.dyn.example.org\", \"*.lab.dyn.example.org\"]\n"
    ));
    let zone = DomainName::parse("dyn.example.org").expect("a name");
    let (_, settings, local) = serve.local_zones().next().expect("a local zone");
    assert_eq!((local.servers[0].as_str(), settings.ttl), ("ns.dyn.example.org", None));
    assert_eq!(
        serve.zone_of(&DomainName::parse("a.b.dyn.example.org").expect("a name")),
        Some(&zone)
    );
    let account = &serve.accounts["fritzbox"].options;
    assert_eq!(account.password.as_ref().map(Secret::expose), Some(HASH));
    assert_eq!(account.types.len(), 2);
    let is_allowed = |name: &str| {
        let name = DomainName::parse(name).expect("a name");
        account.names.iter().any(|pattern| pattern.matches(&name))
    };
    assert!(
        is_allowed("home.dyn.example.org")
            && is_allowed("a.b.lab.dyn.example.org")
            && is_allowed("*.lab.dyn.example.org")
    );
    assert!(
        !is_allowed("lab.dyn.example.org")
            && !is_allowed("dyn.example.org")
            && !is_allowed("xlab.dyn.example.org")
    );
    assert_eq!(serve.limits, ServeLimits::default());
    assert_eq!(serve.flap_window.value, Duration::from_secs(60));
}

#[test]
fn the_names_of_an_account_can_have_host_ids() {
    let text = |names: &str| {
        format!(
            "[serve]\n[serve.zones.\"example.org\"]\nprovider = \"cloudflare\"\n\
             [serve.accounts.fritzbox]\ntoken = \"{TOKEN}\"\nnames = [{names}]\n"
        )
    };
    let serve = serve(&text("\"home.example.org\", \"nas.example.org?host_id=::1234\""));
    let names: Vec<String> =
        serve.accounts["fritzbox"].options.names.iter().map(ToString::to_string).collect();
    assert_eq!(names, ["home.example.org", "nas.example.org?host_id=::1234"]);
    for (name, expected) in [
        (
            "nas.example.org?host_id=12",
            "expected a host id such as ::1234 or mac(02:00:5e:00:53:01)",
        ),
        ("nas.example.org?ttl=60", "unknown option `ttl=60`"),
        ("*.example.org?host_id=::1", "a wildcard cannot have a host ID"),
    ] {
        let errors = rendered(&format!("version = 1\n{}", text(&format!("{name:?}"))));
        assert!(errors.contains(expected), "{errors}");
    }
}

#[test]
fn listens_on_loopback_by_default_and_supports_zones_at_any_provider() {
    let serve = serve(&format!(
        "[serve]\n\
         [serve.zones.\"example.org\"]\n\
         provider = \"cloudflare\"\n\
         zone_id = \"abc\"\n\
         ttl = 120\n\
         [serve.accounts.nas]\n\
         token = \"{TOKEN}\"\n\
         names = [\"nas.example.org\"]\n\
         types = [\"AAAA\"]\n"
    ));
    assert_eq!(
        serve.listen.value,
        ["127.0.0.1:8053", "[::1]:8053"].map(|text| text.parse().expect("an address"))
    );
    let zone = &serve.zones[&DomainName::parse("example.org").expect("a name")];
    assert_eq!(zone.provider, ZoneBackend::Account("cloudflare".to_owned()));
    assert_eq!((zone.zone_id.as_deref(), zone.ttl), (Some("abc"), Some(120)));
    assert_eq!(serve.accounts["nas"].options.types, [dynflare_core::record::RecordType::Aaaa]);
}

#[test]
fn reads_keys_and_secondaries_with_their_references() {
    let serve = serve(
        "[serve]\n\
         addresses = [\"192.0.2.53\"]\n\
         dns = [\"127.0.0.1:5353\"]\n\
         name = \"ns1.example.org\"\n\
         [serve.zones.\"dyn.example.org\"]\n\
         provider = \"local\"\n\
         name_servers = [\"ns1.example.org\", \"ns2.example.net\"]\n\
         [serve.keys.printer]\n\
         key = \"printer:c2VjcmV0LXNlY3JldC1zZWNyZXQtc2VjcmV0\"\n\
         names = [\"printer.dyn.example.org\"]\n\
         [serve.keys.copy]\n\
         key = '''\n\
         key \"copy\" {\n\
         \talgorithm hmac-sha512;\n\
         \tsecret \"c2VjcmV0LXNlY3JldC1zZWNyZXQtc2VjcmV0\";\n\
         };\n\
         '''\n\
         transfer = true\n\
         [serve.secondaries.ns2]\n\
         address = \"2001:db8::54\"\n\
         signed_by = \"copy\"\n",
    );
    let secondary = &serve.secondaries["ns2"];
    assert_eq!(secondary.address.to_string(), "[2001:db8::54]:53");
    assert!(serve.keys[secondary.key.as_deref().expect("signed")].transfer);
    assert_eq!(serve.local_zones().next().expect("a zone").2.servers.len(), 2);
}

#[test]
fn reports_every_error_with_its_location_and_without_secrets() {
    let text = "\
version = 1
[serve]
listen = [\"0.0.0.0:80\", \"everywhere\"]
nmae = \"dyn.example.org\"
client_from = \"x-forwarded\"
[serve.zones.\"example.org\"]
provider = \"cloudfare\"
[serve.zones.\"dyn.example.org\"]
provider = \"local\"
zone_id = \"1\"
[serve.accounts.nas]
password = \"in the clear\"
names = [\"nas.example.com\"]
types = [\"TXT\"]
[serve.accounts.box]
names = \"box.dyn.example.org\"
[serve.keys.idle]
key = \"idle:c2VjcmV0\"
[serve.secondaries.ns2]
addres = \"192.0.2.1\"
[serve.tls]
certificate = \"chain.pem\"
";
    let expected = "\
error: `listen`: expected an address and a port, found `everywhere`
 --> dynflare.toml:3:26
  |
3 | listen = [\"0.0.0.0:80\", \"everywhere\"]
  |                          ^^^^^^^^^^
  hint: write it like `127.0.0.1:8053`
error: unknown key in `[serve]`: `nmae`
 --> dynflare.toml:4:1
  |
4 | nmae = \"***\"
  | ^^^^
  hint: did you mean `name`?
error: `client_from`: expected `x-forwarded-for`, `forwarded`, `cf-connecting-ip` or \
`proxy-protocol`, found `x-forwarded`
 --> dynflare.toml:5:16
  |
5 | client_from = \"x-forwarded\"
  |                ^^^^^^^^^^^
  hint: did you mean `x-forwarded-for`?
error: `provider`: unknown provider or account `cloudfare`
 --> dynflare.toml:7:13
  |
7 | provider = \"cloudfare\"
  |             ^^^^^^^^^
  hint: did you mean `cloudflare`?
error: the zone `dyn.example.org` requires a name server, but `dns` is not set
 --> dynflare.toml:8:14
  |
8 | [serve.zones.\"dyn.example.org\"]
  |              ^^^^^^^^^^^^^^^^^
  hint: add `dns = [\"[::]:53\"]` to `[serve]`
error: the name server of `dyn.example.org` has no IP address
 --> dynflare.toml:8:14
  |
8 | [serve.zones.\"dyn.example.org\"]
  |              ^^^^^^^^^^^^^^^^^
  hint: add `addresses = [\"…\"]` with the public addresses of this server to `[serve]`
error: `zone_id` cannot be used with `provider = \"local\"`
  --> dynflare.toml:10:12
   |
10 | zone_id = \"1\"
   |            ^
error: the account `nas` may update `nas.example.com`, which is not in a served zone
  --> dynflare.toml:11:17
   |
11 | [serve.accounts.nas]
   |                 ^^^
  hint: the zones are `dyn.example.org`
error: `types`: expected `A` or `AAAA`, found `TXT`
  --> dynflare.toml:14:11
   |
14 | types = [\"TXT\"]
   |           ^^^
error: the account `box` has neither a password nor a token
  --> dynflare.toml:15:17
   |
15 | [serve.accounts.box]
   |                 ^^^
  hint: run `dynflare serve account add box` and copy the lines that it prints
error: the key `idle` has no permissions
  --> dynflare.toml:17:13
   |
17 | [serve.keys.idle]
   |             ^^^^
  hint: add `names` that it may update, or `transfer = true`
error: the secondary `ns2` has no `address`
  --> dynflare.toml:19:20
   |
19 | [serve.secondaries.ns2]
   |                    ^^^
  hint: add `address = \"192.0.2.54\"`, with `:PORT` if it is not 53
error: unknown key in `[serve.secondaries.ns2]`: `addres`
  --> dynflare.toml:20:1
   |
20 | addres = \"***\"
   | ^^^^^^
  hint: did you mean `address`?
error: `certificate` and `certificate_key` must be set together
  --> dynflare.toml:22:16
   |
22 | certificate = \"chain.pem\"
   |                ^^^^^^^^^
";
    assert_eq!(rendered(text), expected);
}

#[test]
fn rejects_a_listener_that_would_receive_unencrypted_passwords() {
    assert_eq!(
        rendered("version = 1\n[serve]\nlisten = [\"0.0.0.0:80\"]\n"),
        "\
error: `listen`: passwords sent to 0.0.0.0:80 would not be encrypted
 --> dynflare.toml:2:2
  |
2 | [serve]
  |  ^^^^^
  hint: add `[serve.tls]` with `acme = true`, or with `certificate` and `certificate_key`; if a \
      proxy handles TLS, add it to `trusted_proxies`; or listen only on 127.0.0.1 and [::1]
"
    );
    for valid in [
        "listen = [\"127.0.0.1:80\", \"[::1]:80\"]",
        "listen = [\"0.0.0.0:80\"]\ntrusted_proxies = [\"192.0.2.1/32\"]",
    ] {
        serve(&format!("[serve]\n{valid}\n"));
    }
}

#[test]
fn reports_inconsistent_settings() {
    for (text, expected) in [
        ("dns = [\"[::]:53\"]", "`dns`: the name server has no zones"),
        ("whoami = \"whoami.example.org\"", "`whoami` requires `dns`"),
        ("[serve.tls]\nacme = true", "a certificate requires the hostname of the server"),
        ("[serve.tls]", "`[serve.tls]` has no certificate"),
        ("[serve.tls]\nacme = true\ncontact = \"me\"", "expected an e-mail address, found `me`"),
        (
            "[serve.zones.\"a.example\"]\nprovider = \"local\"",
            "the zone `a.example` requires a name server",
        ),
        (
            "[serve.zones.\"a.example\"]\nprovider = \"local\"",
            "the name server of `a.example` has no IP address",
        ),
        ("[serve.zones.\"a.example\"]\nttl = 5", "the zone `a.example` has no `provider`"),
        ("[serve.secondaries.a]\naddress = \"192.0.2.1\"", "there is no zone to copy"),
        ("[serve.limits]\nconnections = 0", "expected a number from 1 to 65535, found 0"),
        ("zones = 1", "`zones`: expected tables, such as `[serve.zones.NAME]`"),
        (
            "[serve.accounts.\"a b\"]\nnames = \"a.example\"",
            "a name can only contain letters, digits",
        ),
    ] {
        let errors = rendered(&format!("version = 1\n[serve]\n{text}\n"));
        assert!(errors.contains(expected), "{text}\n{errors}");
    }
}

#[test]
fn reads_an_external_account_binding() {
    let config = |more: &str| {
        format!(
            "[serve]\n\
             name = \"dyn.example.org\"\n\
             listen = [\"[::]:443\"]\n\
             [serve.tls]\n\
             acme = true\n\
             {more}\n"
        )
    };
    let tls = serve(&config("eab_key_id = \"kid-1\"\neab_key = \"LV9f\"")).tls;
    let Some(ServeTlsSettings::Acme(authority)) = tls else { panic!("a certificate by ACME") };
    let binding = authority.binding.expect("both settings are present");
    assert_eq!((binding.key_id.as_str(), binding.key.expose()), ("kid-1", "LV9f"));
    let errors = rendered(&format!("version = 1\n{}", config("eab_key_id = \"kid-1\"")));
    assert!(errors.contains("`eab_key_id` and `eab_key` must be set together"), "{errors}");
}

#[test]
fn effective_settings_contain_no_hash() {
    let text = format!(
        "version = 1\n\
         [serve]\n\
         [serve.zones.\"example.org\"]\n\
         provider = \"cloudflare\"\n\
         [serve.accounts.nas]\n\
         password = \"{HASH}\"\n\
         names = [\"nas.example.org\", \"b.example.org\"]\n"
    );
    let (settings, _) = from_text(&text).expect("a good configuration");
    let rows: Vec<String> =
        settings.effective().iter().map(|row| format!("{} = {}", row.name, row.value)).collect();
    assert!(
        rows.contains(&"serve.accounts.nas.names = nas.example.org, b.example.org".to_owned()),
        "{rows:?}"
    );
    assert!(rows.contains(&"serve.accounts.nas.password = ***".to_owned()), "{rows:?}");
    assert!(rows.contains(&"serve.zones.example.org.provider = cloudflare".to_owned()), "{rows:?}");
}
