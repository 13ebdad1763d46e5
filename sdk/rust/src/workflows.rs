use crate::abi::{self, done, import, output, Fields};
use crate::raw::Tag;
use crate::Result;
use std::time::Duration;

/// Options of [`start_workflow`].
#[derive(Clone, Copy, Debug, Default)]
pub struct WorkflowOptions<'a> {
    /// By default, the node creates an id.
    pub id: Option<&'a str>,
    /// Minimum time before the workflow starts.
    pub delay: Option<Duration>,
    /// Selects the partition in which the workflow runs.
    pub partition_key: Option<&'a str>,
    /// Tenant or other group. Default: the key of the invocation.
    pub fairness_key: Option<&'a str>,
    /// Whether to replace a workflow with this id that has ended.
    pub restart: bool,
}

writes! {
    /// Starts a workflow, and returns its id. The input is JSON or empty. The manifest must list
    /// the function under `sends`.
    fn start_workflow(batch, function: &str, input: &str, options: WorkflowOptions) -> Result<String> {
        let fields = Fields::default()
            .bytes(Tag::Id, options.id)
            .duration(Tag::DelayMs, options.delay)
            .bytes(Tag::PartitionKey, options.partition_key)
            .bytes(Tag::FairnessKey, options.fairness_key)
            .flag(Tag::Restart, options.restart);
        output(|out| import!(workflow_start(batch, [function], [input], [fields], [mut out])))
            .map(|id| abi::text(&id))
    }

    /// Sends an event to a running workflow. The data is JSON or empty.
    fn signal_workflow(batch, function: &str, id: &str, name: &str, data: &str) -> Result {
        done(import!(workflow_signal(batch, [function], [id], [name], [data])))
    }

    /// Cancels a workflow.
    fn cancel_workflow(batch, function: &str, id: &str) -> Result {
        done(import!(workflow_cancel(batch, [function], [id])))
    }
}
