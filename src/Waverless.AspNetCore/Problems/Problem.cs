using Waverless.Apps;
using Waverless.Hosting.Api;

namespace Waverless.AspNetCore.Problems;

/// <summary>Describes why a request failed.</summary>
/// <param name="Kind">Kind of the failure.</param>
/// <param name="Detail">
/// What failed and what was expected. Null if the caller may not see it.
/// </param>
internal sealed record Problem(ProblemKind Kind, string? Detail)
{
    /// <summary>Name of the app whose deployment was rejected. Null for other failures.</summary>
    public string? App { get; init; }

    /// <summary>Time to wait before a retry. Null for one second.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>All reasons why the deployment was rejected.</summary>
    public IReadOnlyList<string> Reasons { get; init; } = [];

    /// <summary>The reasons with their positions. Null unless a script was rejected.</summary>
    public ScriptProblemInfo[]? ScriptErrors { get; init; }

    /// <summary>Fields of a function's input that are not valid, with the reasons.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Errors { get; init; } = [];

    /// <summary>Apps of the same upload that were deployed before this one was rejected.</summary>
    public IReadOnlyList<string> Deployed { get; init; } = [];

    /// <summary>Whether the detail is repeated as <c>err_msg</c>, as in the original Waverless.</summary>
    public bool HasOriginalMessage { get; init; }

    public static Problem From(AppRejectedException rejection) =>
        new(StatusTable.Of(rejection), rejection.Message)
        {
            App = rejection.App,
            Reasons = rejection.Reasons,
        };
}
