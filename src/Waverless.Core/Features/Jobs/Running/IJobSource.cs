using Waverless.Apps;
using Waverless.Events;

namespace Waverless.Jobs;

/// <summary>Work that enqueues jobs, and whose end cancels those that have not started.</summary>
internal interface IJobSource : IPlugin
{
    /// <summary>Returns the name by which a sweep finds a job. Null if the job has no such source.</summary>
    string? NameOf(PendingEvent pending);

    /// <summary>Returns whether the source of a job has ended. False if the job has no such source.</summary>
    ValueTask<bool> HasEndedAsync(FunctionLane lane, PendingEvent pending);
}
