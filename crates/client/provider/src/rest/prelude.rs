//! The names that the files in [`api`](crate::rest::api) use.

pub(super) use crate::info::{
    ADDRESSES, ALL_TYPES, AccountField, MinTtlKind, ProviderCapabilities, ProviderFeature,
    ProviderInfo, ProviderTestEvidence, PublicationKind, QueryForwarding, TYPES_WITHOUT_SVCB,
};
pub(super) use crate::json_body::JsonBody;
pub(super) use crate::rest::auth::{ApiAuth, ApiLogin, LoginRequest, Session, SigningContext};
pub(super) use crate::rest::data_format::{HostNameFormat, TextFormat};
pub(super) use crate::rest::json_list::{self, JsonNamePointer, RecordPointers};
pub(super) use crate::rest::lists::{
    ListResult, PageResult, RecordListReader, ZoneEntry, ZoneList, ZoneListQuery, ZoneListReader,
    ZoneSearch,
};
pub(super) use crate::rest::paging::{ListPage, NextPage, Paging, page_number, page_offset};
pub(super) use crate::rest::parse_name;
pub(super) use crate::rest::records::{
    ApiRecord, NewRecord, NewRrSet, RecordQuery, RecordWritability, RrSetMember,
};
pub(super) use crate::rest::refusal::{ApiRefusal, error_message};
pub(super) use crate::rest::request::{ApiRequest, RequestBody};
pub(super) use crate::rest::response::{ApiResponse, InvalidResponse, JsonExt, query_parameter};
pub(super) use crate::rest::row::{
    ApiExtras, ApiWrites, PreparedWrite, RecordWrites, RestApi, RestProvider,
};
pub(super) use crate::rest::short_ttl::TtlRaising;
pub(super) use crate::rest::text::{
    character_strings, name_segment, nearest, percent_encode, server_base_url, server_url,
};
pub(super) use crate::{ProviderAccount, ProviderZone, RequestQuota, RequestRate};
pub(super) use dynflare_core::fault::{Fault, FaultClass};
pub(super) use dynflare_core::name::DomainName;
pub(super) use dynflare_core::record::{RecordType, RrSetKey};
pub(super) use dynflare_net::http::Method;
pub(super) use dynflare_net::secret::Secret;
pub(super) use itertools::Itertools;
pub(super) use serde_json::{Value, json};
