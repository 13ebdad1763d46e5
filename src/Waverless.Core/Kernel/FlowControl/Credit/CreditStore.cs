using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Waverless.Kv;

namespace Waverless.Flow;

/// <summary>Keeps the ledger's accounts and clock in the metadata partition. Not thread-safe.</summary>
/// <remarks>
/// Each commit replaces the clock record on condition of its revision. A node that opens the ledger
/// thereby fences the previous one. Only accounts with recent reports stay in memory.
/// </remarks>
internal sealed class CreditStore(LimitParts parts)
{
    private const string Prefix = "credit/";
    private const int SweepRecordsMax = 512;

    private static readonly PartitionId Partition = new(PartitionId.MetadataApp, 0);
    private static readonly KvKey ClockKey = "credit-clock";
    private static readonly KvRange Records = KvRange.Prefix(Prefix, SweepRecordsMax);

    private readonly Dictionary<string, CreditAccount> _accounts = new(StringComparer.Ordinal);
    private readonly Dictionary<string, CreditAccount> _touched = new(StringComparer.Ordinal);
    private readonly Queue<string> _sweepOrder = new();
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private KvRange _unswept = Records;
    private ulong _revision;
    private long _offset;
    private long _leasesFrom;
    private long _committedAt;
    private long _sweptAt;
    private int _added;
    private bool _isOpen;

    public long Term { get; private set; }

    /// <summary>The ledger's time in ticks. It continues from one node to the next.</summary>
    public long Now => parts.Now + _offset;

    private ulong? Survivor => parts.Peers is null ? parts.BootId : null;

    /// <summary>Takes over the ledger, unless it is open.</summary>
    /// <param name="estimates">The ledger's time according to the monotonic clocks of nodes.</param>
    public async ValueTask OpenAsync(IEnumerable<LedgerTime> estimates)
    {
        if (_isOpen)
        {
            return;
        }

        var read = await ReadAsync(ClockKey);
        var stored = read.Found ? new LedgerTime(Field(0), Field(1)) : new(1, parts.Now);
        var time = read.Found ? await ResumeClockAsync(stored, Field(2), estimates) : stored;
        var offset = time.Ticks - parts.Now;
        _revision = read.Number;
        await CommitAsync(new Commit(), time);
        (Term, _offset, _isOpen) = (time.Term, offset, true);
        _leasesFrom = Now;

        long Field(int index) =>
            BinaryPrimitives.ReadInt64LittleEndian(_buffer.WrittenSpan[(index * sizeof(long))..]);
    }

    /// <summary>Discards the state in memory, which can differ from the store after a failure.</summary>
    public void Close()
    {
        _isOpen = false;
        _accounts.Clear();
        _touched.Clear();
        _sweepOrder.Clear();
    }

