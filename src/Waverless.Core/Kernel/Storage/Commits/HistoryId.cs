using System.Globalization;

namespace Waverless.Kv;

/// <summary>Id of an invocation. Unique within the cluster and across restarts.</summary>
/// <param name="Node">Id of the node that ran the invocation.</param>
/// <param name="Boot">Start time of that node in Unix milliseconds.</param>
/// <param name="Number">
/// Number of the invocation since the node started, as written to logs.
/// </param>
internal readonly record struct HistoryId(uint Node, long Boot, ulong Number)
{
    /// <summary>Parses the text returned by <see cref="ToString"/>.</summary>
    public static bool TryParse(string? text, out HistoryId id)
    {
        id = default;
        if (
            text?.Split('-') is not [var node, var boot, var number]
            || !uint.TryParse(node, NumberStyles.None, CultureInfo.InvariantCulture, out var n)
            || !long.TryParse(
                boot,
                NumberStyles.AllowHexSpecifier,
                CultureInfo.InvariantCulture,
                out var b
            )
            || !ulong.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var i)
        )
        {
            return false;
        }

        id = new HistoryId(n, b, i);
        return true;
    }

    /// <summary>Returns <c>node-boot-number</c>, with the boot time in hexadecimal.</summary>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Node}-{Boot:x}-{Number}");
}
