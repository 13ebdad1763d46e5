use crate::abi::{done, import, Fields};
use crate::raw::Tag;
use crate::Result;
use std::time::{Duration, SystemTime};

/// Selects which of the missed occurrences of a timer run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Misfire {
    /// Only the last occurrence runs. This is the default.
    Last,
    /// No missed occurrence runs.
    Skip,
    /// Every occurrence runs.
    All,
}

/// The times at which a timer is due. Each option can be set once.
#[derive(Clone, Debug)]
#[must_use]
pub struct Schedule(Fields);

impl Schedule {
    /// Is due once, at a time.
    pub fn at(time: SystemTime) -> Self {
        Self(Fields::default().time(Tag::AtMs, time))
    }

    /// Is due once, after a delay.
    pub fn after(delay: Duration) -> Self {
        Self(Fields::default().duration(Tag::DelayMs, Some(delay)))
    }

    /// Repeats at an interval.
    pub fn every(interval: Duration) -> Self {
        Self(Fields::default().duration(Tag::IntervalMs, Some(interval)))
    }

    /// Follows a cron expression, in a time zone such as `Europe/Berlin` or else in UTC.
    pub fn cron(expression: &str, zone: Option<&str>) -> Self {
        Self(Fields::default().bytes(Tag::Cron, Some(expression)).bytes(Tag::Zone, zone))
    }

    /// Selects which missed occurrences run.
    pub fn misfire(self, misfire: Misfire) -> Self {
        Self(self.0.number(Tag::Misfire, Some(misfire as i64)))
    }

    /// Lets an occurrence start while the previous one runs.
    pub fn overlap(self) -> Self {
        Self(self.0.flag(Tag::Overlap, true))
    }
}

writes! {
    /// Sets or replaces a timer that starts a function of the same app.
    fn set_timer(
        batch, name: &str, function: &str, payload: impl AsRef<[u8]>, schedule: Schedule,
    ) -> Result {
        done(import!(timer_set(batch, [name], [function], [payload], [schedule.0])))
    }

    /// Deletes a timer, if it exists.
    fn delete_timer(batch, name: &str) -> Result {
        done(import!(timer_delete(batch, [name])))
    }
}
