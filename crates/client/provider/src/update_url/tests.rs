//! Tests for all built-in definitions: each one is valid, complete and builds correct requests.
//! Parsing a definition also checks its example replies.

use super::adapter::UpdateUrlAdapter;
use super::builtins::ROWS;
use super::definition::UpdateUrlDefinition;
use super::reply::ProviderReply;
use super::reply_rule::ReplyMeaning;
use super::request_variant::{RequestVariant, UrlBase, WildcardHandling};
use super::stored_definition::CredentialReach;
use super::{call, call_plan};
use crate::account::ProviderAccount;
use crate::push::{PushAdapter, PushFamilyScope, PushUpdate};
use dynflare_core::address::Family;
use dynflare_core::failure::suspension::SuspensionPeriod;
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSetKey;
use dynflare_net::secret::Secret;
use dynflare_net::{BaseUrl, Network, NetworkSettings};
use std::collections::BTreeSet;
use std::path::Path;

const V4: &str = "192.0.2.1";
const V6: &str = "2001:db8::1";

fn all() -> Vec<UpdateUrlDefinition> {
    let read = |(id, text): &(&str, &str)| {
        UpdateUrlDefinition::parse(text).unwrap_or_else(|errors| {
            let messages: Vec<String> = errors.iter().map(ToString::to_string).collect();
            panic!("{id}.toml:\n{}", messages.join("\n"))
        })
    };
    ROWS.iter().map(read).collect()
}

#[test]
fn rows_are_sorted_and_list_every_file() {
    assert!(ROWS.is_sorted_by(|a, b| a.0 < b.0));
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/update_url");
    let entries = std::fs::read_dir(folder).expect("the folder is part of the checkout");
    let files: BTreeSet<String> = entries
        .filter_map(|entry| {
            entry.expect("readable").file_name().to_str()?.strip_suffix(".toml").map(str::to_owned)
        })
        .collect();
    let rows: BTreeSet<String> = ROWS.iter().map(|row| row.0.to_owned()).collect();
    let differences: Vec<&String> = rows.symmetric_difference(&files).collect();
    assert!(differences.is_empty(), "the files differ from `ROWS`: {differences:?}");
}

#[test]
fn every_definition_is_valid_and_has_the_id_of_its_file() {
    for (definition, row) in all().iter().zip(ROWS) {
        assert_eq!(definition.id, row.0);
    }
}

#[test]
fn every_definition_has_examples_of_success_and_rejected_credentials() {
    for definition in all() {
        let has = |wanted: &[ReplyMeaning]| {
            definition.stored.expect.iter().any(|one| wanted.contains(&one.means))
        };
        assert!(
            has(&[ReplyMeaning::Updated, ReplyMeaning::Unchanged]),
            "{}: no success",
            definition.id
        );
        assert!(has(&[ReplyMeaning::Denied]), "{}: no refusal", definition.id);
    }
}

#[test]
fn empty_and_html_replies_never_count_as_success() {
    for definition in all() {
        for (status, body) in
            [(200, ""), (200, "<html><body>Welcome</body></html>"), (503, "try later")]
        {
            let reply = ProviderReply { status, body, retry_after: None };
            let response =
                definition.read_reply(&reply, 1, &[V4.parse().expect("an address")]).remove(0);
            assert!(
                !matches!(response.meaning, Some(ReplyMeaning::Updated | ReplyMeaning::Unchanged)),
                "{}: {status} {body:?} counts as success",
                definition.id
            );
        }
    }
}

