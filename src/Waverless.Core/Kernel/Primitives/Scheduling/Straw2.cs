using Waverless.Binary;

namespace Waverless.Scheduling;

/// <summary>
/// Implements weighted rendezvous hashing (the straw2 algorithm of CRUSH). Nodes are selected in
/// proportion to their weights. If a node's weight changes, keys move only to or from that node.
/// Does not allocate.
/// </summary>
/// <remarks>
/// The result must be the same on every platform and in every version. The hash and the logarithm
/// therefore use integers (<see cref="FrozenHash"/>, <see cref="FixedLog"/>), and the remaining
/// IEEE 754 operations round identically everywhere. Ties go to the lower node id, so the order of
/// the nodes does not matter.
/// </remarks>
internal static class Straw2
{
    /// <summary>
    /// Returns the index of the node that is selected for a key, or -1 if none can be selected.
    /// </summary>
    public static int Pick(ulong key, ReadOnlySpan<Straw> straws) =>
        Next(key, straws, [], distinctDomains: false);

    /// <summary>
    /// Selects several nodes for a key, best first. A failure domain is used twice only after all
    /// domains have been used. Requesting more nodes only appends nodes to the result.
    /// </summary>
    /// <param name="key">The key to place.</param>
    /// <param name="straws">The nodes. Their ids must be distinct.</param>
    /// <param name="chosen">
    /// Receives the indices of the selected nodes. Its length is the number of nodes to select.
    /// </param>
    /// <returns>
    /// The number of selected nodes. It is lower than requested if there are not enough nodes.
    /// </returns>
    public static int PickMany(ulong key, ReadOnlySpan<Straw> straws, Span<int> chosen)
    {
        var count = 0;
        while (count < chosen.Length)
        {
            var next = Next(key, straws, chosen[..count], distinctDomains: true);
            if (next < 0)
            {
                next = Next(key, straws, chosen[..count], distinctDomains: false);
            }

            if (next < 0)
            {
                break;
            }

            chosen[count++] = next;
        }

        return count;
    }

    /// <summary>
    /// Returns a node's score for a key, in units of 2^-56. The score is -ln(u) / weight, where u is
    /// the hash of the key and the node, scaled to the range (0, 1]. The node with the lowest score
    /// is selected. The score is infinite if the node cannot be selected.
    /// </summary>
    public static double Score(ulong key, uint node, double weight) =>
        Score(Hash(key, node), weight);

    /// <summary>
    /// Returns a node's score for a key. <paramref name="hash"/> is the result of <see cref="Hash"/>
    /// for that key and node.
    /// </summary>
    public static double Score(ulong hash, double weight) =>
        weight > 0 && double.IsFinite(weight)
            ? FixedLog.NegativeLog(hash) / weight
            : double.PositiveInfinity;

    /// <summary>
    /// Returns true if a node's score is certainly greater than <paramref name="shortest"/>. This
    /// test is ten times faster than <see cref="Score(ulong, double)"/> and rules out most nodes.
    /// </summary>
    public static bool IsScoreAbove(ulong hash, double weight, double shortest) =>
        FixedLog.NegativeLogAtLeast(hash) > shortest * weight;

    /// <summary>
    /// Returns a 64-bit hash of a key and a node, from which the node's score is computed. The hashes
    /// of different pairs are statistically independent.
    /// </summary>
    public static ulong Hash(ulong key, uint node) =>
        FrozenHash.Mix(FrozenHash.Mix(key) ^ FrozenHash.Mix(~(ulong)node));

    private static int Next(
        ulong key,
        ReadOnlySpan<Straw> straws,
        ReadOnlySpan<int> taken,
        bool distinctDomains
    )
    {
        var best = -1;
        var shortest = double.PositiveInfinity;
        for (var i = 0; i < straws.Length; i++)
        {
            if (taken.Contains(i) || (distinctDomains && IsUsed(straws, taken, straws[i].Domain)))
            {
                continue;
            }

            var hash = Hash(key, straws[i].Node);
            if (IsScoreAbove(hash, straws[i].Weight, shortest))
            {
                continue;
            }

            var length = Score(hash, straws[i].Weight);
            if (length < shortest || IsTie(length, shortest, straws, i, best))
            {
                (best, shortest) = (i, length);
            }
        }

        return best;
    }

    private static bool IsUsed(ReadOnlySpan<Straw> straws, ReadOnlySpan<int> taken, uint domain)
    {
        if (domain == 0)
        {
            return false;
        }

        foreach (var index in taken)
        {
            if (straws[index].Domain == domain)
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsTie(
        double length,
        double shortest,
        ReadOnlySpan<Straw> straws,
        int i,
        int best
    ) => length == shortest && best >= 0 && straws[i].Node < straws[best].Node;
}
