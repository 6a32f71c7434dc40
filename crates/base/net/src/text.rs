//! Encodings and formats of text. Nothing here uses the network or a file.

pub mod encoding;
pub mod html;
pub mod idn;
pub mod quantity;
pub mod suggest;
pub mod url_parts;
pub mod xml;
