//! The text whose digest detects changed definitions. It must not change; see
//! [`crate::settings_text`].

use crate::settings_text::{base_url, list, option, quoted};
use crate::update_url::request_variant::{
    OfflineRequest, OfflineRequestFamilies, PerFamily, QueryParameter, QueryParameterValue,
    RequestVariant, UrlBase, UrlTemplate, WildcardHandling,
};
use crate::update_url::template::UpdateUrlTemplate;
use dynflare_net::http::header::HeaderName;

/// The text of a variant of a definition.
pub(super) fn text_for_digest(variant: &RequestVariant) -> String {
    let RequestVariant { urls, form, query, wildcard, offline, basic, headers } = variant;
    let wildcard = match wildcard {
        WildcardHandling::None => "None".to_owned(),
        WildcardHandling::AsIs => "AsIs".to_owned(),
        WildcardHandling::Query(query) => format!("Query({})", parameters(query)),
    };
    let header = |(name, value): &(HeaderName, UpdateUrlTemplate)| {
        format!("({}, {})", quoted(name.as_str()), value.text_for_digest())
    };
    format!(
        "Variant {{ urls: {}, form: {form}, query: {}, wildcard: {wildcard}, offline: {}, basic: \
         {}, headers: {} }}",
        per_family(urls, url),
        parameters(query),
        option(offline.as_ref().map(offline_request)),
        option(basic.as_ref().map(UpdateUrlTemplate::text_for_digest)),
        list(headers.iter().map(header)),
    )
}

fn per_family<T>(value: &PerFamily<T>, text: impl Fn(&T) -> String) -> String {
    match value {
        PerFamily::Same(one) => format!("Same({})", text(one)),
        PerFamily::Each { ipv4, ipv6 } => {
            let (ipv4, ipv6) = (option(ipv4.as_ref().map(&text)), option(ipv6.as_ref().map(&text)));
            format!("Each {{ ipv4: {ipv4}, ipv6: {ipv6} }}")
        }
    }
}

fn url(url: &UrlTemplate) -> String {
    let base = match &url.base {
        UrlBase::Fixed(base) => format!("Fixed({})", base_url(base)),
        UrlBase::Field(key) => format!("Field({})", quoted(key)),
    };
    format!("Url {{ base: {base}, path: {} }}", url.path.text_for_digest())
}

fn parameters(query: &[QueryParameter]) -> String {
    list(query.iter().map(|QueryParameter { key, value }| {
        let value = match value {
            QueryParameterValue::PerFamily(value) => {
                format!("Of({})", per_family(value, UpdateUrlTemplate::text_for_digest))
            }
            QueryParameterValue::WithFallback { with, without } => {
                format!(
                    "Or {{ with: {}, without: {} }}",
                    with.text_for_digest(),
                    without.text_for_digest()
                )
            }
            QueryParameterValue::ByApex { apex, below } => {
                format!(
                    "Place {{ apex: {}, below: {} }}",
                    apex.text_for_digest(),
                    below.text_for_digest()
                )
            }
        };
        format!("Entry {{ key: {}, value: {value} }}", quoted(key))
    }))
}

fn offline_request(offline: &OfflineRequest) -> String {
    let families = match offline.families {
        OfflineRequestFamilies::One => "One",
        OfflineRequestFamilies::Both => "Both",
        OfflineRequestFamilies::Ipv4 => "Ipv4",
    };
    format!("Offline {{ query: {}, families: {families} }}", parameters(&offline.query))
}

#[cfg(test)]
mod tests {
    use super::super::{UpdateUrlAdapter, UpdateUrlDefinition};
    use crate::{ProviderAccount, PushAdapter};
    use dynflare_net::secret::Secret;
    use dynflare_net::{Network, NetworkSettings};

    const HEAD: &str = r#"
id = "example"
name = "Example DNS"
docs = "https://example.com/api"
verified = "documentation"
reply = [{ equals = "ok", means = "updated" }, { equals = "no", means = "denied" }]
expect = [{ body = "ok", means = "updated" }, { body = "no", means = "denied" }]
"#;

    /// Compares the text and the digests of a definition with those of version 0.1.0. The digests
    /// have the salts 7 and `u64::MAX`, without and with a base URL.
    fn check(definition: &str, text: &str, digests: [[u8; 3]; 4]) {
        let definition =
            UpdateUrlDefinition::parse(&format!("{HEAD}{definition}")).expect("a definition");
        assert_eq!(super::text_for_digest(&definition.variants[0]), text.trim().replace('\n', " "));
        let network = Network::new(NetworkSettings {
            ca_files: Vec::new(),
            user_agent: "dynflare".to_owned(),
        });
        let fields = ["key", "server", "user"].into_iter();
        let fields = fields.filter(|key| definition.fields.iter().any(|field| field.key == *key));
        let fields = fields.map(|key| (key, Secret::new(format!("{key}.example")))).collect();
        let default = ProviderAccount { provider: &super::super::OWN, base: None, fields };
        let base = "http://127.0.0.1:8080/api".parse().ok();
        let moved = ProviderAccount { base, ..default.clone() };
        let found = [(&default, 7), (&default, u64::MAX), (&moved, 7), (&moved, u64::MAX)].map(
            |(account, salt)| {
                let adapter = UpdateUrlAdapter::new(definition.clone(), account, &network);
                adapter.expect("an account").settings_digest(salt)
            },
        );
        assert_eq!(found, digests);
    }

