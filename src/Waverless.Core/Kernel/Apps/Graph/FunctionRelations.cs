using Waverless.Binary;
using Waverless.Scheduling.Warming;

namespace Waverless.Apps;

/// <summary>
/// The functions that a function starts, and the calls that are announced for the function itself.
/// All versions of the function share this object. Thread-safe, but concurrent runs can lose counts.
/// </summary>
internal sealed class FunctionRelations(AppCatalog catalog)
{
    /// <summary>Fan-out below which a relation is removed to make room for another one.</summary>
    private const double FanOutMin = 0.01;

    private readonly Lock _lock = new();
    private volatile Relation[] _all = [];
    private ulong _catalogVersion;
    private int _lookAheads;
    private uint _ended;
    private uint _folded;
    private double _longestMicros;

    /// <summary>Longest recent run. An assumption until a run has ended.</summary>
    public long RunMs { get; private set; } = 10_000;

    /// <summary>The call that a running function has announced. Null if there is none.</summary>
    public ExpectedCall? Related { get; set; }

    /// <summary>The call of a timer or delayed message. Null if none is due soon.</summary>
    public ExpectedCall? Due { get; set; }

    /// <summary>Records the start of a run. Returns whether the run should warm its successors.</summary>
    public bool OnStarted()
    {
        if (Related is { HasArrived: false } related)
        {
            related.HasArrived = true;
        }

        return _lookAheads < WarmLimits.LookAheadsMax && ++_lookAheads > 0;
    }

    public void OnEnded(double micros)
    {
        if (_all.Length > 0)
        {
            _ended++;
            _longestMicros = Math.Max(_longestMicros, micros);
        }
    }

    /// <summary>Counts a start of another function. Null if the relation is not tracked.</summary>
    public Relation? Record(ulong hash, FunctionAddress target, WarmReason kind)
    {
        var relation =
            Find(hash) ?? (_all.Length < WarmLimits.RelationsMax ? Add(target, kind) : null);
        if (relation is null)
        {
            return null;
        }

        relation.Kind = kind;
        relation.Record();
        return relation;
    }

    /// <summary>Counts a call with its partition key and the key of the caller.</summary>
    public void RecordCall(ulong hash, FunctionAddress target, string? key, string? ownKey)
    {
        if (Record(hash, target, WarmReason.Call) is { Layout: { } layout } relation)
        {
            relation.RecordPartition(layout.IdOfValue(key).Number, key == ownKey);
        }
    }

    /// <summary>Returns the declared and the observed relations.</summary>
    public Relation[] Of(DeployedFunction function)
    {
        var current = catalog.Current;
        if (Volatile.Read(ref _catalogVersion) != current.Version)
        {
            lock (_lock)
            {
                // The given function can belong to a version that has been replaced.
                var (app, name) = function.Address;
                Declare(current.TryFind(app, name, out var newest) ? newest : function, current);
                Volatile.Write(ref _catalogVersion, current.Version);
            }
        }

        return _all;
    }

    /// <summary>Updates the estimates. Returns whether a run has ended since the last call.</summary>
    public bool Fold()
    {
        var runs = _ended - _folded;
        _lookAheads = 0;
        if (runs == 0)
        {
            return false;
        }

        _folded += runs;
        (RunMs, _longestMicros) = (Math.Max(RunMs * 3 / 4, (long)(_longestMicros / 1000)), 0);
        lock (_lock)
        {
            foreach (var relation in _all)
            {
                relation.Fold(runs);
            }

            if (_all.Length == WarmLimits.RelationsMax)
            {
                _all = Array.FindAll(
                    _all,
                    one => one.FanOut >= (one.IsDeclared ? Relation.LikelyShare : FanOutMin)
                );
            }
        }

        return true;
    }

    public void Write(BinaryWriter writer)
    {
        var all = _all;
        writer.Write(RunMs);
        writer.Write((byte)all.Length);
        Array.ForEach(all, relation => relation.Write(writer));
    }

    public void Read(BinaryReader reader)
    {
        RunMs = reader.ReadInt64();
        _all = [.. Enumerable.Range(0, reader.ReadByte()).Select(_ => Relation.Read(reader))];
    }

    private void Declare(DeployedFunction function, CatalogSnapshot current)
    {
        foreach (var relation in _all)
        {
            (relation.IsDeclared, relation.Layout) = (false, LayoutOf(relation.Target));
        }

        foreach (var target in function.Manifest.Sends)
        {
            Add(target, WarmReason.Message)?.IsDeclared = true;
        }

        foreach (var grant in function.Manifest.Kvs)
        {
            var owner = grant.Pattern.App ?? function.Address.App;
            string[] watchers = [owner, .. current.UsersOf(owner)];
            foreach (
                var other in watchers
                    .Where(current.Apps.ContainsKey)
                    .SelectMany(app => current.Apps[app].Functions.Values)
            )
            {
                foreach (var trigger in other.Manifest.Triggers)
                {
                    if (
                        (trigger.Pattern.App ?? other.Address.App) == owner
                        && FunctionGraph.CanTrigger(grant, trigger)
                    )
                    {
                        Add(other.Address, WarmReason.Trigger)?.IsDeclared = true;
                    }
                }
            }
        }
    }

    private KeyPartitioner? LayoutOf(FunctionAddress target) =>
        catalog.Current.Apps.GetValueOrDefault(target.App)?.Declared is { Count: > 1 } layout
            ? layout
            : null;

    private Relation? Find(ulong hash)
    {
        foreach (var relation in _all)
        {
            if (relation.Hash == hash)
            {
                return relation;
            }
        }

        return null;
    }

    private Relation? Add(FunctionAddress target, WarmReason kind)
    {
        lock (_lock)
        {
            var relation = Find(FrozenHash.Of(target.App, target.Function));
            if (
                relation is null
                && _all.Length < WarmLimits.RelationsMax
                && target is { App: { } app, Function: { } name }
                && catalog.Current.TryFind(app, name, out _)
            )
            {
                relation = new(target) { Kind = kind, Layout = LayoutOf(target) };
                _all = [.. _all, relation];
            }

            return relation;
        }
    }
}
