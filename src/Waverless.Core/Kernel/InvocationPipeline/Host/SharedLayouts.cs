using System.Text;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Delays the use of another app's keys until the node has read that app's layout.</summary>
/// <remarks>
/// Until then, the app has its declared layout. That layout can have the epoch of the stored one, so the
/// fence of a wrong partition would accept the operation.
/// </remarks>
internal static class SharedLayouts
{
    /// <summary>Returns the gate for which a key must wait. Null if the key can be used now.</summary>
    public static LayoutGate? FindUnreadLayout(
        this CommitPipeline commits,
        ReadOnlySpan<byte> key
    ) =>
        commits.HasChangingLayouts
        && QualifiedKey.TrySplit(key, out var app, out _)
        && !app.IsEmpty
        && commits.ChangingGateOf(Encoding.UTF8.GetString(app)) is { IsOpen: false, Epoch: 0 } gate
            ? gate
            : null;

    public static LayoutGate? FindUnreadLayout(this CommitPipeline commits, IEnumerable<KvKey> keys)
    {
        ArgumentNullException.ThrowIfNull(keys);
        foreach (var key in commits.HasChangingLayouts ? keys : [])
        {
            if (commits.FindUnreadLayout(key.Span) is { } gate)
            {
                return gate;
            }
        }

        return null;
    }

    public static LayoutGate? FindUnreadLayout(this CommitPipeline commits, KvBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        if (!commits.HasChangingLayouts)
        {
            return null;
        }

        var reader = batch.Commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (operation.HasDataKey && commits.FindUnreadLayout(operation.Key) is { } gate)
            {
                return gate;
            }
        }

        return null;
    }

    /// <summary>Runs an operation when the gate is open.</summary>
    /// <exception cref="InvocationRefusedException">The gate did not open in time.</exception>
    public static async ValueTask<T> ThenAsync<TState, T>(
        this LayoutGate gate,
        TState state,
        Func<TState, CancellationToken, ValueTask<T>> operation,
        CancellationToken ct
    ) =>
        await gate.WaitAsync(null, ct) is { } reason
            ? throw new InvocationRefusedException(InvocationStatus.Unavailable, reason)
            : await operation(state, ct);
}
