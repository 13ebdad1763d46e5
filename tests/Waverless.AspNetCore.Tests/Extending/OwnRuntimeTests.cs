using System.Net;
using System.Net.Sockets;
using System.Security.Claims;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Runtime;
using static Waverless.AspNetCore.Extending.OwnRuntime;

namespace Waverless.AspNetCore.Extending;

public sealed class OwnRuntimeTests
{
    [Fact]
    public async Task An_app_with_a_claimed_file_gets_its_files_and_shows_its_runtime()
    {
        string? folder = null;
        var runtime = new OwnRuntime
        {
            Load = version => Task.FromResult(folder = version.FilesFolder),
        };
        await using var node = await runtime.ServeAsync();

        Assert.Equal("ok", (await CallAsync(node.Services)).Text);
        Assert.Equal("text", await File.ReadAllTextAsync(Path.Combine(folder!, "a.txt")));
        Assert.Contains(
            "\"runtime\":\"own\"",
            await node.Client.GetStringAsync("/_waverless/api/v1/apps")
        );
    }

    [Fact]
    public async Task A_runtime_appends_output_only_while_it_runs_a_job()
    {
        var ct = TestContext.Current.CancellationToken;
        IInvocationHost? last = null;
        var runtime = new OwnRuntime
        {
            Run = (_, host) =>
            {
                last = host;
                return new(Say($"{host.AppendOutput("a")}"));
            },
        };
        await using var node = await runtime.ServeAsync("fns: {f: {rpc: , messages: }}");

        Assert.Equal("False", (await CallAsync(node.Services)).Text);
        var id = await node.Services.GetRequiredService<IJobs>().EnqueueAsync("app/f", ct: ct);
        var output = node.Services.GetRequiredService<IWorkOutputs>().OfJob(id);
        var items = await output.FollowAsync(ct: ct).ToListAsync(ct);

        Assert.Equal(["a", "succeeded"], items.Select(item => item.Text));
        Assert.Throws<InvalidOperationException>(() => last!.AppendOutput("late"));
    }

    [Fact]
    public async Task A_runtime_that_enforces_deadlines_cannot_begin_output_after_its_job()
    {
        var ct = TestContext.Current.CancellationToken;
        IInvocationHost? last = null;
        var runtime = new OwnRuntime
        {
            Traits = Usual with { EnforcesDeadlines = true },
            Run = (_, host) =>
            {
                last = host;
                return new(Say("ok"));
            },
        };
        await using var node = await runtime.ServeAsync("fns: {f: {messages: }}");
        var jobs = node.Services.GetRequiredService<IJobs>();
        await jobs.WaitAsync(await jobs.EnqueueAsync("app/f", ct: ct), ct);
        await Eventually.HoldsAsync(() => ((InvocationHost)last!).Run.HasEnded);

        Assert.Throws<InvocationRefusedException>(() => last!.AppendOutput("late"));
    }

    [Theory]
    [InlineData("app.own", "'own' and 'other' both claim 'app.own'")]
    [InlineData("app.py", "'process' and 'other' both claim 'app.py'")]
    [InlineData(".calc", "expected the full name")]
    [InlineData("*.calc", "expected the full name")]
    [InlineData("app.yaml", "expected the full name")]
    public async Task A_conflicting_or_invalid_claim_stops_the_start(string file, string expected)
    {
        var other = new OwnRuntime { Name = "other", ArtifactFiles = [file] };
        await using var services = new ServiceCollection()
            .AddWaverless(w => w.UseMemory().AddRuntime(new OwnRuntime()).AddRuntime(other))
            .BuildServiceProvider();

        Assert.Contains(
            expected,
            Assert
                .Throws<InvalidOperationException>(services.GetRequiredService<IFunctionInvoker>)
                .Message
        );
    }

    [Fact]
    public async Task A_runtime_that_depends_on_the_node_stops_the_start()
    {
        await using var services = new ServiceCollection()
            .AddWaverless(w => w.UseMemory())
            .AddSingleton<IFunctionRuntime>(host => new OwnRuntime
            {
                Name = $"{host.GetService<IJobs>()}",
            })
            .BuildServiceProvider();

        Assert.Contains(
            "Inject IServiceProvider",
            Assert
                .Throws<InvalidOperationException>(services.GetRequiredService<IFunctionInvoker>)
                .Message
        );
    }

