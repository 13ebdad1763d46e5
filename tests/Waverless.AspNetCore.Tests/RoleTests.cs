using System.Net;
using System.Net.Http.Json;
using System.Net.ServerSentEvents;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Extending;
using Waverless.AspNetCore.Hosts;
using Waverless.Invocations;

namespace Waverless.AspNetCore;

/// <summary>What masters do, and what workers without a web server can do.</summary>
public sealed class RoleTests
{
    private const string Api = "/_waverless/api/v1/";

    [DeepRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_worker_applies_the_JSON_options_of_requests(bool hasWebPackage)
    {
        await using var cluster = await HeadlessCluster.StartAsync(
            (waverless, _) =>
                waverless
                    .ConfigureHttpJson(json =>
                        json.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower
                    )
                    .AddFunction("app/echo", (Person person) => person, f => f.Http(HttpVerb.Post)),
            hasWebPackage
        );

        using var response = await cluster.Client.PostAsJsonAsync(
            "/app/echo",
            new { first_name = "Zoë" }
        );

        Assert.Equal("""{"first_name":"Zoë"}""", await response.Content.ReadAsStringAsync());
        Assert.Equal("utf-8", response.Content.Headers.ContentType?.CharSet);
    }

    [FullRunTheory, ExpectsLog(LogId.RequestSettingsDiffer)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_worker_with_other_JSON_options_warns(bool isOnMaster)
    {
        await using var cluster = await HeadlessCluster.StartAsync(
            (waverless, id) =>
                waverless
                    .ConfigureHttpJson(json => json.IncludeFields = (id == 1) == isOnMaster)
                    .AddFunction("app/echo", (Person person) => person, f => f.Http(HttpVerb.Post))
        );

        using var response = await cluster.Client.PostAsJsonAsync("/app/echo", new Person("Zoë"));

        Assert.Contains(
            "[IncludeFields=True]",
            await cluster.Client.GetStringAsync(Api + "logs?level=warning"),
            StringComparison.Ordinal
        );
    }

    [FullRunFact]
    public async Task A_worker_runs_results_of_AspNetCore_without_a_server()
    {
        await using var cluster = await HeadlessCluster.StartAsync(
            (waverless, _) =>
                waverless.AddFunction(
                    "app/add",
                    (Person person) => Results.Created("/people/1", person),
                    f => f.Http(HttpVerb.Post)
                ),
            hasWebPackage: true
        );

        using var response = await cluster.Client.PostAsJsonAsync("/app/add", new Person("Ada"));

        Assert.True(
            HttpStatusCode.Created == response.StatusCode,
            await response.Content.ReadAsStringAsync()
        );
        Assert.Equal(new Person("Ada"), await response.Content.ReadFromJsonAsync<Person>());
    }

    [DeepRunFact]
    public async Task A_master_passes_on_events_at_once_and_cancels_the_function_of_a_client_that_left()
    {
        var ended = new TaskCompletionSource();
        async IAsyncEnumerable<SseItem<string>> Endless(
            string text,
            [EnumeratorCancellation] CancellationToken ct
        )
        {
            await using var registration = ct.Register(ended.SetResult);
            yield return new(text);
            await ended.Task;
        }

        await using var cluster = await HeadlessCluster.StartAsync(
            (waverless, _) =>
                waverless.AddFunction(
                    "app/live",
                    Endless,
                    f => f.Http(HttpVerb.Get).Timeout(TimeSpan.FromMinutes(10))
                )
        );

        using (
            var reader = new StreamReader(
                await cluster.Client.GetStreamAsync("/app/live?text=first")
            )
        )
        {
            Assert.Equal("data: first", await reader.ReadLineAsync());
        }

        await Eventually.HoldsAsync(() => ended.Task.IsCompleted);
    }

    [DeepRunTheory]
    [InlineData(10)]
    [InlineData(900_000)]
    public async Task A_master_passes_on_a_whole_stream(int bytes)
    {
        var data = new byte[bytes];
        new Random(1).NextBytes(data);
        await using var cluster = await HeadlessCluster.StartAsync(
            (waverless, _) =>
                waverless.AddFunction("app/echo", (Stream body) => body, f => f.Http(HttpVerb.Post))
        );

        using var content = new ByteArrayContent(data);
        using var response = await cluster.Client.PostAsync("/app/echo", content);

        Assert.Equal(data, await response.Content.ReadAsByteArrayAsync());
    }

    [FullRunFact]
    public async Task A_result_on_a_worker_includes_the_path_base()
    {
        await using var cluster = await HeadlessCluster.StartAsync(
            (waverless, _) =>
                waverless.AddFunction(
                    "app/go",
                    () => Results.LocalRedirect("~/next"),
                    f => f.Http(HttpVerb.Get)
                ),
            hasWebPackage: true
        );

        using var response = await cluster.Client.GetAsync("/base/app/go");

        Assert.Equal("/base/next", response.RequestMessage!.RequestUri!.AbsolutePath);
    }

    [DeepRunFact]
    public async Task A_quiet_direct_response_ends_when_the_client_leaves_the_master()
    {
        var ended = new TaskCompletionSource();
        await using var web = await WebNode.StartAsync(
            _ => { },
            host: app =>
                app.MapGet(
                    "/app/f",
                    async (HttpResponse response, CancellationToken ct) =>
                    {
                        await using var registration = ct.Register(ended.SetResult);
                        await response.WriteAsync("first\n", ct);
                        await ended.Task;
                    }
                )
        );
        using var server = new AppServer(async ct =>
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, web.Address.Port, ct);
            return new NetworkStream(socket, ownsSocket: true);
        });
        var runtime = new OwnRuntime
        {
            Traits = OwnRuntime.Usual with { ServesHttp = true },
            Run = (call, host) => host.ForwardHttpAsync(server, call.Id, default),
        };
        await using var cluster = await HeadlessCluster.StartAsync(
            (waverless, _) => waverless.AddRuntime(runtime)
        );
        Assert.Null(
            await OwnRuntime.UploadAsync(
                cluster.Client,
                OwnRuntime.Package("fns: {f: {http.get: {call: direct}}}")
            )
        );

        using (var reader = new StreamReader(await cluster.Client.GetStreamAsync("/app/f")))
        {
            Assert.Equal("first", await reader.ReadLineAsync());
        }

        await Eventually.HoldsAsync(() => ended.Task.IsCompleted);
    }

