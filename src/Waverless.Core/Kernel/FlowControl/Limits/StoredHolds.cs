using System.Buffers;
using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Flow;

/// <summary>
/// Carries the delays, circuits and short rates of a single node over a restart, for buckets that do not
/// use the ledger. The caller holds the limiter's lock, except for <see cref="LoadAsync"/>.
/// </summary>
internal sealed class StoredHolds(LimitParts parts)
{
    /// <summary>Number of holds from which those of further keys are not stored.</summary>
    private const int HoldsMax = 1024;

    private const byte Format = 1;
    private const string AnyKey = "/*";
    private const string Subject = "named limits";

    private static readonly PartitionId Partition = new(PartitionId.MetadataApp, 0);
    private static readonly KvKey Key = "limit-holds";

    private readonly Dictionary<string, Hold> _holds = new(StringComparer.Ordinal);
    private TaskCompletionSource? _saving;
    private long _restoreUntil;
    private bool _isChanged;

    /// <summary>Reads the record. Called before the first run.</summary>
    public async Task LoadAsync(CancellationToken ct)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var read = await parts.Engine.GetAsync(Partition, Key, ReadOptions.System, bytes, ct);
        using var reader = new BinaryReader(new MemoryStream(bytes.WrittenSpan.ToArray()));
        if (!read.Found || reader.ReadByte() != Format)
        {
            return;
        }

