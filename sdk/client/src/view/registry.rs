//! The open views, on the driver's side.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use sdk_core::{Interests, Topic, model::Status};
use sdk_store::StoreError;
use tokio::sync::{Mutex, Notify, mpsc, watch};

use super::{Page, PageRequest};
use crate::{Error, View, session::Session};

const VIEWS_MAX: usize = 1_024;

/// What a view shows.
pub(crate) trait Query: Send + 'static {
    type Value: PartialEq + Send + Sync + 'static;

    fn depends_on(&self, topic: &Topic) -> bool;

    fn read(&mut self, session: &Session) -> Result<Self::Value, StoreError>;

    /// The value while there is no session. With `None`, the last one stays.
    fn read_stopped(&self, _status: Status) -> Option<Self::Value> {
        None
    }

    /// Adds what the core must keep current for `value`.
    fn add_interests(&self, _value: &Self::Value, _interests: &mut Interests) {}

    fn extend(&mut self, _count: usize) -> Result<(), Error> {
        Err(Error::invalid("view", "it has no pages"))
    }

    fn extend_newer(&mut self, _count: usize) -> Result<(), Error> {
        Err(Error::invalid("view", "it was not opened at a message"))
    }
}

/// The open views.
pub(crate) struct Views {
    open: BTreeMap<u64, Box<dyn AnyView>>,
    last_id: u64,
    /// A view that is dropped cannot wait for a place in the queue of jobs.
    pub(crate) on_close: Arc<Notify>,
    page_requests: mpsc::Sender<PageRequest>,
}

impl Views {
    pub(crate) fn new(page_requests: mpsc::Sender<PageRequest>) -> Self {
        Self { open: BTreeMap::new(), last_id: 0, on_close: Arc::default(), page_requests }
    }

    pub(crate) fn add<Q: Query>(
        &mut self,
        query: Q,
        value: Q::Value,
    ) -> Result<View<Q::Value>, Error> {
        self.remove_closed();
        if self.open.len() >= VIEWS_MAX {
            return Err(sdk_core::Error::full("the set of open views", VIEWS_MAX).into());
        }

        let (values, mut latest) = watch::channel(value);
        latest.mark_changed();
        self.last_id += 1;
        let view = View {
            id: self.last_id,
            cursor: Mutex::new(latest.clone()),
            latest,
            is_closed: Arc::default(),
            on_close: Arc::clone(&self.on_close),
            page_requests: self.page_requests.clone(),
        };

        let is_closed = Arc::clone(&view.is_closed);
        self.open.insert(view.id, Box::new(OpenView { query, values, is_closed }));
        Ok(view)
    }

    pub(crate) fn remove_closed(&mut self) {
        self.open.retain(|_, view| !view.is_closed());
    }

    pub(crate) fn extend(&mut self, id: u64, page: Page) -> Result<&mut dyn AnyView, Error> {
        let view = self.open.get_mut(&id).ok_or(Error::Closed)?;
        view.extend(page)?;
        Ok(view.as_mut())
    }

    /// Reads the views again that depend on one of the topics.
    pub(crate) fn refresh(
        &mut self,
        session: &Session,
        topics: &BTreeSet<Topic>,
    ) -> Result<(), StoreError> {
        for view in self.open.values_mut() {
            if topics.iter().any(|topic| *topic == Topic::Everything || view.depends_on(topic)) {
                view.refresh(session)?;
            }
        }
        Ok(())
    }

    /// The session has stopped.
    pub(crate) fn show_stopped(&self, status: Status) {
        self.open.values().for_each(|view| view.show_stopped(status));
    }

    pub(crate) fn interests(&self) -> Interests {
        let mut interests = Interests::default();
        self.open.values().for_each(|view| view.add_interests(&mut interests));
        interests
    }
}

/// An open view, whatever the type of its value.
pub(crate) trait AnyView {
    fn is_closed(&self) -> bool;
    fn depends_on(&self, topic: &Topic) -> bool;
    fn refresh(&mut self, session: &Session) -> Result<(), StoreError>;
    fn show_stopped(&self, status: Status);
    fn add_interests(&self, interests: &mut Interests);
    fn extend(&mut self, page: Page) -> Result<(), Error>;
}

struct OpenView<Q: Query> {
    query: Q,
    values: watch::Sender<Q::Value>,
    is_closed: Arc<AtomicBool>,
}

impl<Q: Query> OpenView<Q> {
    fn publish(&self, value: Q::Value) {
        if *self.values.borrow() != value {
            self.values.send_replace(value);
        }
    }
}

impl<Q: Query> AnyView for OpenView<Q> {
    fn is_closed(&self) -> bool {
        self.is_closed.load(Ordering::Acquire)
    }

    fn depends_on(&self, topic: &Topic) -> bool {
        self.query.depends_on(topic)
    }

    fn refresh(&mut self, session: &Session) -> Result<(), StoreError> {
        let value = self.query.read(session)?;
        self.publish(value);
        Ok(())
    }

    fn show_stopped(&self, status: Status) {
        if let Some(value) = self.query.read_stopped(status) {
            self.publish(value);
        }
    }

    fn add_interests(&self, interests: &mut Interests) {
        self.query.add_interests(&self.values.borrow(), interests);
    }

    fn extend(&mut self, page: Page) -> Result<(), Error> {
        match page {
            Page::More(count) => self.query.extend(count),
            Page::Newer(count) => self.query.extend_newer(count),
        }
    }
}
