using System.Buffers.Binary;
using System.Text;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>The reply to a request, or its failure. Stored in the partition of the workflow.</summary>
/// <remarks>
/// Format: the failure or 255 (1 byte), the digest, the creation time and the continuations of
/// <see cref="Ended"/> (8 bytes each, little-endian), and the body.
/// </remarks>
/// <param name="Failure">Null for a reply.</param>
/// <param name="Digest">See <see cref="RequestEvent.Digest"/>.</param>
/// <param name="Body">The reply as JSON, or the error message.</param>
internal sealed record RequestOutcome(
    WorkflowRequestFailure? Failure,
    long Digest,
    ReadOnlyMemory<byte> Body
)
{
    /// <summary>Lies in a range that earlier releases also scan when they repartition.</summary>
    public const string Prefix = "workflow-reply/";

    private const byte Replied = 255;
    private const int HeaderBytes = 25;

    /// <summary>The history whose end has caused the failure. Zeros for other outcomes.</summary>
    public (long CreatedMs, long Continuations) Ended { get; init; }

    public static (long, long) HistoryOf(Workflow run) =>
        (run.CreatedAt.ToUnixTimeMilliseconds(), run.Continuations);

    /// <summary>Returns the id under which the callers of a request wait for a signal.</summary>
    public static string SignalOf(string workflow, string request) => $"{workflow}/{request}";

    public static RequestOutcome Failed(
        RequestEvent request,
        WorkflowRequestFailure reason,
        string message
    ) => new(reason, request.Digest, Encoding.UTF8.GetBytes(WorkflowLimits.Truncate(message)));

    /// <param name="request">The request.</param>
    /// <param name="run">The workflow.</param>
    /// <param name="cause">Completes a sentence that ends with "because". Null if the run has ended.</param>
    public static RequestOutcome Unanswered(RequestEvent request, Workflow run, string? cause) =>
        Failed(
            request,
            WorkflowRequestFailure.Unanswered,
            $"The request '{request.Name}' to the workflow '{run.Id}' of '{run.Function}' has no reply, "
                + "because "
                + (cause ?? $"the workflow ended as {run.State}.")
        );

    /// <summary>Reads an outcome. Null if there is none, or if a retry has revived its history.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public static async ValueTask<RequestOutcome?> ReadAsync(
        RecordReader store,
        Workflow run,
        string request,
        CancellationToken ct
    )
    {
        if (
            await store.ReadRecordAsync(KeyOf(run, request), ct)
            is not { Length: >= HeaderBytes } stored
        )
        {
            return null;
        }

        long NumberAt(int at) => BinaryPrimitives.ReadInt64LittleEndian(stored.Span[at..]);
        var outcome = new RequestOutcome(
            stored.Span[0] == Replied ? null : (WorkflowRequestFailure)stored.Span[0],
            NumberAt(1),
            stored[HeaderBytes..]
        )
        {
            Ended = (NumberAt(9), NumberAt(17)),
        };
        return !run.HasEnded && outcome.Ended != default && outcome.Ended == HistoryOf(run)
            ? null
            : outcome;
    }

    public void WriteTo(Commit commit, Workflow run, string request, TimeSpan retention)
    {
        Span<byte> bytes = new byte[HeaderBytes + Body.Length];
        bytes[0] = (byte?)Failure ?? Replied;
        BinaryPrimitives.WriteInt64LittleEndian(bytes[1..], Digest);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[9..], Ended.CreatedMs);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[17..], Ended.Continuations);
        Body.Span.CopyTo(bytes[HeaderBytes..]);
        commit.PutFor(
            KeyOf(run, request),
            bytes,
            (long)retention.TotalMilliseconds,
            KeyArea.System
        );
    }

    public static byte[] KeyOf(Workflow run, string request) =>
        Encoding.UTF8.GetBytes($"{Prefix}{run.Function.Function}/{run.StoredId}/{request}");
}
