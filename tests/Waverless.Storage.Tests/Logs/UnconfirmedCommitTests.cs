using System.Buffers;
using System.Text;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage.Logs;

/// <summary>
/// Commits that the engine's copy of a partition already contains, while the shared log has not
/// confirmed them yet.
/// </summary>
public sealed class UnconfirmedCommitTests : IAsyncDisposable
{
    private static readonly PartitionId P = new("shop", 0);
    private static readonly ReadOptions Early = new() { IncludesUnconfirmed = true };

    private readonly TestLog _log = new();
    private readonly RecordingListener _listener = new();
    private readonly MemoryStorageEngine _engine = new();
    private readonly List<PartitionId> _lost = [];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _engine.DisposeAsync();

    [Fact]
    public async Task Only_early_reads_return_unconfirmed_commits()
    {
        await OpenAsync();
        await SetAsync("tea", "1");
        var gate = Hold();
        var writing = SetAsync("tea", "2");
        var deleting = CommitAsync(static commit => commit.Delete("coffee"u8));

        Assert.Equal("1", await GetAsync("tea"));
        Assert.Equal("2", await GetAsync("tea", Early));
        Assert.Equal("0", await GetAsync("coffee"));
        Assert.Null(await GetAsync("coffee", Early));
        Assert.Equal(["coffee=0", "tea=1"], await ScanAsync(default));
        Assert.Equal(["tea=2"], await ScanAsync(Early));
        using (var snapshot = await _engine.SnapshotAsync(P, default, Ct))
        {
            gate.SetResult();
            Assert.True((await writing).IsCommitted);
            Assert.True((await deleting).IsCommitted);
            var into = new ArrayBufferWriter<byte>();
            await snapshot.GetAsync("tea", KeyArea.Data, into, Ct);
            Assert.Equal("1", Encoding.UTF8.GetString(into.WrittenSpan));
        }

        Assert.Equal("2", await GetAsync("tea"));
        Assert.Equal(["tea=2"], await ScanAsync(default));
    }

    [Fact]
    public async Task Queued_commits_share_a_log_entry_and_their_conditions_include_earlier_writes()
    {
        await OpenAsync();
        var (gate, before) = (Hold(), _log.Entries);
        var first = SetAsync("tea", "1");
        var later = Enumerable
            .Range(2, 9)
            .Select(number =>
                CommitAsync(commit =>
                {
                    commit.RequireAbsent(Encoding.UTF8.GetBytes($"order{number}"));
                    commit.Put(Encoding.UTF8.GetBytes($"order{number}"), "x"u8);
                })
            )
            .ToList();
        var repeated = CommitAsync(static commit =>
        {
            commit.RequireAbsent("order5"u8);
            commit.Put("order5"u8, "y"u8);
        });
        Assert.False(repeated.IsCompleted);
        gate.SetResult();

        Assert.True((await first).IsCommitted);
        Assert.All(await Task.WhenAll(later), static result => Assert.True(result.IsCommitted));
        Assert.Equal(CommitStatus.ConditionFailed, (await repeated).Status);
        Assert.Equal(before + 2, _log.Entries);
    }

    [Fact]
    public async Task Events_are_announced_early_and_in_order()
    {
        await OpenAsync();
        var gate = Hold();
        var first = CommitAsync(static commit => AddEvent(commit, EventState.Ready));
        Assert.Single(_listener.All);

        // An event that must wait for the log delays the later ones.
        var second = CommitAsync(static commit => AddEvent(commit, EventState.Due));
        var third = CommitAsync(static commit => AddEvent(commit, EventState.Ready));
        Assert.Single(_listener.All);
        var confirming = ((IEarlyEvents)_engine).ConfirmAsync(P, revision: 0, Ct).AsTask();
        Assert.False(confirming.IsCompleted);
        gate.SetResult();

        var revisions = new[] { await first, await second, await third }.Select(static result =>
            result.Revision
        );
        Assert.Equal(revisions, _listener.All.Select(static heard => heard.Revision));
        await confirming;
    }

