using System.Buffers;

namespace Waverless.Tools;

/// <summary>Offers a function to agents, through a package such as <c>Waverless.Mcp</c>.</summary>
public sealed record ToolDeclaration
{
    internal const string NameExpected = "1 to 64 letters, digits, underscores and hyphens";

    private const int NameCharsMax = 64;

    private static readonly SearchValues<char> _nameChars = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-"
    );

    /// <summary>Name of the tool. Null for the app and the function, joined by an underscore.</summary>
    public string? Name { get; init; }

    /// <summary>Tells an agent what the tool does. Null for the description of the function.</summary>
    public string? Description { get; init; }

    /// <summary>Whether the tool runs in the background.</summary>
    public ToolTask Task { get; init; }

    internal static bool IsName(string name) =>
        name.Length is > 0 and <= NameCharsMax && !name.AsSpan().ContainsAnyExcept(_nameChars);
}

/// <summary>Whether a tool runs as a job, which a client can follow and cancel as a task.</summary>
public enum ToolTask
{
    /// <summary>The tool is a call. For a workflow, this is the same as <see cref="Optional"/>.</summary>
    None,

    /// <summary>The tool is a job. A client without tasks waits for its result.</summary>
    Optional,

    /// <summary>The tool is a job. A client without tasks is refused.</summary>
    Required,
}
