//! Runs root's commands as the service's user, if the service can change the configuration.
//!
//! Such a command is not inside the sandbox of the service, and it has root's terminal. It
//! therefore starts no programs, only keeps the variables for Dynflare, and cannot read home
//! directories. On Windows, an administrator's command keeps its account, but starts no programs
//! either.

use dynflare_config::Environment;
use dynflare_messages::problem::Problem;
use std::path::Path;

/// The part of the process that gives up root.
#[derive(Clone, Copy, Debug)]
pub enum IdentityScope {
    /// All of it, for ever. There must be no other thread yet.
    Process,
    /// A new thread, because the caller continues as root.
    Thread,
}

/// Runs `work` with the rights that this configuration may use. `references` name the secrets that
/// root reads before. The error says why `work` has not run.
#[cfg(target_os = "linux")]
pub fn with_rights_for<T: Send>(
    config: &Path,
    (environment, references): (&Environment, &[String]),
    scope: IdentityScope,
    work: impl FnOnce(&Environment) -> T + Send,
) -> Result<T, Problem> {
    use dynflare_config::{
        Installation, SERVICE_CONFIG, SERVICE_STATE_DIR, ServiceUser, is_forbidden_for_root,
        is_handed_over,
    };
    use dynflare_net::system::process_limits::without_programs;
    use rustix::thread::{
        Gid, Uid, set_no_new_privs, set_thread_groups, set_thread_res_gid, set_thread_res_uid,
    };

    /// The size of a main thread's stack.
    const STACK_SIZE: usize = 8 * 1024 * 1024;

    if !is_forbidden_for_root(config) {
        return Ok(work(environment));
    }
    // An upgrade may have created the user since this process has started.
    let Some(user) = Installation::detect().service_user.filter(|user| user.id != 0) else {
        let title =
            format!("root does not load {SERVICE_CONFIG}, because a service could change it");
        let hint = format!(
            "run `sudo dynflare service install`, which creates the user {}",
            ServiceUser::NAME
        );
        return Err(Problem::error(title).with_hint(hint));
    };
    let environment = environment.for_service(references);

    // Root may have replaced the file or deleted the directory, and on routers the state is gone
    // after a restart. The command reports the consequences of an error.
    crate::privileges::service_secrets::repair();
    if is_handed_over() && !user.owns(Path::new(SERVICE_CONFIG)) {
        // It is a link, whose target only a command of root hands over.
        crate::privileges::handover::hand_over(user, []).ok();
    }
    crate::privileges::service_access::grant(user, Path::new(SERVICE_STATE_DIR), 0).ok();

    // On Linux, each thread has its own identity, and passes it on to the threads that it starts.
    let as_user = || {
        let (id, group) = (Uid::from_raw(user.id), Gid::from_raw(user.group));
        set_thread_groups(&[])?;
        set_thread_res_gid(group, group, group)?;
        set_thread_res_uid(id, id, id)?;
        set_no_new_privs(true)?;
        crate::privileges::sandbox::confine_like_service(&environment)
            .map_err(std::io::Error::other)?;
        Ok(without_programs(|| work(&environment)))
    };
    let result: std::io::Result<T> = match scope {
        IdentityScope::Process => as_user(),
        IdentityScope::Thread => std::thread::scope(|threads| {
            let thread = std::thread::Builder::new()
                .stack_size(STACK_SIZE)
                .spawn_scoped(threads, as_user)?;
            thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        }),
    };
    result.map_err(|error| {
        Problem::error(format!("cannot continue as the user {}", ServiceUser::NAME))
            .with_cause(error)
    })
}

/// Runs `work`, which starts no programs if the service may have written this configuration.
#[cfg(windows)]
pub fn with_rights_for<T: Send>(
    config: &Path,
    (environment, _): (&Environment, &[String]),
    _: IdentityScope,
    work: impl FnOnce(&Environment) -> T + Send,
) -> Result<T, Problem> {
    use dynflare_config::is_root;
    use dynflare_config::windows_owner::may_be_written_by_service;
    use dynflare_net::system::process_limits::without_programs;

    let has_more_rights = is_root() && !crate::service_log::is_started();
    if has_more_rights && may_be_written_by_service(config) {
        Ok(without_programs(|| work(environment)))
    } else {
        Ok(work(environment))
    }
}

/// On other systems, the service has no user of its own.
#[cfg(not(any(target_os = "linux", windows)))]
pub fn with_rights_for<T: Send>(
    _: &Path,
    (environment, _): (&Environment, &[String]),
    _: IdentityScope,
    work: impl FnOnce(&Environment) -> T + Send,
) -> Result<T, Problem> {
    Ok(work(environment))
}
