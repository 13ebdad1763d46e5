using System.Buffers.Binary;
using System.Text;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>
/// The history of a workflow, stored as records in the system area of its partition. The records are
/// numbered from 0 without gaps. Inputs that the workflow has not received yet are in the last
/// records. Changes stay in memory until <see cref="WriteTo"/> adds them to a commit.
/// </summary>
/// <param name="function">Name of the workflow's function.</param>
/// <param name="id">Id of the workflow.</param>
internal sealed class WorkflowRecords(string function, string id)
{
    /// <summary>
    /// What a workflow waits for while its records still contain the history of an earlier run.
    /// </summary>
    public const string Restarting = "restart";

    /// <summary>
    /// New items are appended to the last record while that record is smaller than this number of
    /// bytes.
    /// </summary>
    private const int AppendThreshold = 1024;

    private readonly byte[] _prefix = HistoryOf(function, id);
    private readonly List<HistoryRecord> _records = [];
    private readonly HashSet<string> _causes = new(StringComparer.Ordinal);

    // _stored is the number of records in the store. _unchanged is the number of leading records that do not
    // have to be written again.
    private int _stored;
    private int _unchanged;

    /// <summary>Inputs that are held back because the workflow's code cannot run at present.</summary>
    public List<HistoryItem> Waiting { get; } = [];

    /// <summary>Number of stored items that are not waiting.</summary>
    public int ReceivedCount { get; private set; }

    /// <summary>Number of characters in the stack traces of the waiting inputs.</summary>
    public long WaitingTraceChars { get; private set; }

    /// <summary>Size of all records in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>Returns the prefix of the keys that store the history of a workflow.</summary>
    public static byte[] HistoryOf(string function, string id) =>
        Encoding.UTF8.GetBytes($"workflow-history/{function}/{id}/");

    /// <summary>Returns the initial status of a workflow.</summary>
    public static Workflow Starting(FunctionAddress function, string id, DateTimeOffset now) =>
        new()
        {
            Id = id,
            Function = function,
            CreatedAt = now,
            ChangedAt = now,
            WaitsFor = ["start"],
        };

    /// <summary>Reads the input of the workflow. Null if it has not started or is damaged.</summary>
    public async ValueTask<ReadOnlyMemory<byte>?> ReadInputAsync(RecordReader store)
    {
        var items = new List<HistoryItem>();
        return
            await store.ReadRecordAsync(KeyOf(0), CancellationToken.None) is { } first
            && HistoryRecord.Decode(first, items, _causes) is not null
            ? items.Find(item => item.Kind == HistoryKind.Started)?.Data
            : null;
    }

    /// <summary>Reads the records. Returns the items that the workflow's code has received.</summary>
    /// <exception cref="InvocationRefusedException">The history is damaged.</exception>
    public async ValueTask<List<HistoryItem>> LoadAsync(RecordReader store, CancellationToken ct)
    {
        // Most histories consist of a single record. Read records 0 and 1 by key, which is faster
        // than a scan, and scan only if record 1 exists.
        var history = new List<HistoryItem>();
        if (await store.ReadRecordAsync(KeyOf(0), ct) is not { } first)
        {
            return history;
        }

        if (await store.ReadRecordAsync(KeyOf(1), ct) is null)
        {
            Add(first, history);
            return history;
        }

        foreach (var entry in await store.ReadRecordsAsync(_prefix, ct))
        {
            Add(entry.Value, history);
        }

        return history;
    }

    /// <summary>Reads the records with received items from a number on.</summary>
    public async ValueTask<List<ReadOnlyMemory<byte>>> ReadReceivedAsync(
        RecordReader store,
        int first
    )
    {
        var range = KvRange.Prefix(new KvKey(_prefix)) with { From = new KvKey(KeyOf(first)) };
        var entries = await store.ReadRangeAsync(range, CancellationToken.None);
        return [.. entries.Select(entry => entry.Value).TakeWhile(stored => !IsWaiting(stored))];
    }

    /// <summary>Returns the items in such records.</summary>
    /// <exception cref="InvocationRefusedException">The history is damaged.</exception>
    public List<HistoryItem> Decode(List<ReadOnlyMemory<byte>> records)
    {
        List<HistoryItem> items = [];
        records.ForEach(stored => Add(stored, items));
        return items;
    }

