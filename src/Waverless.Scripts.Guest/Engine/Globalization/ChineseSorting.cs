using System.Diagnostics;
using System.Globalization;

namespace Waverless.Scripts.Engine;

/// <summary>Refuses to sort by pinyin or strokes, for which the engine has no data.</summary>
/// <remarks>Tests for equality work, and use <see cref="CompareInfo"/> directly.</remarks>
internal static class ChineseSorting
{
    /// <summary>Whether the script has created a Chinese culture.</summary>
    public static bool IsPossible { get; set; }

    public static void Install()
    {
        Redirects.Wrap(typeof(string), "Compare", CompareByKind, CompareByKindOriginal);
        Redirects.Wrap(typeof(string), "Compare", CompareIn, CompareInOriginal);
        Redirects.Wrap(
            Mono.CoreType("System.CultureAwareComparer"),
            "Compare",
            CompareWith,
            CompareWithOriginal
        );
    }

    private static int CompareByKind(string? left, string? right, StringComparison kind) =>
        CompareByKindOriginal(left, right, kind) is var order
        && IsPossible
        && kind <= StringComparison.CurrentCultureIgnoreCase
            ? Check(order, left + right, CultureInfo.CurrentCulture.Name)
            : order;

    private static int CompareIn(
        string? left,
        string? right,
        CultureInfo? culture,
        CompareOptions options
    ) =>
        CompareInOriginal(left, right, culture, options) is var order
        && IsPossible
        && options is not (CompareOptions.Ordinal or CompareOptions.OrdinalIgnoreCase)
            ? Check(order, left + right, (culture ?? CultureInfo.CurrentCulture).Name)
            : order;

    private static int CompareWith(StringComparer comparer, string? left, string? right) =>
        CompareWithOriginal(comparer, left, right) is var order
        && IsPossible
        && StringComparer.IsWellKnownCultureAwareComparer(comparer, out var info, out _)
            ? Check(order, left + right, info.Name)
            : order;

    private static int Check(int order, string text, string culture) =>
        order != 0
        && culture is ['z', 'h', ..]
        && text.AsSpan().ContainsAnyInRange('\u3400', '\u9fff')
            ? throw new PlatformNotSupportedException(
                $"The sandbox cannot sort Chinese text for '{culture}'. Use StringComparer.Ordinal."
            )
            : order;

    private static int CompareByKindOriginal(string? left, string? right, StringComparison kind) =>
        throw new UnreachableException();

    private static int CompareInOriginal(
        string? left,
        string? right,
        CultureInfo? culture,
        CompareOptions options
    ) => throw new UnreachableException();

    private static int CompareWithOriginal(StringComparer comparer, string? left, string? right) =>
        throw new UnreachableException();
}
