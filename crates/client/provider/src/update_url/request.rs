//! Builds the HTTP request for a call.

use crate::ProviderAccount;
use crate::account::credential_header;
use crate::custom_api::template::ValueEncoding;
use crate::update_url::call::{self, UpdateUrlCall, UpdateUrlCallKind};
use crate::update_url::definition::{CONTACT, UpdateUrlDefinition};
use crate::update_url::request_variant::{
    PerFamily, QueryParameter, QueryParameterValue, RequestVariant, WildcardHandling,
};
use crate::update_url::template::{UpdateUrlTemplate, UpdateUrlValues};
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_net::http::header::{
    AUTHORIZATION, CONTENT_TYPE, HeaderName, HeaderValue, USER_AGENT,
};
use dynflare_net::http::{HttpRequest, Method};
use dynflare_net::text::encoding::percent;
use dynflare_net::text::encoding::to_base64;
use itertools::Itertools;
use std::time::Duration;

/// The time limit for one exchange. Some of these services are slow.
const TIMEOUT: Duration = Duration::from_secs(20);
/// The maximum size of a reply. Usually it is one word, but it can be an error page.
const LIMIT: usize = 256 << 10;

/// Builds the requests of one account.
pub(super) struct UpdateUrlRequestBuilder<'a> {
    pub(super) definition: &'a UpdateUrlDefinition,
    pub(super) variant: &'a RequestVariant,
    pub(super) account: &'a ProviderAccount,
}

impl UpdateUrlRequestBuilder<'_> {
    /// The name in a request.
    pub(super) fn sent_name<'n>(&self, name: &'n DomainName) -> &'n str {
        match self.variant.wildcard {
            WildcardHandling::Query(_) => call::bare_name(name),
            WildcardHandling::None | WildcardHandling::AsIs => name.as_str(),
        }
    }

    /// The names in the request for a call, without duplicates.
    pub(super) fn sent_names<'c>(&self, call: &'c UpdateUrlCall) -> Vec<&'c str> {
        call.names.iter().map(|(name, _)| self.sent_name(name)).dedup().collect()
    }

    /// Builds the request for a call.
    pub(super) fn build(&self, call: &UpdateUrlCall) -> Result<HttpRequest, Fault> {
        let family = *call.families.first().expect("invariant: a call has a family");
        let url = self.variant.urls.get(family).expect("invariant: every family has a URL");

        let names = self.sent_names(call);
        let full_names = names.join(",");
        let zone = call.zone.as_ref().map(DomainName::as_str);
        let relative_names = zone.map(|zone| self.relative_names(&names, zone));

        let label_parameter = self.label_parameter(call);
        let values = UpdateUrlValues {
            fqdn: match zone {
                Some(zone) if label_parameter.is_some() => zone,
                _ => &full_names,
            },
            host: relative_names.as_deref(),
            zone,
            ipv4: call.ipv4.as_deref(),
            ipv6: call.ipv6.as_deref(),
            fields: &self.account.fields,
        };

        let mut query = query_string(&self.query_parameters(call), &call.families, &values);
        if let (Some(key), Some(label)) = (label_parameter, values.host) {
            query = [query, format!("&{key}={label}")].concat();
        }

        let Some(path) = url.path.fill(&values, ValueEncoding::Percent) else {
            let description = "the URL contains a placeholder that has no value for this record";
            return Err(Fault::invalid(description));
        };

        let mut request = HttpRequest {
            method: Method::GET,
            path,
            headers: self.headers(&values)?,
            body: None,
            timeout: TIMEOUT,
            limit: LIMIT,
        };
        if self.variant.form {
            let media_type = HeaderValue::from_static("application/x-www-form-urlencoded");
            request.method = Method::POST;
            request.headers.push((CONTENT_TYPE, media_type));
            request.body = Some(query.into_bytes());
        } else if !query.is_empty() {
            let path = &request.path;
            request.path = format!("{path}{}{query}", if path.contains('?') { '&' } else { '?' });
        }
        Ok(request)
    }

    /// The value of `{host}`.
    fn relative_names(&self, names: &[&str], zone: &str) -> String {
        let apex = self.definition.stored.apex.as_deref().unwrap_or("@");
        let suffix = format!(".{zone}");
        let mut relative_names = names.iter().map(|&name| {
            if name == zone { apex } else { name.strip_suffix(&suffix).unwrap_or(name) }
        });
        relative_names.join(",")
    }

    /// The parameter for the label, if the call sends it separately from the zone.
    fn label_parameter(&self, call: &UpdateUrlCall) -> Option<&str> {
        match call.kind {
            UpdateUrlCallKind::UpdateByLabel => self.definition.stored.label_parameter.as_deref(),
            UpdateUrlCallKind::Update | UpdateUrlCallKind::Offline => None,
        }
    }

    /// The parameters of a call. Those for wildcards replace others with the same key.
    fn query_parameters(&self, call: &UpdateUrlCall) -> Vec<&QueryParameter> {
        let mut parameters: Vec<&QueryParameter> = match (call.kind, &self.variant.offline) {
            (UpdateUrlCallKind::Offline, Some(offline)) => offline.query.iter().collect(),
            _ => self.variant.query.iter().collect(),
        };

        let has_wildcard = call.names.iter().any(|(name, _)| name.is_wildcard());
        if has_wildcard && let WildcardHandling::Query(for_wildcard) = &self.variant.wildcard {
            parameters.retain(|entry| for_wildcard.iter().all(|other| other.key != entry.key));
            parameters.extend(for_wildcard);
        }
        parameters
    }

    fn headers(
        &self,
        values: &UpdateUrlValues<'_>,
    ) -> Result<Vec<(HeaderName, HeaderValue)>, Fault> {
        let mut headers = Vec::from_iter(self.user_agent()?);
        if let Some(basic) = &self.variant.basic
            && let Some(text) = basic.fill(values, ValueEncoding::Plain)
        {
            let value = format!("Basic {}", to_base64(&text));
            headers.push((AUTHORIZATION, credential_header(&value)?));
        }
        for (name, template) in &self.variant.headers {
            if let Some(text) = template.fill(values, ValueEncoding::Plain) {
                headers.push((name.clone(), credential_header(&text)?));
            }
        }
        Ok(headers)
    }

    /// The `User-Agent` header for a provider that requires an e-mail address in it. The project
    /// has none, so it is that of the user: the configured one, or the user name if that is an
    /// address.
    pub(super) fn user_agent(&self) -> Result<Option<(HeaderName, HeaderValue)>, Fault> {
        if !self.definition.has_field(CONTACT) {
            return Ok(None);
        }
        let user = self.account.find_value("username").filter(|name| name.contains('@'));
        let Some(contact) = self.account.find_value(CONTACT).or(user) else { return Ok(None) };
        let agent = format!("dynflare/{} ({contact})", env!("CARGO_PKG_VERSION"));
        Ok(Some((USER_AGENT, credential_header(&agent)?)))
    }
}