    [Fact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task Packages_that_cannot_run_are_rejected_with_the_reason()
    {
        var runtime = new OwnRuntime();
        await using var node = await runtime.ServeAsync();

        Assert.Contains(
            "app.py and app.own",
            await UploadAsync(
                node.Client,
                Zip.Of(("app.yaml", Manifest), ("app.own", ""), ("app.py", ""))
            )
        );
        Assert.Matches(
            "'app.lua'.*app.own.*AddRuntime",
            await UploadAsync(node.Client, Zip.Of(("app.yaml", Manifest), ("app.lua", "")))
        );
        Assert.Contains(
            "Remove 'batch'",
            await UploadAsync(node.Client, Package("fns: {f: {messages: , batch: {events: 5}}}"))
        );
        runtime.Load = _ => throw new IOException("broken");
        Assert.Contains(
            "runtime 'own' failed with IOException: broken",
            await UploadAsync(node.Client, Package(Manifest + " "))
        );
        Assert.Equal("ok", (await CallAsync(node.Services)).Text);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_function_reads_the_request_and_sets_the_response(bool isQueued)
    {
        var seen = new TaskCompletionSource<string>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        var runtime = new OwnRuntime
        {
            Traits = Usual with { ReadsRequests = true, ReadsUser = true },
            Run = (call, _) =>
            {
                var (http, body) = (call.HttpRequest!, Encoding.UTF8.GetString(call.Payload.Bytes));
                seen.SetResult(
                    $"{http.Query} {http.FindHeader("x-a")} {call.User?.Identity?.Name} {body}"
                );
                return new(Say("made").WithHttp(201, KeyValuePair.Create("Location", "/here")));
            },
        };
        await using var node = await WebNode.StartAsync(
            w => w.AddRuntime(runtime),
            host: app =>
                app.Use(
                    (context, next) =>
                    {
                        context.User = new(
                            new ClaimsIdentity([new(ClaimTypes.Name, "ada")], "test")
                        );
                        return next(context);
                    }
                )
        );
        Assert.Null(await UploadAsync(node.Client, Package()));
        node.Client.DefaultRequestHeaders.Add("X-A", "b");
        node.Client.DefaultRequestHeaders.Add("Prefer", isQueued ? "respond-async" : "none");

        using var response = await node.Client.PostAsync(
            "/app/f?q=1",
            new StringContent("one\ntwo")
        );

        Assert.Equal(isQueued ? 202 : 201, (int)response.StatusCode);
        Assert.Equal(!isQueued, $"{response.Headers.Location}" == "/here");
        Assert.Equal("q=1 b ada one\ntwo", await seen.Task);
    }

    [Fact]
    public async Task A_direct_request_reaches_the_server_of_the_runtime()
    {
        await using var web = await WebNode.StartAsync(
            _ => { },
            host: app =>
                app.MapGet(
                    "/app/f/x",
                    (HttpRequest request) => $"call {request.Headers["Waverless-Call"]}"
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
            Traits = Usual with { ServesHttp = true },
            Run = (_, host) => host.ForwardHttpAsync(server, 7, default),
        };
        await using var node = await runtime.ServeAsync("fns: {f: {http.get: {call: direct}}}");

        Assert.Equal("call 7", await node.Client.GetStringAsync("/app/f/x"));
        Assert.Equal(InvocationStatus.NotCallable, (await CallAsync(node.Services)).Status);
    }

    [Fact]
    public async Task A_function_sends_messages_and_jobs_that_run_in_batches()
    {
        var runtime = new OwnRuntime
        {
            Traits = Usual with { SupportedSettings = RuntimeSettings.All },
            Run = async (call, host) =>
            {
                foreach (var item in call.BeginEvents())
                {
                    await host.CommitAsync(new KvBatch().Set(item.Payload.Span, "x"u8), default);
                }

                if (!call.IsBatch)
                {
                    var job = host.NewJobId("g", JobOptions.Default, default);
                    await host.CommitAsync(
                        new KvBatch()
                            .Enqueue("g", "k_1"u8)
                            .Enqueue("g", "k_2"u8)
                            .EnqueueJob(job, "g", "k_3"u8),
                        default
                    );
                }

                return Say("ok");
            },
        };
        await using var node = await runtime.ServeAsync(
            "fns: {f: {rpc: , sends: [g]}, g: {messages: , batch: {events: 5}, kvs: {'k_{}': [set]}}}"
        );

        Assert.Null((await CallAsync(node.Services)).Error);

        var store = node.Services.GetRequiredKeyedService<IKvStore>("app");
        await Eventually.HoldsAsync(async () =>
            (await store.GetManyAsync(["k_1", "k_2", "k_3"])).All(entry => entry is not null)
        );
    }

    [Fact]
    public async Task Synchronous_functions_call_each_other_with_a_single_thread_for_each_depth()
    {
        var runtime = new OwnRuntime
        {
            Traits = Usual with { RunsSynchronously = true },
            Run = (call, host) =>
                new(
                    call.CallDepth == 3
                        ? Say($"{Thread.CurrentThread.IsThreadPoolThread}")
                        : host.Wait(host.CallAsync(call.Address, default, null, default))
                ),
        };
        await using var node = await WebNode.StartAsync(w =>
            w.AddRuntime(runtime).Configure(options => options.GuestThreadsMax = 1)
        );
        Assert.Null(await UploadAsync(node.Client, Package()));

        Assert.Equal("False", (await CallAsync(node.Services)).Text);
    }
}
