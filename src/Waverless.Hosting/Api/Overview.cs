using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace Waverless.Hosting.Api;

/// <summary>The state of the whole cluster.</summary>
/// <param name="Backlog">Number of waiting events.</param>
internal sealed record OverviewInfo(
    Timestamp Time,
    NodeInfo[] Nodes,
    int Apps,
    int Functions,
    WindowInfo Window,
    long DeadLetters,
    long Parked,
    long Backlog,
    Alert[] Attention
) : MergedResponse;

internal sealed record OverviewReport(
    NodeInfo Self,
    int Apps,
    int FunctionCount,
    MinuteInfo Window,
    long DeadLetters,
    long Parked,
    long Backlog,
    Alert[] Attention
);

internal sealed record WindowInfo(int Seconds) : MinuteFigures;

/// <summary>A problem that needs the operator's attention.</summary>
/// <param name="Code">Code of the problem, for programs.</param>
/// <param name="Node">Absent if the problem does not belong to a single node.</param>
/// <param name="Count">Number of occurrences. Absent if the problem cannot be counted.</param>
/// <param name="Link">Dashboard view with details.</param>
[method: JsonConstructor]
internal sealed record Alert(
    [property: AllowedValues("error", "warning")] string Severity,
    string Code,
    string Text,
    uint? Node,
    string? App,
    string? Function,
    long? Count,
    string? Link
)
{
    public Alert(bool isError, string code, string text)
        : this(isError ? "error" : "warning", code, text, null, null, null, null, null) { }

    internal bool IsError => Severity == "error";
}

internal sealed record SeriesInfo(int StepSeconds, Timestamp From, PointInfo[] Points)
    : MergedResponse;

/// <summary>One interval of a time series.</summary>
/// <param name="Cpu">Mean processor usage of the nodes, from 0 to 1.</param>
internal sealed record PointInfo(
    Timestamp Time,
    [property: JsonPropertyOrder(RunFigures.After)] double? Cpu,
    [property: JsonPropertyOrder(RunFigures.After)] long? MemoryBytes,
    [property: JsonPropertyOrder(RunFigures.After)] long? Backlog
) : RunFigures;

internal sealed record SeriesReport(PointReport[] Points);

/// <param name="Start">Start of the interval, in Unix seconds.</param>
internal sealed record PointReport(
    long Start,
    [property: JsonPropertyOrder(RunFigures.After)] double? Cpu,
    [property: JsonPropertyOrder(RunFigures.After)] long? MemoryBytes,
    [property: JsonPropertyOrder(RunFigures.After)] long? Backlog
) : RunFigures;

internal sealed record CheckList(CheckInfo[] Checks) : MergedResponse;

internal sealed record ChecksReport(CheckInfo[] Checks, string Version, DateTimeOffset Now);

/// <summary>The result of a check.</summary>
/// <param name="Node">Absent if the check compares nodes.</param>
/// <param name="Means">Consequence of the problem.</param>
internal sealed record CheckInfo(
    uint? Node,
    string Name,
    [property: AllowedValues("ok", "warning", "problem", "unavailable")] string Status,
    string Found,
    string? Means,
    string? Fix
);