    /// <summary>
    /// Returns whether the stored history equals the history in this object. Compares only the end
    /// of the history. Every change appends the id of the event that caused it, so different
    /// histories have different ends.
    /// </summary>
    public async ValueTask<bool> AreStoredAsync(RecordReader store, CancellationToken ct) =>
        await store.ReadRecordAsync(KeyOf(_records.Count - 1), ct) is { } last
        && last.Span.SequenceEqual(_records[^1].Bytes)
        && await store.ReadRecordAsync(KeyOf(_records.Count), ct) is null;

    /// <summary>
    /// Returns whether the history contains items that were added while the given event was processed.
    /// </summary>
    public bool HasRecorded(string cause) => _causes.Contains(cause);

    /// <summary>
    /// Appends a step that the workflow's code has started, or an input that the code has received.
    /// <see cref="Waiting"/> must be empty.
    /// </summary>
    public void Append(string cause, HistoryItem item) => Append(cause, item, isWaiting: false);

    /// <summary>Adds an input that the workflow's code will receive later.</summary>
    public void AppendWaiting(string cause, HistoryItem input)
    {
        Append(cause, input, isWaiting: true);
        Waiting.Add(input);
        WaitingTraceChars += input.StackTrace?.Length ?? 0;
    }

    /// <summary>Removes the records with inputs that the workflow has not received yet.</summary>
    public void RemoveWaiting() =>
        RemoveFrom(_records.FindLastIndex(record => !record.IsWaiting) + 1);

    /// <summary>Removes the complete history.</summary>
    public void RemoveAll() => RemoveFrom(0);

    /// <summary>
    /// Makes <see cref="WriteTo"/> write unchanged records too, so that all records get an expiry time.
    /// </summary>
    public void Rewrite() => _unchanged = 0;

    /// <summary>Adds the changes to a commit.</summary>
    /// <param name="commit">The commit.</param>
    /// <param name="lifetime">Time after which the written records expire. Null for never.</param>
    public void WriteTo(Commit commit, TimeSpan? lifetime = null)
    {
        for (var number = _unchanged; number < _records.Count; number++)
        {
            var bytes = _records[number].Bytes;
            if (lifetime is { } time)
            {
                commit.PutFor(KeyOf(number), bytes, (long)time.TotalMilliseconds, KeyArea.System);
            }
            else
            {
                commit.Put(KeyOf(number), bytes, KeyArea.System);
            }
        }

        for (var number = _records.Count; number < _stored; number++)
        {
            commit.Delete(KeyOf(number), KeyArea.System);
        }

        _stored = _unchanged = _records.Count;
    }

    private static bool IsWaiting(ReadOnlyMemory<byte> stored) => stored.Span is [_, not 0, ..];

    private void Add(ReadOnlyMemory<byte> stored, List<HistoryItem> history)
    {
        var items = IsWaiting(stored) ? Waiting : history;
        var known = Waiting.Count;
        _records.Add(
            HistoryRecord.Decode(stored, items, _causes)
                ?? throw new InvocationRefusedException(
                    InvocationStatus.StorageFailed,
                    $"The history of the workflow '{WorkflowIds.Local(id)}' of '{function}' is damaged."
                )
        );
        Bytes += stored.Length;
        ReceivedCount = history.Count;
        WaitingTraceChars += Waiting.Skip(known).Sum(item => item.StackTrace?.Length ?? 0);
        _stored = _unchanged = _records.Count;
    }

    private void Append(string cause, HistoryItem item, bool isWaiting)
    {
        if (
            _records is not [.., { Bytes.Length: < AppendThreshold } last]
            || last.IsWaiting != isWaiting
        )
        {
            _records.Add(last = new HistoryRecord(isWaiting));
            Bytes += last.Bytes.Length;
        }

        var before = last.Bytes.Length;
        last.Append(cause, item);
        Bytes += last.Bytes.Length - before;
        _causes.Add(cause);
        ReceivedCount += isWaiting ? 0 : 1;
        _unchanged = Math.Min(_unchanged, _records.Count - 1);
    }

    private void RemoveFrom(int first)
    {
        for (var number = first; number < _records.Count; number++)
        {
            Bytes -= _records[number].Bytes.Length;
        }

        _records.RemoveRange(first, _records.Count - first);
        _unchanged = Math.Min(_unchanged, first);
        Waiting.Clear();
        (ReceivedCount, WaitingTraceChars) = (first == 0 ? 0 : ReceivedCount, 0);
    }

    private byte[] KeyOf(int number)
    {
        var key = new byte[_prefix.Length + sizeof(int)];
        _prefix.CopyTo(key, 0);
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(_prefix.Length), number);
        return key;
    }
}
