//! The names that the files in [`api`](super::api) use.

pub(super) use super::auth::{ApiAuth, ApiLogin, LoginRequest, Session, SigningContext};
pub(super) use super::data_format::{HostNameFormat, TextFormat};
pub(super) use super::json_list::{self, JsonNamePointer, RecordPointers};
pub(super) use super::lists::{
    PageResult, RecordListReader, ZoneEntry, ZoneList, ZoneListQuery, ZoneListReader, ZoneSearch,
};
pub(super) use super::paging::{ListPage, NextPage, Paging, page_number, page_offset};
pub(super) use super::parse_name;
pub(super) use super::records::{
    ApiRecord, NewRecord, NewRrSet, RecordQuery, RecordWritability, RrSetMember,
};
pub(super) use super::refusal::{ApiRefusal, error_message};
pub(super) use super::request::{ApiRequest, RequestBody};
pub(super) use super::response::{ApiResponse, InvalidResponse, JsonExt, query_parameter};
pub(super) use super::row::{ApiExtras, ApiWrites, PreparedWrite, RecordWrites, RestApi, RestProvider};
pub(super) use super::text::{character_strings, name_segment, nearest, percent_encode, server_base_url};
pub(super) use crate::info::{
    ADDRESSES, ALL_TYPES, AccountField, MinTtlKind, ProviderCapabilities, ProviderInfo, ProviderTestEvidence,
    PublicationKind, TYPES_WITHOUT_SVCB,
};
pub(super) use crate::json_body::JsonBody;
pub(super) use crate::{ProviderAccount, ProviderZone, RequestRate};
pub(super) use dynflare_core::fault::{Fault, FaultClass};
pub(super) use dynflare_core::name::DomainName;
pub(super) use dynflare_core::record::{RecordType, RrSetKey};
pub(super) use dynflare_net::http::Method;
pub(super) use dynflare_net::secret::Secret;
pub(super) use serde_json::{Value, json};
