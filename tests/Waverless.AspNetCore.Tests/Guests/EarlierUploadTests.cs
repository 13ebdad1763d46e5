using System.IO.Compression;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Confining;
using Waverless.AspNetCore.Hosts;
using Waverless.Hosting;
using Waverless.Hosting.Support;
using Waverless.Invocations;
using Waverless.Nodes;

namespace Waverless.AspNetCore.Guests;

/// <summary>A version that an earlier release has stored still runs without today's declarations.</summary>
[ExpectsLog(Faults.Functions, LogId.FunctionOutput)]
public sealed class EarlierUploadTests : IDisposable
{
    private static readonly string[] Apps = ["caller", "page", "buckets"];

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_new_upload_needs_its_declarations_also_after_a_restart()
    {
        await using (var before = await StartAsync())
        {
            await UploadAsync(before, "1");
            Assert.Empty(await FindWorkingAsync(before));
        }

        await using var node = await StartAsync();
        Assert.Empty(await FindWorkingAsync(node));
    }

    [Fact]
    public async Task An_earlier_version_keeps_its_rules_when_it_is_uploaded_again()
    {
        await StoreEarlierAsync();
        await using (var before = await StartAsync())
        {
            Assert.Equal(Apps, await FindWorkingAsync(before));
            await UploadAsync(before, "1");
            Assert.Equal(Apps, await FindWorkingAsync(before));
        }

        await using var node = await StartAsync();
        Assert.Equal(Apps, await FindWorkingAsync(node));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_changed_version_needs_declarations_and_the_earlier_one_returns_with_its_rules(
        bool rollsBack
    )
    {
        await StoreEarlierAsync();
        await using (var before = await StartAsync())
        {
            await UploadAsync(before, "2");
            Assert.Empty(await FindWorkingAsync(before));

            await (rollsBack ? RollBackAsync(before) : UploadAsync(before, "1"));
            Assert.Equal(Apps, await FindWorkingAsync(before));
        }

        await using var node = await StartAsync();
        Assert.Equal(Apps, await FindWorkingAsync(node));
    }

    [Theory]
    [InlineData("prices/quote", "7")]
    [InlineData("billing/refund", "allow.Calls")]
    public async Task A_confined_earlier_version_calls_only_granted_functions(
        string target,
        string expected
    )
    {
        await using (var before = await StartAsync())
        {
            await before.DeployAsync(ConfinedNode.Caller(ConfinedNode.Rpc, target));
        }

        RemoveComments();
        await using var node = await StartAsync(waverless =>
            waverless.ConfineUploadedApps(allow => allow.Calls("prices/quote"))
        );

        Assert.Contains(expected, await node.RunAsync($"{ConfinedNode.App}/run"));
    }

    [FullRunFact]
    public async Task Every_node_of_a_cluster_keeps_the_rules_also_after_the_same_upload()
    {
        await using var cluster = await HeadlessCluster.StartAsync(
            (waverless, _) => waverless.AddFunction("prices/quote", () => "7", f => f.Rpc())
        );
        var source = Caller("1");
        var package = await source.ReadAsync("caller", PackageLimits.Default, default);

        await cluster.Get<AppInstaller>(1).InstallAsync(package.AsEarlierUpload(), default);
        var hash = await cluster.Get<IApps>(2).DeployAsync("caller", source);

        for (var id = 1; id <= 3; id++)
        {
            var result = await cluster
                .Get<IFunctionInvoker>(id)
                .InvokeAsync(new InvocationRequest("caller/run", Payload.None));
            var shared = await cluster.Get<AppVersions>(id).ReadAsync("caller", hash, default);
            Assert.Equal("7", result.Text);
            Assert.True(
                cluster.Get<Node>(id).Catalog.Current.Apps["caller"].Manifest.IsEarlierUpload
            );
            Assert.True(
                cluster.Get<NodeFolders>(id).Packages.Read("caller", hash).Manifest.IsEarlierUpload
            );
            Assert.True(shared.Manifest.IsEarlierUpload);
        }
    }

    private static AppSource Caller(string version) =>
        ConfinedNode.Caller($"# {version}\n{ConfinedNode.Rpc}", "prices/quote");

    /// <summary>Uploads apps that lack the declaration of a call, of CGI output and of a bucket.</summary>
    private static async Task UploadAsync(WebNode node, string version)
    {
        await node.DeployAsync(Caller(version), "caller");
        await node.DeployAsync(Guest("command", "http.post: {call: indirect}"), "page");
        await node.DeployAsync(Guest("wasi", "http.any: , kvs: {'a{}/{}': [get, set]}"), "buckets");

        AppSource Guest(string module, string settings) =>
            ConfinedNode.Files(
                $"# {version}\nfns: {{web: {{{settings}}}}}",
                "app.wasm",
                File.ReadAllBytes(
                    Path.Combine(AppContext.BaseDirectory, "guests", $"{module}.wasm")
                )
            );
    }

    private static async Task RollBackAsync(WebNode node)
    {
        foreach (var app in Apps)
        {
            await node.Services.GetRequiredService<IApps>().RollBackAsync(app);
        }
    }

    private static async Task<IEnumerable<string>> FindWorkingAsync(WebNode node)
    {
        var quote = await node.RunAsync("caller/run");
        using var page = await node.Client.CallAsync(
            "POST /page/web?echo",
            "Content-Type: text/html\n\n<p>"u8.ToArray()
        );
        using var keys = await node.Client.CallAsync("GET /buckets/web/list?a_1");
        bool[] works = [quote == "7", page.IsSuccessStatusCode, keys.IsSuccessStatusCode];
        return Apps.Where((_, index) => works[index]);
    }

    private async Task StoreEarlierAsync()
    {
        await using (var node = await StartAsync())
        {
            await UploadAsync(node, "1");
        }

        RemoveComments();
    }

    /// <summary>Changes the stored versions to the form that earlier releases wrote.</summary>
    private void RemoveComments()
    {
        foreach (
            var file in Directory.GetFiles(
                _folder["packages"],
                "*.zip",
                SearchOption.AllDirectories
            )
        )
        {
            using var zip = ZipFile.Open(file, ZipArchiveMode.Update);
            zip.Comment = null;
        }
    }

    private Task<WebNode> StartAsync(Action<IWaverlessBuilder>? configure = null) =>
        ConfinedNode.StartAsync(waverless =>
        {
            waverless.Configure(options => options.DataFolder = _folder.Path);
            configure?.Invoke(waverless);
        });
}
