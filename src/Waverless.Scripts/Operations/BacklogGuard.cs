using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Scripts.Operations;

/// <summary>Limits the size of the messages, jobs and timers that scripts leave in the store.</summary>
/// <remarks>
/// The store counts these items, but not their bytes. The nth item can therefore have an nth of the limit.
/// Payloads of one size total at most the limit, and ever smaller ones a logarithmic multiple of it.
/// </remarks>
internal sealed class BacklogGuard(Node node, long bytesMax)
{
    /// <exception cref="InvocationRefusedException">The payload is too large for the backlog.</exception>
    public void Check(FunctionAddress target, int bytes)
    {
        if (bytes > bytesMax / (CountWaiting(target.App) + 1))
        {
            throw new InvocationRefusedException(
                InvocationStatus.QuotaExceeded,
                $"The app of '{target}' has too many waiting events and timers for a payload of {bytes} "
                    + "bytes (Waverless:Scripts:BacklogBytesMax). Send less data, or try again later."
            );
        }
    }

    private long CountWaiting(string app)
    {
        var count = Math.Max(0, node.Backlog.Of(app));
        if (
            node.Engine.As<IDeferredWork>() is { } work
            && node.Catalog.Current.Apps.TryGetValue(app, out var deployed)
        )
        {
            for (var number = 0; number < deployed.Partitions.Count; number++)
            {
                var deferred = work.DeferredIn(new(app, number));
                count += deferred.Messages + deferred.Timers;
            }
        }

        return count;
    }
}
