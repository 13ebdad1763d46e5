namespace Waverless.Wasm.Modules;

/// <summary>
/// Explains why Wasmtime rejected a module: names the disabled feature and suggests a fix. Wasmtime
/// reports the feature only in its error message, so this class searches the message. Tests detect
/// changes to the wording.
/// </summary>
internal static class DisabledFeature
{
    private static readonly (string Text, string Feature, string Fix)[] Features =
    [
        ("exceptions proposal", Exceptions, WithoutExceptions),
        ("exceptions support", Exceptions, WithoutExceptions),
        ("exception handling feature", Exceptions, WithoutExceptions),
        ("multiple memories", "more than one memory", OneMemory),
        ("multi-memory", "more than one memory", OneMemory),
        ("threads must be", "threads", "build it without threads and shared memory"),
        ("threads support", "threads", "build it without threads and shared memory"),
        ("memory64 must be", "64-bit memory", "build it for wasm32"),
        ("gc feature", CollectedTypes, LinearMemory),
        ("gc types", CollectedTypes, LinearMemory),
        ("gc support", CollectedTypes, LinearMemory),
        ("gc proposal", CollectedTypes, LinearMemory),
        ("requires gc", CollectedTypes, LinearMemory),
        ("function references", "typed function references", "build it without them"),
    ];

    private const string Exceptions = "exceptions";
    private const string WithoutExceptions =
        "build it without exceptions, so that it aborts on failure";
    private const string OneMemory =
        "build it with a single memory (wasm-opt --multi-memory-lowering)";
    private const string CollectedTypes = "garbage-collected types";
    private const string LinearMemory = "use a compiler that keeps its objects in linear memory";

    /// <summary>
    /// Explains why Wasmtime rejected a module. Returns null if the error is not about an unsupported
    /// feature or the size of a table.
    /// </summary>
    internal static string? Explain(string failure)
    {
        if (failure.Contains("table", StringComparison.Ordinal) && IsLimit(failure))
        {
            return $"its table is larger than allowed: {failure}; build it with fewer functions "
                + "whose address is taken.";
        }

        foreach (var (text, feature, fix) in Features)
        {
            if (failure.Contains(text, StringComparison.Ordinal))
            {
                return $"it uses {feature}, which is not supported; {fix}.";
            }
        }

        return failure.Contains("not enabled", StringComparison.Ordinal)
            ? $"it needs a WebAssembly feature that is not supported: {failure}."
            : null;
    }

    private static bool IsLimit(string failure) =>
        failure.Contains("limit", StringComparison.Ordinal)
        || failure.Contains("exceed", StringComparison.Ordinal);
}
