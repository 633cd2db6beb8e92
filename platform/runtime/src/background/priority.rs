//! Threads that yield the processor to requests.

use std::{panic::resume_unwind, thread};

/// Such a thread gets about a tenth of a contested core.
const NICENESS: i32 = 10;

/// Lowers the priority of this thread for good, and of those that it starts. It must then hold no
/// lock for long that a request may need. Only Linux has a priority for each thread.
pub fn lower_priority() {
    // The node's own priority may be lower still, and root would raise it.
    let is_higher = rustix::process::getpriority_process(None).is_ok_and(|own| own < NICENESS);
    if cfg!(target_os = "linux") && is_higher {
        let _refused = rustix::process::setpriority_process(None, NICENESS);
    }
}

/// Runs `work` with a [lower priority](lower_priority), and waits for it. That takes a thread of
/// its own, because only root can raise a priority again.
pub fn with_low_priority<T: Send>(mut work: impl FnMut() -> T + Send) -> T {
    let ended = thread::scope(|threads| {
        let worker = thread::Builder::new().spawn_scoped(threads, || {
            lower_priority();
            work()
        });
        worker.map(|worker| worker.join())
    });

    match ended {
        Ok(Ok(output)) => output,
        Ok(Err(panic)) => resume_unwind(panic),
        Err(_no_thread) => work(),
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::{NICENESS, with_low_priority};

    #[test]
    fn only_the_work_has_the_low_priority() {
        let niceness = || rustix::process::getpriority_process(None).unwrap();
        let own = niceness();

        assert!(with_low_priority(niceness) >= NICENESS);
        assert_eq!(niceness(), own);

        let from_the_lowest = || {
            rustix::process::setpriority_process(None, 19).unwrap();
            with_low_priority(niceness)
        };
        assert_eq!(with_low_priority(from_the_lowest), 19);
    }
}
