using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Flow;
using Waverless.Jobs;
using Waverless.Runtime;
using Waverless.Tenancy;

namespace Waverless.AspNetCore.Embedding;

public sealed class HubTests
{
    [Theory]
    [InlineData(HttpTransportType.WebSockets)]
    [InlineData(HttpTransportType.ServerSentEvents)]
    [InlineData(HttpTransportType.LongPolling)]
    public async Task A_hub_has_the_context_of_its_connection_until_the_connection_ends(
        HttpTransportType transport
    )
    {
        ConcurrentQueue<(string, AmbientContext)> left = new();
        await using var node = await WebNode.StartAsync(
            w =>
            {
                w.Services.AddScoped<Desk>().AddSingleton(left).AddSignalR();
                w.UseTenants(t => t.FromClaim("tid"))
                    .CarryScoped<Desk>("desk", desk => desk.Name, (desk, name) => desk.Name = name)
                    .AddFunction(
                        "help/ask",
                        (FunctionContext context, ICurrentTenant tenant, Desk desk) =>
                            $"{context.CallerId} {tenant.Id} {desk.Name}",
                        f => f.OnMessage()
                    );
            },
            host: app =>
            {
                app.Use(
                    (http, next) =>
                    {
                        http.RequestServices.GetRequiredService<Desk>().Name = "front";
                        return next(http);
                    }
                );
                app.MapHub<Support>("/support");
            },
            build: Tokens.AddTo
        );
        await using var eva = await ConnectAsync("eva", "north");
        await using var max = await ConnectAsync("max", "south");

        Assert.Equal("north: eva north front", await eva.InvokeAsync<string>("Ask"));
        Assert.Equal(
            "south: max south front",
            await max.StreamAsync<string>("Follow").SingleAsync()
        );

        await eva.StopAsync();
        await Eventually.HoldsAsync(() => !left.IsEmpty);
        var (answer, context) = Assert.Single(left);
        Assert.Equal("north: eva north front", answer);
        await Eventually.HoldsAsync(() => context.Sender is null);
        Assert.Null(context.Tenant.Key);

        await max.StopAsync();
        await Eventually.HoldsAsync(() => left.Count == 2);

        async Task<HubConnection> ConnectAsync(string user, string tenant)
        {
            var hub = new HubConnectionBuilder()
                .WithUrl(
                    new Uri(node.Address, "/support"),
                    transport,
                    options =>
                        options.Headers["Authorization"] = Tokens.HeaderOf(
                            ("sub", user),
                            ("tid", tenant)
                        )
                )
                .Build();
            await hub.StartAsync();
            return hub;
        }
    }

    private sealed class Desk
    {
        public string? Name { get; set; }
    }

    private sealed class Support(
        IJobs jobs,
        ICurrentTenant tenant,
        ConcurrentQueue<(string, AmbientContext)> left
    ) : Hub
    {
        private readonly string? _createdFor = tenant.Id;

        [HubMethodName("Ask")]
        public async Task<string> AskAsync()
        {
            var job = await jobs.WaitAsync(await jobs.EnqueueTextAsync("help/ask", ""));
            return $"{_createdFor}: {job?.Result?.Text}";
        }

        [HubMethodName("Follow")]
        public async IAsyncEnumerable<string> FollowAsync()
        {
            yield return await AskAsync();
        }

        public override Task OnConnectedAsync() => AskAsync();

        public override async Task OnDisconnectedAsync(Exception? exception) =>
            left.Enqueue((await AskAsync(), AmbientContext.Current!));
    }
}
