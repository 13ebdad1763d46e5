using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.EndToEnd.Hosts;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Running;

/// <summary>Keys that a .NET app shares with a WebAssembly app.</summary>
public sealed class SharedKeyTests
{
    private const StringComparison Ordinal = StringComparison.Ordinal;

    [Fact]
    public async Task A_guest_can_access_only_the_shared_keys_of_another_app()
    {
        var heard = new TaskCompletionSource<string>();
        await using var node = await StartAsync(heard);
        const string Manifest = """
            fns:
              set:
                http.post: {call: indirect}
                kvs: {'@shop/item_{}': [set], 'note_{}': [set]}
              get:
                http.post: {call: indirect}
                kvs: {'@shop/item_{}': [get]}
              delete:
                http.post: {call: indirect}
                kvs: {'@shop/item_{}': [delete]}
            """;
        await node.DeployAsync("guest", Zip.App(Manifest, TestApps.Wasm("store")));
        var shop = node.Services.GetRequiredKeyedService<IKvStore>("shop");

        await node.TextAsync("guest/set", "@shop/item_1=by a guest");

        Assert.Equal("by a guest", await shop.GetTextAsync("item_1"));
        Assert.Equal("item_1", await heard.Task.WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.Equal("by a guest", await node.TextAsync("guest/get", "@shop/item_1"));
        await node.TextAsync("guest/delete", "@shop/item_1");
        Assert.Null(await shop.GetTextAsync("item_1"));
        using var refused = await node.CallAsync("guest/set", "@shop/price_1=0");
        await refused.AssertProblemAsync(500, "permission_denied", "@shop/price_1", "item_{}");
        Assert.Null(await shop.GetTextAsync("price_1"));
    }

    [Theory]
    [InlineData("commit: atomic\n", "'set' has 'commit: atomic'")]
    [InlineData("", "requests Get, Set, Delete, but 'shop' shares Get, Set")]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task An_upload_with_invalid_access_to_shared_keys_is_rejected(
        string setting,
        string expected
    )
    {
        await using var node = await StartAsync(new());
        var manifest =
            setting
            + """
                fns:
                  set:
                    http.post: {call: indirect}
                    kvs:
                      '@shop/price_{}': [get]
                      '@shop/deal_{}': [get, set, delete]
                """;
        using var response = await node.UploadAsync(
            "guest",
            Zip.App(manifest, TestApps.Wasm("store"))
        );
        Assert.Equal(422, (int)response.StatusCode);
        var problem = await response.Content.ReadAsStringAsync();
        Assert.Contains(expected, System.Text.RegularExpressions.Regex.Unescape(problem), Ordinal);
    }

    [Fact]
    public async Task A_delegate_with_immediate_commit_can_write_shared_keys()
    {
        var heard = new TaskCompletionSource<string>();
        await using var node = await StartAsync(
            heard,
            builder =>
                builder.AddFunction(
                    "user/put",
                    async context =>
                    {
                        await context.SetAsync("@shop/item_2", "by a delegate"u8.ToArray());
                        return Invocations.InvocationResult.Completed();
                    },
                    f => f.Post().Writes("@shop/item_{}").Commit(CommitMode.Immediate)
                )
        );
        var shop = node.Services.GetRequiredKeyedService<IKvStore>("shop");

        using var response = await node.CallAsync("user/put");

        Assert.True(response.IsSuccessStatusCode);
        Assert.Equal("by a delegate", await shop.GetTextAsync("item_2"));
        Assert.Equal("item_2", await heard.Task.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    private static Task<LiveNode> StartAsync(
        TaskCompletionSource<string> heard,
        Action<Hosting.IWaverlessBuilder>? more = null
    ) =>
        LiveNode.StartAsync(builder =>
        {
            builder
                .AddFunction(
                    "shop/on",
                    context =>
                    {
                        heard.TrySetResult(context.Key!.Value.ToString());
                        return new(Invocations.InvocationResult.Completed());
                    },
                    f => f.OnSet("item_{}")
                )
                .Share(
                    "shop",
                    "item_{}",
                    with: "guest",
                    KeyOperations.Get | KeyOperations.Set | KeyOperations.Delete
                )
                .Share("shop", "price_{}", with: "guest", KeyOperations.Get)
                .Share("shop", "deal_{}", with: "guest", KeyOperations.Get | KeyOperations.Set)
                .Share("shop", "item_{}", with: "user", KeyOperations.Set);
            more?.Invoke(builder);
        });
}
