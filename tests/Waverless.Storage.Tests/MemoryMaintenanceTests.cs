using Waverless.Contracts.Storage;
using Waverless.Kv;

namespace Waverless.Storage;

public sealed class MemoryMaintenanceTests : MaintenanceContract
{
    protected override StoragePlace CreatePlace() => new MemoryPlace();

    [Fact]
    public async Task Backing_up_the_memory_engine_throws_an_Unsupported_error()
    {
        Assert.False(Engine.Capabilities.HasFlag(StorageCapabilities.Backup));
        var error = await Assert.ThrowsAsync<StorageException>(() =>
            Maintenance.BackupAsync("anywhere", Ct)
        );
        Assert.Equal(StorageError.Unsupported, error.Error);
    }
}
