using Waverless.Events;

namespace Waverless.Cluster.Letters;

/// <summary>A page of the dead letters of several nodes, in list order.</summary>
/// <param name="Letters">The dead letters with the nodes that store them.</param>
/// <param name="Next">Id after which the next page starts. Null if this is the last page.</param>
internal readonly record struct MergedDeadLetters(
    IReadOnlyList<(NodeId Node, DeadLetter Letter)> Letters,
    DeadLetterId? Next
)
{
    /// <summary>Merges pages of dead letters, one from each node, into a single page.</summary>
    /// <param name="pages">The pages. All of them start after the same id.</param>
    /// <param name="limit">Maximum number of dead letters in the result.</param>
    public static MergedDeadLetters Of(
        IReadOnlyCollection<(NodeId Node, DeadLetterPage Page)> pages,
        int limit
    )
    {
        // A page has a Next id if its node has more dead letters. Stop merging at the lowest Next
        // id. Otherwise, the result could skip dead letters that a node has not returned yet.
        var ends = pages.Select(item => item.Page.Next).OfType<DeadLetterId>().ToList();
        var letters = pages
            .SelectMany(item => item.Page.Letters.Select(letter => (item.Node, Letter: letter)))
            .Where(item => ends.TrueForAll(end => item.Letter.Id.CompareTo(end) <= 0))
            .OrderBy(item => item.Letter.Id, DeadLetterId.Order)
            .ToList();
        var isMore = ends.Count > 0 || letters.Count > limit;
        letters = letters.Count > limit ? letters[..limit] : letters;
        return new(letters, isMore && letters.Count > 0 ? letters[^1].Letter.Id : null);
    }
}
