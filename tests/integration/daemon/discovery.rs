//! The hostnames of apps, with a fake Docker and with the files of nginx.

mod history;
mod labels;
mod moved;
mod nginx;
mod restarts;
mod socket_proxy;
mod taken_names;
