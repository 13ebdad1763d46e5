using System.Collections.Concurrent;

namespace Waverless.Cluster.Deployment;

/// <summary>
/// Collects the acknowledgements that nodes write to the catalog during a deployment. Thread-safe.
/// </summary>
internal sealed class DeploymentAcks
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, string> _acks = new(StringComparer.Ordinal);
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Adds a node's acknowledgement. <paramref name="text"/> is an error message, or empty if the
    /// node succeeded.
    /// </summary>
    public void Add(string key, string text)
    {
        _acks[key] = text;
        Wake();
    }

    /// <summary>Removes an acknowledgement that has expired.</summary>
    public void Remove(string key) => _acks.TryRemove(key, out _);

    /// <summary>
    /// Waits until all expected nodes have succeeded, a node has failed, <paramref name="isOver"/>
    /// returns true, or the timeout expires. Returns the nodes that have not succeeded, with their
    /// errors. The error is empty for a node that has not responded.
    /// </summary>
    public async Task<Dictionary<NodeId, string>> WaitAsync(
        Func<IReadOnlyCollection<NodeId>> expected,
        Func<NodeId, string> keyOf,
        Func<bool> isOver,
        TimeSpan longest,
        TimeProvider time,
        CancellationToken ct
    )
    {
        // Also check periodically, because the set of expected nodes can change without a new
        // acknowledgement.
        var began = time.GetTimestamp();
        await using var look = time.CreateTimer(
            static state => ((DeploymentAcks)state!).Wake(),
            this,
            CheckInterval,
            CheckInterval
        );
        await using var registration = ct.UnsafeRegister(
            static state => ((DeploymentAcks)state!).Wake(),
            this
        );
        while (true)
        {
            Task next;
            lock (_lock)
            {
                next = _next.Task;
            }

            ct.ThrowIfCancellationRequested();
            var missing = expected()
                .Where(node => !_acks.TryGetValue(keyOf(node), out var text) || text.Length > 0)
                .ToDictionary(node => node, node => _acks.GetValueOrDefault(keyOf(node)) ?? "");
            if (
                missing.Count == 0
                || isOver()
                || missing.Values.Any(text => text.Length > 0)
                || time.GetElapsedTime(began) >= longest
            )
            {
                return missing;
            }

            await next;
        }
    }

    private void Wake()
    {
        lock (_lock)
        {
            _next.TrySetResult();
            _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }
}