#[test]
fn error_pages_and_rate_limits_are_temporary_at_every_provider() {
    let usual = "<html><head><title>502 Bad Gateway</title></head><body>Error: the request \
                 failed</body></html>";
    for definition in all() {
        let mut replies = vec![(429, String::new()), (429, "Too Many Requests".to_owned())];
        // A page may contain any word that has a meaning at the provider.
        let examples =
            definition.stored.expect.iter().map(|example| example.body.replace("{ip}", V4));
        for page in
            examples.map(|text| format!("<html>\n{text}\n</html>")).chain([usual.to_owned()])
        {
            replies.extend([429, 502, 503].map(|status| (status, page.clone())));
        }

        for (status, body) in replies {
            let reply = ProviderReply { status, body: &body, retry_after: None };
            let parsed =
                definition.read_reply(&reply, 1, &[V4.parse().expect("an address")]).remove(0);
            let result = parsed.into_result(status);
            let is_temporary = result.as_ref().is_err_and(|error| {
                error.fault.class.policy().is_temporary()
                    && error.suspension != Some(SuspensionPeriod::UntilChanged)
            });
            assert!(is_temporary, "{}: {status} {body:?}: {result:?}", definition.id);
        }
    }
}

fn adapter(definition: &UpdateUrlDefinition) -> UpdateUrlAdapter {
    UpdateUrlAdapter::new(definition.clone(), &account(&definition.variants[0]), &network())
        .expect("an account")
}

#[test]
fn added_wildcards_do_not_change_the_saved_digests() {
    for id in ["desec-dyndns", "dyn", "gigahostno", "njalla-dyndns"] {
        let definition = super::find(id).expect("a definition");
        let mut released = definition.clone();
        released.stored.digest_without_wildcard = false;
        released.variants[0].wildcard = WildcardHandling::None;

        let digest = |definition| adapter(definition).settings_digest(7);
        assert_eq!(digest(&definition), digest(&released), "{id}");
    }
}

#[test]
fn a_new_server_does_not_change_the_saved_digests() {
    let digest = |text: &str| {
        adapter(&UpdateUrlDefinition::parse(text).expect("a definition")).settings_digest(7)
    };

    for (id, new, old) in [
        ("enom", "reseller.enom.com", "dynamic.name-services.com"),
        ("oray", "https://ddns.oray.com", "http://ddns.oray.com"),
        ("pubyun", "https://members.3322.net", "http://members.3322.net"),
    ] {
        let text = ROWS.iter().find(|row| row.0 == id).expect("a row").1;
        assert!(text.contains(new), "{id}");

        // HTTP needs a reason.
        let reason = if old.starts_with("http:") { "insecure =" } else { "#" };
        let released = text.replace(new, old).replace("digest_server =", reason);
        assert_eq!(digest(text), digest(&released), "{id}");
    }
}

#[test]
fn namecheap_may_need_an_hour_to_publish() {
    let definition = super::find("namecheap-dynamic").expect("a definition");
    assert_eq!(adapter(&definition).publication_time().map(|time| time.as_secs()), Some(3_600));
}

/// A credential with characters that must be encoded.
const AWKWARD: &str = "p&a=s s/%?#+";

/// An account with only the fields that this variant needs.
fn account(variant: &RequestVariant) -> ProviderAccount {
    let server = |key: &str| {
        variant.urls.values().any(|url| matches!(&url.base, UrlBase::Field(field) if field == key))
    };
    let field = |key: &str| {
        let value = if server(key) { "dns.example.com:8443" } else { AWKWARD };
        (&*Box::leak(key.to_owned().into_boxed_str()), Secret::new(value))
    };
    ProviderAccount {
        provider: &super::OWN,
        base: None,
        fields: variant.fields().into_iter().map(field).collect(),
    }
}

fn step(name: &str, zone: &DomainName, family: Family) -> PushUpdate {
    let address = match family {
        Family::V4 => V4,
        Family::V6 => V6,
    };
    PushUpdate {
        zone: Some(zone.clone()),
        key: RrSetKey { name: DomainName::parse(name).expect("a name"), rtype: family.into() },
        values: vec![address.to_owned()],
        other_family_values: Vec::new(),
    }
}

