using System.Text;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>The ordering keys of late messages, which later sends must not overtake. Thread-safe.</summary>
/// <remarks>
/// A send from the same partition takes the same route, and keeps its order without a wait. Keys are compared
/// by their hashes, because a false match only causes a wait.
/// </remarks>
/// <param name="sweep">Removes the routes whose messages have arrived. Called while there are any.</param>
internal sealed class LateKeys(Action sweep)
{
    /// <summary>Number of keys from which on a route counts as having all keys.</summary>
    private const int KeysMax = 10_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<(PartitionId Source, PartitionId Target), Entry> _routes = [];
    private volatile bool _isEmpty = true;

    /// <summary>Returns the hash of an ordering key that a sender has named. Null for other keys.</summary>
    public static int? HashOf(EventRecord record)
    {
        if (
            record.Source is not null
            || !record.IsOrderedMessage
            || record.Has(EventTraits.Addressed)
        )
        {
            return null;
        }

        var hash = new HashCode();
        hash.AddBytes(record.OrderingKey.Span);
        return hash.ToHashCode();
    }

    public void Add(LateRoute route, int key)
    {
        using var locked = _lock.EnterScope();
        if (!_routes.TryGetValue((route.Source, route.Target), out var entry))
        {
            _routes.Add((route.Source, route.Target), entry = new());
        }

        entry.Revision = Math.Max(entry.Revision, route.Revision);
        if (entry.Keys.Count < KeysMax)
        {
            entry.Keys.Add(key);
        }

        _isEmpty = false;
    }

    /// <summary>Adds the messages of a commit that another node has stored.</summary>
    public void AddAll(PartitionId source, ulong revision, Commit commit)
    {
        foreach (var (target, key) in ReadKeys(source, commit).Where(one => one.Target != source))
        {
            Add(new(source, target, revision), key);
        }
    }

    /// <summary>Returns a route whose messages a commit can overtake. Null if there is none.</summary>
    public LateRoute? FindAhead(PartitionId source, Commit commit)
    {
        if (_isEmpty)
        {
            return null;
        }

        sweep();
        foreach (var (target, key) in ReadKeys(source, commit))
        {
            using var locked = _lock.EnterScope();
            foreach (var (route, entry) in _routes)
            {
                if (
                    route.Target == target
                    && route.Source != source
                    && (entry.Keys.Count >= KeysMax || entry.Keys.Contains(key))
                )
                {
                    return new LateRoute(route.Source, target, entry.Revision);
                }
            }
        }

        return null;
    }

    public List<LateRoute> ListRoutes()
    {
        using var locked = _lock.EnterScope();
        return
        [
            .. _routes.Select(one => new LateRoute(
                one.Key.Source,
                one.Key.Target,
                one.Value.Revision
            )),
        ];
    }

    /// <summary>Removes a route, unless a later commit has added a message.</summary>
    public void Remove(LateRoute route)
    {
        using var locked = _lock.EnterScope();
        if (_routes.GetValueOrDefault((route.Source, route.Target))?.Revision <= route.Revision)
        {
            _routes.Remove((route.Source, route.Target));
            _isEmpty = _routes.Count == 0;
        }
    }

    private static List<(PartitionId Target, int Key)> ReadKeys(PartitionId source, Commit commit)
    {
        List<(PartitionId Target, int Key)> keys = [];
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (
                operation.Tag == CommitTag.Event
                && EventRecord.Decode(operation.Value) is { } record
                && HashOf(record) is { } key
            )
            {
                var target = operation.PeerApp.IsEmpty
                    ? source
                    : new PartitionId(
                        Encoding.UTF8.GetString(operation.PeerApp),
                        operation.PeerPartition
                    );
                keys.Add((target, key));
            }
        }

        return keys;
    }

    private sealed class Entry
    {
        public ulong Revision { get; set; }

        public HashSet<int> Keys { get; } = [];
    }
}

/// <summary>The way from an outbox to a partition, with the last commit whose message is late.</summary>
internal readonly record struct LateRoute(PartitionId Source, PartitionId Target, ulong Revision);
