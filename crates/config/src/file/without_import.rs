//! Reads only Dynflare's own configuration files, for builds without `dynflare import`.

use crate::diagnostic::{ConfigNotice, Diagnostic};
use crate::layers::Layers;
use crate::origin::ConfigLocation;
use std::sync::Arc;

pub(crate) fn parse_file(
    name: &Arc<str>,
    text: &str,
    layers: &mut Layers,
    errors: &mut Vec<Diagnostic>,
    _: &mut Vec<ConfigNotice>,
) -> Option<ConfigLocation> {
    super::parse(name, text, layers, errors)
}
