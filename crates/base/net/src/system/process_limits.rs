//! The limits that this process has given itself, so that errors can name them.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};

/// The variable with which a command of root continues in a unit like that of the service. It
/// contains root's credentials, so no program may get it.
pub const UNIT_INPUT_VARIABLE: &str = "SUDO_DYNFLARE_INPUT";

static IS_CONFINED: AtomicBool = AtomicBool::new(false);

static MAY_START_PROGRAMS: AtomicBool = AtomicBool::new(true);

/// Notes that the kernel now denies access to most files.
pub fn note_confinement() {
    IS_CONFINED.store(true, Ordering::Relaxed);
}

/// The end of the message for an error that the sandbox may have caused. It is empty for other
/// errors.
pub(crate) fn sandbox_remark(error: &io::Error) -> &'static str {
    if error.kind() == io::ErrorKind::PermissionDenied && IS_CONFINED.load(Ordering::Relaxed) {
        " (possibly by Dynflare's sandbox, which only allows what the configuration needed at the \
         start)"
    } else {
        ""
    }
}

/// Runs `work`, during which no program of the configuration can be started.
pub fn without_programs<T>(work: impl FnOnce() -> T) -> T {
    let was_allowed = MAY_START_PROGRAMS.swap(false, Ordering::SeqCst);
    let result = work();
    MAY_START_PROGRAMS.store(was_allowed, Ordering::SeqCst);
    result
}

/// Call this before a program of the configuration is started.
pub fn check_may_start_program() -> io::Result<()> {
    if MAY_START_PROGRAMS.load(Ordering::SeqCst) {
        return Ok(());
    }

    #[cfg(not(windows))]
    let reason = "programs of this configuration only start within the limits of the service; \
                  `sudo dynflare kick` lets it check now";
    #[cfg(windows)]
    let reason = format!(
        "only the service starts the programs of this configuration, because the web UI has let it \
         change the file; {} says how to allow them again",
        crate::system::windows::service::HANDOVER_MARK
    );
    Err(io::Error::other(reason))
}