/// Builds the query string, or the body of a form.
fn query_string(
    entries: &[&QueryParameter],
    families: &[Family],
    values: &UpdateUrlValues<'_>,
) -> String {
    let mut parts: Vec<String> = Vec::new();
    for entry in entries {
        let key = match entry.key_field() {
            None => percent(&entry.key),
            Some(field) => match values.fields.get(field) {
                Some(name) => percent(name.expose().trim()),
                None => continue,
            },
        };
        // Some providers expect a query without a key.
        let part = |value| if key.is_empty() { value } else { format!("{key}={value}") };
        parts.extend(parameter_values(&entry.value, families, values).into_iter().map(part));
    }
    parts.join("&")
}

/// The values of one parameter: none, one, or one for each address family.
fn parameter_values(
    parameter: &QueryParameterValue,
    families: &[Family],
    values: &UpdateUrlValues<'_>,
) -> Vec<String> {
    let fill = |template: &UpdateUrlTemplate| template.fill(values, ValueEncoding::Percent);
    match parameter {
        QueryParameterValue::PerFamily(PerFamily::Same(template)) => Vec::from_iter(fill(template)),
        QueryParameterValue::PerFamily(each) => {
            let mut filled = Vec::new();
            for &family in families {
                if let Some(template) = each.get(family) {
                    filled
                        .extend(template.fill(&values.only_family(family), ValueEncoding::Percent));
                }
            }
            filled
        }
        QueryParameterValue::WithFallback { with, without } => {
            Vec::from_iter(fill(with).or_else(|| fill(without)))
        }
        QueryParameterValue::ByApex { apex, below } => {
            Vec::from_iter(fill(if values.zone == Some(values.fqdn) { apex } else { below }))
        }
    }
}
