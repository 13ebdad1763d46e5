using Waverless.Kv;

namespace Waverless.Apps;

/// <summary>
/// Finds the functions that are triggered by a change to one of an app's keys. The index is a radix
/// tree of the patterns' literal prefixes. The cost of a lookup depends on the length of the key
/// and on the number of patterns that share its prefix. Immutable. Lookups do not allocate.
/// </summary>
internal sealed class KeyPatternIndex
{
    private readonly KeyPatternIndexNode _root;

    private KeyPatternIndex(KeyPatternIndexNode root, int count)
    {
        _root = root;
        Count = count;
    }

    /// <summary>An index without triggers.</summary>
    public static KeyPatternIndex Empty { get; } = Create([]);

    /// <summary>Number of triggers.</summary>
    public int Count { get; }

    /// <summary>Whether patterns match keys without the prefix of their tenant.</summary>
    private bool HasTenants { get; init; }

    /// <summary>Creates an index of triggers on the keys of one app.</summary>
    public static KeyPatternIndex Create(
        IEnumerable<TriggerTarget> targets,
        bool hasTenants = false
    )
    {
        // The triggers must be in the same order on every node.
        var sorted = targets
            .OrderBy(target => target.Trigger.Pattern.LiteralPrefix.ToArray(), ByBytes)
            .ThenBy(target => target.Function.ToString(), StringComparer.Ordinal)
            .ToArray();
        SetPrecedence(sorted);
        return new KeyPatternIndex(KeyPatternIndexNode.Build(sorted, 0), sorted.Length)
        {
            HasTenants = hasTenants,
        };
    }

    /// <summary>Creates an index of all triggers on the keys of one app.</summary>
    /// <param name="owner">App that owns the keys.</param>
    /// <param name="catalog">All deployed apps, including <paramref name="owner"/>.</param>
    public static KeyPatternIndex Create(AppManifest owner, IEnumerable<AppManifest> catalog)
    {
        List<TriggerTarget> targets = [];
        foreach (var user in catalog)
        {
            targets.AddRange(Targets(owner, user));
        }

        return targets.Count == 0 ? Empty : Create(targets, owner.HasTenants);
    }

    /// <summary>
    /// Enumerates the triggers that match a key, in a fixed order. The caller must skip triggers
    /// whose kind does not match the change.
    /// </summary>
    /// <remarks>
    /// Each function appears at most once for writes and once for deletions. A
    /// <see cref="KeyTriggerKind.Set"/> trigger takes precedence over a
    /// <see cref="KeyTriggerKind.New"/> trigger.
    /// </remarks>
    public Matches Find(ReadOnlySpan<byte> key) =>
        new(_root, HasTenants ? TenantKeys.Local(key) : key);

    private static void SetPrecedence(TriggerTarget[] sorted)
    {
        var several = Enumerable
            .Range(0, sorted.Length)
            .GroupBy(at => sorted[at].Function)
            .Where(triggers => triggers.Skip(1).Any());
        foreach (var triggers in several)
        {
            var all = triggers.Select(at => (At: at, Target: sorted[at])).ToArray();
            foreach (var (at, target) in all)
            {
                var rivals = all.Where(other =>
                        other.At != at
                        && other.Target.Covers(target)
                        && (!target.Covers(other.Target) || other.At < at)
                        && other.Target.Trigger.Pattern.Intersects(target.Trigger.Pattern)
                    )
                    .Select(other => other.Target);
                sorted[at] = target with { PriorTriggers = [.. rivals] };
            }
        }
    }

    private static Comparer<byte[]> ByBytes { get; } =
        Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));

    private static IEnumerable<TriggerTarget> Targets(AppManifest owner, AppManifest user)
    {
        var own = user.Name == owner.Name;
        foreach (var function in user.Functions)
        {
            foreach (var trigger in function.Triggers)
            {
                if (!trigger.IsOfSet && trigger.Pattern.App == (own ? null : owner.Name))
                {
                    var address = new FunctionAddress(user.Name, function.Name);
                    yield return new TriggerTarget(address, trigger)
                    {
                        ValueAtEvent = function.ValueAtEvent,
                        CapturesWrites = function.CapturesWrites,
                        Debounce = function.Debounce,
                        Shares = own ? default : SharingRules.Shares(owner, user.Name),
                    };
                }
            }
        }
    }

    /// <summary>Enumerates the triggers that match a key by walking the tree.</summary>
    internal ref struct Matches(KeyPatternIndexNode root, ReadOnlySpan<byte> key)
    {
        private readonly ReadOnlySpan<byte> _key = key;
        private KeyPatternIndexNode? _node = key.StartsWith(root.Label) ? root : null;
        private int _depth = root.Label.Length;
        private int _next;

        public TriggerTarget Current { get; private set; } = null!;

        public readonly Matches GetEnumerator() => this;

        public bool MoveNext()
        {
            while (_node is not null)
            {
                while (_next < _node.Targets.Length)
                {
                    var target = _node.Targets[_next++];
                    if (target.Matches(_key))
                    {
                        Current = target;
                        return true;
                    }
                }

                _node = _node.Child(_key[_depth..]);
                _depth += _node?.Label.Length ?? 0;
                _next = 0;
            }

            return false;
        }
    }
}
