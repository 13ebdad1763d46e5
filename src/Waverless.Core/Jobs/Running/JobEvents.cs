using Waverless.Events;

namespace Waverless.Jobs;

/// <summary>Finds the job or the workflow's call that an event runs.</summary>
internal static class JobEvents
{
    extension(PendingEvent pending)
    {
        /// <summary>Null if the event is neither a job nor a call.</summary>
        public JobTag? Job => (pending.Tag ??= JobTag.Of(pending.Record)) as JobTag;

        /// <summary>The latest attempt. Null if there is none.</summary>
        public JobRun? JobRun => pending.Run as JobRun;
    }
}
