//! Hides the input of a Windows console.
//!
//! The classic console only pastes with Ctrl-V while it processes control keys. In that mode,
//! Ctrl-C is a signal instead of a character. It cancels the question through
//! [`dynflare_edit::signals`], which drops [`HiddenInput`] and thereby restores the echo.

#[cfg(windows)]
use std::io;
#[cfg(windows)]
use winapi_util::HandleRef;
#[cfg(windows)]
use winapi_util::console::{mode, set_mode};

const ENABLE_PROCESSED_INPUT: u32 = 0x1;
const ENABLE_LINE_INPUT: u32 = 0x2;
const ENABLE_ECHO_INPUT: u32 = 0x4;

/// The mode in which the console passes on each key at once, does not show it, and still pastes.
fn hidden_mode(before: u32) -> u32 {
    (before & !(ENABLE_LINE_INPUT | ENABLE_ECHO_INPUT)) | ENABLE_PROCESSED_INPUT
}

/// Hides the input until it is dropped. Contains the previous mode of the console.
#[cfg(windows)]
pub(super) struct HiddenInput(u32);

#[cfg(windows)]
impl HiddenInput {
    pub(super) fn begin() -> io::Result<Self> {
        // Some terminals for Unix shells only imitate a console with pipes.
        let before = mode(HandleRef::stdin()).map_err(|_| {
            io::Error::other(
                "this terminal cannot hide the input; use --token-file or --credential instead",
            )
        })?;
        set_mode(HandleRef::stdin(), hidden_mode(before))?;
        Ok(Self(before))
    }
}

#[cfg(windows)]
impl Drop for HiddenInput {
    fn drop(&mut self) {
        // Errors are ignored: the console may no longer exist.
        set_mode(HandleRef::stdin(), self.0).ok();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hidden_answer_can_be_pasted_with_ctrl_v_and_with_the_mouse() {
        // The default mode. Its bit 0x40 lets the right mouse button paste.
        assert_eq!(hidden_mode(0x1f7), 0x1f1);
        // An earlier program has left the console in raw mode.
        assert_eq!(hidden_mode(0x1f0), 0x1f1);
    }
}
