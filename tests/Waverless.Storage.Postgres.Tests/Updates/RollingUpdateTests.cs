using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Npgsql;
using Waverless.Entities;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.Updates;

/// <summary>Hosts are replaced one at a time by hosts with other code.</summary>
[ExpectsLog(Faults.Peers)]
public sealed class RollingUpdateTests : IAsyncDisposable
{
    private static readonly string[] Counted = ["told", "audited", "stayed", "cleaned"];

    private readonly string _database = SharedServer.NewSchema();
    private readonly List<PostgresHost> _hosts = [];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await host.DisposeAsync();
        }
    }

    [DeepRunFact]
    [Alone]
    public async Task An_update_and_a_rollback_under_load_fail_no_call_and_leave_no_dead_letter()
    {
        await SqlDatabase.RunAsync(_database, "CREATE TABLE payments (id serial)");
        var users = new Queue<User>();

        // The bookings by the version that made them, which can differ from the version of the host.
        var (rounds, bookings) = (0, new int[3]);
        foreach (var version in (int[])[1, 1, 2, 2, 1, 1])
        {
            var host = await StartAsync(waverless => HotelApp.Add(waverless, version));
            var end = new TaskCompletionSource();
            users.Enqueue(new User(host, version, end, UseAsync(host, version, end.Task)));
            var enough = rounds + 30;
            await Eventually.HoldsAsync(() =>
                rounds >= enough || users.Any(u => u.Calls.IsFaulted)
            );
            if (users.Count > 2)
            {
                await StopAsync(await EndUserAsync());
            }
        }

        await EndUserAsync();
        var last = await EndUserAsync();
        foreach (var prefix in Counted)
        {
            Assert.Equal(bookings[1], await CountAsync($"{prefix}_1"));
            Assert.Equal(bookings[2], await CountAsync($"{prefix}_2"));
        }

        Assert.Equal(rounds * 2, await CountAsync("booking_"));
        Assert.Equal(rounds, await SqlDatabase.CountAsync(_database, "payments"));
        Assert.Equal(0, await last.CountDeadLettersAsync());
        var (restored, removed) = (await CountAsync("tick_1"), await CountAsync("tick_2"));
        await Eventually.HoldsAsync(async () => await CountAsync("tick_1") > restored + 1);
        Assert.True(removed > 0, "the timer of version 2 never ran");
        Assert.Equal(removed, await CountAsync("tick_2"));
        Assert.Equal(HealthStatus.Healthy, (await last.HealthAsync()).Status);

        Task<int> CountAsync(string prefix) => last.CountAsync("hotel", prefix);

        async Task<PostgresHost> EndUserAsync()
        {
            var (host, version, end, calls) = users.Dequeue();
            end.SetResult();
            await calls;
            if (users.All(user => user.Version != version))
            {
                await WaitForFunctionsAsync(host, version, bookings[version]);
            }

            return host;
        }

        async Task UseAsync(PostgresHost host, int version, Task end)
        {
            while (!end.IsCompleted)
            {
                foreach (var route in (string[])[$"hotel/book{version}", "hotel/book"])
                {
                    Interlocked.Increment(
                        ref bookings[int.Parse(await host.CompleteAsync(route), null)]
                    );
                }

                await host.CompleteAsync("hotel/pay");
                Interlocked.Increment(ref rounds);
                await Task.Delay(150, Ct);
            }
        }
    }

    [FullRunFact]
    public async Task A_function_whose_partition_moves_between_its_reads_runs_again()
    {
        var (reading, moved) = (new TaskCompletionSource(), new TaskCompletionSource());
        var folder = Directory.CreateTempSubdirectory("waverless-owner-");
        var owner = await StartAsync(waverless =>
            waverless
                .AddFunction("hotel/other", () => { })
                .Configure(options => options.DataFolder = folder.FullName)
        );
        await owner.Store("hotel").SetTextAsync("c", "3", Ct);
        var reader = await StartAsync(waverless =>
            waverless
                .UsePostgres(options => options.Roles = Cluster.NodeRoles.Meta)
                .AddFunction(
                    "hotel/read",
                    async (FunctionContext context) =>
                    {
                        await context.GetTextAsync("a");
                        await context.GetTextAsync("b");
                        reading.TrySetResult();
                        await moved.Task;
                        return await context.GetTextAsync("c");
                    },
                    f => f.Get().Reads("a").Reads("b").Reads("c")
                )
        );
        var read = reader.CompleteAsync("hotel/read");
        await reading.Task.WaitAsync(Ct);
        await StopAsync(owner);
        moved.SetResult();
        Assert.Equal("3", await read);

        // The reader's snapshot has not kept the owner's store open.
        Assert.DoesNotContain(
            OperatingSystem.IsLinux() ? new DirectoryInfo("/proc/self/fd").GetFiles() : [],
            open => open.LinkTarget?.Contains(folder.Name, StringComparison.Ordinal) == true
        );
        folder.Delete(recursive: true);
    }

    [FullRunFact]
    public async Task The_first_call_of_a_function_with_SQL_follows_its_partition()
    {
        var (running, moved) = (new TaskCompletionSource(), new TaskCompletionSource());
        await SqlDatabase.RunAsync(_database, "CREATE TABLE payments (id serial)");
        var old = await StartAsync(waverless => Add(waverless, "a"));
        await Eventually.HoldsAsync(() => old.Serves("hotel"));

        var call = old.CompleteAsync("hotel/pay");
        await Eventually.HoldsAsync(() => running.Task.IsCompleted);
        var updated = await StartAsync(waverless => Add(waverless, "b"));
        await Eventually.HoldsAsync(() => updated.Serves("hotel"));
        moved.SetResult();

        Assert.Equal("b", await call);
        Assert.Equal(1, await SqlDatabase.CountAsync(_database, "payments"));

        void Add(IWaverlessBuilder waverless, string code) =>
            waverless
                .Configure(options => options.CodeVersion = code)
                .AddFunction(
                    "hotel/pay",
                    async (FunctionContext context) =>
                    {
                        running.TrySetResult();
                        await moved.Task;
                        var sql = context.Services.GetRequiredService<NpgsqlTransaction>();
                        await SqlDatabase.RunAsync(sql, "INSERT INTO payments DEFAULT VALUES");
                        await context.SetTextAsync("paid", code);
                        return code;
                    },
                    f => f.Post().Writes("paid").Timeout(TimeSpan.FromMinutes(3))
                );
    }

    [FullRunFact]
    public async Task A_call_with_SQL_that_cannot_be_forwarded_again_commits_once()
    {
        await SqlDatabase.RunAsync(_database, "CREATE TABLE payments (id serial)");
        var owner = await StartAsync(waverless => HotelApp.AddSql(waverless, "hotel/pay"));
        var other = await StartAsync(waverless =>
            HotelApp.AddSql(
                waverless.UsePostgres(options => options.Roles = Cluster.NodeRoles.Meta),
                "hotel/pay"
            )
        );
        await other.CompleteAsync("hotel/pay");

        var result = await other.Node.Invoker.InvokeAsync(
            new("hotel/pay", Invocations.Payload.None)
            {
                Hops = Cluster.Calls.CallLimits.HopsMax + 1,
            },
            Ct
        );

        Assert.Null(result.Error);
        Assert.True(owner.Serves("hotel"));
        Assert.Equal(2, await SqlDatabase.CountAsync(_database, "payments"));
    }

    [FullRunFact]
    public async Task A_new_function_with_SQL_works_as_soon_as_its_host_has_started()
    {
        await SqlDatabase.RunAsync(_database, "CREATE TABLE payments (id serial)");
        var old = await StartAsync(waverless => HotelApp.AddSql(waverless, "hotel/pay"));
        await old.CompleteAsync("hotel/pay");
        var updated = await StartAsync(waverless =>
        {
            HotelApp.AddSql(waverless, "hotel/pay");
            HotelApp.AddSql(waverless, "hotel/refund");
        });

        await updated.CompleteAsync("hotel/refund");
        await old.CompleteAsync("hotel/pay");
        Assert.Equal(3, await SqlDatabase.CountAsync(_database, "payments"));
    }

    [FullRunFact]
    public async Task A_workflow_and_its_data_move_to_a_host_that_differs_only_in_its_code()
    {
        var old = await StartAsync(waverless => Add(waverless, "a"));
        await old.CompleteAsync("hotel/begin");
        await Eventually.HoldsAsync(async () => await old.CountAsync("hotel", "step") == 1);
        var updated = await StartAsync(waverless => Add(waverless, "b"));
        await Eventually.HoldsAsync(() => updated.Serves("hotel"));
        Assert.NotEqual(VersionOf(old), VersionOf(updated));

        await old
            .Services.GetRequiredService<IWorkflows>()
            .RaiseEventAsync("hotel/stay", "w", "go", "1"u8.ToArray(), ct: Ct);
        await Eventually.HoldsAsync(async () => await old.CountAsync("hotel", "step") == 2);
        Assert.Equal("a", await old.Store("hotel").GetTextAsync("step1", Ct));
        Assert.Equal("ab", await old.Store("hotel").GetTextAsync("step2", Ct));

        static string VersionOf(PostgresHost host) =>
            host.Node.Catalog.Current.Apps["hotel"].Version.Hash;

        static void Add(IWaverlessBuilder waverless, string code) =>
            waverless
                .Configure(options => options.CodeVersion = code)
                .AddFunction(
                    "hotel/begin",
                    async (FunctionContext context) =>
                        await context.StartWorkflowAsync("hotel/stay", 0, new() { Id = "w" }),
                    f => f.Post().Sends("hotel/stay")
                )
                .AddFunction(
                    "hotel/note",
                    async (string[] note, FunctionContext context) =>
                        await context.SetTextAsync(note[0], note[1]),
                    f => f.OnMessage().Writes("step{}")
                )
                .AddWorkflow(
                    "hotel/stay",
                    async (WorkflowContext flow, int _) =>
                    {
                        var first = await flow.Step("first", () => Task.FromResult(code));
                        await flow.Call("hotel/note", new[] { "step1", first });
                        await flow.WaitForEvent<int>("go");
                        await flow.Call("hotel/note", new[] { "step2", first + code });
                    }
                );
    }

    [FullRunFact]
    public async Task Entities_are_migrated_only_after_their_partition_has_left_the_old_code()
    {
        var old = await StartAsync(waverless =>
            waverless.AddFunction(
                "hotel/name",
                async (FunctionContext context) => (await context.GetAsync(GuestV1.KeyOf(1)))!.Name,
                f => f.Get().Reads<GuestV1>()
            )
        );
        await old.Store("hotel").SaveAsync(new GuestV1(1, "Ada King"), ct: Ct);
        var starting = StartAsync(waverless =>
            waverless
                .Configure(options => options.CodeVersion = "2")
                .AddMigration<GuestV2>("hotel")
                .AddFunction(
                    "hotel/name",
                    async (FunctionContext context) =>
                        await context.GetAsync(GuestV2.KeyOf(1)) is { } guest
                            ? $"{guest.First} {guest.Last}"
                            : null,
                    f => f.Get().Reads<GuestV2>()
                )
        );

        await Eventually.HoldsAsync(async () =>
        {
            var stored = await old.Store("hotel").GetTextAsync(GuestV1.KeyOf(1).Key, Ct);
            Assert.Equal("Ada King", await old.CompleteAsync("hotel/name"));
            return stored!.Contains("~version", StringComparison.Ordinal);
        });
        Assert.True((await starting).Serves("hotel"));
    }

    [DeepRunFact]
    [ExpectsLog(LogId.FunctionAwaited, LogId.FunctionMissing, LogId.DeadLetter)]
    public async Task An_event_for_a_missing_function_degrades_health_and_becomes_a_dead_letter()
    {
        var old = await StartAsync(waverless =>
            waverless.AddFunction("hotel/gone", () => { }, f => f.OnMessage())
        );
        old.Node.Events.Pause();
        await old.Store("hotel").CommitAsync(new KvBatch().Enqueue("hotel/gone", "m"u8), Ct);
        await StopAsync(old);
        var updated = await StartAsync(waverless =>
            waverless.Configure(options =>
                options.MissingFunctionTimeout = TimeSpan.FromSeconds(10)
            )
        );

        HealthReportEntry health = default;
        await Eventually.HoldsAsync(async () =>
            (health = await updated.HealthAsync()).Description?.Contains("no running host") == true
        );
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("hotel/gone. They become dead letters after 00:00:10", health.Description);
        await Eventually.HoldsAsync(async () => await updated.CountDeadLettersAsync() == 1);
    }

    /// <summary>
    /// Waits until the messages and workflows that one version has started are done. The last host of
    /// that version must not stop earlier, because no other host has some of their functions.
    /// </summary>
    private static async Task WaitForFunctionsAsync(PostgresHost host, int version, int calls)
    {
        foreach (var prefix in Counted.Select(name => $"{name}_{version}"))
        {
            var count = 0;
            await Eventually.HoldsAsync(
                async () => (count = await host.CountAsync("hotel", prefix)) >= calls,
                () => $"{prefix} has {count} of {calls} runs"
            );
        }

        var workflows = host.Services.GetRequiredService<IWorkflows>();
        var query = new WorkflowQuery
        {
            App = "hotel",
            Function = $"clean{version}",
            State = WorkflowState.Running,
        };
        await Eventually.HoldsAsync(async () =>
            (await workflows.ListAsync(query, Ct)).Workflows.Count == 0
        );
    }

    private async Task<PostgresHost> StartAsync(Action<IWaverlessBuilder> configure)
    {
        var host = await PostgresHost.StartAsync(_database, configure);
        _hosts.Add(host);
        return host;
    }

    private ValueTask StopAsync(PostgresHost host)
    {
        _hosts.Remove(host);
        return host.DisposeAsync();
    }

    private sealed record User(
        PostgresHost Host,
        int Version,
        TaskCompletionSource End,
        Task Calls
    );
}
