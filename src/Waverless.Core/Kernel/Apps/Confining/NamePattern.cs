namespace Waverless.Apps;

/// <summary>Matches names and addresses. A name that ends in <c>*</c> is a prefix.</summary>
internal static class NamePattern
{
    public const string Expected = "a name, or the beginning of a name followed by '*'";

    public const string AddressExpected =
        "'app/function' of another app, where each name can end in '*'";

    public static bool IsValid(string pattern) =>
        NameRules.RefuseFunction(pattern.EndsWith('*') ? $"{pattern[..^1]}a" : pattern) is null;

    public static bool IsAddress(string pattern) =>
        pattern.Split('/') is [var app, var function] && IsValid(app) && IsValid(function);

    public static bool Matches(
        ReadOnlySpan<char> pattern,
        string name,
        StringComparison comparison = StringComparison.Ordinal
    ) =>
        pattern is [.. var prefix, '*']
            ? name.AsSpan().StartsWith(prefix, comparison)
            : pattern.Equals(name, comparison);

    /// <summary>Returns whether a list covers an address, whose names can be patterns too.</summary>
    public static bool Covers(ReadOnlySpan<string> patterns, string app, string function)
    {
        foreach (var pattern in patterns)
        {
            var slash = pattern.IndexOf('/', StringComparison.Ordinal);
            if (
                Matches(pattern.AsSpan(0, slash), app)
                && Matches(pattern.AsSpan(slash + 1), function)
            )
            {
                return true;
            }
        }

        return false;
    }
}
