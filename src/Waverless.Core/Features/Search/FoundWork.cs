using System.Globalization;
using System.Text;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Search;

/// <summary>The searchable values of a job or workflow.</summary>
/// <param name="Status">The <see cref="Job"/> or <see cref="Workflow"/>.</param>
/// <param name="Position">The creation time and the status key, with one character for each byte.</param>
/// <param name="Function">Name of the function.</param>
/// <param name="State">Number of the state.</param>
/// <param name="Tenant">The tenant in normal form. Null if there is none.</param>
/// <param name="Tags">The tags.</param>
internal sealed record FoundWork(
    object Status,
    string Position,
    string Function,
    int State,
    string? Tenant,
    IReadOnlyList<string> Tags
)
{
    public const int TimeChars = 12;

    /// <summary>The partition key of a workflow from before its app had tenants, or without them.</summary>
    public string? Key { get; private init; }

    public int ResultBytes =>
        Status is Job job ? JobScan.BytesOf(job) : ((Workflow)Status).Result?.Body.Length ?? 0;

    /// <summary>Reads a status. Null if it is malformed.</summary>
    public static FoundWork? Read(PartitionId partition, KvEntry status, bool hasDetails = true)
    {
        if (status.Key.Span.StartsWith(JobRecords.Prefix))
        {
            return JobScan.Read(partition, status, hasDetails) is { } job
                ? new(
                    job,
                    TimeOf(job.CreatedAt) + Encoding.Latin1.GetString(status.Key.Span),
                    job.Function.Function,
                    (int)job.State,
                    job.Tenant,
                    job.Tags
                )
                : null;
        }

        return WorkflowScan.Read(partition, status) is { } flow ? Of(flow, status.Key.Span) : null;
    }

    public static FoundWork Of(Workflow flow, ReadOnlySpan<byte> statusKey)
    {
        var tenant = WorkflowIds.TenantOf(flow.StoredId);
        return new(
            flow,
            TimeOf(flow.CreatedAt) + Encoding.Latin1.GetString(statusKey),
            flow.Function.Function,
            (int)flow.State,
            tenant ?? flow.Context.Baggage.Tenant,
            flow.Tags
        )
        {
            Key = tenant is null ? flow.Key : null,
        };
    }

    /// <summary>Returns the start of the positions of a creation time.</summary>
    public static string TimeOf(DateTimeOffset time) =>
        Math.Max(0, time.ToUnixTimeMilliseconds()).ToString("x12", CultureInfo.InvariantCulture);

    public static byte[] StatusKeyOf(string position) =>
        Encoding.Latin1.GetBytes(position[TimeChars..]);
}
