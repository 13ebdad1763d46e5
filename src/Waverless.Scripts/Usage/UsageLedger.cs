using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Waverless.Concurrency;
using Waverless.Hosting;
using Waverless.Hosting.Logs;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Scripts.Usage;

/// <summary>Counts usage, and adds it to the stored totals at intervals. Thread-safe.</summary>
internal sealed class UsageLedger(
    IServiceProvider services,
    IOptions<ScriptOptions> options,
    BackgroundHealth health,
    NodeLoggers loggers,
    NodeFolders folders,
    TimeProvider time
) : IScriptUsage, IDisposable
{
    private const string Subject = "scripts";

    private static readonly TimeSpan LoadTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);
    private static readonly WorkKind Storing = new(
        "script_usage",
        "Storing the usage of",
        "Quotas miss the usage on other nodes, and a crash would lose usage."
    );

    private readonly ConcurrentDictionary<string, UsageAccount> _accounts = new();
    private readonly Gate _gate = new(concurrency: 1, queueMax: int.MaxValue);
    private readonly UsageJournal? _journal = folders.ScriptUsage is { } folder
        ? new(folder, Guid.NewGuid())
        : null;

    private UsageStore? _store;
    private (string App, ScriptUsage Usage)[]? _unconfirmed;
    private long _sequence;
    private long _confirmed;
    private Node? _node;
    private ITimer? _timer;
    private bool _isStoring;
    private bool _hasNews;
    private volatile bool _isStopped;

    // Resolved late, because the node is created after its runtimes.
    private Node Node => _node ??= services.GetRequiredService<Node>();

    private UsageStore Store =>
        _store
        ?? Interlocked.CompareExchange(
            ref _store,
            new(Node.Engine, time, _journal?.WriterId ?? Guid.NewGuid()),
            null
        )
        ?? _store;

    private bool HasPending => _accounts.Values.Any(account => account.Read().Pending != default);

    public void Start()
    {
        _ = Store;
        var interval = options.Value.UsageInterval;
        _timer = time.CreateTimer(
            state => _ = Task.Run(StoreInBackgroundAsync),
            null,
            interval,
            interval
        );
    }

    public void Add(string app, in ScriptUsage usage)
    {
        Open(app, usage);
        if (!Volatile.Read(ref _hasNews))
        {
            Volatile.Write(ref _hasNews, true);
        }
    }

    /// <summary>Returns the last known total and this node's later usage, usually without waiting.</summary>
    public async ValueTask<ScriptUsage> EstimateAsync(string app)
    {
        var account = Open(app, default);
        await (account.Loading ??= LoadAsync(app));
        var (stored, pending) = account.Read();
        return stored + pending;
    }

    public async Task<ScriptUsage> GetAsync(string app, CancellationToken ct = default)
    {
        CallerContext.Leave();
        ArgumentException.ThrowIfNullOrEmpty(app);
        await StoreAsync([app], ct);
        return await Store.ReadAsync(app, ct);
    }

    public async Task<IReadOnlyDictionary<string, ScriptUsage>> ListAsync(
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        await StoreAsync(_accounts.Keys, ct);
        return await Store.ReadAllAsync(ct);
    }

    public async Task DeleteAsync(string app, CancellationToken ct = default)
    {
        CallerContext.Leave();
        ArgumentException.ThrowIfNullOrEmpty(app);
        await StoreAsync([app], ct);
        await Store.DeleteAsync(app, ct);

        // Updates the total that quotas see.
        await StoreAsync([app], ct);
    }

    public Task StopAsync()
    {
        _timer?.Dispose();
        _isStopped = true;
        return StoreIfStoppedAsync();
    }

    /// <summary>Stores new usage at once if the timer no longer does.</summary>
    public async Task StoreIfStoppedAsync()
    {
        CallerContext.Leave();
        if (
            _node is not { Readiness.IsReady: true } node
            || (node.IsReady && !_isStopped)
            || !Interlocked.Exchange(ref _hasNews, false)
        )
        {
            return;
        }

        using var limit = new CancellationTokenSource(StopTimeout);
        try
        {
            await StoreAsync(_accounts.Keys, limit.Token);
            await ConfirmAndRunAsync(() => CloseAsync(limit.Token), limit.Token);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            if (_journal is not { Failure: null } && HasPending)
            {
                Running.Log.UsageLost(loggers.CreateLogger("Waverless.Scripts"), failure);
            }
        }
    }

    public void Dispose()
    {
        _timer?.Dispose();
        if (!HasPending)
        {
            _journal?.Delete();
        }

        _journal?.Dispose();
    }

    /// <summary>Deletes the writer's key, unless an outdated journal needs it.</summary>
    private Task CloseAsync(CancellationToken ct)
    {
        _journal?.Flush(new(_sequence, _confirmed = 0));
        return _journal?.Failure is null ? Store.CloseAsync(ct) : Task.CompletedTask;
    }

    private (string App, ScriptUsage Usage)[] NextBatch(string[] apps)
    {
        _sequence++;
        return Array.ConvertAll(
            apps,
            app => (app, _accounts.GetValueOrDefault(app)?.Read().Pending ?? default)
        );
    }

    private UsageAccount Open(string app, in ScriptUsage usage)
    {
        while (true)
        {
            var account = _accounts.GetOrAdd(app, static (app, into) => new(app, into), _journal);
            if (account.TryAdd(usage))
            {
                return account;
            }

            _accounts.TryRemove(new(app, account));
        }
    }

    private async Task LoadAsync(string app)
    {
        using var limit = new CancellationTokenSource(LoadTimeout);
        await TryStoreAsync([app], limit.Token);
    }

    private async Task StoreInBackgroundAsync()
    {
        if (!Node.IsReady || Interlocked.Exchange(ref _isStoring, true))
        {
            return;
        }

        foreach (var entry in _accounts.Where(entry => entry.Value.TryClose()))
        {
            _accounts.TryRemove(entry);
        }

        await TryStoreAsync(_accounts.Keys, CancellationToken.None);
        Volatile.Write(ref _isStoring, false);
    }

    private async Task TryStoreAsync(IEnumerable<string> apps, CancellationToken ct)
    {
        try
        {
            await StoreAsync(apps, ct);
            if (_journal?.Failure is { } ofDisk)
            {
                health.Fail(Storing, Subject, $"'{_journal.FilePath}': {ofDisk.Message}");
                return;
            }

            health.Clear(Storing, Subject);
        }
        catch (Exception failure)
        {
            health.Fail(Storing, Subject, failure.Message);
        }
    }

    /// <summary>Stores the pending usage of apps, and updates their accounts with the totals.</summary>
    private async Task StoreAsync(IEnumerable<string> apps, CancellationToken ct)
    {
        await Node.Readiness.EnsureOpen().WaitAsync(ct);
        StorageException? unrecovered = null;
        if (_journal is not null)
        {
            var recovery = new JournalRecovery(folders.ScriptUsage!, Node.Engine, time);
            await ConfirmAndRunAsync(
                async () =>
                {
                    _journal.Repair(_accounts.Select(one => one.Value));
                    unrecovered = await recovery.RecoverOthersAsync(_journal, ct);
                },
                ct
            );
        }

        foreach (var chunk in apps.Where(_accounts.ContainsKey).Chunk(UsageStore.AppsPerCommit))
        {
            await ConfirmAndRunAsync(
                () =>
                {
                    _unconfirmed = NextBatch(chunk);
                    return ConfirmAsync(ct);
                },
                ct
            );
        }

        if (unrecovered is not null)
        {
            throw unrecovered;
        }
    }

    private async Task ConfirmAndRunAsync(Func<Task> work, CancellationToken ct)
    {
        await _gate.EnterAsync(ct);
        try
        {
            await ConfirmAsync(ct);
            await work();
        }
        finally
        {
            _gate.Exit();
        }
    }

    /// <summary>Commits the last batch. After a failure, the same batch must be repeated first.</summary>
    private async Task ConfirmAsync(CancellationToken ct)
    {
        if (_unconfirmed is { } batch)
        {
            var hasUsage = batch.Any(one => one.Usage != default);
            if (hasUsage)
            {
                Record(batch);
            }

            foreach (
                var ((app, added), total) in batch.Zip(await Store.AddAsync(_sequence, batch, ct))
            )
            {
                _accounts.GetValueOrDefault(app)?.SetStored(total, added);
            }

            _unconfirmed = null;
            _confirmed = hasUsage ? _sequence : _confirmed;
        }
    }

    /// <summary>Makes a batch durable in the journal before its commit.</summary>
    private void Record((string App, ScriptUsage Usage)[] batch)
    {
        foreach (var (app, usage) in batch.Where(one => one.Usage != default))
        {
            _accounts[app].SetSent(_sequence, usage);
        }

        _journal?.Flush(new(_sequence, _confirmed));
    }
}
