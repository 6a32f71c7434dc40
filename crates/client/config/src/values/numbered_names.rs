//! Chooses names that are not taken yet.

/// The name if it is free, or else the same name with the first free number.
pub fn unused_name(name: &str, is_free: impl Fn(&str) -> bool) -> String {
    let mut names =
        std::iter::once(name.to_owned()).chain((2_u32..).map(|number| format!("{name}-{number}")));
    names.find(|name| is_free(name)).expect("there is always a free number")
}
