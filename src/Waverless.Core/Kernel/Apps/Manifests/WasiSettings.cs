using System.Collections.Immutable;

namespace Waverless.Apps;

/// <summary>The manifest setting <c>wasi</c>: the surroundings of a WebAssembly program.</summary>
internal sealed record WasiSettings
{
    public const int ArgumentsMax = 256;

    public const long TempBytesMax = 4L << 30;

    public static WasiSettings Default { get; } = new();

    /// <summary>Arguments that follow the program's name.</summary>
    public ImmutableArray<string> Arguments { get; init; } = [];

    /// <summary>Whether the environment contains only the variables under <c>env</c>.</summary>
    public bool HasCleanEnvironment { get; init; }

    /// <summary>Whether each invocation can change its own copy of the package's files.</summary>
    public bool HasWritableFiles { get; init; }

    /// <summary>Quota of the temporary folder in bytes. Null for the default.</summary>
    public long? TempBytes { get; init; }
}
