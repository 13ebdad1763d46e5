namespace Waverless.Wasm.Modules;

/// <summary>
/// Explains why a module was rejected. Wasmtime names the feature or the limit only in its error message, so
/// this class searches the message. Tests detect changes to the wording.
/// </summary>
internal static class UnsupportedFeature
{
    /// <summary>Returns null if the error is not about a feature or a limit.</summary>
    internal static string? Explain(string failure)
    {
        bool Has(string text) => failure.Contains(text, StringComparison.Ordinal);

        return Has("legacy")
                ? "it uses the legacy encoding of exceptions, which is not supported; build it with "
                    + "'-mllvm -wasm-use-legacy-eh=false', or run 'wasm-opt --translate-to-exnref'."
            : Has("threads")
                ? "it uses threads, which is not supported; build it without threads and shared memory."
            : Has("exceeds the") ? $"it exceeds a limit of the node: {failure}."
            : Has("not enabled")
                ? $"it needs a WebAssembly feature that is not supported: {failure}."
            : null;
    }
}
