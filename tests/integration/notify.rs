//! Notification targets with recorded HTTP requests, scripted servers and programs.

mod alarms;
mod command;
mod cron;
mod http;
mod incidents;
mod losses;
mod mail;
mod mqtt;
mod program;
mod refusals;
mod reload;
