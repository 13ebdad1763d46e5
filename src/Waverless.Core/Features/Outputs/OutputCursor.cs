using System.Globalization;

namespace Waverless.Outputs;

/// <summary>The last item that a reader has received. The default value precedes all items.</summary>
/// <param name="Position">Number of the item, from 1.</param>
/// <param name="Writer">The item's attempt, which reveals a position from another run or history.</param>
/// <param name="IsReset">Whether the reader has also received a reset that is not stored.</param>
/// <param name="IsEnd">Whether the reader has also received the end of the work.</param>
internal readonly record struct OutputCursor(
    uint Position,
    ulong Writer,
    bool IsReset = false,
    bool IsEnd = false
)
{
    public static bool TryParse(string? text, out OutputCursor cursor)
    {
        cursor = default;
        var culture = CultureInfo.InvariantCulture;
        if (
            text?.Split('-') is [var first, var second, .. ([] or ["reset" or "end"]) and var rest]
            && uint.TryParse(first, NumberStyles.None, culture, out var position)
            && ulong.TryParse(second, NumberStyles.AllowHexSpecifier, culture, out var writer)
        )
        {
            cursor = new(position, writer, rest is ["reset"], rest is ["end"]);
            return true;
        }

        return string.IsNullOrEmpty(text);
    }

    public override string ToString() =>
        $"{Position}-{Writer:x}{(IsEnd ? "-end" : IsReset ? "-reset" : "")}";
}
