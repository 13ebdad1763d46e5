namespace Waverless.History;

/// <summary>Selects changes of a key.</summary>
/// <param name="UpTo">Highest revision number to include.</param>
/// <param name="UntilMs">
/// Time of the latest change to include, in Unix milliseconds of the store's clock.
/// </param>
/// <param name="Limit">Maximum number of changes to return.</param>
internal readonly record struct ChangeQuery(ulong UpTo, long UntilMs, int Limit)
{
    /// <summary>Selects the latest change of a key.</summary>
    public static ChangeQuery Newest { get; } = new(ulong.MaxValue, long.MaxValue, 1);
}
