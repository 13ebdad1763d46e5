using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Waverless.History;

/// <summary>Decides what a replay has of the caller. The history has no HTTP headers or claims.</summary>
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
        function.App.Declared.IsKeyed || function.App.Traits.ReplayNeedsCaller
            ? call.PartitionKey
            : null;

    /// <summary>Returns the tenant for which an invocation runs, or null.</summary>
    public static string? TenantOf(DeployedFunction function, Invocation call) =>
        (!function.App.Manifest.HasTenants ? null : call.PartitionKey)
        ?? call.Context.Baggage.Tenant;

    /// <summary>Returns the context of an entry without details, by which an erasure finds it.</summary>
    public static WorkContext OnlyTenant(string? tenant) =>
        new() { Baggage = default(Baggage).With(BaggageTag.Tenant, tenant) };

    /// <summary>
    /// Returns the context to record. Implied and long keys are omitted, because they can be sensitive.
    /// </summary>
    public static WorkContext ContextOf(Invocation call) =>
        call.Context.Lasting with
        {
            FairnessKey = call.Context.HasNamedKey ? call.FairnessKey : null,
            Baggage = call.Context.Baggage.With(BaggageTag.LongKey, null),
        };

    /// <summary>Returns whether a function could read something that its replay would lack.</summary>
    public static bool IsIncomplete(DeployedFunction function, Invocation call, string? recordedKey)
    {
        var traits = function.App.Traits;

        var needs = traits.RequestReaders.GetValueOrDefault(call.Address.Function);
        return (traits.ReplayNeedsCaller && call.PartitionKey != recordedKey)
            || (
                (needs?.User ?? traits.ReadsUser)
                && call.User?.Identities.Any(user => user.IsAuthenticated) == true
            )
            || (needs is not null && RequestInput.ValuesOf(call) is { Headers.IsEmpty: false })
            || (
                traits.Kind != InstanceKind.Managed
                && call.HttpRequest?.Headers.All(IsRoutine) == false
            );
    }

    private static bool IsRoutine(KeyValuePair<string, string> header) =>
        _routineHeaders.Contains(header.Key)
        || HeaderRules.IsHopByHop(header.Key)
        || (
            header.Value == "*/*" && header.Key.Equals("Accept", StringComparison.OrdinalIgnoreCase)
        );
}
