using Waverless.Events;
using Waverless.Jobs;

namespace Waverless.Invocations;

/// <summary>The result of enqueueing a call whose caller does not wait for the response.</summary>
/// <param name="Id">Id of the event that will run the call.</param>
/// <param name="Failure">
/// Reason why the call was not enqueued. Null if the call was enqueued.
/// </param>
/// <param name="Job">
/// Id of the job that runs the call. Null if the call was not enqueued, or if it was enqueued by an
/// older release of Waverless.
/// </param>
internal readonly record struct DetachedCall(
    EventId Id,
    InvocationResult? Failure,
    JobId? Job = null
);
