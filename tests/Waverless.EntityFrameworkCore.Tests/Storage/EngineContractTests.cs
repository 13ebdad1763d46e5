using Waverless.Cluster.Leases;
using Waverless.Contracts;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage;
using Waverless.Testing.Contracts;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>Runs the storage contract on engines that load their partitions from the tables.</summary>
public sealed class EngineContractTests(Databases databases)
{
    public static TheoryData<string, string> Cases =>
        [
            .. from name in new StorageEngineContract(() => null!).Cases
            where name.Split('.')[0] is not ("MaintenanceContract" or "TransferContract")
            where !name.Contains("token_secret", StringComparison.Ordinal)
            where DeepRun.IsSelected || name.StartsWith("ReopenContract.", StringComparison.Ordinal)
            where DeepRun.IsSelected || !name.Contains("maximum_number", StringComparison.Ordinal)
            from provider in (string[])["sqlite", "mariadb", "npgsql"]
            select (provider, name),
        ];

    [FullRunTheory, MemberData(nameof(Cases))]
    public async Task The_contract_holds(string provider, string name)
    {
        await using var first = await LogRig.CreateAsync(databases, provider);
        var contract = new StorageEngineContract(() => new Place(databases, provider))
        {
            Timeout = ShippedCases.Timeout,
        };
        await contract.PassAsync(name);
    }

    private sealed class Place(Databases databases, string provider) : StoragePlace
    {
        private LogRig? _rig;

        public override async ValueTask<IStorageEngine> OpenAsync(
            ICommitListener listener,
            StorageContractLimits limits
        )
        {
            _rig ??= await LogRig.CreateAsync(databases, provider);
            var log = await _rig.OwnAsync(1);
            var engine = new MemoryStorageEngine(
                new StorageLimits
                {
                    Kv = limits.Kv,
                    ChangeLogCommitsMax = limits.ChangeLogCommitsMax,
                    PendingCommitsMax = limits.PendingCommitsMax,
                }
            );
            ((ILoggedEngine)engine).UseLog(new LogSource { Log = log, CheckpointEntries = 3 });
            await engine.OpenAsync(listener, Time, CancellationToken.None);
            int[] shards = [.. Enumerable.Range(0, IClusterRegistry.ShardCount)];
            foreach (var head in await log.FindAsync(shards, CancellationToken.None))
            {
                await ((ILoggedEngine)engine).LoadAsync(head, CancellationToken.None);
            }

            return engine;
        }

        public override ValueTask DisposeAsync() => _rig?.DisposeAsync() ?? default;
    }
}
