using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.History;

/// <summary>Decides what a replay knows about the caller. The history has no headers and no users.</summary>
internal static class RecordedCaller
{
    /// <summary>Headers that clients and proxies add on their own, or that are meant for the node.</summary>
    private static readonly HashSet<string> _routineHeaders = new(StringComparer.OrdinalIgnoreCase)
    {
        "Accept-Encoding",
        "Content-Length",
        "Content-Type",
        "Expect",
        "Host",
        "Idempotency-Key",
        "Prefer",
        "traceparent",
        "tracestate",
        "User-Agent",
        "X-Forwarded-For",
        "X-Forwarded-Host",
        "X-Forwarded-Prefix",
        "X-Forwarded-Proto",
    };

    /// <summary>Returns the partition key to record. Null if a replay would not use it.</summary>
    public static string? KeyOf(DeployedFunction function, Invocation call) =>
        function.App.Declared.IsKeyed || function.App.Loaded.Traits.ReplayNeedsCaller
            ? call.PartitionKey
            : null;

    /// <summary>Returns whether a guest could read something that its replay would lack.</summary>
    public static bool IsIncomplete(DeployedFunction function, Invocation call, string? recordedKey)
    {
        var traits = function.App.Loaded.Traits;
        if (!traits.ReplayNeedsCaller)
        {
            return false;
        }

        return call.PartitionKey != recordedKey
            || (traits.ReadsUser && call.User?.Identities.Any(user => user.IsAuthenticated) == true)
            || call.HttpRequest?.Headers.All(IsRoutine) == false;
    }

    private static bool IsRoutine(KeyValuePair<string, string> header) =>
        _routineHeaders.Contains(header.Key)
        || HeaderRules.IsHopByHop(header.Key)
        || (
            header.Value == "*/*" && header.Key.Equals("Accept", StringComparison.OrdinalIgnoreCase)
        );
}
