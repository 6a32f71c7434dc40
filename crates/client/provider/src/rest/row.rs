//! Defines the row that describes a provider's API: its requests, and how to read the responses.
//!
//! A row reports every record with the requested name and type, also those that Dynflare must not
//! change, and says what it is with [`ApiRecord::line`], [`ApiRecord::state`] and
//! [`ApiRecord::ttl`]. Shared code decides which of them change
//! ([`current_records`](crate::rest::current_records)). The row then writes exactly what it gets,
//! and keeps all other attributes of a record: it sends them back if the API would reset them.
//!
//! Record data always has the format of the API, which the row declares
//! ([`data_format`](crate::rest::data_format)). Its functions neither add nor remove quotes or
//! trailing dots.
//!
//! Add a field to the row only if three providers need it. Rarer steps are methods of `ApiExtras`.

use crate::info::ProviderInfo;
use crate::provider_entry::ProviderEntry;
use crate::rest::auth::{ApiAuth, ApiLogin, Session, SigningContext};
use crate::rest::data_format::{HostNameFormat, TextFormat};
use crate::rest::lists::{RecordListReader, ZoneList};
use crate::rest::records::{ApiRecord, NewRecord, NewRrSet, RecordQuery};
use crate::rest::refusal::ApiRefusal;
use crate::rest::request::ApiRequest;
use crate::rest::response::{ApiResponse, InvalidResponse};
use crate::rest::short_ttl::TtlRaising;
use crate::{ProviderAccount, ProviderZone, RestrictionRule, ServedNames};
use dynflare_core::Timestamp;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::plan::RrSetReplacement;
use serde_json::Value;
use std::time::Duration;

