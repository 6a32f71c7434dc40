//! The confirmation of a change at real name servers.

mod real;
