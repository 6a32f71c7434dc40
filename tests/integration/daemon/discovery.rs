//! The hostnames of apps, with a fake Docker and with the files of nginx.

mod labels;
mod moved;
mod nginx;
mod restarts;
mod taken_names;
