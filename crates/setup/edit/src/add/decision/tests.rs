//! Tests of the decision. They need no provider and no terminal, because [`home`] simulates both.

mod home;
mod random_homes;
mod tables;
mod verdicts;
