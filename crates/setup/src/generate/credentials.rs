//! The secrets of the systemd service: systemd reads their files as root and passes them on as credentials.

use itertools::Itertools as _;
use std::path::{Path, PathBuf};

/// The directory of the service's configuration and secrets.
pub(crate) const SERVICE_CONFIG_DIR: &str = "/etc/dynflare";

/// The name of the example secret in the generated files.
pub(crate) const EXAMPLE_SECRET: &str = "cloudflare-token";

/// The lines of a unit that load the credentials with these names from files.
pub(crate) fn credential_lines(credentials: &[(String, PathBuf)]) -> String {
    // `%` starts a specifier (systemd.unit(5)).
    let line = |(name, path): &(String, PathBuf)| format!("LoadCredential={name}:{}\n", path.display());
    credentials.iter().map(line).join("").replace('%', "%%")
}

/// The credentials with these names, and their files in the directory of the service.
pub(crate) fn installed_credentials<'n>(
    names: impl IntoIterator<Item = &'n String>,
) -> Vec<(String, PathBuf)> {
    names.into_iter().map(|name| (name.clone(), Path::new(SERVICE_CONFIG_DIR).join(name))).collect()
}

/// Replaces the example in the service's unit with these credentials and their files.
pub(crate) fn with_credentials(unit: &str, credentials: &[(String, PathBuf)]) -> String {
    let example = format!("#{}", credential_lines(&installed_credentials([&EXAMPLE_SECRET.to_owned()])));
    let first = credentials.first().map_or("NAME", |(name, _)| name);
    replace_all(unit, &[(&example, &credential_lines(credentials)), (EXAMPLE_SECRET, first)])
}

/// Replaces each text with the one next to it. Replacements are not searched: the name of a secret can contain that of
/// the example.
pub(crate) fn replace_all(text: &str, rows: &[(&str, &str)]) -> String {
    let Some(((old, new), others)) = rows.split_first() else { return text.to_owned() };
    text.split(old).map(|part| replace_all(part, others)).join(new)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaces_the_example_with_all_credentials() {
        let unit = include_str!("../../../../etc/systemd/dynflare.service");
        let names = ["desec-token", "100%"].map(str::to_owned);
        let text = with_credentials(unit, &installed_credentials(&names));
        let lines = "\nLoadCredential=desec-token:/etc/dynflare/desec-token\n\
                     LoadCredential=100%%:/etc/dynflare/100%%\n";
        assert!(text.contains(lines) && !text.contains(EXAMPLE_SECRET), "{text}");
        assert!(text.contains("\n#   install -m 600 /dev/stdin /etc/dynflare/desec-token\n"), "{text}");
        let text = with_credentials(unit, &[]);
        assert!(!text.contains("LoadCredential=NAME") && !text.contains(EXAMPLE_SECRET), "{text}");
    }
    #[test]
    fn names_that_contain_the_name_of_the_example_stay_unchanged() {
        let unit = include_str!("../../../../etc/systemd/dynflare.service");
        let names = ["cloudflare-token-2", "my-cloudflare-token"].map(str::to_owned);
        let text = with_credentials(unit, &installed_credentials(&names));
        for name in names {
            let line = format!("LoadCredential={name}:/etc/dynflare/{name}");
            assert!(text.lines().any(|known| known == line), "{line}: {text}");
        }
    }
}
