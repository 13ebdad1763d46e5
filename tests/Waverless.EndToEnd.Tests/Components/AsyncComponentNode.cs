using Waverless.EndToEnd.Hosts;

namespace Waverless.EndToEnd.Components;

/// <summary>A node with the guest <c>http_async_checks</c>, and only one guest thread.</summary>
[CollectionDefinition(nameof(AsyncComponentNode))]
public sealed class AsyncComponentNode()
    : ComponentNode(
        usesApi: false,
        options =>
        {
            options.GuestThreadsMax = 1;
            options.SpareGuestThreadsMax = 0;
        }
    ),
        ICollectionFixture<AsyncComponentNode>
{
    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        var manifest = $$"""
            fns:
              web:
                http.any: {}
                http_out: ["{{Server}}"]
                kvs: {"web{*}": [set]}
                limits: {timeout: 2m}
              brief:
                http.any: {}
                http_out: ["{{Server}}"]
                limits: {timeout: 50ms}
              closed:
                http.any: {}
            """;
        await Node.DeployAsync("async", Zip.App(manifest, TestApps.Wasm("http_async_checks")));
    }
}
