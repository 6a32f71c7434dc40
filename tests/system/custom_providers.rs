//! Providers defined by the user that need an installed program.

mod exec;
