//! A configuration for the name server of `dynflare serve`.

/// Two zones, one inside the other, and a `whoami` name.
pub(crate) fn config(dns: &str, more: &str) -> String {
    format!(
        "version = 1\n\
         [serve]\n\
         listen = [\"127.0.0.1:0\"]\n\
         addresses = [\"192.0.2.53\"]\n\
         dns = [{dns}]\n\
         {more}\n\
         [serve.zones.\"example.org\"]\n\
         provider = \"local\"\n\
         [serve.zones.\"dyn.example.org\"]\n\
         provider = \"local\"\n\
         [serve.secondaries.copy]\n\
         address = \"127.0.0.1:9\"\n"
    )
}
