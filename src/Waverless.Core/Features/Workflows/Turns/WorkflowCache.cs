using Waverless.Apps;
using Waverless.Kv.Transfer;

namespace Waverless.Workflows;

/// <summary>A workflow whose code has run to the end of its history.</summary>
/// <param name="Records">The stored history.</param>
/// <param name="Run">State of the code.</param>
/// <param name="Context">Context that the code uses.</param>
internal sealed record LoadedWorkflow(
    WorkflowRecords Records,
    WorkflowRun Run,
    WorkflowContext Context
);

/// <summary>What a turn leaves in memory.</summary>
/// <param name="Function">Name under which the workflow is stored.</param>
/// <param name="Cause">Id of the turn's message.</param>
/// <param name="Records">The stored history.</param>
/// <param name="History">The items that the code has received.</param>
internal sealed record CachedWorkflow(
    FunctionAddress Function,
    string Cause,
    WorkflowRecords Records,
    List<HistoryItem> History
)
{
    /// <summary>Null if the code must be replayed.</summary>
    public LoadedWorkflow? Code { get; init; }

    /// <summary>Null if the code has only singletons.</summary>
    public (KeptScopes Owner, StepScope Scope)? Services { get; init; }

    public HistoryLookup? Lookup { get; init; }

    public bool AwaitsRecheck { get; init; }

    public void Release() => Services?.Owner.Release(Services.Value.Scope);
}

/// <summary>
/// Keeps a function's recently active workflows in memory if their histories are long. Without the
/// cache, each message would replay the workflow's whole history. Thread-safe.
/// </summary>
/// <remarks>An entry can be outdated. The caller must compare it with the store.</remarks>
/// <param name="cachedFrom">Number of items that a history must have to be kept.</param>
internal sealed class WorkflowCache(int cachedFrom = WorkflowCache.HistoryItemsMin)
{
    /// <summary>
    /// Minimum number of history items for a workflow to be cached. Replaying a history of this
    /// length or more takes longer than a commit.
    /// </summary>
    public const int HistoryItemsMin = 32;

    /// <summary>Maximum number of workflows.</summary>
    public const int WorkflowsMax = 1_000;

    /// <summary>Maximum size of all histories in bytes.</summary>
    public const int BytesMax = 32 * 1024 * 1024;

    /// <summary>The same at level 1.3, whose histories can be longer.</summary>
    public const int ScopedBytesMax = 128 * 1024 * 1024;

    private readonly Dictionary<
        string,
        LinkedListNode<(string Id, CachedWorkflow Workflow)>
    > _byId = new(StringComparer.Ordinal);
    private readonly LinkedList<(string Id, CachedWorkflow Workflow)> _byAge = [];
    private readonly Lock _lock = new();
    private long _bytes;
    private Lockouts? _watched;

    /// <summary>Empties the cache whenever an import or an erasure begins or ends.</summary>
    public void Watch(Lockouts lockouts)
    {
        if (_watched != lockouts && Interlocked.Exchange(ref _watched, lockouts) != lockouts)
        {
            lockouts.Changed += (_, _) =>
            {
                lock (_lock)
                {
                    _byId.Keys.ToList().ForEach(id => Take(id)!.Release());
                }
            };
        }
    }

    /// <summary>Removes a workflow and returns it. Null if it is not in memory.</summary>
    public CachedWorkflow? Take(string id)
    {
        lock (_lock)
        {
            if (!_byId.Remove(id, out var node))
            {
                return null;
            }

            _byAge.Remove(node);
            _bytes -= node.Value.Workflow.Records.Bytes;
            return node.Value.Workflow;
        }
    }

    /// <summary>Returns whether a history has enough items to be kept.</summary>
    public bool Accepts(int items) => items >= cachedFrom;

    /// <summary>Adds a workflow, and evicts the oldest entries if the cache is full.</summary>
    public void Put(string id, CachedWorkflow workflow, int bytesMax)
    {
        lock (_lock)
        {
            Take(id)?.Release();
            _byId.Add(id, _byAge.AddLast((id, workflow)));
            _bytes += workflow.Records.Bytes;
            while (_byId.Count > WorkflowsMax || _bytes > bytesMax)
            {
                Take(_byAge.First!.Value.Id)!.Release();
            }
        }
    }
}