    // The hash bounds the length, and keeps the names of tenants out of the metadata.
    public static string KeyOf(BucketId bucket) =>
        bucket.Key is null
            ? Prefix + bucket.Limit
            : $"{Prefix}{bucket.Limit}/"
                + Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(bucket.Key)), 0, 16);

    public async ValueTask<CreditAccount> GetAsync(BucketId bucket)
    {
        var key = KeyOf(bucket);
        if (!_accounts.TryGetValue(key, out var account))
        {
            account = (await ReadAsync(key)).Found ? Decode(_buffer.WrittenSpan) : new();
            _accounts[key] = account;
            _sweepOrder.Enqueue(key);
            _added++;
        }

        return _touched[key] = account;
    }

    /// <summary>Stores the changed accounts, and confirms that this node still has the ledger.</summary>
    public async ValueTask SaveAsync()
    {
        // A sweep checks more records than were added since the last one, so garbage is bounded.
        for (
            ;
            _added >= SweepRecordsMax / 2 || Now - _sweptAt >= CreditTimes.Expiry;
            _sweptAt = Now
        )
        {
            _added = Math.Max(0, _added - (SweepRecordsMax / 2));
            await SweepAsync();
        }

        var (commit, now) = (new Commit(), Now);
        foreach (var (key, account) in _touched)
        {
            var isEmpty = account.IsEmpty(now);
            if (isEmpty && account.IsStored)
            {
                commit.Delete(Encoding.UTF8.GetBytes(key), KeyArea.System);
            }
            else if (!isEmpty && account.IsChanged)
            {
                commit.Put(Encoding.UTF8.GetBytes(key), account.Encode(), KeyArea.System);
            }

            (account.IsStored, account.IsChanged) = (!isEmpty, false);
        }

        _touched.Clear();
        if (commit.OperationCount > 0 || now - _committedAt >= CreditTimes.FenceInterval)
        {
            await CommitAsync(commit, new(Term, now));
        }
    }

    /// <summary>The system clock measures the time since the last commit only if no node has.</summary>
    private async Task<LedgerTime> ResumeClockAsync(
        LedgerTime stored,
        long storedUtc,
        IEnumerable<LedgerTime> estimates
    )
    {
        var gap = parts.Time.GetUtcNow().UtcTicks - storedUtc;
        var known = Latest(estimates.Append(new(Term, Now)));
        if (known is null && parts.Peers is { } peers)
        {
            gap -= StoreClock.SkewMaxMs * TimeSpan.TicksPerMillisecond;
            known = Latest(await peers.ReadTimesAsync());
        }

        return new(
            known is null ? stored.Term + 1 : stored.Term,
            Math.Max(stored.Ticks, known ?? (stored.Ticks + gap))
        );

        long? Latest(IEnumerable<LedgerTime> times) =>
            times.Where(time => time.Term == stored.Term).Max(time => (long?)time.Ticks);
    }

    private async Task SweepAsync()
    {
        var page = await parts.Engine.ScanAsync(
            Partition,
            _unswept,
            ReadOptions.System,
            CancellationToken.None
        );
        _unswept = page.Next is { } next ? Records.ContinueAt(next) : Records;
        foreach (var entry in page.Entries)
        {
            var key = Encoding.UTF8.GetString(entry.Key.Span);
            if (!_accounts.ContainsKey(key) && !_touched.ContainsKey(key))
            {
                _touched[key] = Decode(entry.Value.Span);
            }
        }

        for (var left = Math.Min(_sweepOrder.Count, SweepRecordsMax); left > 0; left--)
        {
            var key = _sweepOrder.Dequeue();
            var account = _touched[key] = _accounts[key];
            account.Expire(Now, Survivor);
            if (account.HasClaims)
            {
                _sweepOrder.Enqueue(key);
            }
            else
            {
                _accounts.Remove(key);
            }
        }
    }

    private CreditAccount Decode(ReadOnlySpan<byte> record)
    {
        var account = CreditAccount.Decode(record, _leasesFrom);
        account.Expire(Now, Survivor);
        return account;
    }

    private ValueTask<KvRead> ReadAsync(KvKey key)
    {
        _buffer.ResetWrittenCount();
        return parts.Engine.GetAsync(
            Partition,
            key,
            ReadOptions.System,
            _buffer,
            CancellationToken.None
        );
    }

    private async Task CommitAsync(Commit changes, LedgerTime time)
    {
        var (commit, clock, utc) = (
            new Commit(),
            new byte[3 * sizeof(long)],
            parts.Time.GetUtcNow()
        );
        BinaryPrimitives.WriteInt64LittleEndian(clock, time.Term);
        BinaryPrimitives.WriteInt64LittleEndian(clock.AsSpan(sizeof(long)), time.Ticks);
        BinaryPrimitives.WriteInt64LittleEndian(clock.AsSpan(2 * sizeof(long)), utc.UtcTicks);
        if (_revision == 0)
        {
            commit.RequireAbsent(ClockKey.Span, KeyArea.System);
        }
        else
        {
            commit.RequireRevision(ClockKey.Span, _revision, KeyArea.System);
        }

        commit.Put(ClockKey.Span, clock, KeyArea.System);
        commit.Append(changes);
        var result = await parts.Engine.CommitAsync(Partition, commit, CancellationToken.None);
        if (!result.IsCommitted)
        {
            throw new StorageException(
                StorageError.Unavailable,
                result.Reason ?? "Another node has taken over the granting of credit."
            );
        }

        (_revision, _committedAt) = (result.Revision.Number, time.Ticks);
    }
}
