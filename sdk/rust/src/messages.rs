use crate::abi::{self, done, import, output, Fields};
use crate::raw::Tag;
use crate::Result;
use std::time::Duration;

/// The order in which waiting work runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Priority {
    /// Runs after other work.
    Low,
    /// The default.
    Normal,
    /// Runs before other work.
    High,
}

/// Merges the waiting messages with one key into one run, which gets the last payload.
#[derive(Clone, Copy, Debug)]
pub struct Debounce<'a> {
    /// Identifies the messages that are merged.
    pub key: &'a str,
    /// Time from the last message to the run.
    pub quiet: Duration,
    /// Longest time from the first message to the run.
    pub longest: Duration,
}

/// Options of [`enqueue_with`].
#[derive(Clone, Copy, Debug, Default)]
pub struct EnqueueOptions<'a> {
    /// Minimum time before the function runs.
    pub delay: Option<Duration>,
    /// Default: the priority of the invocation.
    pub priority: Option<Priority>,
    /// A second message with the same key is dropped.
    pub idempotency_key: Option<&'a str>,
    /// Messages with the same key are processed in order.
    pub ordering_key: Option<&'a str>,
    /// Selects the partition in which the function runs.
    pub partition_key: Option<&'a str>,
    /// Tenant or other group. Default: the key of the invocation.
    pub fairness_key: Option<&'a str>,
    /// Cannot be combined with `delay` or `ordering_key`.
    pub debounce: Option<Debounce<'a>>,
}

/// Options of [`enqueue_job`].
#[derive(Clone, Copy, Debug, Default)]
pub struct JobOptions<'a> {
    /// Minimum time before the job runs.
    pub delay: Option<Duration>,
    /// Default: the priority of the invocation.
    pub priority: Option<Priority>,
    /// Jobs with the same key run in order.
    pub ordering_key: Option<&'a str>,
    /// Selects the partition in which the job runs.
    pub partition_key: Option<&'a str>,
    /// Tenant or other group. Default: the key of the invocation.
    pub fairness_key: Option<&'a str>,
    /// Function that runs after the job has succeeded.
    pub then: Option<&'a str>,
    /// Function that runs after the job has failed.
    pub on_failure: Option<&'a str>,
}

writes! {
    /// Sends a message to `app/function`, or to a function of the same app, after the commit. The
    /// manifest must list the function under `sends`.
    fn enqueue(batch, function: &str, payload: impl AsRef<[u8]>) -> Result {
        done(import!(message_send(batch, [function], [payload], [""])))
    }

    /// Sends a message with options.
    fn enqueue_with(
        batch, function: &str, payload: impl AsRef<[u8]>, options: EnqueueOptions,
    ) -> Result {
        let fields = Fields::default()
            .duration(Tag::DelayMs, options.delay)
            .number(Tag::Priority, options.priority.map(|priority| priority as i64))
            .bytes(Tag::IdempotencyKey, options.idempotency_key)
            .bytes(Tag::OrderingKey, options.ordering_key)
            .bytes(Tag::PartitionKey, options.partition_key)
            .bytes(Tag::FairnessKey, options.fairness_key)
            .bytes(Tag::DebounceKey, options.debounce.map(|debounce| debounce.key))
            .duration(Tag::DebounceQuietMs, options.debounce.map(|debounce| debounce.quiet))
            .duration(Tag::DebounceMaxMs, options.debounce.map(|debounce| debounce.longest));
        done(import!(message_send(batch, [function], [payload], [fields])))
    }

    /// Enqueues a job, and returns its id. The manifest must list the function under `sends`.
    fn enqueue_job(
        batch, function: &str, payload: impl AsRef<[u8]>, options: JobOptions,
    ) -> Result<String> {
        let fields = Fields::default()
            .duration(Tag::DelayMs, options.delay)
            .number(Tag::Priority, options.priority.map(|priority| priority as i64))
            .bytes(Tag::OrderingKey, options.ordering_key)
            .bytes(Tag::PartitionKey, options.partition_key)
            .bytes(Tag::FairnessKey, options.fairness_key)
            .bytes(Tag::Then, options.then)
            .bytes(Tag::OnFailure, options.on_failure);
        output(|out| import!(job_enqueue(batch, [function], [payload], [fields], [mut out])))
            .map(|id| abi::text(&id))
    }
}

/// Reports progress from 0 to 1. Has no effect outside a job.
pub fn report_progress(value: f64, text: &str) -> Result {
    done(import!(job_progress(value, [text])))
}

/// Appends a text to the output of the job or the calling workflow, if there is one.
pub fn append_output(text: &str) -> Result {
    done(import!(job_output([text])))
}