#[test]
fn every_definition_builds_valid_requests_with_name_and_address() {
    let settings = NetworkSettings { ca_files: Vec::new(), user_agent: "dynflare".to_owned() };
    let network = Network::new(settings);
    for definition in all().into_iter().filter(|definition| definition.stored.closed.is_none()) {
        let zone = definition.zones.first().cloned();
        let zone = zone.unwrap_or_else(|| DomainName::parse("example.org").expect("a name"));
        for variant in &definition.variants {
            let account = account(variant);
            let get = UpdateUrlAdapter::new(definition.clone(), &account, &network);
            let get = get.unwrap_or_else(|error| panic!("{}: {error}", definition.id));
            let wildcard = !matches!(variant.wildcard, WildcardHandling::None);
            let names = ["home", "*"].into_iter().filter(|label| wildcard || *label != "*");
            for (label, family) in
                names.flat_map(|label| definition.families.iter().map(move |f| (label, f)))
            {
                let step = step(&format!("{label}.{zone}"), &zone, *family);
                let (calls, refusals) =
                    call_plan::plan(&definition, variant, std::slice::from_ref(&step));
                assert!(refusals.is_empty(), "{}: {refusals:?}", definition.id);
                for call in &calls {
                    let (_, request) = get.request(call).expect("a request");
                    let url = format!("https://example.com{}", request.path);
                    assert!(BaseUrl::split(&url).is_ok(), "{}: {url}", definition.id);
                    assert!(request.path.starts_with('/'), "{}: {url}", definition.id);
                    let body = String::from_utf8(request.body.unwrap_or_default()).expect("a form");
                    let sent = format!("{url} {body}");
                    assert!(sent.contains(&step.values[0]), "{}: {sent}", definition.id);
                    assert!(!sent.contains(AWKWARD), "{}: {sent}", definition.id);
                    let headers: Vec<&str> =
                        request.headers.iter().map(|(name, _)| name.as_str()).collect();
                    let once = headers.iter().collect::<BTreeSet<_>>().len() == headers.len();
                    assert!(once, "{}: {headers:?}", definition.id);
                }
            }
        }
    }
}

#[test]
fn requests_contain_the_name_of_the_example_record() {
    let settings = NetworkSettings { ca_files: Vec::new(), user_agent: "dynflare".to_owned() };
    let network = Network::new(settings);
    for definition in all().into_iter().filter(|definition| definition.stored.closed.is_none()) {
        let example = super::info(&definition.id).expect("a row").example_record();
        let [_, zone, _, label] = example.split(':').collect::<Vec<_>>()[..] else {
            panic!("{example}")
        };
        let zone = DomainName::parse(zone).expect("a zone");
        let name = DomainName::parse_in(label, &zone).expect("a name in it");
        for variant in definition.variants.iter().filter(|variant| variant.contains_names()) {
            let get = UpdateUrlAdapter::new(definition.clone(), &account(variant), &network)
                .expect("an account");
            let step = step(name.as_str(), &zone, definition.families[0]);
            let (calls, refusals) = call_plan::plan(&definition, variant, &[step]);
            assert!(refusals.is_empty(), "{example}: {refusals:?}");
            let (_, request) = get.request(&calls[0]).expect("a request");
            let sent: Vec<&str> = request.path.split(['?', '&', '=']).collect();
            let complete = sent.contains(&name.as_str());
            let in_parts = sent.contains(&label)
                && (sent.contains(&zone.as_str()) || definition.zones.contains(&zone));
            assert!(complete || in_parts, "{example}: {}", request.path);
        }
    }
}

