namespace Waverless.Hosting.Api;

/// <summary>A response that is merged from the reports of several nodes.</summary>
internal interface IMergedResponse
{
    /// <summary>Nodes whose data is missing, because they did not respond.</summary>
    uint[]? Silent { get; set; }
}

/// <inheritdoc cref="IMergedResponse"/>
internal abstract record MergedResponse : IMergedResponse
{
    public uint[]? Silent { get; set; }
}

/// <summary>A response that contains one page of a list.</summary>
internal interface IPage
{
    /// <summary>Value of the parameter <c>after</c> for the next page. Absent on the last page.</summary>
    string? Next { get; }
}

/// <summary>The reason why a request failed (RFC 9457).</summary>
/// <param name="Reasons">Errors in a rejected app.</param>
/// <param name="Deployed">Apps of the same upload that were deployed before the failure.</param>
internal sealed record ProblemInfo(
    string Type,
    string Title,
    int Status,
    string? Detail,
    string? Instance,
    string Code,
    string TraceId,
    string? App,
    string[]? Reasons,
    string[]? Deployed,
    ScriptProblemInfo[]? ScriptErrors
);

/// <summary>Event <c>error</c>, which ends a stream.</summary>
internal sealed record ErrorEvent(string Text);

/// <summary>Event <c>member</c>: a node was added, or its state has changed.</summary>
internal sealed record MemberEvent(uint Node, string State);

/// <summary>Event <c>deadletter</c>: the number of an app's dead letters has changed.</summary>
internal sealed record DeadLetterEvent(string App, long Count);

/// <summary>Writes the members of a base record before those of the derived record.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class WrittenFirstAttribute : Attribute;

/// <summary>Marks a member that only other nodes receive. The OpenAPI document omits the member.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class BetweenNodesAttribute : Attribute;
