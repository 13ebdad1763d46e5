using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.Entities;
using Waverless.Hosting;
using Waverless.Hosting.Health;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Storage.Postgres;

[Entity("seed_{Id}")]
internal sealed partial record Seed(int Id);

/// <summary>A host that a tool starts needs no infrastructure and has no effects.</summary>
public sealed class DesignTimeTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("waverless-tool-");
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(null);

    public void Dispose() => _folder.Delete(recursive: true);

    [FullRunFact]
    public async Task Startup_code_seeds_a_store_in_memory_and_no_function_runs()
    {
        var (runs, app) = (0, _folder.CreateSubdirectory("program").FullName);
        await File.WriteAllTextAsync(
            Path.Combine(app, "app.yaml"),
            "fns: {f: {http.get: {call: indirect}}}"
        );
        await File.WriteAllTextAsync(Path.Combine(app, "app.jar"), "Not a program.");
        SetDesignTime();
        _builder.Services.AddWaverless(w =>
            w.UsePostgres((string)null!)
                .UseStorage(_ => throw new InvalidOperationException())
                .AddEntityTable<Seed>("shop")
                .AddApps(app)
                .AddFunction("shop/count", () => ++runs)
                .AddFunction("shop/mail", () => ++runs, f => f.OnMessage())
        );
        _builder.Services.PostConfigure<WaverlessOptions>(options =>
            (options.DataFolder, options.ClusterFile) = (
                Path.Combine(_folder.FullName, "data"),
                "none.yaml"
            )
        );
        using var host = _builder.Build();
        var store = host.Services.GetRequiredKeyedService<IKvStore>("shop");
        var node = host.Services.GetRequiredService<Node>();

        await store.SetTextAsync("a", "1");
        await store.EnqueueTextAsync("shop/mail", "x");
        await host.StartAsync();

        Assert.Equal("1", await store.GetTextAsync("a"));
        Assert.Equal(
            0,
            (await node.Invoker.InvokeAsync(new("shop/count", Payload.None))).ReadJson<int>()
        );
        Assert.Equal(0, await node.Invoker.CallAsync<int>("shop/count", null));
        Assert.Equal(
            DesignTime.Refusal,
            (
                await ActivatorUtilities
                    .CreateInstance<NodeReadyCheck>(host.Services)
                    .CheckHealthAsync(new())
            ).Description
        );
        Assert.Equal(["program", "shop"], node.Catalog.Current.Apps.Keys.Order());
        await host.StopAsync();
        Assert.Equal(0, runs);
        Assert.Equal(app, Assert.Single(_folder.GetFileSystemInfos()).FullName);
    }

    [Fact]
    public void A_setting_that_is_added_after_the_node_is_rejected()
    {
        _builder.Services.AddWaverless(w => w.UseMemory());
        SetDesignTime();
        using var host = _builder.Build();

        var e = Assert.Throws<InvalidOperationException>(host.Services.GetRequiredService<Node>);

        Assert.Contains("before AddWaverless", e.Message, StringComparison.Ordinal);
    }

    private void SetDesignTime() =>
        _builder.Configuration.AddInMemoryCollection([new("Waverless:DesignTime", "true")]);
}
