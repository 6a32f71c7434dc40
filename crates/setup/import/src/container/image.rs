//! Recognizes programs by the names of their container images.

use crate::tool::Tool;

/// The program in an image such as
/// `registry.example.org:5000/mirror/favonia/cloudflare-ddns:1@sha256:…`.
pub(crate) fn tool_of_image(image: &str) -> Option<Tool> {
    // Words of a command can also be paths or options.
    if image.starts_with(['/', '.', '~', '-']) || image.contains('=') {
        return None;
    }

    let (path, last) = image.trim().rsplit_once('/')?;
    let owner = path.rsplit('/').next()?;
    let name = last.split([':', '@']).next()?;

    Some(match (owner, name) {
        ("favonia", "cloudflare-ddns") => Tool::Favonia,
        ("jeessy" | "jeessy2", "ddns-go") => Tool::DdnsGo,
        ("linuxserver", "ddclient") => Tool::Ddclient,
        ("linuxserver", "duckdns") => Tool::Duckdns,
        ("newfuture", "ddns") => Tool::Ddns,
        ("oznu", "cloudflare-ddns") => Tool::Oznu,
        ("qdm12" | "qmcgaw", "ddns-updater") => Tool::DdnsUpdater,
        ("timothyjmiller" | "timothymiller", "cloudflare-ddns") => Tool::Timothymiller,
        ("timothyye", "godns") => Tool::Godns,
        ("troglobit", "inadyn") => Tool::Inadyn,
        _ => return None,
    })
}

/// Whether this is Dynflare's image, with any registry and tag.
pub(super) fn is_own_image(image: &str) -> bool {
    let last = image.trim().rsplit('/').next().unwrap_or_default();
    last.split([':', '@']).next() == Some("dynflare")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognizes_images_of_any_registry_with_any_tag_and_digest() {
        for (image, expected) in [
            ("favonia/cloudflare-ddns", Some(Tool::Favonia)),
            ("ghcr.io/qdm12/ddns-updater:v2", Some(Tool::DdnsUpdater)),
            ("lscr.io/linuxserver/ddclient:latest", Some(Tool::Ddclient)),
            ("docker.io/timothyjmiller/cloudflare-ddns:${TAG:-latest}", Some(Tool::Timothymiller)),
            (
                "registry.example.org:5000/mirror/favonia/cloudflare-ddns:latest",
                Some(Tool::Favonia),
            ),
            ("registry.example.org:5000/oznu/cloudflare-ddns@sha256:0123", Some(Tool::Oznu)),
            ("registry.example.org:5000/oznu/cloudflare-ddns:1@sha256:0123", Some(Tool::Oznu)),
            ("notfavonia/cloudflare-ddns", None),
            ("favonia/cloudflare-ddns-web", None),
            ("cloudflare-ddns", None),
            ("/srv/favonia/cloudflare-ddns", None),
            ("--label=image=favonia/cloudflare-ddns", None),
        ] {
            assert_eq!(tool_of_image(image), expected, "{image}");
        }
    }
}
