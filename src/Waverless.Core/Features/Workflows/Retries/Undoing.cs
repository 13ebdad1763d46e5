namespace Waverless.Workflows;

/// <summary>How a history shows the steps of a compensation. Part of the disk format.</summary>
internal enum UndoBasis
{
    /// <summary>The steps may follow from the position of <c>OnFailure</c>, as before 2.0.0.</summary>
    Position = 0,

    /// <summary><c>Compensable</c> has declared the steps.</summary>
    Declared = 1,

    /// <summary><c>OnFailure</c> has added the compensation, so an operator must name the steps.</summary>
    Unnamed = 2,
}

/// <summary>What a compensation undoes. The history stores it with the compensation's first step.</summary>
/// <param name="Steps">Numbers of the steps. Empty if the compensation has no step of its own.</param>
/// <param name="Ids">The ids that a retry renews if the compensation has succeeded.</param>
internal sealed record Undoing(long[] Steps, IdRange[] Ids)
{
    public UndoBasis Basis { get; init; }

    public static Undoing FromNumbers(long[] numbers) =>
        numbers is [var count, .. var rest] && count >= 0 && count <= rest.Length
            ? new(rest[..(int)count], IdRange.FromNumbers(rest[(int)count..]))
            : new([], []);

    public IEnumerable<long> ToNumbers() => [Steps.Length, .. Steps, .. IdRange.ToNumbers(Ids)];
}

/// <summary>Consecutive ids of a series: results of NewGuid, or keys of steps with one name.</summary>
/// <param name="Series">Hash of the series' name.</param>
/// <param name="First">Index of the first id.</param>
/// <param name="Count">Number of the ids.</param>
/// <param name="Times">Number of times that the ids were renewed.</param>
internal readonly record struct IdRange(long Series, long First, long Count, long Times = 1)
{
    /// <summary>Adds up equal ranges, and joins adjacent ones.</summary>
    public static IdRange[] Merge(IEnumerable<IdRange> ranges)
    {
        var sums =
            from range in ranges
            where range.Count > 0
            group range.Times by range with
            {
                Times = 0,
            } into same
            orderby same.Key.Series, same.Key.First
            select same.Key with
            {
                Times = same.Sum(),
            };
        List<IdRange> merged = [];
        foreach (var range in sums)
        {
            if (merged is [.., var last] && last.IsContinuedBy(range))
            {
                merged[^1] = last with { Count = last.Count + range.Count };
            }
            else
            {
                merged.Add(range);
            }
        }

        return [.. merged];
    }

    public static IEnumerable<long> ToNumbers(IdRange[] ranges) =>
        ranges.SelectMany(one => new[] { one.Series, one.First, one.Count, one.Times });

    public static IdRange[] FromNumbers(long[] numbers) =>
        [
            .. from part in numbers.Chunk(4)
            where part.Length == 4
            select new IdRange(part[0], part[1], part[2], part[3]),
        ];

    public bool Contains(int index) => index >= First && index < First + Count;

    private bool IsContinuedBy(IdRange next) =>
        (next.Series, next.First, next.Times) == (Series, First + Count, Times);
}
