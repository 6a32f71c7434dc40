//! Recognizes the names of servers in the own network.

/// The suffixes of names that only exist in the own network (RFC 6762, RFC 8375, and common use).
const LOCAL_SUFFIXES: [&str; 5] = [".home.arpa", ".internal", ".lan", ".local", ".localhost"];

/// Whether a name only exists in the own network.
pub(crate) fn is_local_name(name: &str) -> bool {
    !name.contains('.') || LOCAL_SUFFIXES.iter().any(|suffix| name.ends_with(suffix))
}

/// Whether Pi-hole or a common router uses this name by default.
pub(crate) fn is_default_device_name(name: &str) -> bool {
    matches!(name, "pi.hole" | "fritz.box")
        || [".fritz.box", ".localdomain"].iter().any(|suffix| name.ends_with(suffix))
}
