using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Nodes;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Running;

namespace Waverless.Scripts.Usage;

public sealed class ScriptUsageTests : IDisposable
{
    private readonly EchoLanguage _language = new();
    private readonly string _folder = Directory.CreateTempSubdirectory("waverless-").FullName;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Usage_and_quotas_survive_redeployment_restart_and_removal()
    {
        await using (var first = await _language.StartHostAsync(folder: _folder))
        {
            await first.DeployEchoAsync("a", "one");
            await first.CallAsync("a/echo", "123");
            await Assert.ThrowsAsync<AppRejectedException>(() =>
                first.DeployEchoAsync("a", "broken")
            );
            await first.DeployEchoAsync("a", "two");
            await first.InvokeAsync("a/fail", "12");
        }

        await using var host = await _language.StartHostAsync(
            scripts => scripts.AddQuota((_, used) => used.Calls < 2),
            _folder
        );
        Assert.Equal(InvocationStatus.Throttled, (await host.InvokeAsync("a/echo")).Status);
        await host.Apps.RemoveAsync("a", AppDataPolicy.Delete, Ct);

        var expected = new ScriptUsage
        {
            Calls = 2,
            Failures = 1,
            InputBytes = 5,
            OutputBytes = 3,
            PreparationTime = 3 * EchoLanguage.PreparationTime,
            ProcessorTime = (3 * EchoLanguage.PreparationTime) + (2 * EchoLanguage.CallTime),
        };
        Assert.Equal(new("a", expected), Assert.Single(await UsageOf(host).ListAsync(Ct)));
        await UsageOf(host).DeleteAsync("a", Ct);
        Assert.Empty(await UsageOf(host).ListAsync(Ct));
    }

    [Fact]
    public async Task A_repeated_commit_counts_once_and_concurrent_writers_add_up()
    {
        await using var host = await _language.StartHostAsync();
        var engine = host.Services.GetRequiredService<Node>().Engine;

        await Parallel.ForAsync(
            0,
            4,
            async (_, ct) =>
            {
                var store = new UsageStore(engine, TimeProvider.System, Guid.NewGuid());
                for (var commit = 0; commit < 100; commit++)
                {
                    await store.AddAsync(sequence: commit / 2, [("a", new() { Calls = 1 })], ct);
                }
            }
        );

        Assert.Equal(200, (await UsageOf(host).GetAsync("a", Ct)).Calls);
    }

    [FullRunFact]
    public async Task A_quota_refuses_the_calls_of_one_app_and_delays_its_events()
    {
        var (allowed, refusals) = (1, 0);
        await using var host = await _language.StartHostAsync(scripts =>
            scripts
                .Configure(options => options.UsageInterval = TimeSpan.FromMilliseconds(10))
                .AddQuota(
                    (_, used) =>
                    {
                        var allows = used.Calls < Volatile.Read(ref allowed);
                        Interlocked.Add(ref refusals, allows ? 0 : 1);
                        return allows;
                    }
                )
        );
        await host.DeployEchoAsync("a");
        await host.DeployEchoAsync("b");
        await host.CallAsync("a/echo");

        Assert.Equal(InvocationStatus.Throttled, (await host.InvokeAsync("a/echo")).Status);
        await host.CallAsync("b/echo");

        // The function has one attempt, so a refusal that counted would end the event.
        await host.Store("a").EnqueueTextAsync("a/echo", "123", ct: Ct);
        await Eventually.HoldsAsync(() => Volatile.Read(ref refusals) >= 3);
        Volatile.Write(ref allowed, 2);

        var usage = await Eventually.ReadAsync(
            () => UsageOf(host).GetAsync("a", Ct),
            used => used.Calls == 2
        );
        Assert.Equal(0, usage.Failures);
    }

    [Fact]
    [ExpectsLog(LogId.ScriptQuotaFailed)]
    public async Task A_quota_check_that_throws_refuses_the_call_without_its_message()
    {
        await using var host = await _language.StartHostAsync(scripts =>
            scripts.AddQuota<TimeProvider>((_, _, _, _) => throw new IOException("password"))
        );
        await host.DeployEchoAsync("a");

        var result = await host.InvokeAsync("a/echo");

        Assert.Equal(InvocationStatus.Unavailable, result.Status);
        Assert.DoesNotContain("password", result.Error, StringComparison.Ordinal);
    }

    [FullRunFact]
    [ExpectsLog(Faults.Peers)]
    public async Task A_cluster_checks_deployments_and_adds_up_the_usage_of_its_nodes()
    {
        var pair = new ScriptPair(_folder);
        await using var one = await StartAsync(1);
        await using (var two = await StartAsync(2))
        {
            await Assert.ThrowsAsync<AppRejectedException>(() =>
                two.DeployEchoAsync("a", "broken")
            );
            await two.DeployAsync(
                "a",
                """fns: {echo: {rpc: , affinity: {tags: [n1]}}, fail: {rpc: , affinity: {tags: [n2]}}}""",
                ("app.echo", "")
            );
            await two.CallAsync("a/echo");
            await one.InvokeAsync("a/fail");

            Assert.Equal(1, (await UsageOf(one).GetAsync("a", Ct)).Calls);
            Assert.Equal(2, (await UsageOf(two).ListAsync(Ct))["a"].Calls);
            await one.InvokeAsync("a/fail");
        }

        Assert.Equal(3, (await UsageOf(one).GetAsync("a", Ct)).Calls);

        Task<ScriptTestHost> StartAsync(int id) =>
            _language.StartHostAsync(
                folder: Path.Combine(_folder, $"{id}"),
                settings: pair.SettingsOf(id)
            );
    }

