//! Sends requests and reads responses in the API's envelope, including lists with several pages.

use crate::budgets::{BudgetError, CredentialRequestBudget, RequestBudgets, rate_limit_wait};
use crate::cloudflare::errors::{self, CloudflareError, CloudflareErrorContext};
use crate::cloudflare::json::{Envelope, ResultInfo};
use crate::cloudflare::settings::{CloudflareCredential, CloudflareSettings};
use crate::json_size;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::pacing::RequestBudget;
use dynflare_core::record::RrSetKey;
use dynflare_net::http::{Client, HttpRequest, HttpResponse, Method, header};
use dynflare_net::{ConnectionRoute, Network, RequestEffect};
use futures_util::future::join_all;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::Value;
use std::time::Duration;

/// The time limit for one exchange.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum size of a response: 5,000 records of 4 KiB each fit.
const LIMIT: usize = 24 << 20;
/// The maximum number of JSON values in a response: 100 for each of those records.
const MAX_JSON_VALUES: usize = 500_000;

/// The maximum number of pages in a list: 50,000 zones, or millions of records. A response with
/// more pages cannot come from the API.
const MAX_PAGES: u64 = 1_000;

/// The number of requests that a user or an account token may send in five minutes, regardless of
/// their purpose: <https://developers.cloudflare.com/fundamentals/api/reference/limits/>.
const MAX_REQUESTS: usize = 1_200;
/// The period of that limit.
const WINDOW: Duration = Duration::from_mins(5);
/// Requests that are reserved for writes, so that an update can be completed after its reads.
const RESERVED_FOR_WRITES: usize = 100;

/// The API with the credential of one account.
pub(super) struct CloudflareClient {
    client: Client,
    pub(super) credential: CloudflareCredential,
    budget: CredentialRequestBudget,
}

pub(super) struct CloudflareRequest<'a> {
    pub(super) method: Method,
    pub(super) path: String,
    pub(super) body: Option<Value>,
    /// The zone and the records that it is about, for error messages.
    pub(super) zone: Option<&'a str>,
    pub(super) key: Option<&'a RrSetKey>,
}

impl<'a> CloudflareRequest<'a> {
    /// A request without a body.
    pub(super) fn new(method: Method, path: String, zone: Option<&'a str>) -> Self {
        Self { method, path, body: None, zone, key: None }
    }
}

/// A request for a list with several pages.
pub(super) struct CloudflareListRequest<'a> {
    /// The path with its filters, ending in `?` or `&`.
    pub(super) path: String,
    /// The number of items per page.
    pub(super) size: u64,
    /// The zone it is about.
    pub(super) zone: Option<&'a str>,
}

/// One page of a list.
pub(super) struct CloudflarePage<T> {
    pub(super) items: Vec<T>,
    pub(super) info: Option<ResultInfo>,
}

impl CloudflareClient {
    pub(super) fn new(
        settings: CloudflareSettings,
        network: &Network,
        budgets: &RequestBudgets,
    ) -> Self {
        // The API counts requests when they arrive, not when they are sent.
        let window = WINDOW + network.time_limit(TIMEOUT);
        let total = RequestBudget::new(MAX_REQUESTS, window).with_reserve(RESERVED_FOR_WRITES);

        // Several accounts in the configuration may have the same credential. All keys of a user
        // share the user's limit.
        let (token, user) = match &settings.credential {
            CloudflareCredential::Token(token) => (token.expose(), ""),
            CloudflareCredential::GlobalKey { email, key: _ } => ("", email.as_str()),
        };
        let owner = ["cloudflare", &settings.base.to_string(), token, user];
        let budget = budgets.for_credential(&owner, CredentialRequestBudget::new(total, &[]));

        let client = Client::new(network, settings.base, ConnectionRoute::default());
        Self { client, credential: settings.credential, budget }
    }

    pub(super) async fn preconnect(&self) {
        self.client.preconnect().await;
    }

    /// Sends a write request. Returns the result in the response, which may be empty.
    pub(super) async fn write(
        &self,
        request: CloudflareRequest<'_>,
    ) -> Result<Value, CloudflareError> {
        Ok(self.send::<Value>(request, RequestEffect::Write).await?.result.unwrap_or_default())
    }

    /// Reads a single object.
    pub(super) async fn read<T: DeserializeOwned>(&self, path: String) -> Result<Option<T>, Fault> {
        let request = CloudflareRequest::new(Method::GET, path, None);
        Ok(self.send(request, RequestEffect::Read).await?.result)
    }

    /// Reads a whole list.
    pub(super) async fn list<T: DeserializeOwned>(
        &self,
        pages: &CloudflareListRequest<'_>,
    ) -> Result<Vec<T>, Fault> {
        self.complete(pages, self.page(pages, 1).await?).await
    }

