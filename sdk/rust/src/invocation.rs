//! Details of the running invocation.

use crate::abi::{self, import, INVOCATION};
use crate::raw::Tag;
use crate::{Priority, Trigger};
use std::time::Duration;

/// Returns the name of the app.
pub fn app() -> String {
    abi::field_text(INVOCATION, Tag::App).unwrap_or_default()
}

/// Returns the name of the function.
pub fn function() -> String {
    abi::field_text(INVOCATION, Tag::Function).unwrap_or_default()
}

/// Returns the id of the invocation in the node's log.
pub fn id() -> String {
    abi::field_text(INVOCATION, Tag::Invocation).unwrap_or_default()
}

/// Returns the key that selected the partition.
pub fn partition_key() -> Option<String> {
    abi::field_text(INVOCATION, Tag::PartitionKey)
}

/// Returns the tenant or other group of the invocation.
pub fn fairness_key() -> Option<String> {
    abi::field_text(INVOCATION, Tag::FairnessKey)
}

/// Returns the `traceparent` value of W3C Trace Context.
pub fn traceparent() -> Option<String> {
    abi::field_text(INVOCATION, Tag::Traceparent)
}

/// Returns the `tracestate` value of W3C Trace Context.
pub fn tracestate() -> Option<String> {
    abi::field_text(INVOCATION, Tag::Tracestate)
}

/// Returns the cause of the invocation.
pub fn trigger() -> Trigger {
    abi::field_number(INVOCATION, Tag::Trigger).map_or(Trigger::Unknown, Trigger::of)
}

/// Returns the number of the attempt, from 1.
pub fn attempt() -> u32 {
    abi::field_number(INVOCATION, Tag::Attempt).unwrap_or(1) as u32
}

/// Returns the priority, which messages inherit.
pub fn priority() -> Priority {
    match abi::field_number(INVOCATION, Tag::Priority) {
        Some(0) => Priority::Low,
        Some(2) => Priority::High,
        _ => Priority::Normal,
    }
}

/// Returns the time until the deadline.
pub fn remaining() -> Duration {
    Duration::from_nanos(import!(clock_now(2)).max(0) as u64)
}
