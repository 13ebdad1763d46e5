using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Waverless.Hosting.Support;

namespace Waverless.Hosting;

/// <summary>Behavior that tests of a host rely on.</summary>
public sealed class TestHostTests
{
    [Fact]
    public async Task App_paths_changed_in_configuration_after_registration_take_effect()
    {
        await using var node = await TestNode.StartAsync(
            w => w.UseMemory(),
            host =>
            {
                host.Configuration["Waverless:Apps:0"] = "apps/missing";
                host.Configuration["Waverless:Apps:1"] = "apps/missing-too";
                host.Services.AddWaverless(host.Configuration.GetSection("Waverless"));
                host.Configuration["Waverless:Apps:0"] = "apps/fn2";
                host.Configuration["Waverless:Apps:1"] = "";
            }
        );

        Assert.Equal("hello world", await node.CallAsync("fn2/fn2"));
    }

    [Fact]
    public void An_in_memory_node_creates_its_temporary_folder_on_first_use()
    {
        using var folders = new NodeFolders(
            null,
            NullLogger<NodeFolders>.Instance,
            new AppProblems(),
            TimeProvider.System
        );
        var root = Path.GetDirectoryName(folders.Processes)!;
        Assert.False(Directory.Exists(root));

        Assert.Equal(root, folders.Root);

        Assert.True(Directory.Exists(root));
    }

    [Theory]
    [InlineData("data")]
    [InlineData(null)]
    public void A_node_with_a_database_caches_compiled_code_in_its_data_folder_or_its_own(
        string? data
    )
    {
        using var folders = new NodeFolders(
            data,
            NullLogger<NodeFolders>.Instance,
            new AppProblems(),
            TimeProvider.System,
            isDisposable: true
        );

        Assert.Equal(data ?? folders.Root, Path.GetDirectoryName(folders.CompiledCode));
    }

    [Fact]
    public async Task A_node_in_memory_starts_and_calls_functions_without_any_folder()
    {
        await using var node = await TestNode.StartAsync(w =>
            w.UseMemory().AddFunction("hello/greet", (string name) => $"hello {name}")
        );

        Assert.Equal("hello tea", await node.CallAsync("hello/greet", "tea"));
        Assert.NotNull(node.Services.GetRequiredService<Views.NodeDetails>().Disk);

        var processes = node.Services.GetRequiredService<NodeFolders>().Processes;
        Assert.False(Directory.Exists(Path.GetDirectoryName(processes)));
    }

    [Fact]
    public void A_host_outside_a_test_server_uses_the_default_data_folder()
    {
        using var node = new ServiceCollection()
            .AddSingleton<IConfiguration>(new ConfigurationBuilder().Build())
            .AddWaverless()
            .BuildServiceProvider();

        Assert.Equal(
            "waverless-data",
            node.GetRequiredService<IOptions<WaverlessOptions>>().Value.DataFolder
        );
    }
}
