using System.Net;
using System.Net.Http.Json;
using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;

namespace Waverless.EndToEnd.Delegates;

/// <summary>Typed clients for functions, in the host and in functions.</summary>
public sealed class ClientTests
{
    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task A_host_endpoint_can_use_the_value_of_a_typed_client_or_forward_its_response()
    {
        await using var host = await DelegateHost.StartAsync();
        var tea = new { item = "tea", count = 2 };

        using var checkout = await host.Client.PostAsJsonAsync("/checkout", tea);
        using var order = await host.Client.PostAsJsonAsync("/orders", tea);
        using var torn = await host.Client.GetAsync("/torn");

        Assert.StartsWith(
            "order ",
            await checkout.Content.ReadAsStringAsync(),
            StringComparison.Ordinal
        );
        Assert.Equal("application/json", order.Content.Headers.ContentType?.MediaType);
        Assert.Contains(
            "\"tea\"",
            await order.Content.ReadAsStringAsync(),
            StringComparison.Ordinal
        );
        Assert.Equal(HttpStatusCode.InternalServerError, torn.StatusCode);
        Assert.Equal("application/problem+json", torn.Content.Headers.ContentType?.MediaType);
    }

    [Fact]
    public async Task Functions_call_others_with_all_kinds_of_arguments()
    {
        await using var host = await DelegateHost.StartAsync();

        using var written = await host.Client.PostAsJsonAsync(
            "/invoices/write",
            new { id = 7, item = "tea" }
        );

        Assert.Equal("tea: no. eu & us-7", await written.Content.ReadAsStringAsync());
        Assert.Equal("stamp 7", await host.Client.GetStringAsync("/invoices/find?id=7"));
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task Host_code_calls_functions_for_a_user()
    {
        await using var host = await DelegateHost.StartAsync();
        var invoker = host.Services.GetRequiredService<IFunctionInvoker>();
        var stamps = new StampClient(new FunctionCaller(invoker));
        var ada = new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Name, "ada")], "test"));

        var refused = await invoker.InvokeAsync(new("invoices/owner"), default);

        Assert.Equal("ada", await stamps.For(ada).OwnerAsync());
        Assert.Equal("nobody", await stamps.OwnerAsync());
        Assert.Contains(
            "cannot call functions for a user",
            refused.Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task A_failed_client_call_throws_unless_its_result_is_requested()
    {
        await using var host = await DelegateHost.StartAsync();
        var invoker = host.Services.GetRequiredService<IFunctionInvoker>();
        var stamps = new StampClient(new FunctionCaller(invoker));

        var failure = await Assert.ThrowsAsync<InvocationRefusedException>(async () =>
            await stamps.TornAsync(7)
        );
        var result = await stamps.TornAsync(7).AsResultAsync();
        var missing = await stamps.FindAsync(100);

        Assert.Contains("The stamp 7 is torn.", failure.Message, StringComparison.Ordinal);
        Assert.Equal(InvocationStatus.Failed, result.Status);
        Assert.Equal(404, missing.HttpStatus);
        Assert.Equal("a 1 -3", await stamps.StampAsync(3, null, "a 1").AsTask());
    }
}
