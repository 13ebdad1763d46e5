using Google.Protobuf;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Cluster;

/// <summary>Keeps this node's flow rules equal to those in the cluster's metadata. Thread-safe.</summary>
/// <remarks>
/// The node that changes a rule sends its page to all members. A node that misses the request finds the
/// change through its watch of the metadata. Without a shared database, the metadata has no failover. Each
/// node then stores a copy, with which it starts during an outage and restores lost metadata.
/// </remarks>
internal sealed class ClusterRules(ClusterConnection connection, NodeServices services)
{
    private const string Subject = "flow rules";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    private readonly RuleStore _store = services.RuleStore;
    private readonly Lock _lock = new();
    private readonly Gate _copying = new(concurrency: 1, queueMax: int.MaxValue);
    private readonly RulePage?[] _copied = new RulePage[RulePage.Count];
    private readonly TaskCompletionSource _caughtUp = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    // Prefix of the pages that must be read. Null if there are none.
    private string? _outdated;
    private bool _isReading;

    /// <summary>Completes when the rules have been read, or with <see cref="SkipCatchUp"/>.</summary>
    public Task CaughtUp => _caughtUp.Task;

    private bool HasCopy => connection.Parts.Database is null;

    public void Serve(PeerRequests requests)
    {
        _store.Publish = PublishAsync;
        requests.OnRequest(
            ClusterMessages.Rules,
            RulesChanged.Parser,
            async (_, request, _, _) =>
            {
                try
                {
                    _store.Rules.Apply(RulePage.Decode(request.Page.Memory));
                    await CopyAsync();
                    return PeerCodec.Reply(new RulesApplied());
                }
                catch (StorageException failure)
                {
                    return PeerCodec.Refuse(Refusal.Types.Code.NotReady, failure.Message);
                }
            }
        );
    }

    public async Task LoadCopyAsync(CancellationToken ct)
    {
        await (HasCopy ? _store.LoadAsync(connection.Engine.Inner, ct) : Task.CompletedTask);
        for (var number = 0; number < RulePage.Count; number++)
        {
            _copied[number] = _store.Rules.PageAt(number);
        }
    }

    /// <summary>Lets the node start. Without a copy, its events still wait for the rules.</summary>
    public void SkipCatchUp()
    {
        if (HasCopy)
        {
            _store.SetLoaded();
        }

        _caughtUp.TrySetResult();
    }

    /// <summary>Reads changed rules in the background.</summary>
    /// <param name="key">The changed key of the metadata. Null if any key may have changed.</param>
    public void OnChanged(string? key)
    {
        if (key?.StartsWith(RulePage.Prefix, StringComparison.Ordinal) == false)
        {
            return;
        }

        lock (_lock)
        {
            _outdated = key is not null && (_outdated ?? key) == key ? key : RulePage.Prefix;
            if (_isReading)
            {
                return;
            }

            _isReading = true;
        }

        services.Tasks.Start(FollowAsync);
    }

    private string? TakeOutdated()
    {
        lock (_lock)
        {
            _isReading = _outdated is not null;
            return Interlocked.Exchange(ref _outdated, null);
        }
    }

    private async Task FollowAsync()
    {
        string? prefix = null;
        await new BackgroundLoop(services.Tasks, RetryDelay, ClusterWork.Metadata, Subject)
        {
            IsTransient = failure => failure is StorageException,
            OnFailure = _ => OnChanged(prefix!),
        }.RunAsync(async () =>
        {
            if ((prefix = TakeOutdated()) is null)
            {
                return Round.Done;
            }

            await ReadAsync(prefix);
            return Round.Again;
        });
    }

    private async Task ReadAsync(string prefix)
    {
        var pages = await RulePage.ReadAsync(connection.Engine, prefix, connection.Stopping);
        foreach (var page in pages.Where(page => page.Version > VersionOf(page.Number)))
        {
            _store.Rules.Apply(page);
        }

        var isAll = prefix == RulePage.Prefix;
        if (isAll)
        {
            _store.SetLoaded();
            _caughtUp.TrySetResult();
        }

        await CopyAsync();

        // The data folder of a suspended node can belong to another cluster.
        var restores = isAll && HasCopy && connection.Owners.SuspendReason is null;
        for (var number = 0; restores && number < RulePage.Count; number++)
        {
            if (VersionOf(number) > (pages.Find(page => page.Number == number)?.Version ?? 0))
            {
                await _store.RestoreAsync(number, connection.Stopping);
            }
        }
    }

    private long VersionOf(int number) => _store.Rules.PageAt(number)?.Version ?? 0;

    private async Task CopyAsync()
    {
        if (!HasCopy || connection.IsLocal(RulePage.Partition))
        {
            return;
        }

        await _copying.EnterAsync(CancellationToken.None);
        try
        {
            for (var number = 0; number < RulePage.Count; number++)
            {
                if (_store.Rules.PageAt(number) is { } page && page != _copied[number])
                {
                    await page.WriteAsync(
                        connection.Engine.Inner,
                        new Commit(),
                        CancellationToken.None
                    );
                    _copied[number] = page;
                }
            }
        }
        finally
        {
            _copying.Exit();
        }
    }

    private async Task<uint[]> PublishAsync(RulePage page, CancellationToken ct)
    {
        var request = new RulesChanged { Page = UnsafeByteOperations.UnsafeWrap(page.Encode()) };

        // A node can own partitions before this node's list of members contains it.
        var members = connection.Members.Current.Members;
        var nodes = connection
            .Owners.Map.Owners.Except(members.Select(member => member.Id))
            .Union(members.Where(member => member.IsPresent).Select(member => member.Id))
            .Where(node => node != connection.Self && node != default)
            .ToList();
        var responses = await nodes
            .Select(node =>
                connection
                    .Peers.RequestAsync(
                        node,
                        ClusterMessages.Rules,
                        request,
                        RulesApplied.Parser,
                        connection.Peers.Deadlines.RequestTimeout,
                        ct
                    )
                    .AsTask()
            )
            .AllEndedAsync();
        await CopyAsync();
        foreach (var (node, response) in nodes.Zip(responses))
        {
            if (response.Refusal is { } refusal)
            {
                throw new StorageException(
                    StorageError.Unavailable,
                    $"The change is stored, but node {node} has rejected it: {refusal.Message}"
                );
            }
        }

        return
        [
            .. nodes.Where((_, index) => responses[index].Reply is null).Select(node => node.Value),
        ];
    }
}
