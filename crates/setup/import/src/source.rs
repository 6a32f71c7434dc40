//! Converts the address sources of other programs.
//!
//! Most programs ask a single web service. Dynflare instead asks a panel of independent services
//! and accepts the answer of a majority, so the panel replaces every well-known service. The user's
//! own sources (an interface, a command, a file, a private server) are kept and used alone, as
//! before. `pool` assigns them to the records, and keeps favonia's promise to ask only Cloudflare.

use crate::draft::{
    AddressSource, DraftValue, Families, ImportDraft, ImportPurpose, ImportedSource,
};
use crate::finding::ImportRemark;
use crate::ledger::SettingTable;
use crate::numbering::numbered;
use crate::redaction::{PlaceholderStyle, Redactor, has_secret_argument};
use crate::shell::base_name;
use crate::tool::Tool;
use crate::tree::NamedScalar;
use crate::url::{host, server_and_path, split_login};
use dynflare_core::address::check_publishable;
use dynflare_net::text::encoding::to_base64;
use std::net::IpAddr;

/// Stands for a source, or for the path of a URL, that the user must fill in. It is invalid as
/// both, so that the configuration cannot be used before.
pub(crate) const PLACEHOLDER: &str = "<to be filled in>";

/// A replacement for [`PLACEHOLDER`] that is valid as both.
pub(crate) const PLACEHOLDER_EXAMPLE: &str = "command:example";

/// The names of Cloudflare's own services in [`AddressSource::Public`].
pub(crate) const CLOUDFLARE: &str = "Cloudflare";
pub(crate) const CLOUDFLARE_DNS: &str = "Cloudflare's DNS";

/// Domains of public services. Their subdomains count as well.
const PUBLIC: &[&str] = &[
    "1.0.0.1",
    "1.1.1.1",
    "3322.net",
    "akamai.com",
    "api.my-ip.io",
    "check.torproject.org",
    "checkip.amazonaws.com",
    "checkip.dedyn.io",
    "checkip.dyndns.com",
    "checkip.dyndns.org",
    "checkip.dynu.com",
    "checkipv4.dedyn.io",
    "checkipv6.dedyn.io",
    "cloudflare-dns.com",
    "cloudflare.com",
    "ddnsip.cn",
    "dynamicdns.park-your-domain.com",
    "dynupdate.no-ip.com",
    "dynupdate.noip.com",
    "dynupdate6.no-ip.com",
    "freedns.afraid.org",
    "google.com",
    "he.net",
    "icanhazip.com",
    "ident.me",
    "ifconfig.co",
    "ifconfig.io",
    "ifconfig.me",
    "ip-api.com",
    "ip.cn",
    "ip.gs",
    "ip.sb",
    "ip.zxinc.org",
    "ip4only.me",
    "ip6only.me",
    "ipecho.net",
    "ipify.org",
    "ipinfo.io",
    "ipip.net",
    "ipw.cn",
    "itoolab.cn",
    "loopia.se",
    "mullvad.net",
    "my-ip.io",
    "myexternalip.com",
    "myip.com",
    "myip.dk",
    "myip.dnsomatic.com",
    "myip.la",
    "myip.wtf",
    "myonlineportal.net",
    "nsupdate.info",
    "oray.com",
    "seeip.org",
    "test-ipv6.com",
    "tnedi.me",
    "wtfismyip.com",
    "yunip.com",
    "zoneedit.com",
];

/// Classifies the URL of a web service.
pub(crate) fn classify_url(text: &str) -> AddressSource {
    let url = if text.contains("://") { text.to_owned() } else { format!("https://{text}") };
    let host = host(&url);
    let known =
        PUBLIC.iter().any(|public| host == *public || host.ends_with(&format!(".{public}")));
    if known { AddressSource::Public(host) } else { AddressSource::Custom(format!("url:{url}")) }
}

/// The families that the web service at a URL supports. Some well-known ones only support one.
pub(crate) fn families_of(url: &str) -> Families {
    const V4: &[&str] = &[
        "api.ipify.org",
        "api4.ipify.org",
        "checkip.amazonaws.com",
        "checkip.dyndns.com",
        "checkip.dyndns.org",
        "checkip.dynu.com",
        "ip.3322.net",
        "ip1.dynupdate.no-ip.com",
        "ip1.dynupdate.noip.com",
        "myip.dnsomatic.com",
    ];
    const V6: &[&str] = &["api6.ipify.org", "dns64.cloudflare-dns.com", "ip1.dynupdate6.no-ip.com"];
    const V4_PREFIXES: &[&str] =
        &["4.", "checkip4.", "checkipv4.", "ip4.", "ip4only.", "ipv4.", "v4."];
    const V6_PREFIXES: &[&str] = &["6.", "checkipv6.", "ip6.", "ip6only.", "ipv6.", "v6."];

    let host = host(url);
    let has_prefix = |prefixes: &[&str]| prefixes.iter().any(|prefix| host.starts_with(prefix));
    if V4.contains(&host.as_str()) || has_prefix(V4_PREFIXES) {
        return Families::V4;
    }
    if V6.contains(&host.as_str()) || has_prefix(V6_PREFIXES) {
        return Families::V6;
    }

    match host.trim_matches(['[', ']']).parse() {
        Ok(IpAddr::V4(_)) => Families::V4,
        Ok(IpAddr::V6(_)) => Families::V6,
        Err(_) => Families::Both,
    }
}

