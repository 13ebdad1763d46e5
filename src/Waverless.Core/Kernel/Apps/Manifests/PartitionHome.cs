namespace Waverless.Apps;

/// <summary>
/// The part of an HTTP request whose value determines the partition of the invocation. Exactly one
/// of <see cref="Header"/> and <see cref="RouteSegment"/> is set.
/// </summary>
public sealed record PartitionHome
{
    private PartitionHome() { }

    /// <summary>Name of a request header. Null if a route segment is used.</summary>
    public string? Header { get; private init; }

    /// <summary>
    /// Index of a path segment after <c>/app/function/</c>, starting at 0. Null if a header is
    /// used.
    /// </summary>
    public int? RouteSegment { get; private init; }

    /// <summary>Creates an instance that selects the partition by the value of a request header.</summary>
    public static PartitionHome FromHeader(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return new PartitionHome { Header = name };
    }

    /// <summary>
    /// Creates an instance that selects the partition by a path segment after the function's name.
    /// </summary>
    public static PartitionHome FromRoute(int segment)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(segment);
        return new PartitionHome { RouteSegment = segment };
    }
}