        var gap = Math.Max(0, parts.Time.GetUtcNow().UtcTicks - reader.ReadInt64());
        for (var count = reader.ReadInt32(); count > 0; count--)
        {
            var (id, left, span) = (reader.ReadString(), reader.ReadInt64(), reader.ReadInt64());
            var until = parts.Now + (span > 0 ? Math.Max(left - gap, span) : left - gap);
            var hold = _holds[id] = new(until, 0, reader.ReadBoolean());
            _restoreUntil = Math.Max(_restoreUntil, hold.KeptUntil);
            _isChanged |= span > 0;
        }
    }

    /// <summary>Applies the stored hold to a new bucket.</summary>
    public void Restore(LimitBucket bucket, long now)
    {
        if (bucket.Key is null)
        {
            bucket.Limit.KeysHeldUntil = _holds.GetValueOrDefault(IdOf(bucket) + AnyKey).Until;
        }

        if (now < _restoreUntil && HoldOf(bucket) is var hold && now < hold.KeptUntil)
        {
            // The breaker can have another pause than before the restart.
            (bucket.HeldUntil, bucket.IsOpen, bucket.OpenedAt) = (hold.Until, hold.IsOpen, now);
            bucket.Configure(parts);
        }
    }

    /// <summary>Stores a bucket's delay and circuit in the background.</summary>
    public void Update(LimitBucket bucket)
    {
        if (bucket.Credit is null)
        {
            Set(bucket, HoldOf(bucket) with { Until = bucket.HeldUntil, IsOpen = bucket.IsOpen });
        }
    }

    public void UpdateKeys(LimitState limit) =>
        Set(limit.Total, new(limit.KeysHeldUntil, 0, false), AnyKey);

    /// <summary>Ends the holds of a limit, also those that no bucket has restored. Takes the lock.</summary>
    public void End(string limit)
    {
        using var locked = parts.Gate.EnterScope();
        var prefix = CreditStore.KeyOf(new(limit, null)) + "/";
        foreach (var (id, hold) in _holds.ToList())
        {
            if (hold.Until > parts.Now && $"{id}/".StartsWith(prefix, StringComparison.Ordinal))
            {
                (_holds[id], _isChanged) = (hold with { Until = parts.Now }, true);
            }
        }

        StartSave();
    }

    /// <summary>Records that a limit's short rates must count as used up after a crash.</summary>
    public void MarkInUse(LimitState limit)
    {
        var span = Math.Max(SpanOf(limit.Settings?.Rate), SpanOf(limit.Settings?.RatePerKey));
        Set(limit.Total, HoldOf(limit.Total) with { Span = parts.IsClockFrozen ? 0 : span });

        long SpanOf(LimitRate? rate)
        {
            var period = rate?.Period.Ticks ?? 0;
            var window = period + LimitBucket.MarginOf(period, parts);
            return CreditTimes.IsLong(window) ? 0 : window;
        }
    }

    /// <summary>Stores when the short rates are free again.</summary>
    public async Task StopAsync(IEnumerable<LimitState> limits)
    {
        foreach (var limit in limits)
        {
            if (HoldOf(limit.Total) is { Span: > 0 } hold)
            {
                var last = limit.Buckets.Max(one =>
                    one.Window.Entries is [.., var end] ? end.At : 0
                );
                Set(limit.Total, new(Math.Max(hold.Until, last + hold.Span), 0, hold.IsOpen));
            }
        }

        StartSave();
        try
        {
            var saved = _saving?.Task ?? Task.CompletedTask;
            await saved.WithinAsync(CreditTimes.RequestTimeout, parts.Time);
        }
        catch (TimeoutException late)
        {
            parts.Tasks.Health.Interrupt(late);
        }
    }

    private static string IdOf(LimitBucket bucket) =>
        CreditStore.KeyOf(new(bucket.Limit.Name, bucket.Key));

    private Hold HoldOf(LimitBucket bucket) => _holds.GetValueOrDefault(IdOf(bucket));

    private void Set(LimitBucket bucket, Hold hold, string suffix = "")
    {
        var (id, now) = (IdOf(bucket) + suffix, parts.Now);
        foreach (var (other, old) in _holds)
        {
            if (old.Span == 0 && old.KeptUntil <= now)
            {
                _holds.Remove(other);
            }
        }

        var fits = _holds.TryGetValue(id, out var known) || _holds.Count < HoldsMax;
        if (hold != known && (fits || bucket.Key is null))
        {
            (_holds[id], _isChanged) = (hold, true);
            StartSave();
        }
    }

    private void StartSave()
    {
        if (_isChanged && _saving is null)
        {
            _saving = new(TaskCreationOptions.RunContinuationsAsynchronously);
            parts.Tasks.Start(SaveAsync);
        }
    }

    private Task<bool> SaveAsync()
    {
        var isUnsaved = false;
        return new BackgroundLoop(parts.Tasks.Delays, TimeSpan.FromTicks(CreditTimes.RetryDelay))
        {
            Work = (parts.Tasks.Health, LimitWork.Holds, Subject),
            IsTransient = _ => true,
        }.RunAsync(async () =>
        {
            if (NextCommit(repeats: isUnsaved && !parts.Tasks.IsStopping) is not { } commit)
            {
                return Round.Done;
            }

            isUnsaved = true;
            var result = await parts.Engine.CommitAsync(Partition, commit, CancellationToken.None);
            isUnsaved = !result.IsCommitted;
            return isUnsaved
                ? Round.Failed(result.Reason ?? "The commit was rejected.")
                : Round.Again;
        });
    }

    private Commit? NextCommit(bool repeats)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        lock (parts.Gate)
        {
            if (!_isChanged && !repeats)
            {
                _saving!.SetResult();
                _saving = null;
                return null;
            }

            _isChanged = false;
            var now = parts.Now;
            writer.Write(Format);
            writer.Write(parts.Time.GetUtcNow().UtcTicks);
            writer.Write(_holds.Count);
            foreach (var (id, hold) in _holds)
            {
                writer.Write(id);
                writer.Write(hold.Until - now);
                writer.Write(hold.Span);
                writer.Write(hold.IsOpen);
            }
        }

        var commit = new Commit();
        commit.Put(Key.Span, bytes.ToArray(), KeyArea.System);
        return commit;
    }

    /// <param name="Until">End of the delay or pause.</param>
    /// <param name="Span">Time without runs after the next start of the node.</param>
    /// <param name="IsOpen">Whether the circuit is open.</param>
    private readonly record struct Hold(long Until, long Span, bool IsOpen)
    {
        public long KeptUntil => Until + (IsOpen ? LimitBucket.CircuitIdleMax : 0);
    }
}
