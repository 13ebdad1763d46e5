using System.Net;
using System.Security.Claims;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Authentication.BearerToken;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>Workflows with attributes, and typed clients for workflows, messages and jobs.</summary>
public sealed class TypedClientTests : IAsyncLifetime
{
    private static readonly Parcel Sample = new("Elm Street", ParcelSize.Large);

    private WaverlessTestHost _host = null!;

    private ParcelClient Client => _host.GetClient<ParcelClient>();

    public async ValueTask InitializeAsync() => _host = await WaverlessTestHost.StartAsync(Add);

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Fact]
    public async Task A_workflow_returns_its_typed_result()
    {
        await Client.StartShipAsync(Sample.Paid(), new WorkflowOptions { Id = "7" });

        Assert.Equal(Sample.Paid(), await Client.GetShip("7").GetResultAsync());
    }

    [Fact]
    public async Task A_handle_starts_its_workflow_with_an_event()
    {
        await Client.GetHold("7").StartOrRaiseAsync("", "release", true);

        Assert.True((await Client.GetHold("7").GetResultAsync()).IsCompleted);
    }

    [Fact]
    public async Task A_workflow_can_be_an_instance_method_without_an_input() =>
        Assert.Equal("2026", await (await Client.StartYearAsync()).GetResultAsync());

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("\"quoted\"")]
    public async Task A_workflow_returns_any_string_input_unchanged(string? text) =>
        Assert.Equal(text, await (await Client.StartTrackAsync(text)).GetResultAsync());

    [Fact]
    public async Task A_key_starts_a_workflow()
    {
        await _host.Store("parcels").SetTextAsync("parcel_1", "");
        await _host.RunUntilIdleAsync();

        var all = await _host.Services.GetRequiredService<IWorkflows>().ListAsync();
        Assert.Equal("parcel_1", Assert.Single(all.Workflows).Result!.Value.ReadJson<string>());
    }

    [Fact]
    public async Task A_cancelled_or_unknown_workflow_has_no_result()
    {
        var workflow = await Client.StartHoldAsync();
        Assert.True(await workflow.CancelAsync());

        var cancelled = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
            workflow.GetResultAsync()
        );
        var unknown = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
            Client.GetHold("x").GetResultAsync()
        );
        Assert.Contains("ended as Cancelled", cancelled.Message);
        Assert.Contains("does not exist", unknown.Message);
    }

    [Fact]
    public async Task A_message_and_a_job_reach_their_function()
    {
        await Client.EnqueuePayAsync(Sample);
        var job = await Client.EnqueuePayJobAsync(Sample);

        Assert.Equal(Sample.Paid(), await job.GetResultAsync());
        await _host.RunUntilIdleAsync();
        Assert.Equal(
            [Sample, Sample],
            _host.Invocations.Of("parcels/pay").Select(one => one.Read<Parcel>())
        );
    }

    [Fact]
    public async Task A_function_sends_messages_jobs_and_workflows_through_a_client()
    {
        var id = await Client.AcceptAsync(Sample);
        await _host.RunUntilIdleAsync();

        Assert.Equal(Sample, await Client.GetShip(id).GetResultAsync());
        Assert.Equal(2, _host.Invocations.Of("parcels/pay").Count);
    }

    [Fact]
    public async Task Messages_and_jobs_carry_the_values_of_the_clients_scope()
    {
        using var scope = _host.Services.CreateScope();
        scope.ServiceProvider.GetRequiredService<Depot>().Name = " north";
        var client = scope.ServiceProvider.GetRequiredService<ParcelClient>();

        await client.EnqueueLabelAsync("message");
        await _host.RunUntilIdleAsync();

        Assert.Equal(
            "message north",
            Assert.Single(_host.Invocations.Of("parcels/label")).Result.Text
        );
        Assert.Equal(
            "job north",
            await (await client.EnqueueLabelJobAsync("job")).GetResultAsync()
        );
    }

    [Fact]
    public async Task A_client_with_a_user_or_without_services_refuses_messages()
    {
        var invoker = _host.Services.GetRequiredService<IFunctionInvoker>();

        var withUser = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            Client.For(new ClaimsPrincipal()).EnqueuePayAsync(Sample)
        );
        var bare = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            new ParcelClient(new FunctionCaller(invoker)).StartShipAsync(Sample)
        );
        Assert.Contains("cannot have a user", withUser.Message);
        Assert.Contains("FunctionCaller.Create", bare.Message);
    }

    [Fact]
    public async Task A_null_string_in_a_message_stays_null()
    {
        await _host.Store("parcels").EnqueueJsonAsync("parcels/label", (string?)null);
        await _host.RunUntilIdleAsync();

        Assert.Equal("none", Assert.Single(_host.Invocations.Of("parcels/label")).Result.Text);
    }

    [Fact]
    public async Task The_test_host_uses_the_JSON_context_of_the_function()
    {
        Assert.Equal(Sample.Paid(), await _host.Invoke<Parcel>("parcels/pay", Sample));
        Assert.Contains(
            "\"street_name\":",
            Assert.Single(_host.Invocations.Of("parcels/pay")).Text
        );
    }

    [Fact]
    public async Task The_test_host_passes_route_values() =>
        Assert.Equal("7, page 2", await _host.Invoke<string>("parcels/scans?id=7&page=2"));

    [Fact]
    public async Task Requests_need_authorization_and_cannot_use_private_setters()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseTestServer();
        builder
            .Services.AddAuthentication(BearerTokenDefaults.AuthenticationScheme)
            .AddBearerToken();
        builder.Services.AddDataProtection().UseEphemeralDataProtectionProvider();
        builder.Services.AddAuthorization().AddWaverless(Add);
        builder.Services.ConfigureHttpJsonOptions(json =>
        {
            json.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower;
            json.SerializerOptions.Converters.Add(new JsonStringEnumConverter<ParcelSize>());
        });
        builder.Services.AddWaverlessTesting();
        await using var app = builder.Build();
        app.MapWaverless();
        await app.StartAsync();
        using var http = app.GetTestClient();
        using var body = new StringContent(
            """{"street_name":"Elm Street","size":"Large","is_paid":true}""",
            null,
            "application/json"
        );

        using var held = await http.PostAsync("/parcels/hold", null);
        using var shipped = await http.PostAsync("/parcels/ship", body);

        Assert.Equal(
            (HttpStatusCode.Unauthorized, HttpStatusCode.Accepted),
            (held.StatusCode, shipped.StatusCode)
        );
        var client = app.Services.GetWaverlessTestHost().GetClient<ParcelClient>();
        Assert.Equal(
            Sample,
            await client.GetShip(await shipped.Content.ReadAsStringAsync()).GetResultAsync()
        );
        await app.StopAsync();
    }

    private static void Add(IWaverlessBuilder waverless)
    {
        waverless.Services.AddScoped<Depot>();
        waverless.CarryScoped<Depot>(
            "depot",
            depot => depot.Name,
            (depot, name) => depot.Name = name
        );
        waverless.AddParcelFunctions().AddFunctionClient(caller => new ParcelClient(caller));
    }
}
