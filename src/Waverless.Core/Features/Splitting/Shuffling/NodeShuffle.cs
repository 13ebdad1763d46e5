using System.Globalization;
using Waverless.Cluster;
using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Creates this node's files for responses, and reads those of all nodes. Thread-safe.</summary>
internal sealed class NodeShuffle(
    IScratchFiles files,
    ShuffleSweep sweep,
    BackgroundTasks tasks,
    NodeId self,
    ulong bootId
)
{
    /// <summary>Time for which the end of a run waits until its files are deleted.</summary>
    private static readonly TimeSpan DeleteTimeout = TimeSpan.FromSeconds(2);

    private long _lastFile;

    public NodeId Self => self;

    public IScratchFiles Files => files;

    public ShuffleSweep Sweep => sweep;

    public BackgroundTasks Tasks => tasks;

    /// <summary>Null for a single node.</summary>
    public IShufflePeers? Peers { get; set; }

    /// <summary>A single node looks for all files itself, also in a store from a cluster.</summary>
    public bool IsLocal(NodeId node) => node == self || Peers is null;

    /// <exception cref="IOException">The disk is full or has failed.</exception>
    public (string Name, Stream Content) Create(string group, FileOwner owner)
    {
        sweep.Register(group, owner);
        var name = string.Create(
            CultureInfo.InvariantCulture,
            $"{bootId:x}-{Interlocked.Increment(ref _lastFile)}"
        );
        return (name, files.Create(group, name));
    }

    /// <summary>Reads a page in the background, so that a function can block its thread for it.</summary>
    public Task<SharePage> FetchAsync(NodeId node, ShareRequest request)
    {
        var page = new TaskCompletionSource<SharePage>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        tasks.Start(async () =>
        {
            SharePage? read = null;
            try
            {
                read = IsLocal(node)
                    ? SharePage.Read(files, request)
                    : await Peers!.ReadAsync(node, request);
            }
            finally
            {
                page.SetResult(read ?? new() { Error = "The request was interrupted." });
            }
        });
        return page.Task;
    }

    /// <summary>Deletes the files of a run on all nodes. Their sweeps delete what is left.</summary>
    public Task DeleteEverywhereAsync(string group, CancellationToken ct)
    {
        var deleted = new TaskCompletionSource();
        tasks.Start(async () =>
        {
            var others = Peers?.DeleteAsync(group) ?? Task.CompletedTask;
            sweep.Delete(group);
            await others;
            deleted.SetResult();
        });
        return deleted.Task.EndsWithinAsync(DeleteTimeout, tasks.Delays, ct);
    }
}