/// A provider with its own HTTP API.
pub struct RestProvider {
    /// Its row in the registry.
    pub info: &'static ProviderInfo,
    /// The default base URL of its API.
    pub base: &'static str,
    pub(super) api: RestApi,
    /// `None` if the API cannot list zones. The name of a zone is then its identifier.
    pub(super) zones: Option<ZoneList>,
    /// The request for a page of a list that contains the records with a name and type, on all
    /// lines. It may contain other records, too.
    pub(super) list_records: fn(&RecordQuery<'_>) -> ApiRequest,
    pub(super) read_records: RecordListReader,
    pub(super) writes: ApiWrites,
}

/// How to talk to an API: authentication, formats, errors, limits, and the steps around a write.
pub(super) struct RestApi {
    /// The base URL of the API, if a field of the account determines it: a region, or a server of
    /// the user. The setting `base_url` takes precedence, and the provider's default URL is the
    /// fallback.
    pub(super) base_url: fn(&ProviderAccount) -> Option<String>,
    /// An error in the account's fields, for the configuration check.
    pub(super) settings_error: fn(&ProviderAccount) -> Option<String>,
    /// Why the credentials cannot be used. Nothing is sent in this case.
    pub(super) credential_error: fn(&ProviderAccount) -> Option<&'static str>,
    pub(super) auth: ApiAuth,
    /// How the API writes host names in record data, if the provider supports types that have them.
    pub(super) host_names: HostNameFormat,
    /// How the API writes TXT data.
    pub(super) texts: TextFormat,
    /// `None` if the API has no sessions.
    pub(super) login: Option<ApiLogin>,
    /// The refusal in a response, if it is one. Most APIs only report it by status.
    pub(super) refusal: fn(&ApiResponse) -> Option<ApiRefusal>,
    /// The refusal in a response in which `refusal` has found none, if the API also reports them
    /// with a successful status.
    pub(super) refusal_in_body: fn(&ApiResponse) -> Option<ApiRefusal>,
    /// How long to wait after too many requests, if the API does not say it in `Retry-After`. The
    /// number is the current time.
    pub(super) rate_limit_delay: fn(&ApiResponse, Timestamp) -> Option<Duration>,
    /// Whether names can be aliases (CNAME) that the API returns like other records. If so, its
    /// requests and responses support this type, even if [`ProviderInfo::types`] does not contain
    /// it.
    pub(super) has_aliases: bool,
    /// The valid TTL that is nearest to this one, if the API only accepts certain TTLs. The minimum
    /// TTL of the provider already applies. Existing TTLs are kept without this conversion.
    pub(super) nearest_ttl: fn(u32) -> u32,
    /// When an existing TTL below the provider's minimum is raised.
    pub(super) ttl_raising: TtlRaising,
    /// Why these values are not possible. Nothing is sent in this case.
    pub(super) value_error: fn(&ProviderAccount, &[String]) -> Option<String>,
    /// What can prevent changes of the requested record, if the response with its list shows that.
    /// The list must have only one page.
    pub(super) restriction: fn(&RecordQuery<'_>, &ApiResponse) -> Option<RestrictionRule>,
    /// The requests that take the place of `replace` in [`ApiWrites::RrSets`], if the write depends
    /// on a response.
    pub(super) prepare: fn(&NewRrSet<'_>) -> Option<PreparedWrite>,
    /// The request that replaces or deletes several RRsets of one zone, if the API has one.
    pub(super) bulk: Option<BulkRequest>,
    /// The request for the progress of a change, if the response shows that the API is still
    /// processing it. `None` if it is complete. A failed change is a refusal.
    pub(super) progress: fn(&ProviderAccount, &ApiRequest, &ApiResponse) -> Option<ApiRequest>,
    /// The request that publishes written changes, if the API does not do that automatically.
    pub(super) publish: fn(&ProviderZone) -> Option<ApiRequest>,
    pub(super) extras: &'static dyn ApiExtras,
}

impl RestApi {
    /// An API at a fixed URL, without credentials, that has TXT data as plain text, reports errors
    /// by status and applies changes at once.
    pub(super) const DEFAULT: Self = Self {
        base_url: |_| None,
        settings_error: |_| None,
        credential_error: |_| None,
        auth: ApiAuth::Custom(|_, _, _| {}),
        host_names: HostNameFormat::Unused,
        texts: TextFormat::Plain,
        login: None,
        refusal: ApiRefusal::from_status,
        refusal_in_body: |_| None,
        rate_limit_delay: |_, _| None,
        has_aliases: true,
        nearest_ttl: |ttl| ttl,
        ttl_raising: TtlRaising::Never,
        value_error: |_, _| None,
        restriction: |_, _| None,
        prepare: |_| None,
        bulk: None,
        progress: |_, _, _| None,
        publish: |_| None,
        extras: &NoExtras,
    };
}

/// Creates a request from at least one RRset. Those without records are deleted.
pub(super) type BulkRequest = fn(&[NewRrSet<'_>]) -> ApiRequest;

/// Reads the response to [`ApiExtras::served_names_request`].
pub(super) type ServedNamesReader = fn(&ApiResponse) -> ServedNames;

/// The requests that change records, by what one request writes.
#[derive(Clone, Copy)]
pub(super) enum ApiWrites {
    /// Single records.
    Records(RecordWrites),
    /// Whole RRsets. A name and type can have several: one for each line.
    RrSets {
        /// Creates or replaces an RRset with at least one record.
        replace: fn(&NewRrSet<'_>) -> ApiRequest,
        /// Deletes an RRset. The new one has no records.
        delete: fn(&NewRrSet<'_>) -> ApiRequest,
    },
    /// Whole RRsets, with the same request for replacing and deleting as [`RestApi::bulk`].
    Changes(BulkRequest),
    /// An RRset, which may have no records, together with the other data that was read
    /// ([`ZoneEntry::Other`](crate::rest::lists::ZoneEntry::Other)): the whole zone, or its
    /// settings.
    WholeZone(fn(&NewRrSet<'_>, &[Value]) -> ApiRequest),
}

/// The requests that change single records.
#[derive(Clone, Copy)]
pub(super) enum RecordWrites {
    /// A POST to `path` creates a record. It is changed and deleted at `path/ID`.
    Collection {
        /// The path of the zone's records.
        path: fn(&RecordQuery<'_>) -> String,
        /// The body that creates a record on the default line.
        create: fn(&NewRecord<'_>) -> Value,
        /// The body that changes value and TTL of a record and keeps its other attributes.
        update: fn(&NewRecord<'_>) -> Value,
        /// How that body is sent, such as [`ApiRequest::put`].
        update_method: fn(String, Value) -> ApiRequest,
    },
    /// A function for each request, as the methods with the same names describe them.
    Custom {
        create: fn(&NewRecord<'_>) -> ApiRequest,
        update: fn(&NewRecord<'_>, &ApiRecord) -> Option<ApiRequest>,
        delete: fn(&RecordQuery<'_>, &ApiRecord) -> ApiRequest,
    },
}

impl RecordWrites {
    /// Creates a record on the default line.
    pub(super) fn create(self, new: &NewRecord<'_>) -> ApiRequest {
        match self {
            Self::Collection { path, create, .. } => ApiRequest::post(path(new), create(new)),
            Self::Custom { create, .. } => create(new),
        }
    }

    /// Changes value and TTL of a record and keeps its other attributes, including its line; `None`
    /// if the API cannot do that. Then `create` is used, and `delete` afterwards.
    pub(super) fn update(self, new: &NewRecord<'_>, record: &ApiRecord) -> Option<ApiRequest> {
        match self {
            Self::Collection { path, update, update_method, .. } => {
                Some(update_method(format!("{}/{}", path(new), record.id), update(new)))
            }
            Self::Custom { update, .. } => update(new, record),
        }
    }

    /// Deletes a record that the query has found.
    pub(super) fn delete(self, query: &RecordQuery<'_>, record: &ApiRecord) -> ApiRequest {
        match self {
            Self::Collection { path, .. } => {
                ApiRequest::delete(format!("{}/{}", path(query), record.id))
            }
            Self::Custom { delete, .. } => delete(query, record),
        }
    }
}

/// The two requests of a write that depends on a response.
pub(super) struct PreparedWrite {
    /// The first request. It changes nothing.
    pub(super) request: ApiRequest,
    /// Creates the request that writes the RRset from the response to the first one.
    pub(super) replace: fn(&NewRrSet<'_>, &ApiResponse) -> Result<ApiRequest, InvalidResponse>,
}

/// What only one or two APIs need. Anything that three need is a field of [`RestApi`].
pub(super) trait ApiExtras: Sync {
    /// The row to use instead of this one, if the account needs other requests.
    fn row_for(&self, _account: &ProviderAccount) -> Option<&'static RestProvider> {
        None
    }

    /// See [`RrSetAdapter::parking_value`](crate::RrSetAdapter::parking_value).
    fn parking_value(&self) -> Option<&'static str> {
        None
    }

    /// See [`RrSetAdapter::is_behind_cdn`](crate::RrSetAdapter::is_behind_cdn).
    fn is_behind_cdn(&self, _record: &ApiRecord) -> bool {
        false
    }

    /// Why the records of a zone have no effect, if an accepted request about them shows that.
    fn ineffective_zone_fault(&self, _response: &ApiResponse) -> Option<Fault> {
        None
    }

    /// See [`RrSetAdapter::provider_entries`](crate::RrSetAdapter::provider_entries).
    fn provider_entries(
        &self,
        _query: &RecordQuery<'_>,
        _list: &ApiResponse,
    ) -> Vec<ProviderEntry> {
        Vec::new()
    }

    /// The fault for an exclusive entry of this name, if it is neither an alias nor a policy.
    fn exclusive_entry_fault(&self, _name: &DomainName) -> Option<Fault> {
        None
    }

    /// The request for [`RrSetAdapter::served_names`](crate::RrSetAdapter::served_names), and the
    /// function that reads its response.
    fn served_names_request(&self) -> Option<(ApiRequest, ServedNamesReader)> {
        None
    }

    /// The positions of these steps in the order in which they must be written, if that matters.
    fn write_order(&self, _steps: &[RrSetReplacement]) -> Option<Vec<usize>> {
        None
    }

    /// The time limit for one exchange.
    fn timeout(&self) -> Duration {
        Duration::from_secs(15)
    }

    /// A request that confirms the session with a second factor, if the response to the login
    /// requires it. It is authorized like any other request.
    fn second_factor_request(
        &self,
        _account: &ProviderAccount,
        _response: &ApiResponse,
        _signing: &SigningContext<'_>,
    ) -> Option<ApiRequest> {
        None
    }

    /// The request that ends a session. Only APIs that limit the number of sessions need it.
    fn logout_request(&self, _session: &Session) -> Option<ApiRequest> {
        None
    }

    /// The request for the minimum TTL of a zone, and the JSON Pointer to it in the response.
    /// `None` if the minimum is the same for all zones.
    fn min_ttl_request(&self, _zone: &ProviderZone) -> Option<(ApiRequest, &'static str)> {
        None
    }

    /// Why the RRset cannot be written without changing records that must stay as they are. Nothing
    /// is sent in this case.
    fn rrset_obstacle(&self, _set: &NewRrSet<'_>) -> Option<Fault> {
        None
    }

    /// Why the zone with this other data cannot be written without changing other records. Nothing
    /// is sent in this case.
    fn zone_obstacle(&self, _rest: &[Value]) -> Option<Fault> {
        None
    }

    /// The request after the one that replaces an RRset, if that does not change the TTL of an
    /// existing RRset.
    fn update_ttl_request(&self, _set: &NewRrSet<'_>) -> Option<ApiRequest> {
        None
    }
}

struct NoExtras;

impl ApiExtras for NoExtras {}
