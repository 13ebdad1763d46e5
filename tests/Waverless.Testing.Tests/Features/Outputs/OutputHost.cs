using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Workflows;

namespace Waverless.Testing.Outputs;

/// <summary>A test host whose store counts appends, and can delay them or lose their results.</summary>
public abstract class OutputHost : IAsyncLifetime
{
    protected static CancellationToken Ct => TestContext.Current.CancellationToken;

    protected WaverlessTestHost Host { get; private set; } = null!;

    protected IJobs Jobs => Host.Services.GetRequiredService<IJobs>();

    protected IWorkflows Flows => Host.Services.GetRequiredService<IWorkflows>();

    protected IWorkOutputs Outputs => Host.Services.GetRequiredService<IWorkOutputs>();

    private protected WatchedStore Store { get; private set; } = null!;

    public ValueTask InitializeAsync() => default;

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return Host.DisposeAsync();
    }

    protected static async Task<string> ReadAsync(WorkOutput output, string? after = null) =>
        string.Join(
            ' ',
            await output
                .FollowAsync(after, Ct)
                .Select(item => item.Kind == WorkOutputKind.Reset ? $"reset{item.Step}" : item.Text)
                .ToListAsync(Ct)
        );

    protected static async Task AssertResumesAsync(WorkOutput output, params string[] all)
    {
        Assert.Equal(string.Join(' ', all), await ReadAsync(output));
        foreach (var (index, item) in (await output.FollowAsync(ct: Ct).ToListAsync(Ct)).Index())
        {
            Assert.Equal(string.Join(' ', all[(index + 1)..]), await ReadAsync(output, item.Id));
        }
    }

    protected async Task StartAsync(Action<IWaverlessBuilder> add) =>
        Host = await WaverlessTestHost.StartAsync(
            waverless => add(waverless.DecorateStorage((inner, _) => Store = new(inner))),
            Ct
        );

    protected async Task<WorkOutput> RunJobAsync(byte[]? payload = null, bool fails = false)
    {
        var id = await Jobs.EnqueueAsync("app/work", payload, ct: Ct);
        var running = Host.AdvanceAsync(TimeSpan.FromMinutes(5), Ct);
        await (fails ? Assert.ThrowsAsync<FailedEventsException>(() => running) : running);
        return Outputs.OfJob(id);
    }

    protected async Task<int> CountRecordsAsync()
    {
        var count = 0;
        foreach (var partition in Store.Partitions)
        {
            var page = await Store.ScanAsync(
                partition,
                KvRange.Prefix(default),
                new(0, KeyArea.System),
                Ct
            );
            count += page.Entries.Count(one =>
                $"{one.Key}".Contains("output", StringComparison.Ordinal)
            );
        }

        return count;
    }

    internal sealed class WatchedStore(IStorageEngine inner) : DelegatingStorageEngine(inner)
    {
        private int _scannedHistory;

        public int Appends { get; private set; }

        /// <summary>Number of the records of histories that scans have returned.</summary>
        public int ScannedHistory => _scannedHistory;

        public bool LosesResults { get; set; }

        public Task CanAppend { get; set; } = Task.CompletedTask;

        public override async ValueTask<KvPage> ScanAsync(
            PartitionId p,
            KvRange range,
            ReadOptions how,
            CancellationToken ct
        )
        {
            var page = await base.ScanAsync(p, range, how, ct);
            if (range.From.Span.StartsWith("workflow-history/"u8))
            {
                Interlocked.Add(ref _scannedHistory, page.Entries.Count);
            }

            return page;
        }

        public override async ValueTask<CommitResult> CommitAsync(
            PartitionId p,
            Commit commit,
            CancellationToken ct
        )
        {
            if (commit.Encoded.IndexOf("placed-output/"u8) < 0)
            {
                return await base.CommitAsync(p, commit, ct);
            }

            Appends++;
            await CanAppend;
            var result = await base.CommitAsync(p, commit, ct);
            return LosesResults ? new(CommitStatus.Unknown, default) : result;
        }
    }
}
