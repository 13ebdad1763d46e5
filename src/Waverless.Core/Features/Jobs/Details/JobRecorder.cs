using Waverless.Apps;
using Waverless.Events;
using Waverless.History;
using Waverless.Kv;

namespace Waverless.Jobs;

/// <summary>Decides which details the status of a job keeps. Thread-safe.</summary>
/// <param name="catalog">Deployed apps.</param>
/// <param name="limits">Limits of the store.</param>
/// <param name="node">Id of this node.</param>
internal sealed class JobRecorder(AppCatalog catalog, KvLimits limits, uint node)
{
    /// <summary>Returns the details of an event, with those that only the earlier status has.</summary>
    public JobDetails Describe(FunctionAddress address, EventRecord record, JobDetails? earlier)
    {
        earlier ??= JobDetails.None;
        var (apps, trace) = (catalog.Current, record.Trace);
        var declared = apps.TryFind(address.App, address.Function, out var function)
            ? function.Sensitive
            : null;
        var known = SensitiveFields.Union(
            SensitiveFields.Union(declared, earlier.Sensitive),
            SensitiveNote.Read(record.StackTrace)
        );
        return WithPayload(earlier, record.Body, record.Stored?.Length) with
        {
            Sensitive = SensitiveInput.FieldsOf(known, record, apps) is { } fields
                ? [.. fields.Names.Order(StringComparer.Ordinal)]
                : [],
            StartedBy = OriginOf(record, earlier),
            Letter = null,
            Trace = trace.IsPresent ? $"{trace.TraceHigh:x16}{trace.TraceLow:x16}" : null,
        };
    }

    /// <param name="details">The details.</param>
    /// <param name="payload">The bytes in the job's event.</param>
    /// <param name="stored">Size of the rest, which a blob holds. Null if there is no blob.</param>
    public static JobDetails WithPayload(
        JobDetails details,
        ReadOnlyMemory<byte> payload,
        long? stored
    ) =>
        stored is null && payload.Length <= JobLimits.KeptPayloadBytesMax
            ? details with
            {
                Payload = payload,
                PayloadBytes = payload.Length,
                Loss = default,
            }
            : details with
            {
                Payload = null,
                PayloadBytes = int.CreateSaturating(payload.Length + (stored ?? 0)),
                Loss = PayloadLoss.TooLarge,
            };

    /// <summary>Adds a running attempt to the details that an event carries.</summary>
    public void Begin(PendingEvent pending, DateTimeOffset now, bool continues)
    {
        var details = pending.Job!.Details ?? JobDetails.None;
        var attempt = new JobAttempt(pending.Record.Attempt + 1, now)
        {
            Node = pending.RemoteNode ?? node,
        };
        pending.Keep(
            continues && details.Open is not null
                ? details.WithLast(attempt)
                : details.WithInterruption().Append(attempt)
        );
    }

    /// <summary>Returns the tag of an event, with the place of the run that has just ended.</summary>
    public JobTag AfterRun(PendingEvent pending) =>
        pending.JobRun is { } run
            ? Locate(pending.Job!, pending.Job!.Details, pending.RemoteNode ?? node, run.Invocation)
            : pending.Job!;

    /// <summary>Returns the tag of a job that commits its own result on this node.</summary>
    public JobTag InRun(JobTag tag, JobRun? run) =>
        Locate(tag, run?.Details, node, run?.Invocation);

    /// <summary>Ends the open attempt of a status, and removes the details that must not be stored.</summary>
    /// <param name="job">The new status.</param>
    /// <param name="now">The current time.</param>
    /// <param name="commitBytes">Expected size of the commit without the status.</param>
    public Job Finish(Job job, DateTimeOffset now, long commitBytes)
    {
        var details = job.Details;
        var isFull =
            catalog.Current.TryFind(job.Function.App, job.Function.Function, out var function)
            && function.Manifest.History == HistoryMode.Full;
        if (job.State != JobState.Running && details.Open is { } open)
        {
            var outcome = OutcomeOf(job, open);
            var ended = open with
            {
                Outcome = outcome,
                StartedAt = job.StartedAt ?? open.StartedAt,
                EndedAt = outcome == AttemptOutcome.Interrupted ? null : now,
                Error = isFull && outcome == AttemptOutcome.Failed ? job.Error : null,
            };
            details = details.WithLast(ended);
        }

        // Until the job ends, the store has the payload anyway, in the job's event.
        if (job.HasEnded && !isFull)
        {
            details = details.WithoutPayload(PayloadLoss.Private);
        }
        else if (job.HasEnded)
        {
            details = Mask(details);
        }

        // The copy must not make the store refuse a commit.
        if (commitBytes > limits.BatchBytesMax / 2)
        {
            details = details.WithoutPayload(PayloadLoss.LargeCommit);
        }

        return ReferenceEquals(details, job.Details) ? job : job with { Details = details };
    }

    private static JobOrigin? OriginOf(EventRecord record, JobDetails earlier) =>
        record.Context.Baggage[BaggageTag.After] is not null
        && JobTag.Of(record) is { } tag
        && PredecessorMark.Read(record, tag) is { } predecessor
            ? new(JobOrigin.Continuation, predecessor, predecessor)
            : earlier.StartedBy ?? JobOrigin.Decode(record.StartedBy);

    /// <summary>Removes the sensitive values, which must not outlast the job's event.</summary>
    private static JobDetails Mask(JobDetails details)
    {
        if (
            details.Payload is not { } payload
            || SensitiveFields.Of(details.Sensitive) is not { } fields
        )
        {
            return details;
        }

        var masked = fields.Apply(new(payload), null, [], int.MaxValue).Shown;
        return masked.Span.SequenceEqual(payload.Span)
            ? details
            : details with
            {
                Payload = masked,
                Loss = PayloadLoss.Masked,
            };
    }

    private static AttemptOutcome OutcomeOf(Job job, JobAttempt open) =>
        job.State switch
        {
            JobState.Succeeded => AttemptOutcome.Succeeded,
            JobState.Cancelled => AttemptOutcome.Cancelled,
            JobState.Retrying when job.Attempts < open.Number => AttemptOutcome.Deferred,
            JobState.Retrying or JobState.Failed => AttemptOutcome.Failed,
            _ => AttemptOutcome.Interrupted,
        };

    private static JobTag Locate(JobTag tag, JobDetails? details, uint place, HistoryId? run) =>
        tag with
        {
            Details = details?.Open is { } open
                ? details.WithLast(open with { Node = place, Invocation = run?.ToString() })
                : details,
        };
}
