using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;

namespace Waverless.Storage.Logs;

/// <summary>A shared log with one partition, whose appends can be delayed.</summary>
internal sealed class TestLog : ISharedLog
{
    private readonly List<(ulong Revision, byte[] Records)> _entries = [];
    private ulong _last;

    /// <summary>Completes when the next append may take effect.</summary>
    public Task Gate { get; set; } = Task.CompletedTask;

    /// <summary>Passes the content of the partition to an engine that loads it.</summary>
    public Action<ILogReader> Content { get; set; } = static _ => { };

    /// <summary>The records of the entries in order.</summary>
    public List<byte[]> Batches { get; } = [];

    /// <summary>Number of entries.</summary>
    public int Entries { get; private set; }

    /// <summary>Number of checkpoints whose records were all read.</summary>
    public int Checkpoints { get; private set; }

    /// <summary>Result of the next appends, which store nothing. Null to store them.</summary>
    public LogOutcome? Failure { get; set; }

    /// <summary>Revision and values of the last checkpoint.</summary>
    public (ulong Revision, List<MovedRecord> Records) Checkpoint { get; private set; }

    public Task<IReadOnlyList<LogHead>> FindAsync(
        IReadOnlyCollection<int> shards,
        CancellationToken ct
    ) => throw new NotSupportedException();

    public Task<LogHead> OpenAsync(PartitionId partition, LogStart first, CancellationToken ct) =>
        Task.FromResult(new LogHead(partition, 1, 1, first.Incarnation, first.Revision));

    public async Task<LogHead> ReadAsync(LogHead head, ILogReader reader, CancellationToken ct)
    {
        await Task.Yield();
        Content(reader);
        return head;
    }

    public Task<ulong?> ReadOldestAsync(LogHead head, LogPortion portion, ILogReader reader)
    {
        var entries = _entries.FindAll(entry =>
            entry.Revision > Checkpoint.Revision && entry.Revision <= portion.Through
        );
        entries.ForEach(entry => reader.AddEntry(entry.Records));
        return Task.FromResult<ulong?>(entries.Count == 0 ? null : entries[^1].Revision);
    }

    public async ValueTask<LogOutcome> AppendAsync(
        LogHead head,
        ulong before,
        ulong revision,
        ReadOnlyMemory<byte> records,
        IExternalTransaction? within
    )
    {
        await Gate;
        if (Failure is { } failure)
        {
            return failure;
        }

        if (before != _last)
        {
            return LogOutcome.HistoryLost;
        }

        _last = revision;
        Entries++;
        Batches.Add(records.ToArray());
        _entries.Add((revision, records.ToArray()));
        return LogOutcome.Written;
    }

    public Task<bool> CheckpointAsync(
        LogHead head,
        ulong revision,
        IEnumerable<MovedRecord> changes
    )
    {
        Checkpoint = (revision, [.. changes]);
        Checkpoints++;
        return Task.FromResult(true);
    }
}
