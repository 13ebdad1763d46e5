using System.Buffers;
using System.Text;
using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>Gives host code access to the timers of an app.</summary>
internal sealed class AppTimers(string app, CommitPipeline commits, NodeReadiness ready) : ITimers
{
    public string App => app;

    public ValueTask<CommitResult> SetAsync(
        NamedTimer timer,
        int partition = 0,
        CancellationToken ct = default
    )
    {
        using var outside = CallerContext.Suspend();
        ArgumentNullException.ThrowIfNull(timer);
        return ChangeAsync(new KvBatch().SetTimer(timer), partition, ct);
    }

    public ValueTask<CommitResult> DeleteAsync(
        string name,
        int partition = 0,
        CancellationToken ct = default
    )
    {
        using var outside = CallerContext.Suspend();
        return ChangeAsync(new KvBatch().DeleteTimer(name), partition, ct);
    }

    public async ValueTask<TimerState?> GetAsync(
        string name,
        int partition = 0,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        TimerKeys.CheckName(name);
        await ready.EnsureOpen().OrCancelledAsync(ct);
        var key = TimerKeys.TimerOf(name, isDeclared: false);
        var into = new ArrayBufferWriter<byte>();
        var read = await commits.Engine.GetAsync(
            Partition(partition),
            new KvKey(key),
            ReadOptions.System,
            into,
            ct
        );
        return read.Found ? State(key, into.WrittenSpan) : null;
    }

    public async ValueTask<IReadOnlyList<TimerState>> ListAsync(
        TimerState? after = null,
        int limit = 100,
        int partition = 0,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        await ready.EnsureOpen().OrCancelledAsync(ct);
        var range = KvRange.Prefix(new KvKey(TimerKeys.All.ToArray()), limit);
        if (after is not null)
        {
            // Appending a zero byte to a key gives the next possible key in sort order.
            byte[] from = [.. TimerKeys.TimerOf(after.Timer.Name, after.IsDeclared), 0];
            range = range with { From = new KvKey(from) };
        }

        var found = new List<TimerState>();
        while (true)
        {
            var page = await commits.Engine.ScanAsync(
                Partition(partition),
                range,
                ReadOptions.System,
                ct
            );
            foreach (var entry in page.Entries)
            {
                if (State(entry.Key.Span, entry.Value.Span) is { } state)
                {
                    found.Add(state);
                }
            }

            if (page.Next is not { } next || found.Count >= limit)
            {
                return found;
            }

            range = range with { From = next, Limit = limit - found.Count };
        }
    }

    /// <summary>
    /// Fires a timer now, without changing its schedule. Returns null if the function has no such timer.
    /// </summary>
    /// <param name="function">Name of the function that the timer runs.</param>
    /// <param name="name">Name of the timer. Null for the timer that the function declares.</param>
    /// <param name="partition">Number of the timer's partition.</param>
    /// <param name="ct">Cancels the operation.</param>
    public async ValueTask<CommitResult?> FireAsync(
        string function,
        string? name,
        int partition,
        CancellationToken ct
    )
    {
        if (Encoding.UTF8.GetByteCount(name ?? function) > TimerLimits.NameBytesMax)
        {
            return null;
        }

        await ready.EnsureOpen().OrCancelledAsync(ct);
        var (home, into) = (Partition(partition), new ArrayBufferWriter<byte>());
        var key = TimerKeys.TimerOf(name ?? function, isDeclared: name is null);
        await commits.Engine.GetAsync(home, new KvKey(key), ReadOptions.System, into, ct);
        if (TimerRecord.Decode(into.WrittenSpan) is not { } timer || timer.Function != function)
        {
            return null;
        }

        var (commit, nowMs) = (new Commit(), commits.Jobs.NowMs);
        FiringCommit.AddEvent(commit, key, timer, nowMs, missed: 0, nowMs);
        return await commits.CommitAsync(app, home, commit, default, ct);
    }

    private static TimerState? State(ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored) =>
        TimerRecord.Decode(stored) is { } record
            ? new TimerState(
                new NamedTimer(TimerKeys.NameOf(key), record.Function, record.When)
                {
                    Payload = record.Payload,
                },
                DateTimeOffset.FromUnixTimeMilliseconds(record.NextMs),
                TimerKeys.IsDeclared(key)
            )
            : null;

    private async ValueTask<CommitResult> ChangeAsync(
        KvBatch batch,
        int partition,
        CancellationToken ct
    )
    {
        var home = Partition(partition);
        await ready.EnsureOpen().OrCancelledAsync(ct);
        var origin = default(CommitOrigin) with { Timers = batch.Timers };
        return await commits.CommitAsync(app, home, batch.Commit, origin, ct);
    }

    private PartitionId Partition(int number)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(number, "partition");
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(
            number,
            PartitionId.CountMax,
            "partition"
        );
        return new PartitionId(app, number);
    }
}
