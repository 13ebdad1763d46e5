using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Repartitioning;

namespace Waverless.Nodes;

/// <summary>Deletes the records of the sets of keys that no host declares any more. Thread-safe.</summary>
/// <remarks>
/// Each commit leaves headers that agree with their members, so a trigger can return at any time, also with
/// an earlier release.
/// </remarks>
internal sealed class SetCleanup(NodeFoundation node, EventQueues queues) : IDisposable
{
    private const int MembersPerCommit = 64;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, ITimer> _timers = new(StringComparer.Ordinal);

    /// <summary>Starts the delay of an app again.</summary>
    public void Schedule(string app)
    {
        using var locked = _lock.EnterScope();
        if (!node.Tasks.IsStopping)
        {
            _timers.GetValueOrDefault(app)?.Dispose();
            _timers[app] = node.Tasks.CreateTimer(() => node.Tasks.Start(() => RunAsync(app)));
            _timers[app].Change(node.Parts.Settings.UnusedSetDelay, Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose()
    {
        using var locked = _lock.EnterScope();
        _timers.Values.ToList().ForEach(timer => timer.Dispose());
    }

    private async Task RunAsync(string name)
    {
        lock (_lock)
        {
            _timers.Remove(name, out var timer);
            timer?.Dispose();
        }

        var store = new LayoutStore(name, node.Parts.Engine, node.Tasks, node.Stopping);
        var app = node.Catalog.Current.Apps.GetValueOrDefault(name);
        string? error = null;
        var isDone = true;
        try
        {
            for (var at = 0; at < app?.Partitions.Count; at++)
            {
                isDone &=
                    node.Connection?.IsServed(store.IdOf(at)) == false
                    || await TryCleanAsync(store, app, at);
            }
        }
        catch (StorageException failure)
        {
            (error, isDone) = (failure.Message, false);
        }

        node.Health.Report(QueueWork.SetCleanup, name, error);
        if (!isDone)
        {
            Schedule(name);
        }
    }

    private async Task<bool> TryCleanAsync(LayoutStore store, DeployedApp app, int at)
    {
        var rest = KvRange.Prefix(new KvKey(SetRecords.Prefix.ToArray()), 1);
        while ((await store.ScanAsync(at, KeyArea.System, rest)).Entries is [var first])
        {
            var prefix = first.Key.Span[..(SetRecords.Prefix.Length + sizeof(ulong))].ToArray();
            var headers = new KvKey((byte[])[.. prefix, (byte)SetRecord.Header]);
            rest = rest.ContinueAt(new KvKey((byte[])[.. prefix, byte.MaxValue]));
            if (
                !app.KeySets.Any(one =>
                    SetRecords.KeyOf(one.Keys, SetRecord.Header, default) == headers
                )
                && await store
                    .AllAsync(at, KeyArea.System, KvRange.Prefix(headers))
                    .Select(header => SetHeader.SetOf(header.Value.Span))
                    .FirstOrDefaultAsync(found => found is not null)
                    is { } set
                && !await TryDeleteAsync(store, app, at, set)
            )
            {
                return false;
            }
        }

        return true;
    }

    private async Task<bool> TryDeleteAsync(LayoutStore store, DeployedApp app, int at, KeySet set)
    {
        var all = KvRange.Prefix(SetRecords.MembersOf(set));
        await foreach (var page in store.AllAsync(at, KeyArea.System, all).Chunk(MembersPerCommit))
        {
            var commit = new Commit();
            foreach (
                var members in page.GroupBy(one =>
                    set.KeyOf(set.Patterns[0], SetRecords.DataKeyOf(one.Key).Span)
                )
            )
            {
                var key = SetRecords.KeyOf(set, SetRecord.Header, members.Key);
                var stored = await store.GetAsync(at, KeyArea.System, key);
                var header = SetHeader.Decode(stored.GetValueOrDefault().Value.Span) with
                {
                    IsComplete = false,
                    Stamp = 0,
                };
                LayoutStore.Require(commit, key.Span, stored?.Number ?? 0);
                foreach (var member in members)
                {
                    commit.RequireRevision(member.Key.Span, member.Number, KeyArea.System);
                    commit.Delete(member.Key.Span, KeyArea.System);
                    header.Members--;
                    header.Count =
                        SetRecords.DataKeyOf(member.Key) == members.Key ? -1 : header.Count;
                }

                if (header.Members > 0)
                {
                    commit.Put(key.Span, header.Encode(set), KeyArea.System);
                }
                else
                {
                    commit.Delete(key.Span, KeyArea.System);
                }
            }

            // An update that begins after this check conflicts with the commit.
            if (
                MayBeUsed(app, store.IdOf(at), set)
                || await store.TryCommitAsync(at, commit, app.Partitions.Epoch) is null
            )
            {
                return false;
            }

            await Task.Yield();
        }

        return true;
    }

    private bool MayBeUsed(DeployedApp app, PartitionId partition, KeySet set)
    {
        var text = Encoding.UTF8.GetBytes(set.Text);
        return node.Catalog.Current.Apps.GetValueOrDefault(partition.App) != app
            || app.LayoutGate.IsChanging
            || (
                node.Connection is { } peers
                && (!peers.IsServed(partition) || peers.OtherVersionsOf(app).Any())
            )
            || (
                queues.Find(partition)?.FindLane(KeySet.Lane) is { } lane
                && !lane.Queue.Use(lane, HasNoChange)
            );

        bool HasNoChange(LaneState state) =>
            state.Index is { HasUnseen: false, Ranges.Count: 0 }
            && !state.Events.Tracked.All.Any(one =>
                one.LacksPayload || one.Record.Payload.Span.IndexOf(text) >= 0
            );
    }
}
