namespace Waverless.Hosting.Api;

/// <summary>The triggers of all functions, and which functions trigger each other.</summary>
/// <remarks>Describes the JSON of the public method <c>FunctionGraph.ToJson</c>.</remarks>
/// <param name="Sinks">The functions that send their messages to other systems.</param>
/// <param name="Workflows">The functions that are workflows.</param>
/// <param name="Splits">The functions that split their input, and therefore have runs.</param>
/// <param name="Gathers">The functions whose responses are gathered, each with the one that gathers.</param>
internal sealed record GraphInfo(
    string[] Functions,
    GraphStartInfo[] Starts,
    GraphEdgeInfo[] Edges,
    GraphMessageInfo[] Messages,
    string[][] Cycles,
    GraphSinkInfo[]? Sinks = null,
    string[]? Workflows = null,
    string[]? Splits = null,
    GraphMessageInfo[]? Gathers = null
);

internal sealed record GraphSinkInfo(string Function, string To);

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
/// <param name="Warmed">The last start in advance of each app on each node, newest first.</param>
/// <param name="Calls">The calls between functions that the nodes have observed, including idle ones.</param>
internal sealed record GraphLive(
    FunctionLoadInfo[] Functions,
    EdgeLoadInfo[] Edges,
    WarmedInfo[]? Warmed = null,
    CallLoadInfo[]? Calls = null
) : MergedResponse;

/// <summary>How often a function calls another function.</summary>
internal sealed record CallLoadInfo(string From, string To, double RatePerSecond);

/// <summary>A start of an app before a predicted call.</summary>
/// <param name="Function">The expected function. Missing if any function of the app may be called.</param>
/// <param name="Reason">One of trigger, message, call, timer, delayedMessage and idleTimes.</param>
/// <param name="Cause">The function that was expected to start this function.</param>
/// <param name="Instances">Number of concurrent invocations that were expected.</param>
/// <param name="Outcome">One of starting, ready, used, unused, failed and overBudget.</param>
internal sealed record WarmedInfo(
    string App,
    string? Function,
    uint Node,
    string Reason,
    string? Cause,
    int Instances,
    Timestamp Time,
    string Outcome
);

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

internal sealed record GraphReport(
    FunctionLoadReport[] Functions,
    EdgeLoadInfo[] Edges,
    WarmedInfo[]? Warmed = null,
    CallLoadInfo[]? Calls = null
);

internal sealed record FunctionLoadReport(string Function, MinuteInfo Runs);
