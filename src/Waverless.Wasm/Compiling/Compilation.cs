namespace Waverless.Wasm.Compiling;

/// <summary>The compilation of a large guest.</summary>
/// <param name="App">Name of the app.</param>
/// <param name="Bytes">Size of the guest.</param>
/// <param name="Elapsed">Time since the compilation began. Null while it waits for another one.</param>
/// <param name="Expected">Estimated duration. Wasmtime reports no progress.</param>
internal sealed record Compilation(string App, int Bytes, TimeSpan? Elapsed, TimeSpan Expected)
{
    private const double LinearShare = 0.8;

    /// <summary>Estimated progress from 0 to 1. Slows down near the end, and never reaches 1.</summary>
    public double Progress =>
        Elapsed.GetValueOrDefault() / Expected is var share && share <= LinearShare
            ? share
            : 1 - ((1 - LinearShare) * LinearShare / share);
}
