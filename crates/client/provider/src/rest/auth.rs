//! Describes how an API authorizes requests: with fields of the account, a session, or a signature.

use crate::ProviderAccount;
use crate::rest::request::ApiRequest;
use crate::rest::response::{ApiResponse, InvalidResponse, JsonExt};
use dynflare_core::Timestamp;
use dynflare_net::BaseUrl;
use dynflare_net::secret::Secret;
use serde_json::{Value, json};
use std::time::Duration;

/// How credentials are added to a request. Fields of the account are named by their keys.
#[derive(Clone, Copy)]
pub(super) enum ApiAuth {
    /// A field is the bearer token.
    Bearer(&'static str),
    /// Two fields are user and password (RFC 7617).
    Basic(&'static str, &'static str),
    /// A header contains a field.
    Header {
        name: &'static str,
        field: &'static str,
    },
    /// The header `Authorization` contains the name of a scheme, followed by a field.
    Scheme {
        name: &'static str,
        field: &'static str,
    },
    /// Parameters in the body contain fields: the name of each, and the key of its field.
    Parameters(&'static [(&'static str, &'static str)]),
    /// A function signs the request with two fields: the ID of a key, and its secret.
    Signature(SignWithKey, &'static str, &'static str),
    /// The token of the session is the bearer token.
    SessionBearer,
    /// The header with this name contains the token of the session.
    SessionHeader(&'static str),
    Custom(fn(&ProviderAccount, &mut ApiRequest, &SigningContext<'_>)),
}

type SignWithKey = fn(&mut ApiRequest, &SigningContext<'_>, (&str, &str));

impl ApiAuth {
    /// Adds the credentials to a request. This is the last change before it is sent, so that it can
    /// be signed.
    pub(super) fn authorize(
        self,
        account: &ProviderAccount,
        request: &mut ApiRequest,
        signing: &SigningContext<'_>,
    ) {
        match (self, signing.session) {
            (Self::Bearer(field), _) => request.bearer(account.value(field)),
            (Self::Basic(user, password), _) => {
                request.basic(account.value(user), account.value(password));
            }
            (Self::Header { name, field }, _) => request.header(name, account.value(field)),
            (Self::Scheme { name, field }, _) => {
                request.header("authorization", format!("{name} {}", account.value(field)));
            }
            (Self::Parameters(parameters), _) => {
                for (name, field) in parameters {
                    request.parameter(name, account.value(field));
                }
            }
            (Self::Signature(sign, id, secret), _) => {
                sign(request, signing, (account.value(id), account.value(secret)));
            }
            (Self::SessionBearer, Some(session)) => request.bearer(session.token.expose()),
            (Self::SessionHeader(name), Some(session)) => {
                request.header(name, session.token.expose());
            }
            (Self::SessionBearer | Self::SessionHeader(_), None) => {}
            (Self::Custom(authorize), _) => authorize(account, request, signing),
        }
    }
}

/// How to start a session.
#[derive(Clone, Copy)]
pub(super) struct ApiLogin {
    /// The request; `None` if the account needs no session.
    pub(super) request: fn(&ProviderAccount, &SigningContext<'_>) -> Option<LoginRequest>,
    pub(super) read: fn(&ApiResponse) -> Result<Session, InvalidResponse>,
}

/// The data that signatures need.
#[derive(Clone, Copy)]
pub(super) struct SigningContext<'a> {
    /// The current time.
    pub(super) now: Timestamp,
    /// The base URL of the API.
    pub(super) base: &'a BaseUrl,
    /// The session, if there is one.
    pub(super) session: Option<&'a Session>,
}

/// The request that starts a session.
pub(super) struct LoginRequest {
    pub(super) request: ApiRequest,
    /// Its base URL, if it differs from that of the API.
    pub(super) base: Option<BaseUrl>,
}

impl LoginRequest {
    /// A login at the base URL of the API.
    pub(super) fn new(request: ApiRequest) -> Self {
        Self { request, base: None }
    }

    /// A login at another URL. If the account has a custom base URL, the login uses that, too.
    pub(super) fn at_url(
        login_base: &str,
        request: ApiRequest,
        default_base: &str,
        signing: &SigningContext<'_>,
    ) -> Self {
        let has_default_base = signing.base.to_string() == default_base;
        let base = if has_default_base { login_base.parse().ok() } else { None };
        Self { request, base }
    }
}

/// The JSON key of a service account in this field; `Null` if it is not valid JSON.
pub(super) fn key_file(account: &ProviderAccount, field: &str) -> Value {
    serde_json::from_str(account.value(field)).unwrap_or_default()
}

/// The request for an access token with a signed JSON Web Token (RFC 7523 §2.1).
pub(super) fn jwt_grant(token: &str) -> ApiRequest {
    let grant_type = "urn:ietf:params:oauth:grant-type:jwt-bearer";
    ApiRequest::post_form("/token").field("grant_type", grant_type).field("assertion", token)
}

/// The body of a login with a password at OpenStack's Keystone, for one project.
pub(super) fn keystone_login(user: &Value, project_id: &str) -> Value {
    let identity = json!({ "methods": ["password"], "password": { "user": user } });
    json!({ "auth": { "identity": identity, "scope": { "project": { "id": project_id } } } })
}

/// A session that a login started.
#[derive(Clone)]
pub(super) struct Session {
    /// The token that authorizes requests. It is secret.
    pub(super) token: Secret,
    /// Its lifetime; `None` if it lasts until the API rejects it.
    pub(super) lifetime: Option<Duration>,
}

impl Session {
    /// Reads the token at a JSON Pointer.
    pub(super) fn from_json(
        response: &ApiResponse,
        at: &str,
        lifetime: Option<Duration>,
    ) -> Result<Self, InvalidResponse> {
        Ok(Self { token: Secret::new(response.text(at)?), lifetime })
    }

    /// Reads the response to a request for an access token (RFC 6749 §5.1).
    pub(super) fn from_access_token(response: &ApiResponse) -> Result<Self, InvalidResponse> {
        let lifetime = response.number("/expires_in").map(Duration::from_secs);
        Self::from_json(response, "/access_token", lifetime)
    }

    /// Reads the response to a login at OpenStack's Keystone.
    pub(super) fn from_keystone(
        response: &ApiResponse,
        lifetime: Duration,
    ) -> Result<Self, InvalidResponse> {
        let token = response.header("x-subject-token");
        let token = token.ok_or("there is no header `X-Subject-Token`")?;
        Ok(Self { token: Secret::new(token), lifetime: Some(lifetime) })
    }
}
