//! Hides the input of a Windows console.

use std::io;
use winapi_util::HandleRef;
use winapi_util::console::{mode, set_mode};

/// `ENABLE_PROCESSED_INPUT`, `ENABLE_LINE_INPUT` and `ENABLE_ECHO_INPUT`. Without them, the console
/// passes on each key at once, also Ctrl-C, and does not show it.
const LINE_EDITING: u32 = 0x1 | 0x2 | 0x4;

/// Hides the input until it is dropped. Contains the previous mode of the console.
pub(super) struct HiddenInput(u32);

impl HiddenInput {
    pub(super) fn begin() -> io::Result<Self> {
        // Some terminals for Unix shells only imitate a console with pipes.
        let before = mode(HandleRef::stdin()).map_err(|_| {
            io::Error::other(
                "this terminal cannot hide the input; use --token-file or --credential instead",
            )
        })?;
        set_mode(HandleRef::stdin(), before & !LINE_EDITING)?;
        Ok(Self(before))
    }
}

impl Drop for HiddenInput {
    fn drop(&mut self) {
        // Errors are ignored: the console may no longer exist.
        set_mode(HandleRef::stdin(), self.0).ok();
    }
}
