namespace Waverless.Scripts.Grants;

/// <summary>A grant as the host has declared it.</summary>
internal sealed record GrantRegistration(string Name, Delegate Function, Func<string, bool>? Apps)
{
    private const int NameCharsMax = 64;

    private static readonly string[] Reserved =
    [
        "store",
        "grants",
        "call",
        "then",
        "constructor",
        "toJSON",
        "toString",
        "valueOf",
    ];

    /// <summary>Name of the method in C# scripts.</summary>
    public string MethodName => MethodNameOf(Name);

    /// <summary>Returns why the name cannot be used. Null if it can.</summary>
    public string? RefuseName(IEnumerable<GrantRegistration> earlier) =>
        Name.Length is 0 or > NameCharsMax
        || !char.IsAsciiLetter(Name[0])
        || !Name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_')
            ? $"must start with a letter, and have at most {NameCharsMax} letters, digits or underscores"
        : Reserved.Select(MethodNameOf).Contains(MethodName) ? "is reserved. Choose another name"
        : earlier.FirstOrDefault(other => other.MethodName == MethodName) is { } taken
            ? $"is already used by the grant '{taken.Name}'"
        : null;

    private static string MethodNameOf(string name) =>
        char.ToUpperInvariant(name[0])
        + name[1..]
        + (name.EndsWith("Async", StringComparison.Ordinal) ? "" : "Async");
}
