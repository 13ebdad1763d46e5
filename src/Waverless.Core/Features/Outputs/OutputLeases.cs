using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Outputs;

/// <summary>Deletes an output after the status of its work has expired.</summary>
/// <remarks>The items have no deadlines, because their work can run for years, or be retried.</remarks>
internal sealed class OutputLeases(CommitPipeline commits, JobRuns jobs)
    : RecordKind(OutputAddress.LeasePrefix, RecordExport.None, null),
        IRenewableKind
{
    public const long RecheckMs = TimeSpan.MillisecondsPerMinute;

    private static WorkKind Cleanup { get; } =
        new("output", "Deleting expired output of app", "The output uses space.");

    public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
        owner.Is(OutputAddress.Parse(record.Key).Tenant);

    public override bool CanEraseDeadline(RecordOwner owner, ReadOnlySpan<byte> key) =>
        owner.Is(OutputAddress.Parse(new(key.ToArray())).Tenant).IsOwned;

    public async ValueTask<long?> RenewAsync(PartitionId partition, KvKey key)
    {
        var (address, soon) = (OutputAddress.Parse(key), commits.NowMs + RecheckMs);
        if (
            commits.Catalog.Apps.GetValueOrDefault(partition.App)
                is not { LayoutGate.IsChanging: false } app
            || commits.Lockouts.FindRefusal(partition.App, address.Tenant) is not null
        )
        {
            return soon;
        }

        try
        {
            var home = address.HomeIn(app.Partitions);
            if (home != partition)
            {
                return null;
            }

            if (await FindEndAsync(app, address) is { } end)
            {
                // A status can stay after its retention time, and is then checked less and less often.
                var expiryMs = (end + jobs.Records.Retention).ToUnixTimeMilliseconds();
                var overdueMs = Math.Clamp(
                    commits.NowMs - expiryMs,
                    0,
                    TimeSpan.MillisecondsPerDay
                );
                return Math.Max(soon + overdueMs, expiryMs);
            }

            await DeleteAsync(home, address);
            jobs.Tasks.Health.Clear(Cleanup, partition.App);
            return null;
        }
        catch (Exception failure) when (failure is StorageException or KvWriteException)
        {
            jobs.Tasks.Health.Fail(Cleanup, partition.App, failure.Message);
            return soon;
        }
    }

    /// <summary>Returns the earliest possible end of the work. Null if the work no longer exists.</summary>
    private async ValueTask<DateTimeOffset?> FindEndAsync(DeployedApp app, OutputAddress address)
    {
        if (address.Function is not "")
        {
            var location = new WorkflowLocation(
                commits.Engine,
                app.Partitions,
                new(app.Manifest.Name, address.Function),
                address.Id
            );
            return
                (await location.ReadAsync(default)).Status is { } run
                && run.CreatedAt.ToUnixTimeMilliseconds() == address.CreatedMs
                ? run.EndedAt ?? commits.Now
                : null;
        }

        for (var number = 0; number < JobScan.PartitionsOf(app.Partitions); number++)
        {
            if (
                await jobs.ReadAsync(new(address.Id, app.Partitions.IdOf(number)), default) is
                ({ } job, _)
            )
            {
                return job.EndedAt ?? commits.Now;
            }
        }

        return null;
    }

    private async Task DeleteAsync(PartitionId home, OutputAddress address)
    {
        while (
            (await commits.Engine.ScanAsync(home, address.All, ReadOptions.System, default)).Entries
                is [_, ..] entries
        )
        {
            var commit = new Commit();
            foreach (var entry in entries)
            {
                commit.Delete(entry.Key.Span, KeyArea.System);
            }

            if (
                await commits.CommitQuietlyAsync(home, commit, default) is
                { IsCommitted: false } result
            )
            {
                throw new KvWriteException(result);
            }
        }
    }
}