    #[test]
    fn a_definition_with_all_options_has_the_digest_of_version_0_1_0() {
        let definition = r#"
url = { ipv4 = "https://v4.example.com:8443/{zone}/update", ipv6 = "https://v6.example.com/update" }
method = "POST"
query = [
    ["name", "{host}"],
    ["type", { ipv4 = "A", ipv6 = "AAAA" }],
    ["only", { ipv4 = "{ipv4}" }],
    ["ipv6", { with = "{ipv6}", without = "preserve" }],
    ["root", { apex = "true", below = "false" }],
    ["ip", "{ip}"],
]
wildcard = [["wildcard", "ON"]]
offline = { query = [["name", "{fqdn}"]], families = "both" }
basic = "{user}:{key}"
headers = [["X-Client", "dynflare \"é\""]]
[credentials]
user = "the user"
key = "the key"
"#;
        let text = r#"
Variant { urls: Each { ipv4: Some(Url { base: Fixed(Base { scheme: Https, host: "v4.example.com",
port: Some(8443), prefix: "" }), path: Template([Text("/"), Blank(Zone), Text("/update")]) }), ipv6:
Some(Url { base: Fixed(Base { scheme: Https, host: "v6.example.com", port: None, prefix: "" }),
path: Template([Text("/update")]) }) }, form: true, query: [Entry { key: "name", value:
Of(Same(Template([Blank(Host)]))) }, Entry { key: "type", value: Of(Each { ipv4:
Some(Template([Text("A")])), ipv6: Some(Template([Text("AAAA")])) }) }, Entry { key: "only", value:
Of(Each { ipv4: Some(Template([Blank(Ipv4)])), ipv6: None }) }, Entry { key: "ipv6", value: Or {
with: Template([Blank(Ipv6)]), without: Template([Text("preserve")]) } }, Entry { key: "root",
value: Place { apex: Template([Text("true")]), below: Template([Text("false")]) } }, Entry { key:
"ip", value: Of(Same(Template([Blank(Ip)]))) }], wildcard: Query([Entry { key: "wildcard", value:
Of(Same(Template([Text("ON")]))) }]), offline: Some(Offline { query: [Entry { key: "name", value:
Of(Same(Template([Blank(Fqdn)]))) }], families: Both }), basic: Some(Template([Blank(Field("user")),
Text(":"), Blank(Field("key"))])), headers: [("x-client", Template([Text("dynflare \"é\"")]))] }
"#;
        check(definition, text, [[93, 139, 240], [245, 254, 63], [171, 175, 34], [12, 42, 95]]);
    }

    #[test]
    fn a_definition_with_a_server_field_has_the_digest_of_version_0_1_0() {
        let definition = r#"
url = "https://{server}/update"
query = [["name", "{fqdn}"], ["ip", "{ip}"], ["key", "{key}"]]
wildcard = "as-is"
offline = { query = [["name", "{fqdn}"], ["key", "{key}"]], families = "one" }
[credentials]
key = "the key"
server = { about = "the server", secret = false }
"#;
        let text = r#"
Variant { urls: Same(Url { base: Field("server"), path: Template([Text("/update")]) }), form: false,
query: [Entry { key: "name", value: Of(Same(Template([Blank(Fqdn)]))) }, Entry { key: "ip", value:
Of(Same(Template([Blank(Ip)]))) }, Entry { key: "key", value:
Of(Same(Template([Blank(Field("key"))]))) }], wildcard: AsIs, offline: Some(Offline { query: [Entry
{ key: "name", value: Of(Same(Template([Blank(Fqdn)]))) }, Entry { key: "key", value:
Of(Same(Template([Blank(Field("key"))]))) }], families: One }), basic: None, headers: [] }
"#;
        check(definition, text, [[118, 114, 228], [65, 239, 47], [150, 47, 33], [41, 108, 155]]);
    }

    #[test]
    fn a_request_that_only_removes_ipv4_has_the_text_of_version_0_1_0() {
        let definition = super::super::find("dynv6").expect("a definition");
        let text = super::text_for_digest(&definition.variants[0]);
        assert!(text.contains("], families: Ipv4 })"), "{text}");
    }

    #[test]
    fn a_minimal_definition_has_the_digest_of_version_0_1_0() {
        let definition = r#"
url = "https://example.com/{key}/{ip}"
[credentials]
key = "the key"
"#;
        let text = r#"
Variant { urls: Same(Url { base: Fixed(Base { scheme: Https, host: "example.com", port: None,
prefix: "" }), path: Template([Text("/"), Blank(Field("key")), Text("/"), Blank(Ip)]) }), form:
false, query: [], wildcard: None, offline: None, basic: None, headers: [] }
"#;
        check(definition, text, [[149, 117, 54], [215, 72, 1], [225, 24, 209], [136, 165, 196]]);
    }
}
