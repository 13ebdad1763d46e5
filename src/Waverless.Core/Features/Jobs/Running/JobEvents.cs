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

        /// <summary>Sets the details from which the next status of the job is written.</summary>
        public void Keep(JobDetails? details) =>
            pending.Tag = pending.Job! with
            {
                Details = details is null ? null : details with { Payload = null },
            };

        /// <summary>Copies tags and details to the event, from which later statuses are written.</summary>
        public void Continue(Job? job)
        {
            pending.Keep(job?.Details);
            if (
                job?.OwnTags is { Text: not null } tags
                && tags != WorkTags.In(pending.Record.Context.Baggage)
            )
            {
                pending.Record = tags.Over(pending.Record);
            }
        }
    }
}
