//! Short ways to write names and RRsets.

use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_net::secret::Secret;
use dynflare_provider::rfc2136::settings::TsigKey;
use dynflare_testkit::nameserver;

pub(crate) fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

pub(crate) fn key(key: nameserver::TestTsigKey) -> TsigKey {
    TsigKey {
        name: key.name.into(),
        algorithm: key.algorithm.parse().expect("a supported algorithm"),
        secret: Secret::new(key.secret),
    }
}

pub(crate) fn set(text: &str, rtype: RecordType, values: &[&str]) -> RrSet {
    let ttl = (!values.is_empty()).then_some(60);
    let key = RrSetKey { name: name(text), rtype };
    RrSet { key, ttl, values: values.iter().map(ToString::to_string).collect() }
}