#[test]
fn dynadot_requests_specify_whether_the_name_is_the_apex() {
    let settings = NetworkSettings { ca_files: Vec::new(), user_agent: "dynflare".to_owned() };
    let definition = super::find("dynadot").expect("a definition");
    let variant = &definition.variants[0];
    let get = UpdateUrlAdapter::new(definition.clone(), &account(variant), &Network::new(settings))
        .expect("an account");
    let zone = DomainName::parse("example.org").expect("a zone");
    for (name, output) in [
        ("home.example.org", "containRoot=false&domain=example.org&subDomain=home&"),
        ("example.org", "containRoot=true&domain=example.org&subDomain=@&"),
    ] {
        let (calls, _) = call_plan::plan(&definition, variant, &[step(name, &zone, Family::V4)]);
        let (_, request) = get.request(&calls[0]).expect("a request");
        assert!(request.path.contains(output), "{}", request.path);
    }
}

fn network() -> Network {
    Network::new(NetworkSettings { ca_files: Vec::new(), user_agent: "dynflare".to_owned() })
}

/// The requests for a new A and AAAA address of one name.
fn requests_for_both(definition: &UpdateUrlDefinition, account: &ProviderAccount) -> Vec<String> {
    let get = UpdateUrlAdapter::new(definition.clone(), account, &network()).expect("an account");
    let zone = definition.zones.first().cloned();
    let zone = zone.unwrap_or_else(|| DomainName::parse("example.org").expect("a name"));
    let steps = Family::BOTH.map(|family| step(&format!("home.{zone}"), &zone, family));
    get.requests(&steps)
}

#[test]
fn a_provider_that_replaces_both_addresses_gets_both_in_one_request() {
    for definition in
        all().into_iter().filter(|one| one.families.len() > 1 && one.stored.closed.is_none())
    {
        for variant in &definition.variants {
            let requests = requests_for_both(&definition, &account(variant));
            let has = |request: &String, address: &str| request.contains(address);
            match definition.per_call {
                PushFamilyScope::WholeName | PushFamilyScope::BothFamilies => {
                    assert_eq!(requests.len(), 1, "{}: {requests:?}", definition.id);
                    assert!(
                        has(&requests[0], V4) && has(&requests[0], V6),
                        "{}: {requests:?}",
                        definition.id
                    );
                }
                PushFamilyScope::OneFamily
                    if definition.stored.scope == CredentialReach::Record =>
                {
                    assert!(requests.is_empty(), "{}: {requests:?}", definition.id);
                }
                PushFamilyScope::OneFamily => {
                    assert_eq!(requests.len(), 2, "{}: {requests:?}", definition.id);
                    assert!(
                        !has(&requests[0], V6) && !has(&requests[1], V4),
                        "{}: {requests:?}",
                        definition.id
                    );
                }
            }
        }
    }
}

#[test]
fn every_definition_says_what_its_credentials_and_requests_affect() {
    for (definition, (id, text)) in all().iter().zip(ROWS) {
        assert!(text.contains("\nscope = "), "{id}: `scope` is missing");
        assert!(
            definition.families.len() == 1 || text.contains("\nper_call = "),
            "{id}: `per_call` is missing"
        );
        let anonymous = definition.variants.iter().any(|variant| !variant.contains_names());
        let is_limited =
            matches!(definition.stored.scope, CredentialReach::Name | CredentialReach::Record);
        assert!(!anonymous || is_limited, "{id}: requests without a name can only update one");
    }
}

#[test]
fn credentials_for_one_record_cannot_have_both_address_families() {
    let keys = Family::BOTH.map(|family| RrSetKey {
        name: DomainName::parse("home.example.org").expect("a name"),
        rtype: family.into(),
    });
    let both: Vec<_> = keys.iter().map(|key| (key, None)).collect();
    for definition in all() {
        let is_record = definition.stored.scope == CredentialReach::Record;
        let reach = super::credential_reach(&definition.id);
        assert_eq!(super::excess_records(reach, &both).is_some(), is_record, "{}", definition.id);
        assert!(super::excess_records(reach, &both[..1]).is_none(), "{}", definition.id);
        let example = super::info(&definition.id).expect("a row").example_record();
        assert!(!is_record || !example.contains('+'), "{example}");
    }
}

