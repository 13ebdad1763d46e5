using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Tenancy;

namespace Waverless.Testing.Tenancy;

public sealed class TenantScopeTests
{
    [Theory]
    [InlineData("acme")]
    [InlineData("müller.example")]
    public async Task A_call_has_the_tenant_of_the_scope_as_its_partition_and_fairness_key(
        string tenant
    )
    {
        var seen = "";
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .UseDefaults("1.2")
                .UseTenants(_ => { })
                .AddFunction(
                    "crm/who",
                    (FunctionContext context) =>
                    {
                        seen = $"{context.PartitionKey} {context.FairnessKey}";
                        Assert.Throws<InvalidOperationException>(() => TenantScope.Begin("globex"));
                        Assert.Throws<InvalidOperationException>(TenantScope.BeginAcross);
                    },
                    f => f.Rpc()
                )
        );
        using var scope = TenantScope.Begin(tenant);

        var result = await host
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new InvocationRequest("crm/who", default));

        Assert.True(result.IsCompleted, result.Error);
        Assert.Equal($"{tenant} {tenant}", seen);
    }
}
