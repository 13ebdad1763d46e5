using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Testing.Contracts.Storage;

/// <summary>Records the committed events that the engine reports.</summary>
internal sealed class RecordingListener : ICommitListener
{
    private readonly Lock _gate = new();
    private readonly List<Heard> _heard = [];

    public IReadOnlyList<Heard> All
    {
        get
        {
            lock (_gate)
            {
                return [.. _heard];
            }
        }
    }

    /// <summary>Only for comparing references, because the caller can reuse a commit.</summary>
    public object? LastCommit { get; private set; }

    public void OnCommitted(
        PartitionId p,
        Revision revision,
        Commit commit,
        ReadOnlySpan<int> skippedOrdinals
    )
    {
        lock (_gate)
        {
            LastCommit = commit;
            _heard.Add(new Heard(p, revision, commit.EventCount, skippedOrdinals.ToArray()));
        }
    }

    public sealed record Heard(PartitionId P, Revision Revision, int Events, int[] Skipped);
}
