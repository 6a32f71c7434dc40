//! The settings of one target: its kind, the events that it receives, and the values of its fields.

use crate::kinds::{
    ChannelFieldRequirement, ChannelKind, ChannelPurpose, ChannelTransport, HttpChannelUrl,
    SINGLE_RECORD_PLACES,
};
use crate::template::{self, EscapeFormat, Substitution};
use dynflare_core::fault::Fault;
use dynflare_net::resource::Resource;
use dynflare_net::secret::Secret;
use dynflare_net::{BaseUrl, Endpoint, Network, ProxyRules};
use hyper::header::{HeaderName, HeaderValue};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

pub use dynflare_messages::event_kind::HistoryEventKind as NewsKind;

/// The settings of one target.
#[derive(Clone, Debug)]
pub struct NotificationSettings {
    /// Its kind.
    pub kind: &'static ChannelKind,
    /// The kinds of events that it receives.
    pub event_kinds: Vec<NewsKind>,
    /// The values of its fields, by key. They are already checked.
    pub values: BTreeMap<&'static str, ChannelFieldValue>,
    /// The proxies for requests. `None` uses those of the network.
    pub proxies: Option<Arc<ProxyRules>>,
    /// The environment variables that programs do not get.
    pub excluded_variables: Vec<String>,
}

/// The value of a field.
#[derive(Clone, Debug)]
pub enum ChannelFieldValue {
    /// A text, or a whole number.
    Text(String),
    /// A secret.
    Secret(Secret),
    /// Several texts.
    List(Vec<String>),
    /// Headers of HTTP requests; their values are marked as sensitive.
    Headers(Vec<(HeaderName, HeaderValue)>),
    /// A duration.
    Duration(Duration),
}

impl PartialEq for ChannelFieldValue {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Text(value), Self::Text(other)) => value == other,
            (Self::Secret(value), Self::Secret(other)) => value.expose() == other.expose(),
            (Self::List(value), Self::List(other)) => value == other,
            (Self::Headers(value), Self::Headers(other)) => value == other,
            (Self::Duration(value), Self::Duration(other)) => value == other,
            _ => false,
        }
    }
}

impl NotificationSettings {
    /// A target that receives all events and has no values yet.
    pub fn new(kind: &'static ChannelKind) -> Self {
        Self {
            kind,
            event_kinds: NewsKind::ALL.into(),
            values: BTreeMap::new(),
            proxies: None,
            excluded_variables: Vec::new(),
        }
    }

    /// The network for requests to this target.
    pub fn network(&self, network: &Network) -> Network {
        self.proxies
            .clone()
            .map_or_else(|| network.clone(), |proxies| network.with_proxies(proxies))
    }

    /// The server or the program that receives the messages.
    pub fn resource(&self) -> Option<Resource> {
        let key = match &self.kind.transport {
            ChannelTransport::Program => return Some(Resource::program(self.text_list("command"))),
            ChannelTransport::Mail | ChannelTransport::Mqtt => {
                return Some(Resource::Host(self.server(1).ok()?.host));
            }
            ChannelTransport::Http(row) => match row.url {
                HttpChannelUrl::Base(_) => "base_url",
                HttpChannelUrl::Setting(key) => key,
            },
        };
        let name = |placeholder: &str| Some(Substitution::Text(placeholder.to_owned()));
        let (base, _) =
            BaseUrl::split(&template::fill(&self.text(key)?, EscapeFormat::Url, name)?).ok()?;
        Some(Resource::host(base.host()))
    }

    /// Whether it receives events of this kind.
    pub fn wants(&self, kind: NewsKind) -> bool {
        self.kind.purpose == ChannelPurpose::Events && self.event_kinds.contains(&kind)
    }

    /// Whether people read its messages. A webhook may lead to a program that relies on the kinds
    /// of events, even if it does not [receive single records](Self::receives_single_records).
    pub fn is_for_people(&self) -> bool {
        self.kind.purpose == ChannelPurpose::Events
            && self.kind.name != "webhook"
            && !self.receives_single_records()
    }

    /// Whether it needs a message for each record, because programs process the messages.
    /// Otherwise, it receives one message for all records with the same cause.
    pub fn receives_single_records(&self) -> bool {
        match &self.kind.transport {
            ChannelTransport::Program | ChannelTransport::Mqtt => true,
            ChannelTransport::Mail => false,
            ChannelTransport::Http(_) => {
                // A request with this method has no body.
                let is_get = self.text("method").as_deref() == Some("GET");
                let templates = [self.text("webhook_url"), self.text("body").filter(|_| !is_get)];
                let is_for_programs = |template: String| {
                    template::placeholders(&template)
                        .any(|name| SINGLE_RECORD_PLACES.contains(&name))
                };
                templates.into_iter().flatten().any(is_for_programs)
            }
        }
    }

    /// Whether both are the same target, regardless of the events that they receive.
    pub fn is_same_target(&self, other: &Self) -> bool {
        self.kind.name == other.kind.name && self.values == other.values
    }

    /// The text of a field, or its default, if there is one.
    ///
    /// The text may be a secret.
    pub fn text(&self, key: &str) -> Option<String> {
        match self.values.get(key) {
            Some(ChannelFieldValue::Text(text)) => Some(text.clone()),
            Some(ChannelFieldValue::Secret(secret)) => Some(secret.expose().to_owned()),
            Some(_) => None,
            None => match self.kind.fields.iter().find(|field| field.key == key)?.requirement {
                ChannelFieldRequirement::Default(text) => Some(text.to_owned()),
                ChannelFieldRequirement::Required | ChannelFieldRequirement::Optional(_) => None,
            },
        }
    }

    /// The field `server`.
    pub fn server(&self, default_port: u16) -> Result<Endpoint, Fault> {
        Endpoint::parse(&self.text("server").unwrap_or_default(), default_port)
            .map_err(|error| Fault::invalid(error.to_string()))
    }

    /// The texts of a field.
    pub fn text_list(&self, key: &str) -> &[String] {
        match self.values.get(key) {
            Some(ChannelFieldValue::List(items)) => items,
            _ => &[],
        }
    }

    /// The headers from the configuration.
    pub fn headers(&self) -> &[(HeaderName, HeaderValue)] {
        match self.values.get("headers") {
            Some(ChannelFieldValue::Headers(headers)) => headers,
            _ => &[],
        }
    }
}