    [Fact]
    public async Task Subtracting_a_reading_from_before_a_reset_throws()
    {
        await using var host = await _language.StartHostAsync();
        var usage = UsageOf(host);
        var empty = await usage.GetAsync("a", Ct);
        await host.DeployEchoAsync("a");
        var billed = JsonSerializer.Deserialize<ScriptUsage>(
            JsonSerializer.Serialize(await usage.GetAsync("a", Ct))
        );
        await host.CallAsync("a/echo");
        Assert.Equal(1, ((await usage.ListAsync(Ct))["a"] - billed).Calls);

        await usage.DeleteAsync("a", Ct);
        await host.DeployEchoAsync("a", "other");
        await host.CallAsync("a/echo");
        var total = await usage.GetAsync("a", Ct);

        Assert.Throws<InvalidOperationException>(() => total - billed);
        Assert.Equal(1, (total - empty).Calls);
    }

    [FullRunFact]
    [ExpectsLog(LogId.TriggersPaused)]
    public async Task A_restore_begins_a_new_series_and_a_restart_does_not()
    {
        var (data, backup) = (Path.Combine(_folder, "data"), Path.Combine(_folder, "backup"));
        ScriptUsage billed;
        await using (var first = await _language.StartHostAsync(folder: data))
        {
            await first.DeployEchoAsync("a");
            await first.CallAsync("a/echo");
            billed = await UsageOf(first).GetAsync("a", Ct);
            await first.Services.GetRequiredService<IStoreMaintenance>().BackupAsync(backup, Ct);
            await first.CallAsync("a/echo");
        }

        await using (var second = await _language.StartHostAsync(folder: data))
        {
            Assert.Equal(1, (await UsageOf(second).GetAsync("a", Ct) - billed).Calls);
        }

        await WaverlessBackup.RestoreAsync(backup, data, Ct);
        await using var host = await _language.StartHostAsync(folder: data);
        var restored = await UsageOf(host).GetAsync("a", Ct);
        await host.CallAsync("a/echo");
        var total = (await UsageOf(host).ListAsync(Ct))["a"];

        Assert.Throws<InvalidOperationException>(() => total - billed);
        Assert.Equal((1, 1), (restored.Calls, (total - restored).Calls));
    }

    [Fact]
    public void Subtracting_a_sum_throws_if_one_of_its_totals_does_not_continue()
    {
        var billed = JsonSerializer.Deserialize<ScriptUsage>(
            JsonSerializer.Serialize(Of("a/1", 1) + Of("b/1", 2))
        );

        Assert.Equal(9, (Of("b/1", 3) + Of("a/1", 4) + Of("c/1", 5) - billed).Calls);
        Assert.Equal(-2, (Of("c/1", 1) - billed).Calls);
        Assert.Equal(-1, (Of("a/1", 1) + Of(null, 5) - Of("a/1", 7)).Calls);
        Assert.Throws<InvalidOperationException>(() => Of("a/1", 4) + Of("b/2", 3) - billed);
        Assert.Throws<InvalidOperationException>(() => Of("a/1", 4) - billed);

        static ScriptUsage Of(string? series, int calls) =>
            new() { Series = series, Calls = calls };
    }

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Usage_that_a_stopping_node_cannot_confirm_counts_once(bool isCommitted)
    {
        await using (
            var first = await ScriptTestHost.StartAsync(
                scripts =>
                    scripts
                        .Configure(options => options.UsageInterval = TimeSpan.FromHours(1))
                        .Services.AddSingleton<IScriptLanguage>(_language),
                node =>
                    node.Configure(options => options.DataFolder = _folder)
                        .DecorateStorage((inner, _) => new FailingUsage(inner, isCommitted))
            )
        )
        {
            await first.DeployEchoAsync("a");
            await first.CallAsync("a/echo");
            await Assert.ThrowsAsync<StorageException>(() => UsageOf(first).GetAsync("a", Ct));
            await first.CallAsync("a/echo");
        }

        await using var host = await _language.StartHostAsync(folder: _folder);
        Assert.Equal(2, (await UsageOf(host).GetAsync("a", Ct)).Calls);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static IScriptUsage UsageOf(ScriptTestHost host) =>
        host.Services.GetRequiredService<IScriptUsage>();

    private sealed class FailingUsage(IStorageEngine inner, bool commits)
        : DelegatingStorageEngine(inner)
    {
        public override async ValueTask<CommitResult> CommitAsync(
            PartitionId p,
            Commit commit,
            CancellationToken ct
        )
        {
            var isUsage = commit.Encoded.IndexOf("scripts/usage/"u8) >= 0;
            var result = commits || !isUsage ? await base.CommitAsync(p, commit, ct) : default;
            return isUsage ? throw new StorageException(StorageError.Unavailable, "Down.") : result;
        }
    }
}
