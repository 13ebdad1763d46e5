namespace Waverless.Apps;

/// <summary>
/// Determines what happens to timer runs that were missed because the node was down or overloaded.
/// The numeric values are part of the storage format.
/// </summary>
public enum MisfirePolicy : byte
{
    /// <summary>The function runs once, for the last missed time.</summary>
    Last = 0,

    /// <summary>
    /// The function runs once, for the last missed time, unless that time is more than a minute
    /// ago.
    /// </summary>
    Skip = 1,

    /// <summary>
    /// The function runs once for each missed time, in order. Only the last 1,000 missed times are
    /// included.
    /// </summary>
    All = 2,
}