#[test]
fn limits_the_names_of_an_account_to_those_that_its_credentials_can_update() {
    let [a, b] = ["a.example.org", "b.example.net"].map(|name| RrSetKey {
        name: DomainName::parse(name).expect("a name"),
        rtype: Family::V4.into(),
    });
    let zones = ["example.org", "example.net"].map(|zone| DomainName::parse(zone).expect("a zone"));
    let records = [(&a, Some(&zones[0])), (&b, Some(&zones[1]))];
    for (reach, expected) in [
        (CredentialReach::Account, None),
        (CredentialReach::Zone, Some("zone")),
        (CredentialReach::Name, Some("hostname")),
        (CredentialReach::Record, Some("record")),
    ] {
        assert_eq!(super::excess_records(reach, &records), expected);
    }
    let unknown = [(&a, None), (&b, None)];
    assert_eq!(
        super::excess_records(CredentialReach::Zone, &unknown),
        None,
        "the zones are unknown"
    );
}

#[test]
fn selects_the_variant_whose_credentials_are_given() {
    for definition in all() {
        for variant in &definition.variants {
            let get = UpdateUrlAdapter::new(definition.clone(), &account(variant), &network());
            let chosen = get.unwrap_or_else(|error| panic!("{}: {error}", definition.id));
            let expected = super::settings_text::text_for_digest(variant);
            assert_eq!(
                super::settings_text::text_for_digest(&chosen.variant),
                expected,
                "{}",
                definition.id
            );
        }
    }
}

