namespace Waverless.Hosting.Api;

/// <summary>The triggers of all functions, and which functions trigger each other.</summary>
/// <remarks>Describes the JSON of the public method <c>FunctionGraph.ToJson</c>.</remarks>
internal sealed record GraphInfo(
    string[] Functions,
    GraphStartInfo[] Starts,
    GraphEdgeInfo[] Edges,
    GraphMessageInfo[] Messages,
    string[][] Cycles
);

internal sealed record GraphStartInfo(string Function, string Kind, string? On);

internal sealed record GraphEdgeInfo(
    string From,
    string Change,
    string To,
    string Trigger,
    string Kind
);

internal sealed record GraphMessageInfo(string From, string To);

/// <summary>The load of the functions and edges that were active in the last minute.</summary>
internal sealed record GraphLive(FunctionLoadInfo[] Functions, EdgeLoadInfo[] Edges)
    : MergedResponse;

internal sealed record FunctionLoadInfo(string Function) : MinuteFigures;

/// <summary>How often a function triggers another function.</summary>
/// <param name="LagMs">Time for which the oldest event has been waiting.</param>
internal sealed record EdgeLoadInfo(
    string From,
    string To,
    double RatePerSecond,
    long Failures,
    long Backlog,
    long LagMs
);

internal sealed record GraphReport(FunctionLoadReport[] Functions, EdgeLoadInfo[] Edges);

internal sealed record FunctionLoadReport(string Function, MinuteInfo Runs);
