using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Kv;

namespace Waverless.AspNetCore.Tenancy;

public sealed class HostEndpointTests
{
    [Fact]
    public async Task A_tenant_at_its_quota_gets_507_from_an_endpoint_of_the_host()
    {
        await using var node = await WebNode.StartAsync(
            w =>
                w.UseTenants(t => t.FromHeader("Tenant").Quota(bytes: 10))
                    .AddFunction("crm/f", () => ""),
            host: app =>
                app.MapPost(
                    "/save",
                    async ([FromKeyedServices("crm")] IKvStore store) =>
                    {
                        await store.SetTextAsync("note", "more than ten bytes");
                    }
                )
        );
        node.Client.DefaultRequestHeaders.Add("Tenant", "acme");

        using var response = await node.Client.PostAsync("/save", null);

        Assert.Equal(507, (int)response.StatusCode);
    }
}
