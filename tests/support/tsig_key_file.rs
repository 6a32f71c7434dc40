//! Reads a TSIG key from a file, as the configuration does.

use dynflare_config::{AccountSettings, ConfigArguments, Environment, SecretsToRead};
use dynflare_testkit::folder::Folder;
use std::path::Path;

/// The key in a file with this text as `ALGORITHM:NAME:SECRET`, or the error.
pub(crate) fn read_key(text: &str) -> Result<String, String> {
    let folder = Folder::new();
    let path = folder.file("key", text).display().to_string();
    let environment = Environment::from([
        ("RECORDS", "rfc2136:example.org:A:home"),
        ("RFC2136_SERVER", "192.0.2.53"),
        ("RFC2136_KEY_FILE", &path),
    ]);

    let file = (Path::new("dynflare.toml"), "version = 1\n");
    let arguments = ConfigArguments::default();
    let (settings, _) =
        dynflare_config::load_text(&environment, &arguments, file, SecretsToRead::All)
            .map_err(|errors| errors[0].message().to_owned())?;

    let AccountSettings::Rfc2136(account) = &settings.accounts["rfc2136"] else {
        panic!("another provider");
    };
    let key = account.key.as_ref().expect("a key");
    Ok(format!("{}:{}:{}", key.algorithm, key.name, key.secret.expose()))
}
