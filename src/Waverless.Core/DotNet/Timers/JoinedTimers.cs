using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Jobs.Methods;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Sql;
using Waverless.Tenancy;
using Waverless.Transactions;

namespace Waverless.Timers;

/// <summary>The injected <see cref="ITimers"/>. In a run, it has the run's partition key.</summary>
internal sealed class JoinedTimers(Func<string> app, INodeSource node, IWorkOutbox? outbox)
    : JoinedService(node, outbox),
        ITimers
{
    private string? _key;

    public string App => app();

    private AppTimers Timers =>
        Commits.Contexts.Tenants is { } tenants && !tenants.Excluded.Contains(App)
            ? OfTenant(tenants.IdType)
        : Reader is { Call: { PartitionKey: { } key, App.Manifest.IsKeyed: true } } run
        && run.Address.App == App
        && (_key is null || PartitionKeyText.Encode(_key) == key)
            ? new(App, Commits, Ready, key)
            {
                NormalKey = key,
                OtherKey = KeySpellings.OtherOf(run.Call) ?? key,
            }
        : InScope(new AppTimers(App, Commits, Ready, _key));

    public ITimers OutsideTransaction() => (ITimers)With(null);

    public ITimers ForKey(string partitionKey)
    {
        ArgumentException.ThrowIfNullOrEmpty(partitionKey);
        var copy = (JoinedTimers)MemberwiseClone();
        copy._key = partitionKey;
        return copy;
    }

    public ValueTask<CommitResult> SetAsync(
        NamedTimer timer,
        int partition = 0,
        CancellationToken ct = default
    ) =>
        Joins(out var run, isSend: false)
            ? ChangeAsync(run, new KvBatch().SetTimer(timer), partition)
            : Timers.SetAsync(timer, partition, ct).EnsureCommittedAsync(CancellationToken.None);

    public ValueTask<CommitResult> DeleteAsync(
        string name,
        int partition = 0,
        CancellationToken ct = default
    ) =>
        Joins(out var run, isSend: false)
            ? ChangeAsync(run, new KvBatch().DeleteTimer(name), partition)
            : Timers.DeleteAsync(name, partition, ct).EnsureCommittedAsync(CancellationToken.None);

    public ValueTask<bool> SetGroupAsync(
        string group,
        IEnumerable<NamedTimer> timers,
        int partition = 0,
        CancellationToken ct = default
    )
    {
        RefuseIfJoined("set a group of timers");
        return Timers.SetGroupAsync(group, timers, partition, ct);
    }

    public ValueTask<CommitResult> FireNowAsync(
        string name,
        int partition = 0,
        CancellationToken ct = default
    )
    {
        RefuseIfJoined("fire a timer");
        return Timers
            .FireNowAsync(name, partition, ct)
            .EnsureCommittedAsync(CancellationToken.None);
    }

    public ValueTask<TimerJob?> GetLastJobAsync(
        string name,
        int partition = 0,
        CancellationToken ct = default
    ) => Timers.GetLastJobAsync(name, partition, ct);

    public async ValueTask<TimerState?> GetAsync(
        string name,
        int partition = 0,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var stored = await Timers.GetAsync(name, partition, ct);
        if (Reader is not { } run || !IsOf(run, partition))
        {
            return stored;
        }

        var tenant = Timers.Tenant;
        var key = TimerKeys.TimerOf(
            TimerNames.Stored(name, tenant),
            Timers.Locate(partition).Scope
        );
        return await InspectAsync(
            run,
            writes => FindChange(writes, key, tenant, out var changed) ? changed : stored
        );
    }

    public async ValueTask<IReadOnlyList<TimerState>> ListAsync(
        TimerState? after = null,
        int limit = int.MaxValue,
        int partition = 0,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        return
            Reader is { } run
            && IsOf(run, partition)
            && await InspectAsync(run, writes => FindChange(writes, null, null, out _))
            ? throw Refusal(run, "list timers after a change of timers")
            : await Timers.ListAsync(after, limit, partition, ct);
    }

    /// <summary>Finds the last uncommitted change of a timer, or with null of any timer.</summary>
    private static bool FindChange(
        AtomicBuffer? writes,
        byte[]? key,
        string? tenant,
        out TimerState? state
    )
    {
        (state, var isFound) = (null, false);
        var reader = (writes?.Buffered ?? new Commit()).Read();
        while (reader.TryRead(out var one))
        {
            if (
                one is { Area: KeyArea.System, Tag: CommitTag.Put or CommitTag.Delete }
                && (key is null ? TimerKeys.IsTimer(one.Key) : one.Key.SequenceEqual(key))
            )
            {
                (state, isFound) = (
                    one.Tag == CommitTag.Put
                        ? AppTimers.State(one.Key, one.Value, tenant, nowMs: 0)
                        : null,
                    true
                );
            }
        }

        return isFound;
    }

    private AppTimers OfTenant(Type? idType)
    {
        var given = _key is null ? null : TenantSettings.Respell(TenantIds.Encode(_key), idType);
        var key = AmbientTenant.As(idType).Demand(nameof(ITimers), given);
        return InScope(new AppTimers(App, Commits, Ready, FairnessKeys.Of(key)));
    }

    private bool IsOf(FunctionContext run, int partition)
    {
        var (home, scope) = Timers.Locate(partition);
        return home == run.Call.Home && (scope is null || scope == run.Call.PartitionKey);
    }

    private ValueTask<CommitResult> ChangeAsync(
        FunctionContext? run,
        KvBatch batch,
        int partition
    ) =>
        run is null ? throw Refusal(null, "change timers")
        : IsOf(run, partition) ? run.CommitAsync(batch)
        : throw Refusal(run, "change the timers of another app, partition or partition key");
}
