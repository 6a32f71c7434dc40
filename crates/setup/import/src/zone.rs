//! Determines the zone of a name, and converts names to relative ones.

use dynflare_core::name::DomainName;

/// The name relative to the zone; `@` for the zone itself. A name that does not end in the zone is
/// already relative.
pub(crate) fn relative_name(name: &str, zone: &str) -> Result<String, String> {
    check_zone(zone)?;
    if name.is_empty() || name == "@" {
        return Ok("@".to_owned());
    }
    let relative = strip_zone(name, zone).unwrap_or_else(|| name.trim_end_matches(".@").to_owned());
    if relative == "@" {
        return Ok(relative);
    }
    check_absolute(&format!("{relative}.{zone}")).map(|()| relative)
}

/// The name relative to the zone. `None` if it is outside.
pub(crate) fn strip_zone(name: &str, zone: &str) -> Option<String> {
    if name == zone {
        return Some("@".to_owned());
    }
    name.strip_suffix(zone)?.strip_suffix('.').map(str::to_owned)
}

/// Checks that the name of a zone is valid.
pub(crate) fn check_zone(zone: &str) -> Result<(), String> {
    check(zone, "zone", "it has only one part")
}

/// Checks that the name is valid and absolute.
pub(crate) fn check_absolute(name: &str) -> Result<(), String> {
    check(name, "name", "it has only one part, and its zone is unknown")
}

fn check(name: &str, noun: &str, single_label: &str) -> Result<(), String> {
    // Non-ASCII characters count as letters here. Reading the configuration converts them to
    // A-labels.
    let latin: String = name.chars().map(|c| if c.is_ascii() { c } else { 'x' }).collect();

    if name.is_empty() {
        return Err(format!("the {noun} is empty"));
    }
    if name.contains([',', ';']) {
        return Err(format!(
            "this setting takes one {noun}, not a list; keep one and import again, then add the \
             other hostnames with `dynflare add NAME`"
        ));
    }
    let reason = match DomainName::parse(&latin) {
        _ if !latin.contains('.') => single_label.to_owned(),
        Ok(_) => return Ok(()),
        Err(error) => error.to_string(),
    };
    Err(format!("invalid {noun} `{}`: {reason}", shown(name)))
}

/// A name for display. Text that looks different from a name, such as a misplaced password, is
/// hidden.
pub(crate) fn shown(name: &str) -> String {
    let harmless = |c: char| c.is_alphanumeric() || matches!(c, '.' | '-' | '_' | '*' | '@' | ' ');
    if name.len() <= 64 && name.chars().all(harmless) { name.to_owned() } else { "…".to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn converts_names_to_relative_ones() {
        for (name, expected) in [
            ("", "@"),
            ("@", "@"),
            ("example.org", "@"),
            ("home", "home"),
            ("home.example.org", "home"),
            ("*", "*"),
        ] {
            assert_eq!(relative_name(name, "example.org").as_deref(), Ok(expected), "{name}");
        }
        assert!(relative_name("a b", "example.org").is_err());
        assert!(relative_name("home", "example").is_err());
        assert_eq!(strip_zone("badexample.org", "example.org"), None);
    }
}
