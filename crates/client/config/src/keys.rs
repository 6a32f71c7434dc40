//! Declares the keys of the configuration, and reads their values from the layers.

pub(crate) mod general;
pub(crate) mod key;
pub(crate) mod key_index;
pub(crate) mod layers;
pub(crate) mod page_address;
pub(crate) mod paths;
pub(crate) mod proxies;
pub(crate) mod reader;
