//! Starts Tokio's tasks without compiling their machinery again for each of them.
//!
//! Tokio's task is generic over what it runs. In a development build, each type of future that is
//! spawned adds about 20 kB of code, and each type of blocking closure 11 kB. Behind a box they
//! share one copy, for the price of an allocation or two. Panics, cancellation and the paused clock
//! behave as with Tokio's own functions.

use std::{
    any::Any,
    marker::PhantomData,
    pin::Pin,
    task::{Context, Poll},
};

use tokio::task::{JoinError, JoinHandle};

type AnyOutput = Box<dyn Any + Send>;

/// Runs a future in a new task, as [`tokio::spawn`] does. Tasks with the same type of output share
/// their code.
///
/// # Panics
/// There is no runtime.
pub fn task<T: Send + 'static>(future: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    tokio::spawn(boxed(future))
}

/// Erases the type of a future that a `JoinSet` or a `TaskTracker` is to spawn.
pub fn boxed<T>(
    future: impl Future<Output = T> + Send + 'static,
) -> Pin<Box<dyn Future<Output = T> + Send>> {
    Box::pin(future)
}

/// Starts work on a thread that may block, as [`tokio::task::spawn_blocking`] does.
///
/// # Panics
/// There is no runtime.
pub fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> BlockingHandle<T> {
    // Nearly every caller has a type of output of its own, so that is erased too.
    let task = start_blocking(Box::new(|| Box::new(work())));
    BlockingHandle { task, output: PhantomData }
}

fn start_blocking(work: Box<dyn FnOnce() -> AnyOutput + Send>) -> JoinHandle<AnyOutput> {
    tokio::task::spawn_blocking(work)
}

/// The output of [`blocking`] work, or its panic. The work goes on when this is dropped.
#[derive(Debug)]
pub struct BlockingHandle<T> {
    task: JoinHandle<AnyOutput>,
    output: PhantomData<fn() -> T>,
}

impl<T: 'static> Future for BlockingHandle<T> {
    type Output = Result<T, JoinError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        match Pin::new(&mut self.task).poll(context) {
            Poll::Pending => Poll::Pending,
            Poll::Ready(Err(error)) => Poll::Ready(Err(error)),
            Poll::Ready(Ok(output)) => match output.downcast() {
                Ok(output) => Poll::Ready(Ok(*output)),
                Err(_) => unreachable!("`blocking` gives a handle the type of its work's output"),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{future::pending, time::Duration};

    use tokio::{sync::oneshot, time::timeout};

    use super::*;

    #[tokio::test]
    async fn outputs_and_panics_reach_the_caller() {
        assert_eq!(task(async { 7 }).await.unwrap(), 7);
        assert_eq!(blocking(|| "done").await.unwrap(), "done");

        let panic = blocking::<()>(|| panic!("on purpose")).await.unwrap_err().into_panic();
        assert_eq!(panic.downcast_ref(), Some(&"on purpose"));
    }

    #[tokio::test]
    async fn an_output_that_is_erased_already_is_not_unwrapped_twice() {
        let output = blocking(|| -> AnyOutput { Box::new(7_u8) }).await.unwrap();
        assert_eq!(output.downcast_ref(), Some(&7_u8));
    }

    #[tokio::test]
    async fn an_aborted_task_drops_what_it_holds() {
        let (held, dropped) = oneshot::channel::<()>();
        let handle = task(async move {
            let _held = held;
            pending::<()>().await;
        });
        handle.abort();
        assert!(dropped.await.is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn work_goes_on_without_its_handle_and_holds_the_paused_clock() {
        let (done, is_done) = oneshot::channel();
        drop(blocking(move || done.send(())));
        assert_eq!(timeout(Duration::from_millis(1), is_done).await, Ok(Ok(())));
    }
}
