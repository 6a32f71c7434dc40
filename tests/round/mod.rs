//! Complete rounds with scripted adapters and sources.

mod absence;
mod breaking;
mod conditions;
mod detours;
mod keeping;
mod new_names;
mod push;
mod stage;
mod temporary;
mod uplinks;