/// A pattern for the first address in a line, optionally after a given text.
pub(crate) fn address_pattern(prefix: Option<&str>, families: Families) -> String {
    let mut pattern = String::new();
    for c in prefix.unwrap_or_default().chars() {
        if c.is_ascii_punctuation() {
            pattern.push('\\');
        }
        pattern.push(c);
    }

    let address = match families {
        Families::V4 => r"[0-9]{1,3}(?:\.[0-9]{1,3}){3}",
        Families::V6 => "[0-9A-Fa-f]*:[0-9A-Fa-f:.]*[0-9A-Fa-f:]",
        Families::Both => "[0-9A-Fa-f]*[.:][0-9A-Fa-f:.]*[0-9A-Fa-f:]",
    };
    format!("{}{pattern}.*?({address}).*", if pattern.is_empty() { "" } else { ".*?" })
}

/// The source for a web page, on which the other program uses the first address, optionally after a
/// given text.
pub(crate) fn classify_page(url: &str, prefix: Option<&str>, families: Families) -> AddressSource {
    match classify_url(url) {
        AddressSource::Custom(spec) => AddressSource::Page(
            spec.trim_start_matches("url:").to_owned(),
            address_pattern(prefix, families),
        ),
        source => source,
    }
}

/// A command. It is kept as it is if it needs no shell, unless it only shows the addresses of an
/// interface.
pub(crate) fn classify_command(text: &str) -> AddressSource {
    if text.contains(['|', '&', ';', '<', '>', '(', ')', '$', '`', '"', '\'', '\\', '*', '?', '~'])
    {
        return AddressSource::Script(text.to_owned());
    }

    let is_optional =
        |word: &str| word.starts_with('-') || matches!(word, "show" | "dev" | "scope" | "global");
    let words: Vec<&str> =
        text.split_whitespace().filter(|word| !is_optional(word)).map(base_name).collect();
    AddressSource::Custom(match words.as_slice() {
        ["ip", "a" | "addr" | "address", name] | ["ifconfig", name] => format!("interface:{name}"),
        _ => format!("command:{text}"),
    })
}

fn is_command(source: &AddressSource) -> bool {
    matches!(source, AddressSource::Script(_))
        || matches!(source, AddressSource::Custom(spec) if spec.starts_with("command:"))
}

/// Whether the source is a file, or has a fixed address that is not public.
fn may_name_private_address(source: &AddressSource) -> bool {
    let AddressSource::Custom(spec) = source else { return false };
    let Some(addresses) = spec.strip_prefix("static:") else { return spec.starts_with("file:") };

    let mut addresses = addresses.split(',').filter_map(|text| text.parse().ok());
    addresses.any(|address| check_publishable(address).is_err())
}

impl ImportDraft {
    /// A setting that selects the source of the current section. If its value is unknown, the
    /// records get no source.
    pub(crate) fn source_setting(
        &mut self,
        families: Families,
        keys: &SettingTable,
        key: &str,
    ) -> Option<NamedScalar> {
        if keys.is_unknown(key) {
            self.add_source(families, AddressSource::Unsupported, &keys.label(key));
        }
        keys.scalar(key)
    }

    /// Reports a source that Dynflare does not support, and returns what stands for it.
    pub(crate) fn unsupported_source(
        &mut self,
        scalar: &NamedScalar,
        reason: &str,
    ) -> AddressSource {
        self.report_lost(scalar, reason);
        AddressSource::Unsupported
    }

    /// Adds a source that Dynflare does not support. The records of the current section are left
    /// out.
    pub(crate) fn reject_source(&mut self, families: Families, scalar: &NamedScalar, reason: &str) {
        let source = self.unsupported_source(scalar, reason);
        self.add_source(families, source, scalar);
    }

    /// Asks the user for the source of an address that a script sends. `text` is how the script
    /// gets that address.
    pub(crate) fn add_unknown_source(
        &mut self,
        families: Families,
        text: &str,
        scalar: &NamedScalar,
    ) {
        let placeholder = self.placeholder(text);
        // A file that is used directly has no placeholder.
        let step = if self.purpose == ImportPurpose::NewFile {
            format!(
                "replace `{placeholder}` with `command:/PATH/OF/A/SCRIPT` for a script that prints \
                 that address, or with a source such as `interface:tailscale0`; to publish your \
                 public IP address instead, delete that table and the hostname's option `source=`"
            )
        } else {
            "if it should send this machine's public IP address, let the script only get it with \
             `$(curl https://api.ipify.org)`"
                .to_owned()
        };
        let reason = format!(
            "this request does not get its address from a known IP lookup service over the usual \
             route, so it may send another one than Dynflare detects: {step}"
        );
        self.report(ImportRemark::Missing, scalar, reason);
        self.add_source(families, AddressSource::Unknown(placeholder), scalar);
    }

