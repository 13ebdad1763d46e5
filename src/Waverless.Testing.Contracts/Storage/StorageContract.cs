using System.Buffers;
using System.Text;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Testing.Contracts.Storage;

/// <summary>
/// Base class for the tests of storage engines, with an open engine and helper methods.
/// </summary>
internal abstract class StorageContract : CaseGroup
{
    protected static readonly PartitionId P = new("shop", 0);

    private const string BuiltInOnly = "Applies only to the built-in engines and their decorators.";

    private StoragePlace? _place;
    private IStorageEngine? _engine;

    protected RecordingListener Listener { get; } = new();

    protected IStorageEngine Engine => _engine!;

    protected SetClock Clock { get; } = new();

    protected virtual StorageContractLimits Limits { get; } = new();

    /// <summary>Whether a built-in engine stores the data, possibly behind decorators.</summary>
    private bool IsBuiltIn => Engine.As<IPartitionTransfer>() is not null;

    /// <summary>Creates an empty place for the data of one test.</summary>
    protected Func<StoragePlace> CreatePlace { get; private set; } = null!;

    public override async Task SetUpAsync(ContractSuite suite)
    {
        CreatePlace = ((StorageEngineContract)suite).CreatePlace;
        _place = CreatePlace();
        _place.Time = Clock;
        _engine = await _place.OpenAsync(Listener, Limits);
    }

    public override async Task TearDownAsync()
    {
        await CloseAsync();
        if (_engine is not null)
        {
            await _engine.DisposeAsync();
        }

        if (_place is not null)
        {
            await _place.DisposeAsync();
        }
    }

    /// <summary>Disposes other resources of derived classes.</summary>
    protected virtual ValueTask CloseAsync() => default;

    protected async ValueTask ReopenAsync(StorageContractLimits? limits = null)
    {
        await _engine!.DisposeAsync();
        _engine = await _place!.OpenAsync(Listener, limits ?? Limits);
    }

    /// <summary>Returns an optional interface of the engine, or skips the case.</summary>
    protected T Require<T>()
        where T : class =>
        Engine.As<T>()
        ?? throw new CaseSkippedException(
            typeof(T).IsPublic ? $"The engine does not implement {typeof(T).Name}." : BuiltInOnly
        );

    protected void RequireBuiltIn() => SkipUnless(IsBuiltIn, BuiltInOnly);

    /// <summary>Asserts that there is an error message. A custom engine chooses its own words.</summary>
    protected void AssertMessage(string builtIn, string? message)
    {
        Assert.False(string.IsNullOrEmpty(message), "The error has no message.");
        if (IsBuiltIn)
        {
            Assert.Contains(builtIn, message, StringComparison.Ordinal);
        }
    }

    protected static byte[] B(string text) => Encoding.UTF8.GetBytes(text);

    protected ValueTask<CommitResult> CommitAsync(Action<Commit> build, PartitionId? p = null)
    {
        var commit = new Commit();
        build(commit);
        return Engine.CommitAsync(p ?? P, commit, Ct);
    }

    protected async ValueTask<ulong> CommittedAsync(Action<Commit> build, PartitionId? p = null)
    {
        var result = await CommitAsync(build, p);
        Assert.True(result.IsCommitted, $"{result.Status} {result.Rejection} {result.Reason}");
        return result.Revision.Number;
    }

    protected ValueTask<ulong> PutAsync(string key, string value, PartitionId? p = null) =>
        CommittedAsync(c => c.Put(B(key), B(value)), p);

    protected ValueTask<ulong> DeleteAsync(string key) => CommittedAsync(c => c.Delete(B(key)));

    protected async ValueTask<string?> GetAsync(string key, PartitionId? p = null) =>
        (await ReadAsync(key, p)).Value;

    protected async ValueTask<(string? Value, ulong Number)> ReadAsync(
        string key,
        PartitionId? p = null
    )
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await Engine.GetAsync(p ?? P, key, default, into, Ct);
        Assert.Equal(read.Length, into.WrittenCount);
        return read.Found
            ? (Encoding.UTF8.GetString(into.WrittenSpan), read.Number)
            : (null, read.Number);
    }

    protected async ValueTask<string[]> ScanAsync(KvRange range)
    {
        var page = await Engine.ScanAsync(P, range, default, Ct);
        return [.. page.Entries.Select(e => $"{e.Key}={Encoding.UTF8.GetString(e.Value.Span)}")];
    }

    protected async Task<List<KvChange>> WatchAsync(Revision after, int count)
    {
        var changes = new List<KvChange>();
        await foreach (var change in Engine.WatchAsync(P, after, Ct))
        {
            changes.Add(change);
            if (changes.Count == count)
            {
                break;
            }
        }

        return changes;
    }

    protected static EventRecord Message(string payload) =>
        new() { Kind = EventKind.Message, Payload = B(payload) };

    protected static void AddReady(
        Commit commit,
        string function,
        string payload,
        byte priority = EventPosition.NormalPriority,
        PartitionId? target = null
    ) =>
        commit.AddEvent(
            EventCondition.Always,
            default,
            target,
            B(function),
            EventState.Ready,
            0,
            priority,
            Message(payload)
        );

    protected async ValueTask<List<(EventPosition Position, string Payload)>> EventsAsync(
        string function,
        EventState state,
        PartitionId? p = null,
        EventPosition after = default,
        int limit = 1000
    )
    {
        var query = new EventQuery(function, state);
        var stored = await Engine.ReadEventsAsync(p ?? P, query, after, limit, Ct);
        return
        [
            .. stored.Select(e =>
                (
                    e.Position,
                    Encoding.UTF8.GetString(EventRecord.Decode(e.Record.Span)!.Payload.Span)
                )
            ),
        ];
    }
}
