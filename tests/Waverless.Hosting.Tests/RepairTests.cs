using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting.Support;
using Waverless.Kv;

namespace Waverless.Hosting;

/// <summary>Repair of the store of a stopped node.</summary>
public sealed class RepairTests : IDisposable
{
    private readonly TempFolder _folder = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    [ExpectsLog(LogId.TriggersPaused)]
    public async Task Repair_accepts_the_store_folder_named_in_the_error()
    {
        await using (var node = await StartAsync())
        {
            for (var i = 0; i < 50; i++)
            {
                var saved = await node.Store("app").SetAsync($"id_{i}", "1"u8.ToArray(), Ct);
                Assert.True(saved.IsCommitted);
            }
        }

        var store = Path.Combine(_folder["data"], "store");
        var log = Directory.GetFiles(store, "*.log").Max()!;
        using (var stream = File.OpenWrite(log))
        {
            stream.SetLength(stream.Length / 2);
        }

        var error = await Assert.ThrowsAsync<StorageException>(StartAsync);
        Assert.Contains(store, error.Message, StringComparison.Ordinal);
        var report = await WaverlessRepair.InspectAsync(store, Ct);
        Assert.Equal(
            (await WaverlessRepair.InspectAsync(_folder["data"], Ct))!.Damage,
            report!.Damage
        );
        Assert.NotNull(await WaverlessRepair.RunAsync(store, Ct));

        await using var repaired = await StartAsync();
        Assert.NotNull(await repaired.Store("app").GetAsync("id_0", Ct));
        Assert.Null(await repaired.Store("app").GetAsync("id_49", Ct));
    }

    private Task<TestNode> StartAsync() =>
        TestNode.StartAsync(
            builder => builder.AddFunction("app/ping", () => "pong"),
            TestNode.Settings(("DataFolder", _folder["data"]))
        );
}
