//! The declaration of a key. Reading, masking, the check for unknown keys, the environment
//! variables, the reference and the JSON Schema all follow from it.

use crate::values::diagnostic::Diagnostic;
use crate::values::value::LocatedValue;
use dynflare_provider::registry::FieldVisibility;

/// The prefix of Dynflare's own environment variables.
pub(crate) const PREFIX: &str = "DYNFLARE_";

/// The environment variable for a key, such as `DYNFLARE_STATE_DIR`.
pub(crate) fn variable(key: &str) -> String {
    format!("{PREFIX}{}", key.to_ascii_uppercase())
}

/// A key of the configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConfigKey {
    /// The key in the file.
    pub name: &'static str,
    /// The default value in the notation of the file, or its description.
    pub default: Option<&'static str>,
    /// Whether its value may be shown. `Secret` also hides values that can contain a secret, such
    /// as a command line.
    pub visibility: FieldVisibility,
    /// The environment variables that are not named after the key, in order of priority.
    pub variables: &'static [&'static str],
    /// The long argument that sets it, if there is one.
    pub argument: Option<&'static str>,
    /// The heading in the reference for a setting outside of tables.
    pub group: &'static str,
    /// The name of the value in messages about its variables.
    pub(crate) noun: &'static str,
    /// The description, in which `{default}` stands for the default.
    pub(crate) description: &'static str,
}

impl ConfigKey {
    /// A key whose value may be shown.
    pub(crate) const fn plain(name: &'static str, description: &'static str) -> Self {
        // A keyword of Rust is declared as a raw identifier, such as `r#match`.
        let name = if let [b'r', b'#', ..] = name.as_bytes() { name.split_at(2).1 } else { name };
        Self {
            name,
            default: None,
            visibility: FieldVisibility::Plain,
            variables: &[],
            argument: None,
            group: "",
            noun: "the value",
            description,
        }
    }

    /// The description for the reference.
    pub fn description(&self) -> String {
        self.description.replace("{default}", self.default.unwrap_or_default())
    }
}

/// The names of keys.
pub(crate) fn key_names(keys: &[ConfigKey]) -> Vec<&'static str> {
    keys.iter().map(|key| key.name).collect()
}

/// Parses a default like a value from the user; `none` is an empty list.
pub(crate) fn parse_default<T>(
    default: &str,
    parse: fn(&LocatedValue) -> Result<T, Diagnostic>,
) -> T {
    let text = if default == "none" { "" } else { default };
    parse(&LocatedValue::from_argument("default", text)).expect("invariant: every default is valid")
}

/// Declares the keys of a table, in alphabetical order. It creates their list, and a struct with
/// their values whose function `read` adds all errors.
///
/// | declaration | field |
/// |---|---|
/// | `key: T { parse: …, description: … }` | `Option<T>`: `None` if it is missing or invalid |
/// | `key: T { parse: …, default: "…", description: … }` | `Setting<T>`; the default is parsed |
/// | `key: T { read: …, description: … }` | `T`, from an expression that can use the fields above |
/// | `key { description: … }` | none: other code reads the value |
///
/// `visibility`, `argument`, `variables` and `noun` can precede the description; see [`ConfigKey`].
macro_rules! declare_keys {
    (
        $(#[$keys_attribute:meta])* $keys_visibility:vis const $keys:ident;
        $(#[$attribute:meta])* $visibility:vis struct $name:ident;
        fn read($table:ident, $reader:ident $(, $parameter:ident: $parameter_type:ty)*);
        $($key:ident $(: $type:ty)? { $($body:tt)* })*
    ) => {
        $(#[$keys_attribute])*
        $keys_visibility const $keys: &[$crate::ConfigKey] = &[
            $(declare_keys!(@key $key $($body)*)),*
        ];

        declare_keys! {
            @struct [$(#[$attribute])* $visibility struct $name] $name
            ($table, $reader $(, $parameter: $parameter_type)*)
            $($key $(: $type)? => { $($body)* })*
        }
    };
    (
        @struct [$($head:tt)*] $name:ident ($table:ident, $reader:ident $($parameters:tt)*)
        $($key:ident $(: $type:ty)? => $body:tt)*
    ) => {
        $($head)* {
            $($(
                #[doc = concat!("The value of `", stringify!($key), "`.")]
                pub $key: declare_keys!(@type $type, $body),
            )?)*
        }

        impl $name {
            pub(crate) fn read(
                $table: &$crate::values::table::ConfigTable,
                $reader: &mut $crate::keys::reader::ConfigReader<'_>
                $($parameters)*
            ) -> Self {
                $(
                    $(
                        let $key: declare_keys!(@type $type, $body) = declare_keys!(
                            @value $table $reader $key $body
                        );
                    )?
                )*
                Self { $($($key: declare_keys!(@field $key $type),)?)* }
            }
        }
    };
    (
        @key $key:ident $(parse: $parse:expr,)? $(read: $read:expr,)? $(default: $default:literal,)?
        $(visibility: $visibility:ident,)? $(argument: $argument:literal,)?
        $(variables: $variables:expr, noun: $noun:expr,)?
        description: $description:literal $(,)?
    ) => {
        $crate::ConfigKey {
            $(default: Some($default),)?
            $(visibility: dynflare_provider::registry::FieldVisibility::$visibility,)?
            $(argument: Some($argument),)?
            $(variables: &$variables, noun: $noun,)?
            ..$crate::ConfigKey::plain(stringify!($key), $description)
        }
    };
    (@type $type:ty, { parse: $parse:expr, default: $($rest:tt)* }) => { $crate::Setting<$type> };
    (@type $type:ty, { parse: $($rest:tt)* }) => { Option<$type> };
    (@type $type:ty, { read: $($rest:tt)* }) => { $type };
    (@value $table:ident $reader:ident $key:ident {
        parse: $parse:expr, default: $default:literal, $($rest:tt)*
    }) => {{
        let key = stringify!($key).trim_start_matches("r#");
        $reader.topmost(key, $table.get(key), $crate::keys::key::parse_default($default, $parse), $parse)
    }};
    (@value $table:ident $reader:ident $key:ident { parse: $parse:expr, $($rest:tt)* }) => {{
        let parsed = $table.parse(stringify!($key).trim_start_matches("r#"), $parse);
        $reader.report(parsed).flatten()
    }};
    (@value $table:ident $reader:ident $key:ident { read: $read:expr, $($rest:tt)* }) => { $read };
    (@field $key:ident $type:ty) => { $key };
}

pub(crate) use declare_keys;
