namespace Waverless.Hosting.Buckets;

/// <summary>Rejects names that a client or a service would change, which could leave the prefix.</summary>
internal static class BucketNames
{
    private const string Rule =
        "must not begin or end with '/', and must have no backslash and no segment '.' or '..'";

    /// <summary>Returns the prefix as a folder, so that <c>shop</c> does not include <c>shop2</c>.</summary>
    /// <exception cref="ArgumentException">The prefix is invalid.</exception>
    public static string ToPrefix(string prefix)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        if (prefix is "")
        {
            return "";
        }

        var folder = prefix.EndsWith('/') ? prefix[..^1] : prefix;
        return IsValid(folder)
            ? folder + '/'
            : throw new ArgumentException(
                $"The prefix '{prefix}' is invalid. Use a name such as 'shop/objects'. A name {Rule}.",
                nameof(prefix)
            );
    }

    public static void CheckName(string name)
    {
        if (!IsValid(name))
        {
            throw new NotSupportedException($"A name {Rule}. Use another name.");
        }
    }

    /// <summary>Checks the beginning of names, whose last segment can be incomplete.</summary>
    public static void CheckStart(string start) => CheckName(start + 'x');

    private static bool IsValid(string name) =>
        name is not ("" or ['/', ..] or [.., '/'])
        && !name.Contains('\\', StringComparison.Ordinal)
        && !Array.Exists(name.Split('/'), segment => segment is "." or "..");
}