    /// Adds a network interface as the source.
    pub(crate) fn add_interface(&mut self, families: Families, name: &NamedScalar) {
        self.add_source(families, AddressSource::Custom(format!("interface:{}", name.text)), name);
    }

    /// Adds a source for the records of the current section.
    pub(crate) fn add_source(
        &mut self,
        families: Families,
        source: AddressSource,
        scalar: &NamedScalar,
    ) {
        let is_command = is_command(&source);
        let is_local = is_command
            || matches!(&source, AddressSource::Custom(spec) if spec.starts_with("interface"));

        let source = self.copyable_source(source, scalar);

        let refuses_private = matches!(self.tool, Tool::Godns | Tool::Inadyn | Tool::Openwrt)
            || (self.tool == Tool::DdnsGo && families == Families::V6);
        if refuses_private && is_local {
            self.public_only.insert(source.clone());
        }

        let scalar = scalar.with_text("");
        let accepts_private = (is_local && !refuses_private) || may_name_private_address(&source);
        // A switched container has no file in which its user could allow a private address.
        if accepts_private && !is_command && matches!(self.tool, Tool::Favonia | Tool::Oznu) {
            self.named_sources.insert(source.clone());
        }

        let section = self.section;
        self.sources.push(ImportedSource { families, source, scalar, section, accepts_private });
    }

    /// The source with placeholders for what cannot be copied: secrets, and commands for a shell.
    fn copyable_source(&mut self, source: AddressSource, scalar: &NamedScalar) -> AddressSource {
        match source {
            AddressSource::Script(script) => {
                let cause = "Dynflare runs commands without a shell, but this one needs a shell";
                self.missing_script(&script, scalar, cause)
            }
            AddressSource::Custom(spec) if spec.starts_with("command:") => {
                if has_secret_argument(&spec) {
                    let cause = "this command may contain a secret, so it is not copied";
                    return self.missing_script(&spec, scalar, cause);
                }

                let reason = "the command must print only the address; `dynflare detect` shows \
                              whether it does";
                self.report_changed(scalar, reason);
                AddressSource::Custom(spec)
            }
            AddressSource::Custom(spec) => match spec.strip_prefix("url:") {
                Some(url) => {
                    self.web_source(url, scalar, |url| AddressSource::Custom(format!("url:{url}")))
                }
                None => AddressSource::Custom(spec),
            },
            AddressSource::Page(url, pattern) => {
                self.web_source(&url, scalar, |url| AddressSource::Page(url, pattern))
            }
            other @ (AddressSource::WithLogin(..)
            | AddressSource::Public(_)
            | AddressSource::Unknown(_)
            | AddressSource::Unsupported) => other,
        }
    }

    /// Asks the user for a script with a command that cannot be copied, and returns what stands for
    /// it.
    fn missing_script(
        &mut self,
        command: &str,
        scalar: &NamedScalar,
        cause: &str,
    ) -> AddressSource {
        let placeholder = self.placeholder(command);
        let reason = format!(
            "{cause}: save it as a script that prints only the address, and replace \
             `{placeholder}` with `command:/PATH/OF/THE/SCRIPT`"
        );
        self.report(ImportRemark::Missing, scalar, reason);
        AddressSource::Custom(placeholder)
    }

    /// Creates the source for a URL. A login in it becomes a header (RFC 7617), because `url:`
    /// accepts none.
    fn web_source(
        &mut self,
        url: &str,
        scalar: &NamedScalar,
        source_of: impl FnOnce(String) -> AddressSource,
    ) -> AddressSource {
        let Some((url, login)) = split_login(url) else {
            return source_of(self.url_without_secret(url, scalar));
        };
        let header = DraftValue::Literal(format!("Basic {}", to_base64(login)));
        let source = source_of(self.url_without_secret(&url, scalar));
        AddressSource::WithLogin(Box::new(source), header)
    }

    /// Returns the URL if it contains no secret. Otherwise the user must fill in the secret part.
    fn url_without_secret(&mut self, url: &str, scalar: &NamedScalar) -> String {
        let mut redactor = Redactor::new(PlaceholderStyle::Http);
        if redactor.redact_url(url).is_some() && redactor.secrets.is_empty() {
            return url.to_owned();
        }

        let placeholder = self.placeholder(url);
        let reason = format!(
            "this URL contains a secret, so it is not copied: replace `{placeholder}` with the \
             rest of the URL"
        );
        self.report(ImportRemark::Missing, scalar, reason);

        let scheme = if url.starts_with("http:") { "http" } else { "https" };
        let (server, _) = server_and_path(url);
        format!("{scheme}://{server}/{placeholder}")
    }

    /// The placeholder for a text that the user must fill in. Each further text has its own number.
    fn placeholder(&mut self, text: &str) -> String {
        let next = self.placeholders.len() + 1;
        numbered(PLACEHOLDER, *self.placeholders.entry(text.to_owned()).or_insert(next))
    }
}
