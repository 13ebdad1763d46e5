using System.Text;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.History;

/// <summary>Selects history entries. Conditions that are null match all entries.</summary>
internal sealed record HistoryFilter
{
    /// <summary>Name of the app. Null for all apps.</summary>
    public string? App { get; init; }

    /// <summary>Tenant in normal form. Null for all entries.</summary>
    public string? Tenant { get; init; }

    /// <summary>Settings by which the tenant of an entry is found.</summary>
    public IAppsWithTenants? Tenants { get; init; }

    /// <summary>Node on which the invocation ended. Null for all nodes.</summary>
    public uint? Node { get; init; }

    /// <summary>Name of the function within its app. Null for all functions.</summary>
    public string? Function { get; init; }

    /// <summary>
    /// True for completed invocations only, false for failed invocations only, null for both.
    /// </summary>
    public bool? Completed { get; init; }

    /// <summary>Status with which the invocation ended.</summary>
    public InvocationStatus? Outcome { get; init; }

    /// <summary>Kind of trigger that started the invocation.</summary>
    public TriggerKind? Trigger { get; init; }

    /// <summary>Minimum duration in microseconds.</summary>
    public long MicrosMin { get; init; }

    /// <summary>
    /// Prefix of the changed key, or of a message's ordering key.
    /// </summary>
    public string? KeyPrefix { get; init; }

    /// <summary>Earliest end time in Unix microseconds (inclusive).</summary>
    public long SinceMicros { get; init; }

    /// <summary>Latest start time in Unix microseconds (exclusive).</summary>
    public long UntilMicros { get; init; } = long.MaxValue;

    /// <summary>
    /// Text that must occur in the entry's names, key, path, error, input, output or log lines.
    /// Case-insensitive.
    /// </summary>
    public string? Text { get; init; }

    /// <summary>Trace id as two 64-bit numbers.</summary>
    public (ulong High, ulong Low)? Trace { get; init; }

    /// <summary>
    /// Cursor after which the results start. Results are sorted by end time, newest first.
    /// </summary>
    public HistoryCursor After { get; init; } = HistoryCursor.Newest;

    /// <summary>Maximum number of entries to return, from 1 to 1,000.</summary>
    public int Limit { get; init; } = 100;

    internal byte[]? AppUtf8 => Utf8(App);

    internal byte[]? FunctionUtf8 => Utf8(Function);

    internal byte[]? TenantUtf8 => Utf8(Tenant);

    internal byte[]? KeyUtf8 => Utf8(KeyPrefix);

    private static byte[]? Utf8(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);
}
