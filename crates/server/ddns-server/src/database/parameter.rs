//! The parameters of statements. They are sent with their types, so that a statement needs only one
//! round trip.

use tokio_postgres::types::{ToSql, Type};

/// The types that the statements use.
const TYPES: [Type; 8] = [
    Type::TEXT,
    Type::INT4,
    Type::INT8,
    Type::FLOAT8,
    Type::TEXT_ARRAY,
    Type::BOOL_ARRAY,
    Type::INT8_ARRAY,
    Type::FLOAT8_ARRAY,
];

/// A value whose type in PostgreSQL follows from its type in Rust.
pub(super) trait SqlParameter: Sync {
    /// The value and its type.
    fn typed(&self) -> (&(dyn ToSql + Sync), Type);
}

impl<T: ToSql + Sync> SqlParameter for T {
    fn typed(&self) -> (&(dyn ToSql + Sync), Type) {
        (
            self,
            TYPES
                .into_iter()
                .find(T::accepts)
                .expect("invariant: statements only use the listed types"),
        )
    }
}
