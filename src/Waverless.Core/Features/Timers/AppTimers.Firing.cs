using System.Buffers;
using System.Text;
using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Jobs.Methods;
using Waverless.Kv;

namespace Waverless.Timers;

// Fires timers on request, and finds their last jobs.
internal sealed partial class AppTimers
{
    public async ValueTask<CommitResult> FireNowAsync(
        string name,
        int partition = 0,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        return await FindAsync(name, partition, ct) is var (home, key, timer)
            ? await FireAsync(home, key, timer, ct)
            : CommitResult.Rejected(
                CommitRejection.NotDeliverable,
                $"The app '{app}' has no timer '{name}'. Set the timer before you fire it."
            );
    }

    public async ValueTask<TimerJob?> GetLastJobAsync(
        string name,
        int partition = 0,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        if (await FindAsync(name, partition, ct) is not var (home, key, timer))
        {
            return null;
        }

        if (
            commits.Catalog.TryFind(app, timer.Function, out var function)
            && !TimerJobs.AppliesTo(commits, function.Address, key)
        )
        {
            throw new NotSupportedException(
                $"The timer '{name}' enqueues no jobs of its own. Declare '{function.Address}' with [Job] "
                    + "and without [EachTenant], or find its runs in the history."
            );
        }

        return await TimerJobs.FindLastAsync(new(commits.Engine, home), key) is { } id
            ? new(id.ToString(), DateTimeOffset.FromUnixTimeMilliseconds(id.CreatedMs))
            : null;
    }

    /// <summary>
    /// Fires a timer now, without changing its schedule. Returns null if the function has no such timer.
    /// </summary>
    /// <param name="function">Name of the function that the timer runs.</param>
    /// <param name="name">
    /// Name of the timer, as <c>KEY/NAME</c> if it has a partition key. Null for the declared timer.
    /// </param>
    /// <param name="partition">Number of the timer's partition.</param>
    /// <param name="ct">Cancels the operation.</param>
    public async ValueTask<CommitResult?> FireAsync(
        string function,
        string? name,
        int partition,
        CancellationToken ct
    )
    {
        if (Encoding.UTF8.GetByteCount(name ?? function) > 2 * TimerLimits.NameBytesMax)
        {
            return null;
        }

        await commits.OpenAsync(ready, app, ct);
        var (home, into) = (Locate(partition).Home, new ArrayBufferWriter<byte>());
        var key = TimerKeys.TimerOf(name ?? function, isDeclared: name is null);
        await commits.Engine.GetAsync(home, new KvKey(key), ReadOptions.System, into, ct);
        if (
            into.WrittenCount == 0
            && Layout is { IsKeyed: true } layout
            && name?.Split('/', 2) is [var scope, var rest]
        )
        {
            (home, key) = (
                layout.IdOfValue(scope),
                TimerKeys.TimerOf(rest, PartitionKeyText.Normalize(scope))
            );
            await commits.Engine.GetAsync(home, new KvKey(key), ReadOptions.System, into, ct);
        }

        if (
            TimerRecord.Decode(into.WrittenSpan) is not { } timer
            || timer.Function != function
            || (AmbientTenant.Current.Key is { } tenant && timer.PartitionKey != tenant)
        )
        {
            return null;
        }

        return await FireAsync(home, key, timer, ct);
    }

    private ValueTask<CommitResult> FireAsync(
        PartitionId home,
        byte[] key,
        TimerRecord timer,
        CancellationToken ct
    )
    {
        var commit = new Commit();
        var nowMs = commits.NowMs;
        FiringCommit.AddEvent(commit, commits, home, key, timer, nowMs, missed: 0, nowMs);
        return commits.CommitAsync(app, home, commit, default, ct);
    }

    /// <summary>Finds a timer that code has set, or else a declared timer. Null if there is none.</summary>
    private async ValueTask<(PartitionId, byte[], TimerRecord)?> FindAsync(
        string name,
        int partition,
        CancellationToken ct
    )
    {
        TimerKeys.CheckName(name);
        var tenant = Tenant;
        await commits.OpenAsync(ready, app, ct);
        var (home, scope) = Locate(partition);
        var own = TimerKeys.TimerOf(TimerNames.Stored(name, tenant), scope);

        // A declared timer belongs to no key or tenant.
        var declared =
            ownKey is null && tenant is null ? TimerKeys.TimerOf(name, isDeclared: true) : null;
        foreach (var key in new[] { own, TimerNames.SharedKeyOf(own, tenant), declared })
        {
            if (
                key is not null
                && await new RecordReader(commits.Engine, home).ReadRecordAsync(key, ct)
                    is { } value
                && TimerRecord.Decode(value.Span) is { Due: null } timer
            )
            {
                return (home, key, timer);
            }
        }

        return Respelled is { } respelled ? await respelled.FindAsync(name, partition, ct) : null;
    }
}
