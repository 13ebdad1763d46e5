using System.Globalization;

namespace Waverless.Hosting.Logs;

/// <summary>
/// Parses a position in the merged log of several nodes. The position has the form
/// <c>1:17,2:4</c>: the id of each node and the number of its last entry.
/// </summary>
internal static class LogPosition
{
    /// <summary>
    /// Returns whether the value of the query parameter <c>since</c> is a log position, such as
    /// <c>1:17,2:4</c>, rather than a time.
    /// </summary>
    public static bool IsPosition(string? text) =>
        text?.All(c => char.IsAsciiDigit(c) || c is ':' or ',') == true;

    /// <summary>
    /// Returns the number of the last entry that was read from a node. For example, the log position
    /// <c>1:17,2:4</c> gives 17 for node 1. Returns null if the text is not a log position.
    /// </summary>
    public static long? OfNode(string? text, uint node)
    {
        if (text is null || !IsPosition(text))
        {
            return null;
        }

        foreach (var part in text.Split(','))
        {
            if (
                part.Split(':') is [var id, var number]
                && id == node.ToString(CultureInfo.InvariantCulture)
                && long.TryParse(
                    number,
                    NumberStyles.None,
                    CultureInfo.InvariantCulture,
                    out var at
                )
            )
            {
                return at;
            }
        }

        return 0;
    }
}
