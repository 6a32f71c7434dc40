//! The text whose digest detects changed settings. It must not change; see
//! [`crate::settings_text`].

use crate::custom_api::settings::{
    CustomApiReadRequest, CustomApiRequest, CustomApiSettings, SuccessCondition,
};
use crate::custom_api::template::CustomApiTemplate;
use crate::settings_text::{base_url, list, option, quoted};
use dynflare_net::http::header::HeaderName;

/// The text of the settings without the values of the secrets.
pub(super) fn text_for_digest(settings: &CustomApiSettings) -> String {
    let CustomApiSettings { name, write, success, read, secrets } = settings;
    let SuccessCondition { status, contains } = success;
    let status = list(status.iter().map(ToString::to_string));
    let contains = option(contains.as_deref().map(quoted));
    let read = option(read.as_ref().map(read_request));

    let secrets: Vec<String> = secrets.keys().map(|key| format!("{}: ***", quoted(key))).collect();
    format!(
        "Settings {{ name: {}, write: {}, success: Success {{ status: {status}, contains: \
         {contains} }}, read: {read}, secrets: {{{}}} }}",
        quoted(name),
        request(write),
        secrets.join(", "),
    )
}

fn read_request(read: &CustomApiReadRequest) -> String {
    let CustomApiReadRequest { request: call, pointer } = read;
    let pointer = option(pointer.as_deref().map(quoted));
    format!("Read {{ call: {}, pointer: {} }}", request(call), pointer)
}

fn request(request: &CustomApiRequest) -> String {
    let CustomApiRequest { method, base, path, headers, body } = request;
    let header = |(name, value): &(HeaderName, CustomApiTemplate)| {
        format!("({}, {})", quoted(name.as_str()), value.text_for_digest())
    };
    format!(
        "Call {{ method: {method}, base: {}, path: {}, headers: {}, body: {} }}",
        base_url(base),
        path.text_for_digest(),
        list(headers.iter().map(header)),
        option(body.as_ref().map(CustomApiTemplate::text_for_digest)),
    )
}

#[cfg(test)]
mod tests {
    use super::super::adapter::CustomApiAdapter;
    use super::*;
    use crate::PushAdapter;
    use dynflare_net::http::Method;
    use dynflare_net::secret::Secret;
    use dynflare_net::{Network, NetworkSettings};
    use std::collections::BTreeMap;

    fn template(text: &str) -> CustomApiTemplate {
        CustomApiTemplate::parse(text).expect("a template")
    }

    fn minimal() -> CustomApiSettings {
        let write = CustomApiRequest {
            method: Method::GET,
            base: "https://api.example.com".parse().expect("a URL"),
            path: template("/update?ip={ip}"),
            headers: Vec::new(),
            body: None,
        };
        let success = SuccessCondition::default();
        CustomApiSettings {
            name: "own".to_owned(),
            write,
            success,
            read: None,
            secrets: BTreeMap::new(),
        }
    }

    fn full() -> CustomApiSettings {
        let write = CustomApiRequest {
            method: Method::PUT,
            base: "http://[2001:db8::1]:8080/v1".parse().expect("a URL"),
            path: template("/zones/{zone}/{name}?t={secret:token}"),
            headers: vec![
                (HeaderName::from_static("x-api-key"), template("{secret:key}")),
                (HeaderName::from_static("accept"), template("application/json")),
            ],
            body: Some(template("{\"value\":\"{value}\", \"\u{e9}\u{200b}\n\": {ttl}}")),
        };
        let success =
            SuccessCondition { status: vec![200, 204], contains: Some("\"ok\": true".to_owned()) };
        let secrets = [("key", "k"), ("token", "a b&c")];
        let secrets = secrets.map(|(key, secret)| (key.to_owned(), Secret::new(secret))).into();
        CustomApiSettings { name: "my \"api\"".to_owned(), write, success, read: None, secrets }
    }

    /// The digests with the salts 7 and `u64::MAX`.
    fn digests(settings: CustomApiSettings) -> [[u8; 3]; 2] {
        let network = Network::new(NetworkSettings {
            ca_files: Vec::new(),
            user_agent: "dynflare".to_owned(),
        });
        let adapter = CustomApiAdapter::new(settings, &network);
        [7, u64::MAX].map(|salt| adapter.settings_digest(salt))
    }

    #[test]
    fn minimal_settings_have_the_digest_of_version_0_1_0() {
        let text = r#"
Settings { name: "own", write: Call { method: GET, base: Base { scheme: Https, host:
"api.example.com", port: None, prefix: "" }, path: Template([Text("/update?ip="), Word("ip")]),
headers: [], body: None }, success: Success { status: [], contains: None }, read: None, secrets: {}
}
"#;
        assert_eq!(text_for_digest(&minimal()), text.trim().replace('\n', " "));
        assert_eq!(digests(minimal()), [[0x90, 0x92, 0xcc], [0x80, 0xfd, 0x58]]);
    }

    #[test]
    fn settings_with_all_options_have_the_digest_of_version_0_1_0() {
        let text = r#"
Settings { name: "my \"api\"", write: Call { method: PUT, base: Base { scheme: Http, host:
"2001:db8::1", port: Some(8080), prefix: "/v1" }, path: Template([Text("/zones/"), Word("zone"),
Text("/"), Word("name"), Text("?t="), Secret("token")]), headers: [("x-api-key",
Template([Secret("key")])), ("accept", Template([Text("application/json")]))], body:
Some(Template([Text("{\"value\":\""), Word("value"), Text("\", \"é\u{200b}\n\": "), Word("ttl"),
Text("}")])) }, success: Success { status: [200, 204], contains: Some("\"ok\": true") }, read: None,
secrets: {"key": ***, "token": ***} }
"#;
        assert_eq!(text_for_digest(&full()), text.trim().replace('\n', " "));
        assert_eq!(digests(full()), [[0x17, 0x73, 0x33], [0x29, 0x66, 0x64]]);
    }

    #[test]
    fn a_read_request_is_part_of_the_text() {
        let read = CustomApiReadRequest { request: minimal().write, pointer: None };
        let text = r#"
Settings { name: "own", write: Call { method: GET, base: Base { scheme: Https, host:
"api.example.com", port: None, prefix: "" }, path: Template([Text("/update?ip="), Word("ip")]),
headers: [], body: None }, success: Success { status: [], contains: None }, read: Some(Read { call:
Call { method: GET, base: Base { scheme: Https, host: "api.example.com", port: None, prefix: "" },
path: Template([Text("/update?ip="), Word("ip")]), headers: [], body: None }, pointer: None }),
secrets: {} }
"#;
        assert_eq!(
            text_for_digest(&CustomApiSettings { read: Some(read), ..minimal() }),
            text.trim().replace('\n', " ")
        );
    }
}