    [FullRunFact]
    public async Task A_master_backs_up_a_worker_and_publishes_its_load()
    {
        await using var cluster = await HeadlessCluster.StartAsync((_, _) => { });

        using var backup = await cluster.Client.PostAsync(Api + "backups?node=3&name=monday", null);
        using var again = await cluster.Client.PostAsync(Api + "backups?node=3&name=monday", null);
        using var all = await cluster.Client.PostAsync(Api + "backups?node=all", null);
        using var check = await cluster.Client.PostAsync(Api + "integrity-check?node=2", null);

        Assert.Equal(HttpStatusCode.OK, backup.StatusCode);
        Assert.Equal(
            [Path.Combine(cluster.Folder, "backups-3", "monday")],
            Directory
                .GetDirectories(cluster.Folder, "backups-*")
                .SelectMany(Directory.GetDirectories)
        );
        await again.ProblemAsync(409, "backup_refused");
        await all.ProblemAsync(400, "bad_request");
        Assert.Equal(HttpStatusCode.OK, check.StatusCode);
        Assert.Contains(
            "waverless_cluster_worker_active{worker=\"3\"",
            await cluster.Client.GetStringAsync("/metrics"),
            StringComparison.Ordinal
        );
    }

    [DeepRunTheory]
    [InlineData("adaptive", 2, "2")]
    [InlineData("adaptive", 3, "3")]
    [InlineData("random", 1, "2 3")]
    [InlineData("random", 2, "2 3")]
    public async Task An_idle_worker_keeps_its_requests_unless_a_scheduler_is_selected(
        string scheduler,
        int entry,
        string expected
    )
    {
        await using var cluster = await HeadlessCluster.StartAsync(
            (waverless, id) =>
                waverless.AddFunction("app/where", () => $"{id}", f => f.Http(HttpVerb.Get)),
            settings: ("Scheduler", scheduler)
        );
        var nodes = new SortedSet<string>(StringComparer.Ordinal);

        for (var i = 0; i < 50; i++)
        {
            var result = await cluster
                .Get<IFunctionInvoker>(entry)
                .InvokeAsync(new("app/where", Payload.None) { Trigger = TriggerKind.Http });
            nodes.Add(System.Text.Encoding.UTF8.GetString(result.Body.Span));
        }

        Assert.Equal(expected, string.Join(' ', nodes));
    }

    public sealed record Person(string FirstName);
}