    /// Reads the other pages in parallel, and adds them to the first one.
    pub(super) async fn complete<T: DeserializeOwned>(
        &self,
        pages: &CloudflareListRequest<'_>,
        first: CloudflarePage<T>,
    ) -> Result<Vec<T>, Fault> {
        let list_changed =
            || Fault::new(FaultClass::Unavailable, "the list changed while it was read");
        let Some(info) = first.info else {
            let is_full_page = first.items.len() as u64 >= pages.size;
            if is_full_page {
                let description = "the list does not contain its number of pages";
                return Err(Fault::unexpected(description));
            }
            return Ok(first.items);
        };
        if info.pages() > MAX_PAGES {
            let description = format!("the list of the API has too many pages: {}", info.pages());
            return Err(Fault::unexpected(description));
        }

        let rest = join_all((2..=info.pages()).map(|number| self.page::<T>(pages, number))).await;
        let mut items = first.items;
        for page in rest {
            let page = page?;
            if page.info.is_none_or(|other| other.total_count != info.total_count) {
                return Err(list_changed());
            }
            items.extend(page.items);
        }

        // An incomplete list could lead to duplicate records, so it is an error.
        if (items.len() as u64) < info.total_count { Err(list_changed()) } else { Ok(items) }
    }

    /// Reads the page with this number, from 1.
    pub(super) async fn page<T: DeserializeOwned>(
        &self,
        pages: &CloudflareListRequest<'_>,
        number: u64,
    ) -> Result<CloudflarePage<T>, Fault> {
        let path = format!("{}page={number}&per_page={}", pages.path, pages.size);
        let request = CloudflareRequest::new(Method::GET, path, pages.zone);
        let answer = self.send(request, RequestEffect::Read).await?;

        // If a missing list counted as empty, an existing record would be created a second time.
        let items = answer.result.ok_or_else(errors::missing_list)?;
        Ok(CloudflarePage { items, info: answer.result_info })
    }

    async fn send<T: DeserializeOwned>(
        &self,
        request: CloudflareRequest<'_>,
        effect: RequestEffect,
    ) -> Result<Envelope<T>, CloudflareError> {
        let CloudflareRequest { method, path, body, zone, key } = request;
        let context = CloudflareErrorContext { credential: &self.credential, zone, key };

        let mut headers = self.credential.headers()?;
        if body.is_some() {
            headers
                .push((header::CONTENT_TYPE, header::HeaderValue::from_static("application/json")));
        }
        let body = body.map(|body| body.to_string().into_bytes());
        let request = HttpRequest { method, path, headers, body, timeout: TIMEOUT, limit: LIMIT };

        let attempt = || async {
            let response = self.client.send(request.clone()).await;
            parse_response(&response.map_err(|error| error.into_fault(effect))?, effect, context)
        };
        let wait =
            |result: &Result<_, CloudflareError>| rate_limit_wait(&result.as_ref().err()?.fault);
        self.budget.send(effect, attempt, wait).await.map_err(|error| self.unsent_fault(error))?
    }

    /// The fault for a request that the budget does not allow.
    fn unsent_fault(&self, error: BudgetError) -> Fault {
        let noun = self.credential.noun();
        let (cause, wait) = match error {
            BudgetError::CoolingDown(wait) | BudgetError::Outage(wait) => {
                (format!("Cloudflare has paused requests with this {noun}"), wait)
            }
            BudgetError::Exhausted(wait) => {
                ("the limit of 1,200 requests in five minutes is reached".to_owned(), wait)
            }
        };
        Fault::new(FaultClass::RateLimited, format!("nothing was sent, because {cause}"))
            .with_retry_after(Some(wait))
    }
}

/// Reads a response: a success in the envelope, or an error.
fn parse_response<T: DeserializeOwned>(
    response: &HttpResponse,
    effect: RequestEffect,
    context: CloudflareErrorContext<'_>,
) -> Result<Envelope<T>, CloudflareError> {
    json_size::check(&response.body, MAX_JSON_VALUES, effect)?;

    let is_success = (200..300).contains(&response.status);
    let reason = match serde_json::from_slice::<Envelope<T>>(&response.body) {
        Ok(envelope) if envelope.success && is_success => return Ok(envelope),
        Ok(envelope) => return Err(errors::refused(response, &envelope.errors, effect, context)),
        Err(error) => error.to_string(),
    };

    // The result may have a type other than the expected one, especially in an error response.
    match serde_json::from_slice::<Envelope<IgnoredAny>>(&response.body) {
        Ok(envelope) if envelope.success && is_success => {
            Err(errors::malformed(response, &context.credential.mask_text(&reason), effect))
        }
        Ok(envelope) => Err(errors::refused(response, &envelope.errors, effect, context)),
        Err(_) if is_success && serde_json::from_slice::<IgnoredAny>(&response.body).is_ok() => {
            Err(errors::malformed(response, "it is JSON without `success` and `result`", effect))
        }
        Err(_) => Err(errors::unreadable(response, effect, context)),
    }
}
