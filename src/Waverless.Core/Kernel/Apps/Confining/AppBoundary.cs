using System.Collections.Immutable;
using Waverless.Invocations;

namespace Waverless.Apps;

/// <summary>The calls and HTTP headers that the host allows a script or a confined app.</summary>
internal sealed record AppBoundary
{
    private const string PolicyHeader = "Content-Security-Policy";

    // These headers affect the host's whole origin, or instruct a proxy in front of the host.
    private static readonly string[] RestrictedPrefixes =
    [
        "Set-Cookie",
        "Clear-Site-Data",
        "Strict-Transport-Security",
        "Service-Worker-Allowed",
        "Alt-Svc",
        "Access-Control-",
        "NEL",
        "Report-To",
        "X-Accel-",
        "X-Sendfile",
        "Waverless-",
    ];

    /// <summary>Modules and components also need the headers with which servers read a request.</summary>
    public static AppBoundary OfGuests { get; } =
        new AppBoundary().WithHeaders([
            "Host",
            "Content-Length",
            "Content-Encoding",
            "X-Forwarded-Prefix",
        ]);

    /// <summary>Whether the app is a script, for which a granted call counts as declared.</summary>
    public bool IsOfScript { get; init; }

    public ImmutableArray<string> Calls { get; init; } = [];

    /// <summary>Predicates that allow more calls. They receive the name of the calling app.</summary>
    public ImmutableArray<Func<string, FunctionAddress, bool>> CallRules { get; init; } = [];

    /// <summary>Header that keeps a page from using the host's origin. Null if the app decides.</summary>
    public KeyValuePair<string, string>? PagePolicy =>
        Headers.Contains(PolicyHeader) ? null : new(PolicyHeader, "sandbox");

    private ImmutableHashSet<string> Headers { get; init; } =
        ImmutableHashSet.Create(
            StringComparer.OrdinalIgnoreCase,
            "Accept",
            "Accept-Language",
            "Content-Type",
            "If-Match",
            "If-None-Match",
            "User-Agent"
        );

    public AppBoundary WithHeaders(IEnumerable<string> names) =>
        this with
        {
            Headers = Headers.Union(names),
        };

    public bool MayCall(string app, FunctionAddress target) =>
        NamePattern.Covers(Calls.AsSpan(), target.App, target.Function)
        || CallRules.Any(rule => rule(app, target));

    public bool MayRead(string header) => Headers.Contains(header);

    /// <summary>Returns why the app may not call a function of another app. Null if it may.</summary>
    public string? RefuseCall(string app, FunctionAddress target) =>
        MayCall(app, target) ? null
        : IsOfScript
            ? $"The script may not call '{target}' of another app. The host must allow it with AllowCalls."
        : Confinement.Refusal($"call '{target}'", $"Calls(\"{target}\")");

    /// <summary>Returns why the app may not set a response header. Null if it may.</summary>
    public string? RefuseHeader(string name) =>
        Headers.Contains(name)
        || ResponseHead.IsCommitHeader(name)
        || !Array.Exists(
            RestrictedPrefixes,
            prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)
        )
            ? null
        : IsOfScript
            ? $"The script may not set the header '{name}'. The host must pass it to AllowHeaders."
        : Confinement.Refusal($"set the header '{name}'", $"Headers(\"{name}\")");
}
