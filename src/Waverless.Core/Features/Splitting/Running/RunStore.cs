using System.Buffers;
using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Tenancy;

namespace Waverless.Splitting;

/// <summary>Reads and writes one function's runs, outside of any transaction. Thread-safe.</summary>
/// <remarks>Each method throws <see cref="InvocationRefusedException"/> if the store fails.</remarks>
internal sealed class RunStore(
    AppKvStore store,
    DeployedApp app,
    FunctionManifest function,
    string? tenant,
    TimeProvider delays,
    Func<string> nextToken
)
{
    /// <summary>Time for which a commit is repeated while its partition is unavailable.</summary>
    public static readonly TimeSpan CommitTimeout = TimeSpan.FromMinutes(1);

    public static readonly Backoff RetryDelays = new(
        TimeSpan.FromMilliseconds(20),
        TimeSpan.FromSeconds(1)
    );

    public FunctionManifest Function => function;

    public string App => store.App;

    /// <summary>The keys of the app, as the tenant of the runs names them.</summary>
    public IKvStore Keys { get; } = KeysOf(store, tenant);

    /// <summary>Whether a host of an earlier release runs, which would misread a new run.</summary>
    public bool HasEarlierRelease { get; init; }

    public TimeProvider Delays => delays;

    /// <summary>Whether an event waits for the commits, so that a drain must not delay them.</summary>
    public bool IsForEvent { get; set; }

    public int ValueBytesMax => store.Commits.Limits.ValueBytesMax;

    /// <summary>Returns the keys of an app as a tenant names them. A null tenant has all keys.</summary>
    public static IKvStore KeysOf(AppKvStore store, string? tenant) =>
        tenant is null ? store : TenantStore.Over(store, new AmbientTenant(tenant));

    /// <summary>Returns the current version of a value that was opened in <see cref="Keys"/>.</summary>
    public StoredSource Pin(string key, KvBlobReader value) =>
        new(key, StoredSource.VersionOf(value)) { App = App, Tenant = tenant };

    /// <summary>Returns the record of a new run, which is not yet stored.</summary>
    public RunRecord Create(string? name, string? source)
    {
        var token = nextToken();
        var steps = StageRules
            .ChainOf(app.Manifest, function)
            .Select(stage => new RunStep(
                stage.Name,
                stage.Gather?.Shares,
                stage.Gather?.Output?.Text
            ));
        return new()
        {
            Id = new(function.Name, name ?? token, token) { Tenant = tenant },
            Version = app.Version.Hash,
            HasOwnRecords =
                steps.Count() == 1 && function.Split is not { Delimiter: null, RecordSize: null },
            Format = RunFormat.Files,
            Source = source,
            FirstSlot = Shuffle.ShareOf(Encoding.UTF8.GetBytes(token), SplitKeys.PartSlots),
            Steps = [.. steps],
            StartedAt = store.Commits.Now,
        };
    }

    /// <summary>Stores a new run with further changes. Returns false if its name is in use.</summary>
    public async ValueTask<bool> TryAddAsync(RunRecord run, KvBatch batch, CancellationToken ct)
    {
        var key = KeyOf(run.Id.Name);
        var (earlier, revision) = await ReadWhenAvailableAsync(run.Id.Name, ct);
        if (earlier is { State: <= SplitRunState.Ending })
        {
            return false;
        }

        if (earlier is null)
        {
            batch.RequireAbsent(key);
        }
        else
        {
            batch.RequireRevision(key, revision);
            run.Replaced = earlier.FindKept();
        }

        // The condition also fails if an attempt with an unknown result has stored the run.
        return await TryCommitAsync(batch.Set(key, run.Encode()), ct)
            || (await ReadWhenAvailableAsync(run.Id.Name, ct)).Run?.Id == run.Id;
    }

    public async ValueTask<(RunRecord? Run, ulong Revision)> ReadAsync(
        string name,
        CancellationToken ct
    )
    {
        var key = KeyOf(name);
        var value = new ArrayBufferWriter<byte>();
        try
        {
            var read = await Keys.GetAsync(key, value, ct);
            return (read.Found ? RunRecord.Decode(value.WrittenSpan) : null, read.Number);
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }
    }

    /// <summary>Reads the first runs from a key on, in all partitions.</summary>
    public ValueTask<KvPage> ScanAsync(KvKey? from, CancellationToken ct)
    {
        var all = KvRange.Prefix(SplitKeys.Record(function.Name, ""));
        return ScanAsync(from is { } next ? all.ContinueAt(next) : all, ct);
    }

    /// <summary>Reads the first page of a range of keys, in all partitions.</summary>
    public async ValueTask<KvPage> ScanAsync(KvRange range, CancellationToken ct)
    {
        var layout = (await store.GetLayoutsAsync(ct)).Stored;
        try
        {
            if (tenant is not null)
            {
                return await Keys.ScanAsync(range.InPages(), ct: ct);
            }

            return await MergedScan.ReadPageAsync(
                layout,
                [.. Enumerable.Range(0, layout.Count)],
                range,
                store.Commits.Limits,
                (number, page) => store.Open(layout, number, ct).ScanAsync(page)
            );
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }
    }

    /// <summary>Commits a batch that can be repeated. Returns false if a condition is not met.</summary>
    public async ValueTask<bool> TryCommitAsync(KvBatch batch, CancellationToken ct)
    {
        batch.IsForEvent = IsForEvent;
        if (tenant is not null)
        {
            // The messages inherit the tenant. The selection ends with this method.
            AmbientContext.BeginUnchecked(new(tenant));
        }

        var poll = new Poll(delays, RetryDelays) { Timeout = CommitTimeout };
        var result = await poll.RepeatAsync(() => Keys.CommitAsync(batch, ct), IsFinal, ct);
        return result.Status is CommitStatus.Committed or CommitStatus.ConditionFailed
            ? result.IsCommitted
            : throw CommitFailures.ToException(result, result.Reason!);

        static bool IsFinal(CommitResult result) =>
            result
                is not (
                    { Status: CommitStatus.Unknown }
                    or { Rejection: CommitRejection.Unavailable or CommitRejection.Overloaded }
                );
    }

    /// <summary>Sends a message that can be repeated, from the partition of its run.</summary>
    public async ValueTask SendAsync(
        RunMessage message,
        MessageOptions? options,
        CancellationToken ct
    ) =>
        await TryCommitAsync(
            message.AddTo(new KvBatch().RequirePresent(KeyOf(message.Run.Name)), options),
            ct
        );

    private async ValueTask<(RunRecord? Run, ulong Revision)> ReadWhenAvailableAsync(
        string name,
        CancellationToken ct
    )
    {
        var poll = new Poll(delays, RetryDelays) { Timeout = CommitTimeout };

        // After the timeout, the last read throws the reason.
        return await poll.RepeatAsync(TryReadAsync, found => found is not null, ct)
            ?? await ReadAsync(name, ct);

        async ValueTask<(RunRecord?, ulong)?> TryReadAsync()
        {
            try
            {
                return await ReadAsync(name, ct);
            }
            catch (InvocationRefusedException refused)
                when (refused.Status is InvocationStatus.Unavailable or InvocationStatus.NodeLost)
            {
                return null;
            }
        }
    }

    private KvKey KeyOf(string name) =>
        SplitKeys.IsName(name)
            ? KvKey.FromString(SplitKeys.Record(function.Name, name))
            : throw new InvocationRefusedException(
                InvocationStatus.BadPayload,
                $"The name of the run is not valid; expected 1 to {SplitKeys.NameLengthMax} "
                    + "ASCII letters, digits or hyphens."
            );
}