/// The requests of a generic dyndns2 account with these additional fields.
fn generic(more: &[(&'static str, &str)]) -> Vec<String> {
    let fields = [("server", "dyn.example.com"), ("username", "me"), ("password", "secret")];
    let fields =
        fields.iter().chain(more).map(|(key, value)| (*key, Secret::new(*value))).collect();
    let account =
        ProviderAccount { provider: super::info("dyndns2").expect("a row"), base: None, fields };
    requests_for_both(&super::find("dyndns2").expect("a definition"), &account)
}

#[test]
fn an_unknown_dyndns2_server_gets_both_addresses_as_configured() {
    let name = "/nic/update?hostname=home.example.org";
    assert_eq!(generic(&[]), [format!("{name}&myip={V4},{V6}")]);
    assert_eq!(generic(&[("ipv6_parameter", "myipv6")]), [format!("{name}&myip={V4}&myipv6={V6}")]);
    let separate = [format!("{name}&myip={V4}"), format!("{name}&myip={V6}")];
    assert_eq!(generic(&[("per_call", "one-family")]), separate);
    assert_eq!(generic(&[("server", "dyn.dns.he.net")]), separate, "the server has a definition");
    let dynu = generic(&[("server", "https://api.dynu.com")]);
    assert_eq!(dynu, [format!("{name}&myip={V4}&myipv6={V6}")]);
    let fields =
        [("server", "a.example"), ("username", "me"), ("password", "x"), ("per_call", "each")];
    let fields = fields.into_iter().map(|(key, value)| (key, Secret::new(value))).collect();
    let account =
        ProviderAccount { provider: super::info("dyndns2").expect("a row"), base: None, fields };
    let error =
        super::check_builtin_account(&account).expect("a definition").expect_err("an unknown word");
    assert_eq!(
        error.to_string(),
        "`per_call`: expected `one-family`, `both-families` or `whole-name`"
    );
}

#[test]
fn a_wildcard_parameter_replaces_the_usual_value() {
    let definition = super::find("dnsomatic").expect("a definition");
    let get =
        UpdateUrlAdapter::new(definition.clone(), &account(&definition.variants[0]), &network());
    let get = get.expect("an account");
    let zone = DomainName::parse("example.org").expect("a zone");
    let requests = |names: &[&str]| {
        get.requests(&names.iter().map(|name| step(name, &zone, Family::V4)).collect::<Vec<_>>())
    };
    let request = |mode| format!("/nic/update?hostname=home.example.org&myip={V4}&{mode}");
    assert_eq!(requests(&["home.example.org"]), [request("wildcard=NOCHG&mx=NOCHG&backmx=NOCHG")]);
    for names in [&["*.home.example.org"][..], &["home.example.org", "*.home.example.org"]] {
        assert_eq!(requests(names), [request("mx=NOCHG&backmx=NOCHG&wildcard=ON")], "{names:?}");
    }
}

#[test]
fn a_pubyun_request_repeats_the_mail_server_that_the_service_would_remove() {
    let definition = super::find("pubyun").expect("a definition");
    let zone = DomainName::parse("example.org").expect("a zone");
    let requests = |more: &[(&'static str, &str)]| {
        let fields = [("username", "me"), ("password", "secret")];
        let fields =
            fields.iter().chain(more).map(|(key, value)| (*key, Secret::new(*value))).collect();
        let account =
            ProviderAccount { provider: super::info("pubyun").expect("a row"), base: None, fields };
        let get =
            UpdateUrlAdapter::new(definition.clone(), &account, &network()).expect("an account");
        get.requests(&[step("home.example.org", &zone, Family::V4)])
    };
    let request =
        |more: &str| [format!("/dyndns/update?hostname=home.example.org&myip={V4}{more}")];
    assert_eq!(requests(&[]), request(""));
    assert_eq!(requests(&[("mx", "mail.example.net")]), request("&mx=mail.example.net"));
    let with_backup = [("mx", "mail.example.net"), ("backmx", "YES")];
    assert_eq!(requests(&with_backup), request("&mx=mail.example.net&backmx=YES"));
}

#[test]
fn the_services_get_the_documented_requests() {
    let request = |id: &str, family: Family, values: Vec<String>| {
        let definition = super::find(id).expect("a definition");
        let get = UpdateUrlAdapter::new(
            definition.clone(),
            &account(&definition.variants[0]),
            &network(),
        );
        let zone = DomainName::parse("example.org").expect("a zone");
        let step = PushUpdate { values, ..step("home.example.org", &zone, family) };
        get.expect("an account").requests(&[step]).join(" ")
    };
    let removed = request("dynv6", Family::V4, Vec::new());
    assert!(
        removed.starts_with("/api/update?zone=home.example.org&") && removed.ends_with("&ipv4=-")
    );
    assert_eq!(
        request("dynv6", Family::V6, Vec::new()),
        "",
        "dynv6 documents no way to remove an IPv6 address"
    );
    let set = |id, family, address: &str| request(id, family, vec![address.to_owned()]);
    assert!(set("infomaniak-dyndns", Family::V6, V6).ends_with(&format!("&myip={V6}")));
    assert!(set("sitelutions", Family::V4, V4).contains("&pass="));
    assert_eq!(set("twodns", Family::V4, V4), "", "the service was shut down");
    for (id, url) in [
        ("enom", "https://reseller.enom.com/interface.asp"),
        ("pubyun", "https://members.3322.net/dyndns/update"),
        ("ovh-dynhost", "https://dns.eu.ovhapis.com/nic/update"),
    ] {
        let text = ROWS.iter().find(|row| row.0 == id).expect("a row").1;
        assert!(text.contains(&format!("\nurl = \"{url}\"\n")), "{id}");
    }
}

#[test]
fn one_desec_request_contains_all_names_of_a_domain() {
    let definition = super::find("desec-dyndns").expect("a definition");
    let get =
        UpdateUrlAdapter::new(definition.clone(), &account(&definition.variants[0]), &network());
    let get = get.expect("an account");
    let zone = DomainName::parse("example.org").expect("a zone");
    let steps = ["a", "b", "c"].map(|name| step(&format!("{name}.example.org"), &zone, Family::V4));
    let names = "a.example.org,b.example.org,c.example.org";
    assert_eq!(get.requests(&steps), [format!("/?hostname={names}&myipv4={V4}&myipv6=preserve")]);
    let reply = ProviderReply { status: 200, body: "good", retry_after: None };
    let parsed = definition.read_reply(&reply, 3, &[V4.parse().expect("an address")]);
    assert!(
        parsed.len() == 3 && parsed.iter().all(|one| one.meaning == Some(ReplyMeaning::Updated))
    );
}

#[test]
fn the_user_agent_for_no_ip_contains_the_address_of_the_user() {
    let definition = super::find("noip").expect("a definition");
    let agent = |username: &str, contact: Option<&str>| {
        let fields =
            [("username", Some(username)), ("password", Some("x")), ("contact_email", contact)];
        let fields = fields
            .into_iter()
            .filter_map(|(key, value)| Some((key, Secret::new(value?))))
            .collect();
        let account =
            ProviderAccount { provider: super::info("noip").expect("a row"), base: None, fields };
        let get =
            UpdateUrlAdapter::new(definition.clone(), &account, &network()).expect("an account");
        get.request_builder()
            .user_agent()
            .expect("a header")
            .map(|(_, value)| value.to_str().expect("text").to_owned())
    };
    let expected = |contact| Some(format!("dynflare/{} ({contact})", env!("CARGO_PKG_VERSION")));
    assert_eq!(agent("me@example.org", None), expected("me@example.org"));
    assert_eq!(agent("key", Some("admin@example.org")), expected("admin@example.org"));
    assert_eq!(agent("key", None), None, "the usual header names the project's page");
}

#[test]
fn groups_networks_and_tunnels_are_not_in_dns() {
    for (id, name, expected) in [
        ("noip", "home.ddns.net", true),
        ("noip", "all.ddnskey.com", false),
        ("dyndns2", "all.ddnskey.com", false),
        ("dnsomatic", "all.dnsomatic.com", false),
        ("dynv6", "example.dynv6.net", true),
        ("freedns", "home.example.org", true),
        ("opendns", "office.example.org", false),
        ("tunnelbroker", "office.example.org", false),
    ] {
        let definition = super::find(id).expect("a definition");
        let provider = super::info(id).expect("a row");
        let account = ProviderAccount { provider, ..account(&definition.variants[0]) };
        let adapter = UpdateUrlAdapter::new(definition, &account, &network()).expect("an account");
        assert_eq!(
            adapter.is_in_dns(&DomainName::parse(name).expect("a name")),
            expected,
            "{id} {name}"
        );
    }
}

#[test]
fn the_example_for_dynv6_is_a_zone() {
    assert_eq!(
        super::info("dynv6").expect("a row").example_record(),
        "dynv6:example.dynv6.net:A+AAAA:@"
    );
}

const RIGHT: &str = r#"
id = "mine"
name = "Mine"
docs = "https://example.com/api"
verified = "documentation"
url = "https://example.com/update"
query = [["name", "{fqdn}"], ["ip", "{ip}"], ["key", "{key}"]]
reply = [{ equals = "ok", means = "updated" }]
credentials = { key = "the key" }
"#;

#[test]
fn every_error_names_its_key() {
    assert!(UpdateUrlDefinition::parse(RIGHT).is_ok());
    for (from, to, expected) in [
        ("\"mine\"", "\"Mi ne\"", "`id`: expected lowercase letters, digits and hyphens"),
        (
            "\"mine\"",
            "\"4mine\"",
            "`id`: expected lowercase letters, digits and hyphens, starting with a letter",
        ),
        ("https://example.com/update", "http://example.com/update", "`url`: use https"),
        ("url = \"https://example.com/update\"\n", "", "`url`: missing"),
        ("{fqdn}", "{fqnd}", "`credentials`: `{fqnd}` is neither a credential nor one of"),
        ("{fqdn}", "{fqdn", "`query.name`: `{fqdn` has a `{` without a matching `}`"),
        (", [\"key\", \"{key}\"]", "", "`credentials.key`: not used in any request"),
        (", [\"ip\", \"{ip}\"]", "", "`query`: the IPv4 address is never sent"),
        (
            "[\"ip\", \"{ip}\"]",
            "[\"ip\", { ipv4 = \"{ip}\" }]",
            "`query`: the IPv6 address is never sent",
        ),
        ("equals = \"ok\", ", "", "`reply[0]`: set `status`, `equals`, `prefix` or `contains`"),
        (
            "reply = [{ equals = \"ok\", means = \"updated\" }]",
            "",
            "`reply`: add rules for the provider's responses",
        ),
        ("\"updated\"", "\"done\"", "unknown variant `done`"),
        ("url =", "retries = 3\nurl =", "unknown field `retries`"),
        (
            "url =",
            "limits = { cooldown = \"5 minutes\" }\nurl =",
            "`limits.cooldown`: expected a time such as",
        ),
        ("url =", "limits = { hosts = 0 }\nurl =", "`limits.hosts`: expected 1 to 20"),
        (
            "url =",
            "limits = { rate = { requests = 0, per = \"1s\" } }\nurl =",
            "`limits.rate.requests`: expected a positive number",
        ),
        (
            "url =",
            "limits = { rate = { requests = 1, per = \"1\" } }\nurl =",
            "`limits.rate.per`: expected a time",
        ),
        ("url =", "per_call = \"each\"\nurl =", "unknown variant `each`"),
        ("url =", "wildcard = \"yes\"\nurl =", "`wildcard`: expected \"as-is\" or a list"),
        (
            "url =",
            "expect = [{ body = \"ok\", means = \"denied\" }]\nurl =",
            "`expect[0]`: \"ok\" with status 200 is interpreted as: Updated",
        ),
        ("docs = \"https", "docs = \"http", "`docs`: expected the https URL"),
    ] {
        let text = RIGHT.replacen(from, to, 1);
        assert_ne!(text, RIGHT, "{from}");
        let errors = UpdateUrlDefinition::parse(&text).expect_err(&text);
        let said: Vec<String> = errors.iter().map(ToString::to_string).collect();
        assert!(said.iter().any(|said| said.contains(expected)), "{expected}: {said:?}");
    }
}

#[test]
fn an_empty_basic_disables_dyndns2_authentication() {
    let text = RIGHT.replacen("url =", "like = \"dyndns2\"\nbasic = \"\"\nurl =", 1);
    let definition = UpdateUrlDefinition::parse(&text).expect("a definition");
    assert!(definition.variants.iter().all(|variant| variant.basic.is_none()));
    let with = text.replacen("basic = \"\"\n", "", 1);
    let errors = UpdateUrlDefinition::parse(&with).expect_err("user and password are undefined");
    assert!(
        errors.iter().any(|mistake| mistake.message.contains("`{password}` is neither")),
        "{errors:?}"
    );
}

impl UpdateUrlAdapter {
    /// The path and body of each request for these updates.
    fn requests(&self, steps: &[PushUpdate]) -> Vec<String> {
        let (calls, _) = call_plan::plan(&self.definition, &self.variant, steps);
        let text = |call: &call::UpdateUrlCall| {
            let (_, request) = self.request(call).expect("a request");
            request.path + &String::from_utf8(request.body.unwrap_or_default()).expect("a form")
        };
        calls.iter().map(text).collect()
    }
}

#[test]
fn desec_only_blames_the_password_for_an_invalid_token() {
    let definition = super::find("desec-dyndns").expect("a definition");
    for status in [401, 403] {
        let reply = ProviderReply { status, body: "", retry_after: None };
        let parsed = definition.with_usual_cause(definition.read_reply(&reply, 1, &[]).remove(0));

        assert_eq!(parsed.description.contains("not the password"), status == 401);
        assert_eq!(parsed.description.contains("policies of the token"), status == 403);
    }
}
