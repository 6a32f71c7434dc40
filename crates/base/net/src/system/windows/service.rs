//! Asks the service control manager about Dynflare's service, and about the rights of this process.

pub use crate::system::windows::rights::NAME;

use std::io;
use std::sync::LazyLock;
use windows_service::service::{Service, ServiceAccess, ServiceState};
use windows_service::service_manager::{ServiceManager, ServiceManagerAccess};

/// The binary that the service runs.
pub const PROGRAM: &str = r"C:\Program Files\Dynflare\dynflare.exe";

/// The file that exists once the service could change its configuration. Only administrators can
/// delete it.
pub const HANDOVER_MARK: &str = r"C:\ProgramData\dynflare\web-ui-was-on.txt";

/// The only argument with which Windows starts that binary.
pub const ARGUMENT: &str = "--windows-service";

/// Whether this process is elevated. Only then does Windows let it create services.
pub fn is_administrator() -> bool {
    static IS_ADMINISTRATOR: LazyLock<bool> = LazyLock::new(|| {
        ServiceManager::local_computer(None::<&str>, ServiceManagerAccess::CREATE_SERVICE).is_ok()
    });
    *IS_ADMINISTRATOR
}

/// Opens the service with these rights.
pub fn open(access: ServiceAccess) -> io::Result<Service> {
    ServiceManager::local_computer(None::<&str>, ServiceManagerAccess::CONNECT)
        .and_then(|manager| manager.open_service(NAME, access))
        .map_err(to_io_error)
}

/// The state of the service, which every local user may ask for. `None` if it is not installed.
pub fn state() -> Option<ServiceState> {
    let status = open(ServiceAccess::QUERY_STATUS).ok()?.query_status().ok()?;
    Some(status.current_state)
}

/// Whether the service is installed.
pub fn is_installed() -> bool {
    state().is_some()
}

/// Whether the service is running.
pub fn is_running() -> bool {
    state() == Some(ServiceState::Running)
}

/// The error of the system, which the library's own message leaves out.
pub fn to_io_error(error: windows_service::Error) -> io::Error {
    match error {
        windows_service::Error::Winapi(error) => error,
        other => io::Error::other(other),
    }
}
