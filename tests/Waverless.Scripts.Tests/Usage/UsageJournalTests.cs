using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Scripts.Running;

namespace Waverless.Scripts.Usage;

public sealed class UsageJournalTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("waverless-").FullName;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Usage_counts_once_after_a_crash_at_any_step_and_a_repeated_recovery()
    {
        await using var host = await new EchoLanguage().StartHostAsync();
        var engine = host.Services.GetRequiredService<Node>().Engine;
        var recovery = new JournalRecovery(
            _folder,
            new CrashingEngine(engine),
            TimeProvider.System
        );
        for (var steps = 0; steps < 40; steps++)
        {
            string[] apps = [$"a{steps}", $"b{steps}"];
            var (path, calls) = await RunUntilCrashAsync(engine, apps, steps);
            for (var attempt = 0; File.Exists(path); attempt++)
            {
                Assert.InRange(attempt, 0, 3);
                await Record.ExceptionAsync(() => recovery.RecoverAsync(path, Ct));
            }

            var store = new UsageStore(engine, TimeProvider.System, Guid.NewGuid());
            Assert.Equal(calls[0], (await store.ReadAsync(apps[0], Ct)).Calls);
            Assert.Equal(calls[1], (await store.ReadAsync(apps[1], Ct)).Calls);
        }
    }

    [Fact]
    public async Task The_journal_of_a_running_host_is_left_alone()
    {
        await using var host = await new EchoLanguage().StartHostAsync(folder: _folder);
        var usage = host.Services.GetRequiredService<IScriptUsage>();
        using var journal = new UsageJournal(Path.Combine(_folder, "script-usage"), Guid.NewGuid());
        new UsageAccount("a", journal).TryAdd(new() { Calls = 3 });

        Assert.Equal(0, (await usage.GetAsync("a", Ct)).Calls);
        journal.Dispose();

        Assert.Equal(3, (await usage.GetAsync("a", Ct)).Calls);
        Assert.False(File.Exists(journal.FilePath));
    }

    [Fact]
    public async Task A_damaged_journal_fails_a_reading_but_no_quota()
    {
        await using var host = await new EchoLanguage().StartHostAsync(
            scripts => scripts.AddQuota((_, used) => used.Calls < 1),
            _folder
        );
        await host.DeployEchoAsync("a");
        await host.CallAsync("a/echo");
        var folder = Directory.CreateDirectory(Path.Combine(_folder, "script-usage")).FullName;
        var path = Path.Combine(folder, $"{Guid.NewGuid():N}{UsageJournal.Extension}");
        await File.WriteAllTextAsync(path, new string('x', 2 * UsageEntry.Bytes), Ct);

        var failure = await Assert.ThrowsAsync<StorageException>(() =>
            host.Services.GetRequiredService<IScriptUsage>().GetAsync("a", Ct)
        );

        Assert.Contains(path, failure.Message, StringComparison.Ordinal);
        var engine = host.Services.GetRequiredService<Node>().Engine;
        var store = new UsageStore(engine, TimeProvider.System, Guid.NewGuid());
        Assert.Equal(1, (await store.ReadAsync("a", Ct)).Calls);
        Assert.Equal(InvocationStatus.Throttled, (await host.InvokeAsync("a/echo")).Status);
    }

    [Fact]
    public async Task Usage_reaches_the_store_if_the_journal_cannot_be_written()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "script-usage"), "no folder", Ct);
        await using var host = await new EchoLanguage().StartHostAsync(folder: _folder);
        await host.DeployEchoAsync("a");
        await host.CallAsync("a/echo");

        var usage = await host.Services.GetRequiredService<IScriptUsage>().GetAsync("a", Ct);

        Assert.Equal(1, usage.Calls);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_old_copy_of_a_journal_adds_nothing(bool isClosed)
    {
        await using var host = await new EchoLanguage().StartHostAsync();
        var engine = host.Services.GetRequiredService<Node>().Engine;
        var (path, calls) = await RunUntilCrashAsync(engine, ["a"], steps: 9);
        var writerId = Guid.Parse(Path.GetFileNameWithoutExtension(path));
        var original = new UsageStore(engine, TimeProvider.System, writerId);
        var rest = calls[0] - (await original.ReadAsync("a", Ct)).Calls;
        await original.AddAsync(100, [("a", new() { Calls = rest })], Ct);
        await (isClosed ? original.CloseAsync(Ct) : Task.CompletedTask);

        await new JournalRecovery(_folder, engine, TimeProvider.System).RecoverAsync(path, Ct);

        Assert.Equal((4, 4), (calls[0], (await original.ReadAsync("a", Ct)).Calls));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Does the first steps of a ledger. Returns its journal and the calls of each app.</summary>
    private async Task<(string Path, long[] Calls)> RunUntilCrashAsync(
        IStorageEngine engine,
        string[] apps,
        int steps
    )
    {
        using var journal = new UsageJournal(_folder, Guid.NewGuid());
        var store = new UsageStore(engine, TimeProvider.System, journal.WriterId);
        var accounts = Array.ConvertAll(apps, app => new UsageAccount(app, journal));
        var calls = new long[apps.Length];
        for (var sequence = 1; steps >= 0; sequence++)
        {
            Each(Call);
            var batch = apps.Select((app, at) => (app, accounts[at].Read().Pending)).ToArray();
            Each(at => accounts[at].SetSent(sequence, batch[at].Pending));
            journal.Flush(steps-- >= 0 ? new(sequence, sequence - 1) : null);
            Each(Call);
            var totals = steps-- >= 0 ? await store.AddAsync(sequence, batch, Ct) : [];
            Each(at => accounts[at].SetStored(totals[at], batch[at].Pending));
        }

        return (journal.FilePath, calls);

        void Call(int at)
        {
            accounts[at].TryAdd(new() { Calls = 1 });
            calls[at]++;
        }

        void Each(Action<int> step)
        {
            for (var at = 0; at < apps.Length && steps-- >= 0; at++)
            {
                step(at);
            }
        }
    }

    /// <summary>Throws after each commit.</summary>
    private sealed class CrashingEngine(IStorageEngine inner) : DelegatingStorageEngine(inner)
    {
        public override async ValueTask<CommitResult> CommitAsync(
            PartitionId p,
            Commit commit,
            CancellationToken ct
        )
        {
            await base.CommitAsync(p, commit, ct);
            throw new StorageException(StorageError.Unavailable, "Down.");
        }
    }
}
