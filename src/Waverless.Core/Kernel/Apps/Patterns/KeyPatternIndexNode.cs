namespace Waverless.Apps;

/// <summary>A node of the radix tree in a <see cref="KeyPatternIndex"/>.</summary>
internal sealed class KeyPatternIndexNode
{
    private readonly byte[] _firstBytes;
    private readonly KeyPatternIndexNode[] _children;

    private KeyPatternIndexNode(
        byte[] label,
        TriggerTarget[] targets,
        KeyPatternIndexNode[] children
    )
    {
        Label = label;
        Targets = targets;
        _children = children;
        _firstBytes = [.. children.Select(child => child.Label[0])];
    }

    /// <summary>
    /// Prefix bytes that this node adds to those of its parent. Empty only for the root.
    /// </summary>
    public byte[] Label { get; }

    /// <summary>Triggers whose literal prefix ends at this node.</summary>
    public TriggerTarget[] Targets { get; }

    /// <summary>Builds the subtree for triggers that share a prefix, and returns its root.</summary>
    /// <param name="sorted">Triggers, sorted by literal prefix.</param>
    /// <param name="depth">Number of prefix bytes that the parent nodes contain.</param>
    public static KeyPatternIndexNode Build(ReadOnlySpan<TriggerTarget> sorted, int depth)
    {
        var shared = depth;
        if (!sorted.IsEmpty)
        {
            // The targets are sorted, so the common prefix of the first and the last is shared by
            // all.
            shared = Prefix(sorted[0]).CommonPrefixLength(Prefix(sorted[^1]));
        }

        var ended = 0;
        while (ended < sorted.Length && Prefix(sorted[ended]).Length == shared)
        {
            ended++;
        }

        var children = new List<KeyPatternIndexNode>();
        for (var at = ended; at < sorted.Length; )
        {
            var value = Prefix(sorted[at])[shared];
            var end = at + 1;
            while (end < sorted.Length && Prefix(sorted[end])[shared] == value)
            {
                end++;
            }

            children.Add(Build(sorted[at..end], shared));
            at = end;
        }

        var label = sorted.IsEmpty ? [] : Prefix(sorted[0])[depth..shared].ToArray();
        return new KeyPatternIndexNode(label, sorted[..ended].ToArray(), [.. children]);
    }

    /// <summary>
    /// Returns the child whose label matches the rest of a key, or null if none does.
    /// </summary>
    public KeyPatternIndexNode? Child(ReadOnlySpan<byte> rest)
    {
        if (rest.IsEmpty)
        {
            return null;
        }

        var index = _firstBytes.AsSpan().IndexOf(rest[0]);
        return index >= 0 && rest.StartsWith(_children[index].Label) ? _children[index] : null;
    }

    private static ReadOnlySpan<byte> Prefix(TriggerTarget target) =>
        target.Trigger.Pattern.LiteralPrefix;
}
