using Waverless.Contracts;
using Waverless.Kv;
using Waverless.Testing.Contracts;

namespace Waverless.Storage;

public sealed class MemoryContractTests
{
    private static readonly StorageEngineContract Contract = new(() => new MemoryPlace())
    {
        Timeout = ShippedCases.Timeout,
    };

    public static TheoryData<string> Cases => [.. Contract.Cases];

    [FullRunTheory]
    [MemberData(nameof(Cases))]
    public Task The_contract_holds(string name) => Contract.PassAsync(name);

    [Fact]
    public async Task Backing_up_the_memory_engine_throws_an_Unsupported_error()
    {
        await using var engine = new MemoryStorageEngine();
        Assert.False(engine.Capabilities.HasFlag(StorageCapabilities.Backup));
        var error = await Assert.ThrowsAsync<StorageException>(() =>
            engine.BackupAsync("anywhere")
        );
        Assert.Equal(StorageError.Unsupported, error.Error);
    }
}

public sealed class RocksDbContractTests
{
    private static readonly StorageEngineContract Contract = new(() => new RocksDbPlace())
    {
        Timeout = ShippedCases.Timeout,
    };

    public static TheoryData<string> Cases => [.. Contract.Cases];

    [FullRunTheory]
    [MemberData(nameof(Cases))]
    public Task The_contract_holds(string name) => Contract.PassAsync(name);
}

public sealed class DiskDurabilityContractTests
{
    private static readonly StorageEngineContract Contract = new(() =>
        new RocksDbPlace(StorageDurability.Disk)
    )
    {
        Timeout = ShippedCases.Timeout,
    };

    public static TheoryData<string> Cases =>
        [
            .. Contract.Cases.Where(name =>
                name.Split('.')[0]
                    is "CommitContract"
                        or "ConcurrencyContract"
                        or "EventContract"
                        or "LiveWatchContract"
                        or "ReopenContract"
            ),
        ];

    [FullRunTheory]
    [MemberData(nameof(Cases))]
    public Task The_contract_holds(string name) => Contract.PassAsync(name);
}
