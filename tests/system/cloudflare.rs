//! The Cloudflare adapter and its fake, compared with Cloudflare's API description.

mod schema;
