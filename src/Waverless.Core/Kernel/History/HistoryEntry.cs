using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.History;

/// <summary>The history entry of an invocation that has ended.</summary>
internal sealed record HistoryEntry
{
    /// <summary>Id of the invocation.</summary>
    public required HistoryId Id { get; init; }

    /// <summary>Address of the function.</summary>
    public required FunctionAddress Function { get; init; }

    /// <summary>Content hash of the app version.</summary>
    public string Version { get; init; } = "";

    /// <summary>Kind of trigger that started the invocation.</summary>
    public TriggerKind Trigger { get; init; }

    /// <summary>Details about the trigger.</summary>
    public HistoryCause Cause { get; init; }

    /// <summary>Number of the app's partition that the invocation belonged to.</summary>
    public int Partition { get; init; }

    /// <summary>Number of the attempt, starting at 1.</summary>
    public int Attempt { get; init; } = 1;

    /// <summary>Start time in Unix microseconds.</summary>
    public long StartedMicros { get; init; }

    /// <summary>Duration in microseconds.</summary>
    public long DurationMicros { get; init; }

    /// <summary>Whether the invocation had to wait for a cold start.</summary>
    public bool IsCold { get; init; }

    /// <summary>Why the invocation ran on its node.</summary>
    public PlacementReason Placement { get; init; }

    /// <summary>Bytes that other nodes have sent for its reads. Stored with 9 significant bits.</summary>
    public long FetchedBytes { get; init; }

    /// <summary>Status with which the invocation ended.</summary>
    public InvocationStatus Outcome { get; init; }

    /// <summary>
    /// Error message. Null if the invocation succeeded or if error messages are not stored.
    /// </summary>
    public string? Error { get; init; }

    /// <summary>Full text of the exception that caused the failure. Null if there is none.</summary>
    public string? StackTrace { get; init; }

    /// <summary>Trace id and parent span.</summary>
    public TraceRef Trace { get; init; }

    /// <summary>The context of a replay.</summary>
    public WorkContext Context { get; init; }

    /// <summary>Span id of the invocation.</summary>
    public ulong Span { get; init; }

    /// <summary>Input of the function.</summary>
    public HistoryPayload Input { get; init; }

    /// <summary>Output of the function.</summary>
    public HistoryPayload Output { get; init; }

    /// <summary>Log lines of the function.</summary>
    public IReadOnlyList<HistoryLine> Lines { get; init; } = [];

    /// <summary>
    /// Whether the manifest excludes payloads, log lines and error messages from the history.
    /// </summary>
    public bool IsRedacted { get; init; }

    /// <summary>
    /// Whether sensitive values were removed from the input. Such an input cannot be replayed.
    /// </summary>
    public bool IsMasked { get; init; }

    /// <summary>Whether a guest could read headers, a user or a key that are not recorded.</summary>
    public bool LacksCaller { get; init; }

    /// <summary>The keys that the invocation has used. Null if none were recorded.</summary>
    public UsedKeys? Keys { get; init; }

    /// <summary>Whether an erasure has removed the details.</summary>
    public bool IsErased { get; init; }

    /// <summary>End time in Unix microseconds.</summary>
    public long EndedMicros => StartedMicros + DurationMicros;

    /// <summary>Partition key in a keyed app. Null if there is none, or if it can be sensitive.</summary>
    public string? PartitionKey { get; init; }

    /// <summary>Returns the tenant, or null. An entry from before the tenants has only its key.</summary>
    public string? TenantIn(IAppsWithTenants? tenants) =>
        Context.Baggage.Tenant ?? (tenants?.Divides(Function.App) == true ? PartitionKey : null);

    /// <summary>Returns whether the entry can be any tenant's, as one from before the tenants.</summary>
    public bool LacksTenant(IAppsWithTenants? tenants, CatalogSnapshot catalog) =>
        tenants?.Divides(Function.App) == true
        && TenantIn(tenants) is null
        && !(
            catalog.TryFind(Function.App, Function.Function, out var found)
            && found.Manifest.SpansTenants
        );
}
