//! Values as the user wrote them: their origin, their conversion, and the errors about them.

pub mod converters;
pub mod diagnostic;
pub(crate) mod environment;
pub(crate) mod names;
pub(crate) mod numbered_names;
pub mod origin;
pub(crate) mod pasted;
pub(crate) mod relative_path;
pub(crate) mod secret_detection;
pub(crate) mod shown_value;
pub(crate) mod table;
pub(crate) mod value;
