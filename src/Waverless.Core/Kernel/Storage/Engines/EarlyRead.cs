using Waverless.Concurrency;

namespace Waverless.Kv;

/// <summary>
/// Lets the host's services, such as <c>IKvStore</c>, wait for the state that the calling function has
/// read before it was durable. Thread-safe.
/// </summary>
/// <remarks>
/// These services read only durable commits. Without the wait, they would return older data than the
/// function has already read, and their writes could outlast the loss of that data.
/// </remarks>
internal sealed class EarlyRead(PartitionId partition)
{
    private static readonly AsyncLocal<EarlyRead?> Running = new();

    private UnconfirmedState? _state;
    private EarlyRead? _outer;
    private bool _isForbidden;

    /// <summary>Whether the function must wait for each further state before it reads that state.</summary>
    public bool IsForbidden => Volatile.Read(ref _isForbidden);

    /// <summary>The read for which the calling code must wait. Null if there is none.</summary>
    public static EarlyRead? Pending => Running.Value is { _state: not null } read ? read : null;

    /// <summary>Applies to the calling code and the tasks that it starts.</summary>
    public void Enter() => (_outer, Running.Value) = (Running.Value, this);

    public void Leave() => (Running.Value, _outer) = (_outer, null);

    public void Forbid() => Interlocked.Exchange(ref _isForbidden, true);

    /// <summary>Sets the state that was read. Null if it is durable or the run has ended.</summary>
    public void Set(UnconfirmedState? state) => Volatile.Write(ref _state, state);

    /// <summary>Waits until the state is durable. Returns null, or an error if the state was lost.</summary>
    public async ValueTask<string?> WaitAsync(CancellationToken ct)
    {
        if (Volatile.Read(ref _state) is { } state)
        {
            await state.Task.OrCancelledAsync(ct);
            if (!await state.Task)
            {
                return UnconfirmedState.DescribeLoss(partition);
            }

            Interlocked.CompareExchange(ref _state, null, state);
        }

        return null;
    }
}
