//! The settings of other clients: compared with the real clients, and after a change of the image.

mod peers;
#[cfg(target_os = "linux")]
mod replaced_image;
