//! Turns on discovery in a homelab whose hostnames already exist, and checks what visitors get.

mod adoption;
mod answer_order;
mod doctor;
mod first_run;
mod homelab;
mod random_zones;
mod reports;
mod returning_apps;
mod saved_state;
mod stops;
mod table;
mod zone;
