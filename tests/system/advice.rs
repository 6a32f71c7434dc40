//! What Dynflare tells the user to do must work when the user does it.

mod invalid_config;
mod mistakes;
mod outside_text;
mod pasted_commands;
mod removed_names;
mod screens;
mod steps;
mod unlisted_names;
mod user;
