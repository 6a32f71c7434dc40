//! The remarks that apply to the settings of several programs.

pub(super) const API_ADDRESS: &str =
    "to use another API address, set `base_url` in `[providers.NAME]`";
pub(super) const CERTIFICATES: &str =
    "certificates are always checked; to trust your own, list it in `ca_file`";
pub(super) const FAMILY_OF_REQUESTS: &str =
    "Dynflare always asks for IPv4 addresses over IPv4 and for IPv6 addresses over IPv6";
pub(super) const HTTPS: &str = "Dynflare uses HTTPS unless the provider does not support it";
pub(super) const LOG: &str =
    "Dynflare logs to standard error; use `-v` for more output, `-q` for less";
pub(super) const NO_PROVIDER: &str = "it belongs to a provider that is not imported";
pub(super) const PATTERNS: &str = "patterns are not supported: remove this one and import again; \
                                   to select an address by its prefix, use \
                                   `interface:NAME?prefix=2001:db8::/32` in the new file";
pub(super) const PRIVATE_ADDRESSES: &str =
    "a private address is only published if it is in `allow`";
pub(super) const RATE: &str =
    "a record is only updated when it is out of date, at most `max_changes_per_hour` times";
pub(super) const RESOLVER: &str =
    "Dynflare reads records from the provider and confirms them at the zone's name servers";
pub(super) const RETRIES: &str = "Dynflare retries failed updates after increasing delays";
pub(super) const RUN_ONCE: &str =
    "to run only once, use `dynflare update` instead of `dynflare run`";
pub(super) const STATE: &str = "Dynflare stores its state file in `state_dir`";
pub(super) const TIMEOUT: &str =
    "every request has a timeout; `deadline` limits the whole address detection";
pub(super) const USER_AGENT: &str = "Dynflare sends its own user agent";
pub(super) const WEB_INTERFACE: &str = "to turn on Dynflare's web UI, run `dynflare page`";
