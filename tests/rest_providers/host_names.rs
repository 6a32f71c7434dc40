//! How APIs interpret host names in record data.

/// The notation of an API.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HostNames {
    /// A name without a trailing dot is relative to the zone.
    Relative,
    /// A name without a trailing dot is refused.
    Dotted,
    /// A name with a trailing dot is refused, except in SRV records, which require it.
    Bare,
    /// A name is complete with or without a trailing dot.
    Any,
}

/// The position of the host name in the data of a type.
fn index(rtype: &str) -> Option<usize> {
    match rtype {
        "CNAME" => Some(0),
        "MX" | "HTTPS" | "SVCB" => Some(1),
        "SRV" => Some(3),
        _ => None,
    }
}

fn with_host(rtype: &str, value: &str, change: impl Fn(&str) -> Option<String>) -> Option<String> {
    let Some(index) = index(rtype) else { return Some(value.to_owned()) };
    let mut fields: Vec<String> = value.split(' ').map(str::to_owned).collect();
    let host = fields.get_mut(index)?;
    *host = change(host)?;
    Some(fields.join(" "))
}

impl HostNames {
    /// Converts data in a request to the format of the store. `None` if the API refuses it.
    pub(crate) fn read(self, rtype: &str, value: &str, zone: &str) -> Option<String> {
        with_host(rtype, value, |host| match (self, host.strip_suffix('.')) {
            (Self::Bare, Some(complete)) => (rtype == "SRV").then(|| complete.to_owned()),
            (Self::Bare, None) => (rtype != "SRV").then(|| host.to_owned()),
            (_, Some(complete)) => Some(complete.to_owned()),
            (Self::Relative, None) => Some(format!("{host}.{zone}")),
            (Self::Dotted, None) => None,
            (Self::Any, None) => Some(host.to_owned()),
        })
    }

    /// Like `read`, for APIs whose texts are quoted.
    pub(crate) fn read_quoted(self, rtype: &str, value: &str, zone: &str) -> Option<String> {
        match rtype {
            "TXT" => Some(value.strip_prefix('"')?.strip_suffix('"')?.to_owned()),
            _ => self.read(rtype, value, zone),
        }
    }

    /// Like `show`, for APIs whose texts are quoted.
    pub(crate) fn show_quoted(self, rtype: &str, value: &str, zone: &str) -> String {
        if rtype == "TXT" { format!("\"{value}\"") } else { self.show(rtype, value, zone) }
    }

    /// Converts data to the format of responses.
    pub(crate) fn show(self, rtype: &str, value: &str, zone: &str) -> String {
        let shown = with_host(rtype, value, |host| {
            let relative = host.strip_suffix(zone).and_then(|host| host.strip_suffix('.'));
            Some(match (self, relative) {
                (Self::Relative, Some(relative)) => relative.to_owned(),
                (Self::Bare, _) if rtype != "SRV" => host.to_owned(),
                _ => format!("{host}."),
            })
        });
        shown.unwrap_or_else(|| value.to_owned())
    }
}