    [Theory]
    [InlineData(false, CommitStatus.Rejected)]
    [InlineData(true, CommitStatus.Unknown)]
    public async Task Unconfirmed_commits_are_discarded_if_the_log_append_fails(
        bool isUnknown,
        CommitStatus status
    )
    {
        await OpenAsync();
        var gate = Hold();
        var first = SetAsync("tea", "1");
        var second = SetAsync("tea", "2");
        _log.Failure = isUnknown ? LogOutcome.Unknown : LogOutcome.NotOwner;
        gate.SetResult();

        Assert.Equal(status, (await first).Status);
        Assert.Equal(CommitRejection.Unavailable, (await second).Rejection);
        Assert.Equal([P], _lost);
        var error = await Assert.ThrowsAsync<StorageException>(() => GetAsync("tea"));
        Assert.Equal(StorageError.Unavailable, error.Error);
        Assert.Equal(CommitRejection.Unavailable, (await SetAsync("tea", "3")).Rejection);
    }

    [Fact]
    public async Task Checkpoints_exclude_unconfirmed_commits()
    {
        await OpenAsync(checkpointEntries: 2);
        var gate = Hold();
        var first = SetAsync("tea", "1");
        var next = new TaskCompletionSource();
        var second = SetAsync("tea", "2");
        _log.Gate = next.Task;
        gate.SetResult();
        var confirmed = (await first).Revision.Number;

        // The checkpoint starts after the first commit, while the second one is being sent.
        Assert.Equal(confirmed, _log.Checkpoint.Revision);
        var values = _log
            .Checkpoint.Records.Where(static record => record.Value is not null)
            .Select(static record => Encoding.UTF8.GetString(record.Value!.Value.Span))
            .ToList();
        Assert.Contains(values, static value => value.EndsWith('1'));
        Assert.DoesNotContain(values, static value => value.EndsWith('2'));
        next.SetResult();
        Assert.True((await second).IsCommitted);
    }

    private static void AddEvent(Commit commit, EventState state) =>
        commit.AddEvent(
            EventCondition.Always,
            default,
            null,
            "f"u8,
            state,
            0,
            EventPosition.NormalPriority,
            new EventRecord { Kind = EventKind.Message }
        );

    /// <summary>Opens the engine, with one commit in the log.</summary>
    private async Task OpenAsync(int checkpointEntries = 1000)
    {
        ((ILoggedEngine)_engine).UseLog(
            new LogSource
            {
                Log = _log,
                CheckpointEntries = checkpointEntries,
                OnLost = (partition, _) => _lost.Add(partition),
            }
        );
        await _engine.OpenAsync(_listener, TimeProvider.System, Ct);
        await SetAsync("coffee", "0");
    }

    /// <summary>Delays the log until the returned source completes.</summary>
    private TaskCompletionSource Hold()
    {
        var gate = new TaskCompletionSource();
        _log.Gate = gate.Task;
        return gate;
    }

    private Task<CommitResult> SetAsync(string key, string value) =>
        CommitAsync(commit =>
            commit.Put(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value))
        );

    private Task<CommitResult> CommitAsync(Action<Commit> change)
    {
        var commit = new Commit();
        change(commit);
        return _engine.CommitAsync(P, commit, Ct).AsTask();
    }

    private async Task<string?> GetAsync(string key, ReadOptions how = default)
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await _engine.GetAsync(P, key, how, into, Ct);
        return read.Found ? Encoding.UTF8.GetString(into.WrittenSpan) : null;
    }

    private async Task<IEnumerable<string>> ScanAsync(ReadOptions how)
    {
        var page = await _engine.ScanAsync(P, KvRange.Prefix(default), how, Ct);
        return page.Entries.Select(static entry =>
            $"{entry.Key}={Encoding.UTF8.GetString(entry.Value.Span)}"
        );
    }
}
