namespace Waverless.Kv;

/// <summary>The checks for unused blobs that wait in each partition. Thread-safe.</summary>
/// <remarks>
/// A check usually covers only some keys. It covers the whole partition after as many requests as that
/// partition had blobs, so the work for each request is constant.
/// </remarks>
internal sealed class BlobChecks
{
    private readonly Lock _lock = new();
    private readonly Dictionary<PartitionId, State> _states = [];

    /// <summary>Requests a check of some blobs, or of all blobs if the list is null.</summary>
    public void Add(PartitionId partition, IReadOnlyList<BlobSuspect>? suspects)
    {
        using var locked = _lock.EnterScope();
        if (_states.TryGetValue(partition, out var state))
        {
            state.Suspects.AddRange(suspects ?? []);
            state.Credit -= suspects?.Count ?? state.Credit;
            if (state.Credit <= 0)
            {
                _states.Remove(partition);
            }
        }
    }

    /// <summary>Returns the blobs to check now. Null for all, which needs <see cref="OnCounted"/>.</summary>
    public List<BlobSuspect>? Take(PartitionId partition)
    {
        using var locked = _lock.EnterScope();
        if (!_states.TryGetValue(partition, out var state))
        {
            // The requests during the check are kept.
            _states[partition] = new State { Credit = State.Uncounted };
            return null;
        }

        var suspects = state.Suspects;
        state.Suspects = [];
        return suspects;
    }

    /// <summary>Records the number of blobs that a check of the whole partition has found.</summary>
    public void OnCounted(PartitionId partition, int blobs)
    {
        using var locked = _lock.EnterScope();
        if (_states.TryGetValue(partition, out var state))
        {
            state.Credit += blobs - State.Uncounted;
            if (state.Credit <= 0)
            {
                _states.Remove(partition);
            }
        }
    }

    private sealed class State
    {
        public const int Uncounted = 1 << 20;

        /// <summary>Number of requests until the next check of all blobs.</summary>
        public int Credit { get; set; }

        public List<BlobSuspect> Suspects { get; set; } = [];
    }
}

/// <summary>A blob that may be unused.</summary>
/// <param name="Key">Key of the blob.</param>
/// <param name="Id">Id of the blob. Null for all tracked blobs of the key.</param>
internal readonly record struct BlobSuspect(KvKey Key, KvKey? Id = null);

/// <summary>The keys of a commit that may have blobs.</summary>
internal sealed record TouchedBlobs(PartitionId Partition, List<BlobSuspect> Suspects);
