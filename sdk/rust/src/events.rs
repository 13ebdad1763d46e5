use crate::abi::{self, done, find, import};
use crate::raw::Tag;
use crate::Result;
use std::time::SystemTime;

/// The cause of an invocation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Trigger {
    /// Code of the host.
    Host,
    /// An HTTP request.
    Http,
    /// A call from a function.
    Rpc,
    /// A write to a key.
    KeySet,
    /// The deletion of a key.
    KeyDelete,
    /// A message or job.
    Message,
    /// A timer.
    Timer,
    /// The end of a key's lifetime.
    KeyExpired,
    /// A trigger that only a later version defines.
    Unknown,
}

impl Trigger {
    pub(crate) fn of(number: u64) -> Self {
        use Trigger::*;
        let all = [Host, Http, Rpc, KeySet, KeyDelete, Message, Timer, KeyExpired];
        all.get(number as usize).copied().unwrap_or(Unknown)
    }
}

/// A key event, message or due timer.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Event {
    /// The same in all attempts.
    pub id: String,
    /// The kind of the event.
    pub trigger: Trigger,
    /// Number of the attempt, from 1.
    pub attempt: u32,
    /// Payload of a message or timer. Empty for a key event.
    pub payload: Vec<u8>,
    /// The key that changed. Empty for other events.
    pub key: Vec<u8>,
    /// Revision of the commit that changed the key.
    pub revision: u64,
    /// The value of the key. Only with `value: at_event`, for values of up to 16 KiB.
    pub value: Option<Vec<u8>>,
    /// `None` unless a timer is due.
    pub timer: Option<Timer>,
}

/// An occurrence of a timer.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Timer {
    /// Name of the timer.
    pub name: String,
    /// The scheduled time. The invocation can be later.
    pub scheduled: SystemTime,
    /// Number of earlier occurrences that were skipped.
    pub missed: u64,
}

fn decode(fields: &[u8]) -> Event {
    let bytes = |tag| find(fields, tag).unwrap_or_default();
    let number = |tag| abi::number(bytes(tag));
    Event {
        id: abi::text(bytes(Tag::Id)),
        trigger: Trigger::of(number(Tag::Trigger)),
        attempt: number(Tag::Attempt) as u32,
        payload: bytes(Tag::Payload).to_vec(),
        key: bytes(Tag::Key).to_vec(),
        revision: number(Tag::Revision),
        value: find(fields, Tag::Value).map(Vec::from),
        timer: find(fields, Tag::Name).map(|name| Timer {
            name: abi::text(name),
            scheduled: abi::time(number(Tag::AtMs)),
            missed: number(Tag::Missed),
        }),
    }
}

/// Begins the next event of the invocation, to which later writes belong. `None` after the last
/// event. Only a function with `batch` has several events.
pub fn next_event() -> Option<Event> {
    abi::lookup(|out| import!(event_next([mut out]))).as_deref().map(decode)
}

/// Returns all events of the invocation without beginning any.
pub fn peek_events() -> Vec<Event> {
    let events = abi::field(abi::INVOCATION, Tag::Events).unwrap_or_default();
    abi::all(&events, Tag::Event).map(decode).collect()
}

/// Discards the writes of the current event, which is retried. Needs `batch` in the manifest.
pub fn fail_event(reason: &str) -> Result {
    done(import!(event_fail([reason])))
}
