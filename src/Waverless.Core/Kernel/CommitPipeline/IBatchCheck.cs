using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;

namespace Waverless.Kv;

/// <summary>Refuses batches of host code and of functions on the basis of stored data.</summary>
internal interface IBatchCheck : IPlugin
{
    /// <summary>Whether an error can reveal data keys, so that permissions are checked first.</summary>
    bool ReadsData { get; }

    /// <summary>Returns whether the check applies. The invocation is null for host code.</summary>
    bool IsNeeded(string app, KvBatch batch, Invocation? call);

    /// <summary>Returns why a batch must not commit, or null.</summary>
    ValueTask<string?> FindErrorAsync(KvBatch batch, BatchWriter writer, CancellationToken ct);
}

/// <summary>The code that commits a batch. Host code has no function and no invocation.</summary>
/// <remarks>The baggage is read on demand, because reading a run's baggage calls the host's hooks.</remarks>
internal readonly record struct BatchWriter(
    string App,
    Func<Baggage> ReadBaggage,
    DeployedFunction? Function = null,
    Invocation? Call = null
);

/// <summary>Finds the batches that must wait for an <see cref="IBatchCheck"/>.</summary>
internal static class BatchChecks
{
    public static bool NeedCheck(this Plugins plugins, string app, KvBatch batch, Invocation? call)
    {
        foreach (var check in plugins.Of<IBatchCheck>())
        {
            if (check.IsNeeded(app, batch, call))
            {
                return true;
            }
        }

        return false;
    }
}
