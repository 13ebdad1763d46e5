using System.Text.Json.Serialization;

namespace Waverless.Hosting.Api;

/// <param name="Position">Value of the parameter <c>since</c> for the lines that follow.</param>
internal sealed record LogLineList(LogLineInfo[] Lines, string Position) : MergedResponse;

/// <param name="Last">Number of the last line that the node has searched.</param>
internal sealed record LogsReport(LogLineInfo[] Lines, long Last);

internal sealed record LogLineInfo(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] uint Node,
    Timestamp Time,
    string Level,
    string? App,
    string? Function,
    string? Invocation,
    string? Trace,
    string Category,
    string Text,
    string? Exception,
    string? Tenant = null
);

internal sealed record AuditList(AuditEntryInfo[] Entries, string? Next) : MergedResponse, IPage;

/// <summary>A request that has changed something. Ids increase with time.</summary>
/// <remarks>Without the node, this is also the format of a line in the audit log's files.</remarks>
internal sealed record AuditEntryInfo(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] uint Node,
    string Id,
    Timestamp Time,
    string Who,
    string From,
    string Action,
    string Target,
    int Status,
    string? Tenant = null
);
